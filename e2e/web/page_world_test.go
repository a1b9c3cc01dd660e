package web

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"html"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/docs"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/webui"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/e2e"
)

var (
	anyTag   = regexp.MustCompile(`<[^>]*>`)
	blockTag = regexp.MustCompile(`</?(td|th|dt|dd|li|p|h\d|div|small|b)\b[^>]*>`)
)

// world is a fake of all the services that the page uses. A test sets its fields before the
// first request, or inside the method change.
type world struct {
	mu          sync.Mutex
	permissions string // as JSON; empty allows everything
	lifetime    time.Duration
	tokens      map[string]time.Time // valid tokens, with their expiry
	issued      int
	authErr     error // returned for every password and token
	cluster     clusterview.Cluster
	findings    [3][]health.Finding // of each node's report
	silent      string              // the node that is connected, but doesn't answer
	files       clusterview.Files
	log         []string
	groups      []string
	alerts      *alertsearch.Cluster
	calls       map[string]int // number of calls, by API operation or method of webui.ClusterView
}

const worldPassword = "correct horse"

// newWorld returns a cluster of three healthy nodes. The page runs on mgr-02.
func newWorld() *world {
	w := &world{lifetime: time.Hour, tokens: map[string]time.Time{}, calls: map[string]int{}, groups: []string{"default", "web"}}
	for i, name := range []string{"mgr-01", "mgr-02", "mgr-03"} {
		w.cluster.Nodes = append(w.cluster.Nodes, clusterview.Node{
			Name: name, Address: fmt.Sprint("192.0.2.", i+1), Version: "4.7.5", Master: i == 0, Testudo: true,
			State: health.Well, Since: hourAgo(), Agents: 1200, InStep: i > 0,
			Vitals: &clusterview.Vitals{
				Version:   "1.0",
				Started:   hourAgo(),
				DiskFree:  612e9,
				DiskTotal: 960e9,
				DiskDays:  new(diskreserve.Days(212)),
				Measured:  true,
				Events:    8412,
				CPU:       0.41,
				History:   []float32{7900, 8900},
				Ruleset:   &clusterview.Ruleset{Rules: 626, Loaded: hourAgo()},
			},
		})
	}
	for _, file := range []string{"etc/lists/blocked", "etc/rules/local.xml", "etc/shared/web/agent.conf", "etc/shared/web/merged.mg"} {
		w.files.List = append(w.files.List, clusterview.File{Path: file, Size: 14000, Changed: hourAgo()})
	}
	return w
}

func hourAgo() time.Time { return time.Now().Add(-time.Hour) }

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func (w *world) count(call string) (n int) {
	w.change(func() { n = w.calls[call] })
	return n
}

func (w *world) CheckPassword(_ context.Context, user, password string, _ netip.Addr) (auth.Identity, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.authErr == nil && password != worldPassword {
		return auth.Identity{}, auth.ErrCredentials
	}
	return auth.Identity{User: user, Receipt: "receipt of " + user}, w.authErr
}

func (w *world) NewToken(_ context.Context, who auth.Identity, _ json.RawMessage) (string, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.issued++
	token := fmt.Sprint(who.User, " token ", w.issued)
	w.tokens[token] = time.Now().Add(w.lifetime)
	return token, nil
}

func (w *world) Renew(ctx context.Context, token, receipt string, from netip.Addr) (string, error) {
	who, err := w.CheckToken(ctx, token, from)
	if err != nil {
		return "", err
	}
	if receipt != "receipt of "+who.User {
		return "", auth.ErrToken
	}
	return w.NewToken(ctx, who, nil)
}

func (w *world) EndSession(_ context.Context, token string, _ netip.Addr) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.tokens, token)
	return w.authErr
}

func (w *world) CheckToken(_ context.Context, token string, from netip.Addr) (auth.Identity, error) {
	who, known := w.LastKnown(token, from)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.authErr != nil {
		return auth.Identity{}, w.authErr
	}
	if !known {
		return auth.Identity{}, auth.ErrToken
	}
	who.Stale = false
	return who, nil
}

func (w *world) LastKnown(token string, from netip.Addr) (auth.Identity, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	permissions, err := rbac.Parse(json.RawMessage(w.permissions))
	if err != nil || !time.Now().Before(w.tokens[token]) {
		return auth.Identity{}, false
	}
	user, _, _ := strings.Cut(token, " token ")
	return auth.Identity{User: user, Address: from, Permissions: permissions, Expires: w.tokens[token], Stale: true}, true
}

func (w *world) Do(_ context.Context, who auth.Identity, method, target string, _ []byte, v any) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	u, err := url.Parse(target)
	if err != nil {
		return err
	}
	w.calls[method+" "+u.Path]++
	var data any
	switch method + " " + u.Path {
	case "DELETE /security/user/authenticate":
		clear(w.tokens)
	case "GET /agents/summary/status":
		if !who.Permissions.AllowsAll("agent:read", "agent:id") {
			data = map[string]any{"connection": map[string]int{}} // like the real API, leave out agents that the user may not read
			break
		}
		data = map[string]any{"connection": map[string]int{"active": 3600, "disconnected": 2, "total": 3602}}
	case "GET /groups":
		var items []any
		for _, name := range w.groups {
			if who.Permissions.Allows("group:read", "group:id:"+name) && strings.Contains(name, strings.TrimPrefix(u.Query().Get("q"), "name~")) {
				items = append(items, map[string]any{"name": name, "count": 1204})
			}
		}
		var offset, limit int
		if _, err := fmt.Sscan(u.Query().Get("offset")+" "+u.Query().Get("limit"), &offset, &limit); err != nil {
			return err
		}
		data = map[string]any{"affected_items": items[min(offset, len(items)):min(offset+limit, len(items))], "total_affected_items": len(items)}
	default:
		return errcode.New(errcode.Unspecified, "no such operation")
	}
	text, err := json.Marshal(map[string]any{"data": data})
	return cmp.Or(err, json.Unmarshal(text, v))
}

