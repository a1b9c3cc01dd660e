package web

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/webui"
	"testudo/internal/installation/errcode"
)

func TestWants(t *testing.T) {
	const browser = "text/html,application/xhtml+xml,*/*;q=0.8"
	for _, tt := range []struct {
		method, path, accept, authorization string
		want                                bool
	}{
		{"GET", "/", browser, "", true},
		{"GET", "/", "*/*", "", false},
		{"GET", "/", browser, "Bearer x", false},
		{"POST", "/", browser, "", false},
		{"GET", "/agents", browser, "", false},
		{"GET", "/pages", browser, "", false},
		{"GET", "/page", "", "", true},
		{"POST", "/page/signin", "", "", true},
	} {
		r := httptest.NewRequest(tt.method, tt.path, nil)
		r.Header = http.Header{"Accept": {tt.accept}, "Authorization": {tt.authorization}}
		if got := webui.Wants(r); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}

func TestLogIn_ReturnsOnlyToAViewOfThisHost(t *testing.T) {
	v := newWorld().visit(t)
	v.get("/").expectRedirect("/page/signin")
	v.get("/page/groups?q=web").expectRedirect("/page/signin?next=%2Fpage%2Fgroups%3Fq%3Dweb")
	v.logIn("ada", worldPassword, "/page/groups?q=web").expectRedirect("/page/groups?q=web")
	for _, next := range []string{
		"", "https://example.test/page/", "//example.test/page/", `/\example.test`, "/page/..//example.test",
		`/page/../\example.test`, "/page/%2e%2e/agents", "/page/x\r\nSet-Cookie: a=b", "javascript:alert(1)", "/agents", "/page/signin",
	} {
		v.logIn("ada", worldPassword, next).expectRedirect("/")
	}
}

func TestLogIn_ExplainsFailures(t *testing.T) {
	for _, tt := range []struct {
		err    error
		status int
		text   string
	}{
		{nil, 401, "That name and password don’t match."},
		{errcode.New(errcode.LoginsBlocked, nil), 403, "too many wrong passwords"},
		{errcode.New(errcode.NotConnected, nil), 503, "mgr-02 can’t reach the master"},
		{errors.New("disk on fire"), 503, "can’t be checked at present"},
	} {
		w := newWorld()
		w.authErr = tt.err
		v := w.visit(t)
		answer := v.logIn("ada", "a wrong password", "/page/rules").expect(tt.status, tt.text, "!on fire")
		if strings.Contains(answer.html, "a wrong password") || !strings.Contains(answer.html, `value="/page/rules"`) {
			t.Errorf("the form must keep the wanted view and not the password:\n%s", answer.html)
		}
		v.get("/").expectRedirect("/page/signin")
	}
}

func TestSession_Cookie(t *testing.T) {
	for _, tt := range []struct {
		name   string
		start  func(http.Handler) *httptest.Server
		proto  string
		cookie string
	}{
		{"https", httptest.NewTLSServer, "", "__Host-testudo-session"},
		{"https at a proxy", httptest.NewServer, "https", "__Host-testudo-session"},
		{"http", httptest.NewServer, "", "testudo-session"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			server := tt.start(newWorld().handler("key"))
			defer server.Close()
			v := newVisitor(t, server.URL, server.Client())
			v.header.Set("X-Forwarded-Proto", tt.proto)
			v.header.Set("Cookie", "__Host-testudo-signin=x; testudo-signin=x")
			c, err := http.ParseSetCookie(v.logIn("ada", worldPassword, "").header.Get("Set-Cookie"))
			if err != nil || c.Name != tt.cookie || !c.HttpOnly || c.SameSite != http.SameSiteLaxMode || c.Secure != (tt.name != "http") {
				t.Errorf("cookie %+v, %v", c, err)
			}
		})
	}
}

// inProcess sends requests straight to a handler, which a test may replace.
type inProcess struct{ http.Handler }

func (p *inProcess) RoundTrip(r *http.Request) (*http.Response, error) {
	answer := httptest.NewRecorder()
	p.ServeHTTP(answer, r)
	return answer.Result(), nil
}

// visitInProcess returns a logged-in visitor who uses no network, and so works with
// synctest.
func visitInProcess(t *testing.T, p *inProcess) *visitor {
	v := newVisitor(t, "http://localhost", &http.Client{Transport: p})
	v.logIn("ada", worldPassword, "").expectRedirect("/")
	return v
}

func TestSession_IsGoodOnNodesWithTheSameKey(t *testing.T) {
	w := newWorld()
	node := &inProcess{w.handler("key")}
	v := visitInProcess(t, node)
	csrf := v.get("/").csrf()
	node.Handler = w.handler("another key")
	v.get("/").expectRedirect("/page/signin")
	node.Handler = w.handler("key")
	v.get("/").expect(200, "Logged in as ada")
	v.send("POST", "/page/signout", url.Values{"csrf": {csrf}}).expectRedirect("/page/signin?out=1")
}

