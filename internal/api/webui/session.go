package webui

import (
	"cmp"
	"crypto/subtle"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
)

// Names of the cookies.
const (
	sessionCookie = "testudo-session"
	loginCookie   = "testudo-signin" // the CSRF token of the login form
)

const (
	// maxSession is the session age after which its token is no longer renewed.
	maxSession = 30 * 24 * time.Hour
	// maxForm bounds the body of a POST, in bytes.
	maxForm = 16 << 10
)

// session is the content of the session cookie. Nodes store nothing about an open session, so
// that a load balancer may send each request to another node.
//
// The cookie is encrypted, so that its token can't be extracted and used with the API.
// Every node, and users who may read the cluster key, can decrypt and forge cookies. So a
// forged cookie must grant no more than the token in it: the master checks the token, and
// renews it only with the receipt of a login.
type session struct {
	Token   string `json:"token"`
	Receipt string `json:"receipt"` // see [auth.Identity]
	CSRF    string `json:"csrf"`
	Started int64  `json:"started"` // the time of the login, in Unix seconds
	Issued  int64  `json:"issued"`  // the time at which Token was issued
}

// must returns v, or panics if err isn't nil. Use it for calls that can fail only because
// of a programming error.
func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// isHTTPS reports whether the browser uses HTTPS, even if a proxy terminates it.
func isHTTPS(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https"
}

// cookieName adds the __Host- prefix, which makes browsers stop other hosts and plain HTTP
// from setting the cookie.
func cookieName(r *http.Request, name string) string {
	if isHTTPS(r) {
		return "__Host-" + name
	}
	return name
}

// setCookie sets a cookie that lasts until the browser closes. An empty value deletes it.
func setCookie(w http.ResponseWriter, r *http.Request, name, value string) {
	c := &http.Cookie{ //nolint:gosec // it can be Secure only with HTTPS, which an operator may turn off
		Name: cookieName(r, name), Value: value, Path: "/",
		Secure: isHTTPS(r), HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if value == "" {
		c.MaxAge = -1
	}
	http.SetCookie(w, c)
}

// cookieValue returns the value of a cookie, or "".
func cookieValue(r *http.Request, name string) string {
	c, err := r.Cookie(cookieName(r, name))
	if err != nil {
		return ""
	}
	return c.Value
}

func (h *Handler) writeSession(w http.ResponseWriter, r *http.Request, s session) {
	sealed := h.cookies.seal(r.Context(), must(json.Marshal(s)))
	setCookie(w, r, sessionCookie, base64.RawURLEncoding.EncodeToString(sealed))
}

// readSession returns the session in r's cookie. It doesn't check the session's token.
func (h *Handler) readSession(r *http.Request) (s session, ok bool) {
	sealed, err := base64.RawURLEncoding.DecodeString(cookieValue(r, sessionCookie))
	if err != nil || len(sealed) == 0 {
		return s, false
	}
	text, ok := h.cookies.open(r.Context(), sealed)
	return s, ok && json.Unmarshal(text, &s) == nil
}

// authenticate identifies the user who sent a request. If it returns false, it has already
// written the response.
func (h *Handler) authenticate(w http.ResponseWriter, plain *http.Request, v view) (*request, bool) {
	s, ok := h.readSession(plain)
	if !ok {
		h.askToLogIn(w, plain, v, false)
		return nil, false
	}
	r := &request{Request: plain.WithContext(dapi.WithToken(plain.Context(), s.Token)), session: s}
	limit := cmp.Or(v.maxForm, maxForm)
	if v.maxForm > 0 && r.ContentLength > limit { // only these forms take free text
		h.showProblem(w, r, v, &problem{http.StatusRequestEntityTooLarge, "The form has too much text.", "Go back and shorten it. The limit is " + size(limit) + "."})
		return nil, false
	}
	if r.Method == http.MethodPost && !checkForm(w, r.Request, s.CSRF, limit) {
		h.showProblem(w, r, v, errStaleForm)
		return nil, false
	}
	var err error
	r.who, err = h.cfg.Auth.CheckToken(r.Context(), s.Token, clientAddress(plain))
	if err == nil {
		return r, true
	}
	if errors.Is(err, auth.ErrToken) {
		h.askToLogIn(w, plain, v, true)
		return nil, false
	}
	if r.who, ok = h.cfg.Auth.LastKnown(s.Token, clientAddress(plain)); ok && v.withoutMaster {
		return r, true
	}
	h.showProblem(w, r, v, err)
	return nil, false
}

// renew replaces a token that has used up a third of its lifetime, so that an open page
// stays logged in. After a failure the next request tries again.
func (h *Handler) renew(w http.ResponseWriter, r *request) {
	s, now := r.session, time.Now()
	issued := time.Unix(s.Issued, 0)
	if r.who.Stale || now.Sub(issued) < r.who.Expires.Sub(issued)/3 || now.Sub(time.Unix(s.Started, 0)) > maxSession {
		return
	}
	token, err := h.cfg.Auth.Renew(r.Context(), s.Token, s.Receipt, r.who.Address)
	if err != nil {
		return
	}
	// Check the new token now to cache it. Auth.LastKnown then accepts it even if the
	// master fails before the next request.
	if _, err := h.cfg.Auth.CheckToken(r.Context(), token, r.who.Address); err != nil {
		return
	}
	s.Token, s.Issued = token, now.Unix()
	h.writeSession(w, r.Request, s)
}

// checkForm parses the form of a POST and reports whether it passes the CSRF checks. The
// Sec-Fetch-Site header must not indicate another origin, and the field "csrf" must equal
// want.
func checkForm(w http.ResponseWriter, r *http.Request, want string, limit int64) bool {
	if site := r.Header.Get("Sec-Fetch-Site"); site == "cross-site" || site == "same-site" {
		return false
	}
	r.Body = http.MaxBytesReader(w, r.Body, limit)
	if r.ParseForm() != nil || want == "" {
		return false
	}
	return subtle.ConstantTimeCompare([]byte(r.PostForm.Get("csrf")), []byte(want)) == 1
}
