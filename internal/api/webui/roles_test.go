package webui

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// fakeRoleAPI has one role that no user has, and fails to list the API tokens.
type fakeRoleAPI struct {
	tokensErr  error
	hasRemoved bool
}

func (f *fakeRoleAPI) Do(_ context.Context, _ auth.Identity, method, target string, _ []byte, v any) error {
	switch {
	case target == "/security/tokens":
		return f.tokensErr
	case method == http.MethodDelete:
		f.hasRemoved = true
	case strings.HasPrefix(target, "/security/roles"):
		return json.Unmarshal([]byte(`{"data": {"affected_items": [{"id": 100, "name": "deploy"}]}}`), v)
	}
	return nil
}

func TestRemoveRole_KeepsARoleWhoseTokensAreUnknown(t *testing.T) {
	for code, wantsRemoval := range map[errcode.Code]bool{
		errcode.APITimeout:      false,
		errcode.SecurityStorage: false,
		errcode.NotInRelease:    true, // the master has no API tokens
	} {
		api := &fakeRoleAPI{tokensErr: errcode.New(code, nil)}
		h := &Handler{cfg: Config{API: api}}
		post := httptest.NewRequestWithContext(t.Context(), http.MethodPost, rolesPath+"/remove", http.NoBody)
		post.PostForm = url.Values{"name": {"deploy"}}
		_, err := h.removeRole(&request{Request: post, who: auth.Identity{Permissions: rbac.All()}})
		if api.hasRemoved != wantsRemoval || (err == nil) != wantsRemoval {
			t.Errorf("after error %d: removed %v, error %v", code, api.hasRemoved, err)
		}
	}
}