func (w *world) Cluster(context.Context) (*clusterview.Cluster, error) {
	w.change(func() { w.calls["Cluster"]++ })
	c := w.cluster
	for i, n := range c.Nodes {
		r := health.Report{
			Node:    n.Name,
			ToldBy:  "mgr-01",
			At:      time.Now(),
			State:   n.State,
			Silent:  n.Name == w.silent,
			Checked: n.Vitals != nil,
		}
		r.Findings = slices.Clone(w.findings[i])
		if n.Vitals != nil {
			r.Findings = append(r.Findings, n.Vitals.Election.Findings()...)
			for _, condition := range n.Vitals.Conditions {
				r.Findings = append(r.Findings, health.FindingOf(condition))
			}
		}
		c.Reports = append(c.Reports, r)
	}
	return &c, nil
}

func (w *world) Files(_ context.Context, q clusterview.FileQuery, _ bool) (clusterview.Files, error) {
	w.change(func() { w.calls["Files"]++ })
	files := w.files
	files.List = slices.DeleteFunc(slices.Clone(files.List), func(f clusterview.File) bool {
		return !slices.ContainsFunc(q.Prefixes, func(p string) bool { return strings.HasPrefix(f.Path, p) }) ||
			q.Behind != "" && !slices.ContainsFunc(f.Behind, func(l clusterview.Lag) bool { return l.Node == q.Behind })
	})
	return files, nil
}

func (w *world) Log(context.Context, string, string) ([]string, error) { return w.log, nil }

// handler returns the page's HTTP handler for a node whose cluster key is the given secret.
func (w *world) handler(secret string) *webui.Handler {
	return webui.New(webui.Config{
		Node: "mgr-02", Cluster: "prod", Version: "1.0", Secret: secret, Manual: docs.Manual,
		ClusterView: w, Auth: w, API: w, Alerts: w.alerts, Log: slog.New(slog.DiscardHandler),
	})
}

// visit serves the page over HTTP, and returns a visitor who hasn't logged in.
func (w *world) visit(t *testing.T) *visitor {
	server := httptest.NewServer(w.handler("key"))
	t.Cleanup(server.Close)
	return newVisitor(t, server.URL, server.Client())
}

// loggedIn is like visit, but the visitor has logged in. It hasn't loaded any other page
// yet.
func (w *world) loggedIn(t *testing.T) *visitor {
	v := w.visit(t)
	v.logIn("ada", worldPassword, "").expect(http.StatusSeeOther)
	return v
}

// visitor is an HTTP client that acts like a browser without JavaScript. It keeps cookies,
// and follows no redirects.
type visitor struct {
	t      *testing.T
	base   string
	client http.Client
	header http.Header // sent with every request
}

func newVisitor(t *testing.T, base string, client *http.Client) *visitor {
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	return &visitor{t: t, base: base, header: http.Header{"Accept": {"text/html"}}, client: http.Client{
		Transport: client.Transport, Jar: jar,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

// shown is the page's HTTP response to one request.
type shown struct {
	t      *testing.T
	status int
	header http.Header
	html   string
}

func (v *visitor) send(method, target string, form url.Values) shown {
	v.t.Helper()
	r, err := http.NewRequestWithContext(v.t.Context(), method, v.base+target, strings.NewReader(form.Encode()))
	if err != nil {
		v.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	maps.Copy(r.Header, v.header)
	answer, err := v.client.Do(r)
	if err != nil {
		v.t.Fatal(err)
	}
	defer answer.Body.Close()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		v.t.Fatal(err)
	}
	return shown{v.t, answer.StatusCode, answer.Header, string(body)}
}

func (v *visitor) get(target string) shown {
	v.t.Helper()
	return v.send(http.MethodGet, target, nil)
}

func (v *visitor) logIn(name, password, next string) shown {
	v.t.Helper()
	form := url.Values{"csrf": {v.get("/page/signin").csrf()}, "name": {name}, "password": {password}, "next": {next}}
	return v.send(http.MethodPost, "/page/signin", form)
}

func (s shown) csrf() string {
	s.t.Helper()
	m := e2e.CSRFField.FindStringSubmatch(s.html)
	if m == nil {
		s.t.Fatalf("no form in:\n%s", s.html)
	}
	return m[1]
}

// text returns the words of the page, separated by single spaces.
func (s shown) text() string {
	plain := anyTag.ReplaceAllString(blockTag.ReplaceAllString(s.html, " "), "")
	return strings.Join(strings.Fields(html.UnescapeString(plain)), " ")
}

// expect checks the status, and that the page has each of the texts. A text that begins
// with "!" must be absent.
func (s shown) expect(status int, texts ...string) shown {
	s.t.Helper()
	text := s.text()
	if s.status != status {
		s.t.Fatalf("status %d, want %d: %s", s.status, status, text)
	}
	for _, want := range texts {
		if part, absent := strings.CutPrefix(want, "!"); strings.Contains(text, part) == absent {
			s.t.Errorf("want %q in: %s", want, text)
		}
	}
	return s
}

func (s shown) expectRedirect(to string) {
	s.t.Helper()
	if got := s.expect(http.StatusSeeOther).header.Get("Location"); got != to {
		s.t.Errorf("redirected to %q, want %q", got, to)
	}
}
