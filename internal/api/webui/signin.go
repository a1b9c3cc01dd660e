package webui

import (
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"path"
	"strings"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/installation/errcode"
)

const (
	loginPath     = prefix + "signin"
	signedOutPath = loginPath + "?out=1"
	pendingPath   = signedOutPath + "&pending=1" // the master hasn't confirmed the logout
)

// loginForm is the data of the template "signin".
type loginForm struct {
	Node, Cluster string
	CSRF          string
	Next          string // the URL to go to afterwards
	Name          string // the name that was entered
	Ended         bool   // the user had a session, which has ended
	LoggedOut     bool
	IsPending     bool     // the master hasn't confirmed the logout
	Failure       string   // why the last attempt failed
	Claims        []string // those of a person who has no role
	SignOn        string   // the link for single sign-on, or ""
}

// redirectToLogin redirects the browser to the login form. After logging in, the user
// returns to the view that r requested.
func redirectToLogin(w http.ResponseWriter, r *http.Request, ended bool) {
	query := url.Values{}
	next := r.URL.RequestURI()
	if r.Method == http.MethodPost { // return to the view with the form; the action isn't repeated
		next = "/"
		if from, err := url.Parse(r.Referer()); err == nil {
			next = returnAddress(from.RequestURI())
		}
	}
	if next != "/" {
		query.Set("next", next)
	}
	if ended {
		query.Set("ended", "1")
	}
	target := url.URL{Path: loginPath, RawQuery: query.Encode()}
	http.Redirect(w, r, target.String(), http.StatusSeeOther)
}

// returnAddress returns next if it is the URL of a view on this host, and otherwise the URL
// of the overview.
func returnAddress(next string) string {
	u, err := url.ParseRequestURI(next)
	if err != nil || !strings.HasPrefix(next, prefix) || u.Path != path.Clean(u.Path) ||
		strings.Contains(u.Path, `\`) || u.Path == loginPath || strings.HasPrefix(u.Path, signOnPath) {
		return "/"
	}
	return u.RequestURI()
}

func (h *Handler) showLogin(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	_, hasSession := h.readSession(r) // show "logged out" only if the cookie is gone, because any link can set the parameter
	form := loginForm{Next: query.Get("next"), Ended: query.Has("ended"), LoggedOut: query.Has("out") && !hasSession}
	form.IsPending = query.Has("pending")
	h.renderLogin(w, r, http.StatusOK, form)
}

func (h *Handler) renderLogin(w http.ResponseWriter, r *http.Request, status int, form loginForm) {
	form.Node, form.Cluster, form.Next = h.cfg.Node, h.cfg.Cluster, returnAddress(form.Next)
	form.SignOn = h.signOnLink(r.Context(), form)
	// Reuse an existing CSRF token, because the form may also be open in another tab.
	if form.CSRF = cookieValue(r, loginCookie); form.CSRF == "" {
		form.CSRF = rand.Text()
		setCookie(w, r, loginCookie, form.CSRF)
	}
	h.execute(w, status, "signin", "main", form)
}

func (h *Handler) logIn(w http.ResponseWriter, r *http.Request) {
	genuine := checkForm(w, r, cookieValue(r, loginCookie), maxForm)
	form := loginForm{Next: r.PostForm.Get("next")}
	if !genuine {
		form.Failure = "The form was out of date, or your browser refuses cookies. Try again."
		h.renderLogin(w, r, http.StatusForbidden, form)
		return
	}
	form.Name = r.PostForm.Get("name")
	l, err := h.checkLogin(r, form.Name, r.PostForm.Get("password"))
	if err != nil {
		var status int
		status, form.Failure = h.explainLogin(err)
		h.renderLogin(w, r, status, form)
		return
	}
	h.startSession(w, r, l.token, l.receipt, form.Next)
}

// login is the result of a correct password.
type login struct{ token, receipt string }

// checkLogin verifies a password, and gets a token for its user.
func (h *Handler) checkLogin(r *http.Request, name, password string) (login, error) {
	who, err := h.cfg.Auth.CheckPassword(r.Context(), name, password, clientAddress(r))
	if err != nil {
		return login{}, err
	}
	who.Session = rand.Text()
	token, err := h.cfg.Auth.NewToken(r.Context(), who, nil)
	return login{token, who.Receipt}, err
}

// startSession sets the session cookie, and sends the browser to the view next.
func (h *Handler) startSession(w http.ResponseWriter, r *http.Request, token, receipt, next string) {
	now := time.Now().Unix()
	h.writeSession(w, r, session{Token: token, Receipt: receipt, CSRF: rand.Text(), Started: now, Issued: now})
	http.Redirect(w, r, returnAddress(next), http.StatusSeeOther)
}

// explainLogin returns the HTTP status and the message for a failed login.
func (h *Handler) explainLogin(err error) (status int, message string) {
	switch {
	case errors.Is(err, auth.ErrCredentials):
		return http.StatusUnauthorized, "That name and password don’t match. Check both and try again."
	case errcode.Has(err, errcode.LoginsBlocked):
		return http.StatusForbidden, "There were too many wrong passwords, so logging in is blocked for now. Wait a few minutes and try again."
	case errcode.Has(err, errcode.NotConnected):
		return http.StatusServiceUnavailable, h.cfg.Node + " can’t reach the master, which checks passwords. " +
			"Nobody can log in here until it is back. To see why, run “testudo doctor” on " + h.cfg.Node + "."
	}
	h.logFailure(err)
	return http.StatusServiceUnavailable, "Your password can’t be checked at present. Try again; the log of " + h.cfg.Node + " has the reason."
}

// logOut ends the session, also for a copy of its cookie. It leaves the user's other sessions and
// API tokens alone. Without a master it still deletes the cookie.
func (h *Handler) logOut(w http.ResponseWriter, r *http.Request) {
	switch s, ok := h.readSession(r); {
	case !ok: // a cross-site POST arrives without the cookie, and must not delete it
		http.Redirect(w, r, signedOutPath, http.StatusSeeOther)
	case !checkForm(w, r, s.CSRF, maxForm):
		h.showProblem(w, &request{Request: r, session: s}, view{}, errStaleForm)
	case h.cfg.Auth.EndSession(r.Context(), s.Token, clientAddress(r)) != nil:
		deleteSession(w, r, pendingPath)
	default:
		deleteSession(w, r, signedOutPath)
	}
}

// deleteSession deletes the session cookie and sends the browser to the login form at the given URL.
func deleteSession(w http.ResponseWriter, r *http.Request, form string) {
	setCookie(w, r, sessionCookie, "")
	http.Redirect(w, r, form, http.StatusSeeOther)
}

// logOutEverywhere revokes all of the user's tokens: those of other browsers, and of
// programs that use the API.
func (h *Handler) logOutEverywhere(r *request) (content, error) {
	var answer struct{}
	err := h.do(r, http.MethodDelete, "/security/user/authenticate", nil, &answer)
	return content{logOut: true}, err
}
