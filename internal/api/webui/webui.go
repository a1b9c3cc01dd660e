package webui

import (
	"context"
	"encoding/json"
	"io/fs"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/posture"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/api/webui/manual"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

// prefix is the path prefix of everything but the overview, which is at "/".
const prefix = "/page/"

// securityPolicy allows no inline style or script, and nothing from other hosts.
const securityPolicy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self' data:; " +
	"form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

// Auth checks passwords and tokens. [auth.Service] implements it.
type Auth interface {
	CheckPassword(ctx context.Context, user, password string, from netip.Addr) (auth.Identity, error)
	NewToken(ctx context.Context, who auth.Identity, authContext json.RawMessage) (string, error)
	Renew(ctx context.Context, token, receipt string, from netip.Addr) (string, error)
	CheckToken(ctx context.Context, token string, from netip.Addr) (auth.Identity, error)
	EndSession(ctx context.Context, token string, from netip.Addr) error
	LastKnown(token string, from netip.Addr) (auth.Identity, bool)
}

// Operations runs operations of the HTTP API with a user's permissions.
// operation.Runner implements it.
type Operations interface {
	Do(ctx context.Context, who auth.Identity, method, target string, body []byte, v any) error
}

// Analysis is the node's analysis of events. service.Service implements it.
type Analysis interface {
	Rules() *ruleset.Ruleset // nil before the first has loaded
	Trial() *logtest.Client  // nil if logs can't be tried
}

// Config configures a Handler.
type Config struct {
	Node    string // the name of this node
	Cluster string // the name of the cluster
	Version string // Testudo's version
	// Secret is the source of the key that encrypts cookies, and must be the same on all
	// nodes. If it is empty, sessions are valid only in this process. Some API users can
	// read it; the type session explains why that is safe.
	Secret string
	// MastersSecret returns a secret that takes the place of Secret for new cookies, or "".
	// Joined nodes need it, because they lack the cluster's key. It may be nil.
	MastersSecret func(context.Context) (string, error)

	Analysis Analysis              // nil if another program analyses events
	Settings func() *config.Config // returns the settings in force
	Manual   fs.FS                 // the pages of the help

	ClusterView ClusterView
	Auth        Auth
	SignOn      SignOn // may be nil
	API         Operations
	Calls       dapi.Caller // for the questions about the fleet
	Alerts      *alertsearch.Cluster
	Audit       *audit.Log // may be nil
	Log         *slog.Logger
}

// Handler serves the web UI. It is safe for concurrent use.
type Handler struct {
	clusters   shared[*clusterview.Cluster]
	fileLists  shared[clusterview.Files]
	logs       shared[[]string]
	totals     shared[*agentTotals]
	groupPages shared[groupPage]
	signOnPage shared[string]
	postures   shared[*posture.Summary]
	trends     shared[*trendChart]
	checklists shared[checklist]

	cfg      Config
	mux      *http.ServeMux
	cookies  *cookieKeys
	manual   *manual.Manual
	failures logging.Recurring
	limit    requestLimit

	groupChoices shared[[]string]
	agentChoices shared[[]agentItem]
	updates      shared[[]byte]

	drafts, anonymousDrafts atomic.Int32 // see maxLargeDrafts

	slowLists slowSearches
	exports   atomic.Int32 // the number that are running
}

// New returns a Handler for the requests that [Wants] accepts.
func New(cfg Config) *Handler {
	h := &Handler{cfg: cfg, mux: http.NewServeMux(), cookies: newCookieKeys(cfg.Secret, cfg.MastersSecret)}
	h.manual = manual.New(cfg.Manual, helpPath(""))
	h.postures.isCostly = true
	h.trends.isCostly = true
	h.updates.keep = time.Second      // cache briefly: the browser's script takes the current time from each update
	h.agentChoices.keep = time.Minute // cache for long, because listing the choices reads every agent
	h.mux.HandleFunc("GET "+prefix+"static/{file}", serveStatic)
	h.mux.Handle("GET "+prefix+"{$}", http.RedirectHandler("/", http.StatusSeeOther))
	h.mux.HandleFunc("GET "+loginPath, h.showLogin)
	h.mux.HandleFunc("POST "+loginPath, h.logIn)
	if cfg.SignOn != nil {
		h.mux.HandleFunc("GET "+signOnPath, onlyInWindows(h.beginSignOn))
		h.mux.HandleFunc("GET "+config.SSOReturnPath, onlyInWindows(h.finishSignOn))
	}
	h.mux.HandleFunc("POST "+prefix+"signout", h.logOut)
	for _, v := range h.views() {
		serve := h.serveView
		if v.keepsDraft {
			serve = h.serveDraft
		}
		h.mux.HandleFunc(v.pattern, func(w http.ResponseWriter, r *http.Request) { serve(w, r, v) })
	}
	return h
}

// Wants reports whether r is a request for the web UI rather than the API. The web UI
// handles all paths below /page/, and also "/" if a browser requests it.
func Wants(r *http.Request) bool {
	if r.URL.Path != "/" {
		return strings.HasPrefix(r.URL.Path, prefix) || r.URL.Path+"/" == prefix
	}
	return (r.Method == http.MethodGet || r.Method == http.MethodHead) &&
		r.Header.Get("Authorization") == "" && strings.Contains(r.Header.Get("Accept"), "text/html")
}

// ServeHTTP implements http.Handler.
func (h *Handler) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := w.Header()
	header.Set("Content-Security-Policy", securityPolicy)
	header.Set("X-Content-Type-Options", "nosniff")
	header.Set("Referrer-Policy", "same-origin")
	header.Set("Cache-Control", "no-store")
	h.mux.ServeHTTP(w, r)
}