func TestSession_LastsWhileAPageIsOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		w.lifetime = 24 * time.Hour
		open, closed := visitInProcess(t, &inProcess{w.handler("key")}), visitInProcess(t, &inProcess{w.handler("key")})
		for range 30 * 4 {
			time.Sleep(6 * time.Hour)
			open.get("/page/nodes").expect(200)
		}
		if w.issued != 2+30*2 {
			t.Errorf("%d tokens, want one for every second request", w.issued)
		}
		closed.get("/").expectRedirect("/page/signin?ended=1")
		time.Sleep(23 * time.Hour)
		open.get("/").expect(200) // still valid, but the session is now too old to get a new token
		time.Sleep(2 * time.Hour)
		open.get("/").expectRedirect("/page/signin?ended=1")
		open.get("/page/signin?ended=1").expect(200, "Your session has ended")
	})
}

func TestSession_ReplayedCookieIsRenewedOnlyWithinTheLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld()
		v := newVisitor(t, "http://localhost", &http.Client{Transport: &inProcess{w.handler("key")}})
		cookie, _, _ := strings.Cut(v.logIn("ada", worldPassword, "").header.Get("Set-Cookie"), ";")
		v.client.Jar = nil
		v.header.Set("Cookie", cookie)
		time.Sleep(w.lifetime / 2)
		for range 260 {
			v.get("/page/absent")
		}
		if w.issued != 1+250 {
			t.Errorf("%d tokens were signed", w.issued)
		}
	})
}

func TestSession_WithoutTheMaster(t *testing.T) {
	w := newWorld()
	loseMaster(w)
	v := w.loggedIn(t)
	csrf := v.get("/").csrf()
	w.change(func() { w.authErr = errcode.New(errcode.NotConnected, nil) })
	for _, view := range []string{"/", "/page/nodes", "/page/nodes/mgr-02"} {
		v.get(view).expect(200, "mgr-02 can’t reach the master.")
	}
	for _, view := range []string{"/page/groups", "/page/rules", "/page/agents", "/page/alerts"} {
		v.get(view).expect(503, "This page needs the master")
	}
	v.get("/page/help/troubleshooting.md").expect(200, "Troubleshoot")
	w.change(func() { clear(w.tokens) })
	v.get("/").expect(503, "!mgr-01")
	v.send("POST", "/page/signout", url.Values{"csrf": {csrf}}).expectRedirect("/page/signin?out=1&pending=1")
	v.get("/page/signin?out=1&pending=1").expect(200, "You are logged out.", "mgr-02 keeps trying")
}

func TestLogOut(t *testing.T) {
	w := newWorld()
	desk, phone, wall := w.loggedIn(t), w.loggedIn(t), w.loggedIn(t)
	desk.send("POST", "/page/signout", url.Values{"csrf": {desk.get("/").csrf()}}).expectRedirect("/page/signin?out=1")
	desk.get("/").expectRedirect("/page/signin")
	desk.get("/page/signin?out=1").expect(200, "You are logged out.")
	wall.get("/").expect(200)
	wall.get("/page/signin?out=1").expect(200, "!logged out")

	phone.send("POST", "/page/signout/everywhere", url.Values{"csrf": {phone.get("/").csrf()}}).expectRedirect("/page/signin?out=1")
	phone.get("/page/signin?out=1").expect(200, "You are logged out.")
	wall.get("/").expectRedirect("/page/signin?ended=1")
}

func TestForms_NeedTheirCSRFToken(t *testing.T) {
	w := newWorld()
	v, other := w.loggedIn(t), w.loggedIn(t)
	for _, tt := range []struct{ action, form string }{
		{"/page/signin", "/page/signin"}, {"/page/signout", "/"}, {"/page/signout/everywhere", "/"},
	} {
		own := v.get(tt.form).csrf()
		send := func(csrf, padding string) {
			form := url.Values{"csrf": {csrf}, "name": {"eve"}, "password": {worldPassword}, "padding": {padding}}
			v.send("POST", tt.action, form).expect(403, "out of date")
		}
		send("", "")
		send(other.get(tt.form).csrf(), "")
		send(own, strings.Repeat("x", 20<<10))
		for _, site := range []string{"cross-site", "same-site"} {
			v.header.Set("Sec-Fetch-Site", site)
			send(own, "")
		}
		v.header.Del("Sec-Fetch-Site")
	}
	w.visit(t).send("POST", "/page/signin", url.Values{"name": {"eve"}, "password": {worldPassword}}).expect(403)
	v.get("/page/signout").expect(404)
	v.get("/").expect(200, "Logged in as ada")
}

func TestStaticFiles(t *testing.T) {
	w := newWorld()
	overview := w.loggedIn(t).get("/")
	if policy := overview.header.Get("Content-Security-Policy"); !strings.HasPrefix(policy, "default-src 'none';") ||
		overview.header.Get("Cache-Control") != "no-store" {
		t.Errorf("headers: %v", overview.header)
	}
	stranger := w.visit(t)
	files := regexp.MustCompile(`/page/static/[^"]*`).FindAllString(overview.html, -1)
	for i, kind := range []string{"text/css", "text/javascript"} {
		header := stranger.get(files[i]).expect(200).header
		if !strings.HasPrefix(header.Get("Content-Type"), kind) || !strings.Contains(header.Get("Cache-Control"), "immutable") {
			t.Errorf("%s: %v", files[i], header)
		}
	}
	if got := stranger.get("/page/static/style.css?v=other").header.Get("Cache-Control"); got != "no-store" {
		t.Errorf("another version's address is cached: %s", got)
	}
	stranger.get("/page/static/..%2Ftemplates%2Fsignin.html").expect(404)
}
