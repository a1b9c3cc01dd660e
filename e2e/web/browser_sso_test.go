//go:build browser

package web

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/oidctest"
)

// signOnFront is all that stands before a cluster with single sign-on: the real provider, and a
// load balancer without affinity.
type signOnFront struct {
	url      string // the balancer's
	issuer   string
	settings string // for setUpSignOn

	mu    sync.Mutex
	nodes []string // HOST:PORT of each API, the next one first
}

// startSignOnFront starts provider and balancer. It skips the test without oidc-provider.
func startSignOnFront(t *testing.T, accounts oidctest.Accounts) *signOnFront {
	f := new(signOnFront)
	balancer := httptest.NewTLSServer(&httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.Out.URL.Scheme = "https"
			r.Out.URL.Host = r.In.Host
		},
		Transport: &http.Transport{
			DialContext:       f.dial,
			DisableKeepAlives: true,
			TLSClientConfig:   &tls.Config{InsecureSkipVerify: true},
		},
	})
	t.Cleanup(balancer.Close)
	f.url = balancer.URL
	f.issuer = oidctest.StartReal(t, f.url+config.SSOReturnPath, accounts)
	f.settings = signOnSettings(f.issuer, f.url)
	return f
}

// prepare sets a node up for single sign-on, and adds it to the balancer. It fits Options.Prepare.
func (f *signOnFront) prepare(n *apitest.Node) {
	setUpSignOn(n, f.settings)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.nodes = append(f.nodes, strings.TrimPrefix(n.URL, "https://"))
}

// leadTo replaces the balancer's nodes with the APIs at these URLs.
func (f *signOnFront) leadTo(urls ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.nodes = nil
	for _, address := range urls {
		f.nodes = append(f.nodes, strings.TrimPrefix(address, "https://"))
	}
}

// dial connects to the next node that is up.
func (f *signOnFront) dial(ctx context.Context, network, _ string) (conn net.Conn, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, address := range f.nodes {
		f.nodes = slices.Concat(f.nodes[1:], f.nodes[:1])
		if conn, err = new(net.Dialer).DialContext(ctx, network, address); err == nil {
			break
		}
	}
	return conn, err
}

// openTab starts a browser of its own for one person.
func (f *signOnFront) openTab(t *testing.T) *tab {
	b := openTab(t)
	b.url, b.provider = f.url, f.issuer
	return b
}

// goToProvider follows the login form's link by keyboard.
func (b *tab) goToProvider() {
	b.t.Helper()
	b.until("document.activeElement.id === 'sso'")
	b.press(kb.Enter)
	b.until("document.activeElement.name === 'account'")
}

// signOn opens a view in a browser without sessions, and logs in at the provider on the way. The
// user's name is "sso:" with the account's.
func (b *tab) signOn(account, path string) {
	b.t.Helper()
	b.open(path)
	b.goToProvider()
	b.press(account + kb.Enter)
	b.sees(".foot", "Logged in as sso:"+account+" on")
}

func TestBrowser_SignOn(t *testing.T) {
	t.Parallel()
	f := startSignOnFront(t, oidctest.Accounts{
		"analyst-1": {"staff", "soc"},
		"analyst-2": {"soc"},
		"guest-1":   {"staff", hostile},
	})
	b := f.openTab(t)
	c := e2e.StartElectionWith(t, apitest.Options{Joined: true, Prepare: f.prepare})
	grantRole(t, c.Master().Home, "groups=soc", "readonly")
	look := func(name string) {
		checkLayout(b, name, false)
		b.resize(360)
		b.setScheme("dark")
		b.until("innerWidth === 360")
		checkLayout(b, name+"-narrow-dark", true)
	}
	logOut := func() {
		b.click("form[action='/page/signout'] button")
		b.sees("[role=status]", "You are logged out")
	}

	b.step("through all nodes in turn", func() {
		b.signOn("analyst-1", "/page/agents?q=web")
		b.until("location.pathname + location.search === '/page/agents?q=web'")
		logOut()
		look("signin-sso")
	})
	b.step("start and end on different workers", func() {
		f.leadTo(c.Nodes[1].URL)
		b.goToProvider()
		f.leadTo(c.Nodes[2].URL)
		b.press("analyst-2" + kb.Enter)
		b.sees(".foot", "Logged in as sso:analyst-2 on worker2")
		wantIn(b.t, c.Nodes[2].Read(layout.AuditLog), "sso:analyst-2")
		logOut()
	})
	b.step("no role", func() {
		b.goToProvider()
		b.press("guest-1" + kb.Enter)
		b.sees("[role=alert]", "you have no role here")
		b.sees(".claims", `groups: ["staff"`)
		b.until("!window.pwned")
		look("signin-no-role")
	}, "status of 403")
	b.step("the provider refuses", func() {
		b.press(kb.Tab)
		b.goToProvider()
		b.press("nobody" + kb.Enter)
		b.sees("[role=alert]", "access_denied")
	}, "status of 401")
}