// view is one route of the web UI that needs a logged-in user.
type view struct {
	pattern string // for http.ServeMux; a POST gets its form parsed and its CSRF token checked
	section string // the navigation entry to highlight, such as "Nodes"
	// withoutMaster makes the view accept a user whose token can't be checked at present
	// because the master is unreachable; see [auth.Service.LastKnown].
	withoutMaster bool
	// sharesUpdates lets users with the same permissions share the view's rendered updates.
	// Such a view must not redirect an update, and its data-live parts must not contain a POST form.
	sharesUpdates bool
	isCostly      bool   // an open page doesn't repeat the view after a failure, unless the master was absent
	maxForm       int64  // replaces the default limit of a POST's body
	keepsDraft    bool   // the form has a user's text, and is shown again after any failure
	repeats       string // a further parameter that may occur more than once
	// serve returns the content. An error is shown as a page of its own; see explain.
	serve func(*request) (content, error)
}

// request is a request of a logged-in user.
type request struct {
	*http.Request
	who     auth.Identity
	session session
}

// content is the result of a view: a page, or a redirection after an action.
type content struct {
	template string // the name of a file in templates, without ".html"
	title    string
	data     any  // the template gets it as .Data
	still    bool // the page doesn't refresh automatically

	redirect string // path to redirect to; if set, the other fields are ignored
	logOut   bool   // delete the session cookie and show the login form
	logIn    *login // start a new session before the redirection

	// download, if set, writes a file in place of a page. It may return an error only before it writes.
	download func(http.ResponseWriter) error
}

func (h *Handler) serveView(w http.ResponseWriter, plain *http.Request, v view) {
	r, ok := h.authenticate(w, plain, v)
	if !ok {
		return
	}
	if err := h.limit.admit(r.who.User, r.isUpdate()); err != nil {
		h.showProblem(w, r, v, err)
		return
	}
	h.renew(w, r) // only after the limit check: each replay of an old cookie makes the master sign a token
	for name, values := range r.URL.Query() {
		if len(values) > 1 && name != "only" && name != "without" && name != v.repeats { // a view would ignore all values but the first
			h.showProblem(w, r, v, badFilter("The address has the parameter “"+name+"” more than once."))
			return
		}
	}
	if v.sharesUpdates && r.isUpdate() {
		h.serveSharedUpdate(w, r, v)
		return
	}
	c, err := v.serve(r)
	switch {
	case err != nil:
		h.showProblem(w, r, v, err)
	case c.download != nil:
		if err := c.download(w); err != nil {
			h.showProblem(w, r, v, err)
		}
	case c.logOut:
		deleteSession(w, plain, signedOutPath)
	case c.logIn != nil:
		h.startSession(w, plain, c.logIn.token, c.logIn.receipt, c.redirect)
	case c.redirect != "":
		http.Redirect(w, plain, c.redirect, http.StatusSeeOther)
	default:
		h.render(w, r, v, http.StatusOK, c)
	}
}

// get runs a GET operation of the API as the user, and decodes the answer into v.
// target is a path with its query.
func (h *Handler) get(r *request, target string, v any) error {
	return h.do(r, http.MethodGet, target, nil, v)
}

// do is like get, for any method. body and v may be nil.
func (h *Handler) do(r *request, method, target string, body []byte, v any) error {
	return h.cfg.API.Do(r.Context(), r.who, method, target, body, v)
}

// clientAddress returns the address from which r came.
func clientAddress(r *http.Request) netip.Addr {
	from, _ := netip.ParseAddrPort(r.RemoteAddr) // the zero address if it isn't a TCP connection
	return from.Addr().Unmap()
}
