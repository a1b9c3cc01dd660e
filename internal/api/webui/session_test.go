package webui

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/access/auth"
)

// anyToken is an Auth that accepts every token.
type anyToken struct{ Auth }

func (anyToken) CheckToken(context.Context, string, netip.Addr) (auth.Identity, error) {
	return auth.Identity{User: "operator", Expires: time.Now().Add(time.Hour)}, nil
}

func TestAPostedFormReachesItsHandler(t *testing.T) {
	h := New(Config{Auth: anyToken{}})
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/page/agents/001/move", strings.NewReader("csrf=expected&group=web"))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	loggedIn := httptest.NewRecorder()
	h.writeSession(loggedIn, r, session{Token: "token", CSRF: "expected", Issued: time.Now().Unix()})
	cookie, _, _ := strings.Cut(loggedIn.Header().Get("Set-Cookie"), ";")
	r.Header.Set("Cookie", cookie)
	var group string
	h.serveView(httptest.NewRecorder(), r, view{serve: func(r *request) (content, error) {
		group = r.PostForm.Get("group")
		return content{redirect: "/"}, nil
	}})
	if group != "web" {
		t.Errorf("the handler got the group %q, want web", group)
	}
}
