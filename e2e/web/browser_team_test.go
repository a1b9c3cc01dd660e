//go:build browser

package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/oidctest"
)

// team is three master-eligible processes with single sign-on, and an agent on a standby.
type team struct {
	*localcluster.Cluster
	front *signOnFront
	web   sender
}

func startTeam(t *testing.T) *team {
	front := startSignOnFront(t, oidctest.Accounts{"analyst-1": {"soc"}, "analyst-2": {"soc"}})
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 2, Masters: 3, Join: true, API: true, BeforeJoin: func(n *localcluster.Node) error {
		e2e.Put(t, n, layout.Keys, keyOf(1).Line()+"\n")
		e2e.Put(t, n, "etc/rules/shop.xml", strings.ReplaceAll(shopRules, `"1001`, `"1009`))
		e2e.Put(t, n, signOnSecretFile, oidctest.ClientSecret+"\n")
		e2e.Put(t, n, layout.Settings, e2e.ReadFile(n, layout.Settings)+front.settings)
		return nil
	}})
	check.Must(t, f.WaitMembers(e2e.Within(t, e2e.Patience)))
	master := e2e.ElectedMaster(t, f)
	e2e.MustRun(t, master, "users", "claims", "groups=soc", "--add", "analyst")
	front.leadTo(f.Nodes()[0].APIURL(), f.Nodes()[1].APIURL(), f.Nodes()[2].APIURL())
	return &team{f, front, connectSender(t, 1, f.Workers()[0].AgentAddress())}
}

// breakIn guesses root's password on web-01, and succeeds.
func (c *team) breakIn(from string) {
	for _, outcome := range strings.Fields(strings.Repeat("Failed ", 10) + "Accepted") {
		c.web.Offer(fmt.Appendf(nil,
			"1:/var/log/auth.log:%s web-01 sshd[4711]: %s password for root from %s port 50022 ssh2",
			time.Now().Format(time.Stamp), outcome, from))
	}
}

// reloadUntil opens a view until an element has a text.
func (b *tab) reloadUntil(path, selector, text string) {
	b.t.Helper()
	check.Within(b.t, e2e.Patience, func() string {
		b.open(path)
		shown := b.evaluate(fmt.Sprintf("(document.querySelector(%q) ?? document.querySelector('h1')).innerText", selector))
		if !strings.Contains(shown, text) {
			return fmt.Sprintf("%s has %q instead of %q", selector, shown, text)
		}
		return ""
	})
}

func TestBrowser_TeamDealsWithABreakIn(t *testing.T) {
	t.Parallel()
	const (
		ofWeb    = "/page/alerts?agent=web-01&state=open"
		breakIn  = `tr[id="group/40112/001"]`
		incident = "tr.incident:first-child"
		note     = "Root came from abroad. " + hostile

		beginNote = "n" + kb.Backspace // unlike a keyboard, chromedp types the letter although the page has taken the key
	)
	c := startTeam(t)
	first, second := c.front.openTab(t), c.front.openTab(t)
	c.web.raise("medium", "Request for a blocked page", "198.51.100.1")
	c.breakIn("203.0.113.7")
	second.signOn("analyst-2", "/page/agents")

	first.step("one takes it, and writes a note", func() {
		b := first
		b.signOn("analyst-1", "/page/alerts")
		b.reloadUntil("/page/alerts", incident, "Possible break-in on web-01")
		b.until("document.querySelector('" + incident + "').getBoundingClientRect().top <= 250 && !inbox.offsetParent")
		b.press("gt")
		b.sees(incident, "Taken by sso:analyst-1")
		b.press(beginNote + note + kb.Tab + kb.Tab + kb.Enter)
		b.sees(incident, note)
		b.until("!window.pwned")
		checkBothLayouts(b, "inbox")
	})
	master := c.Master()
	check.Must(t, master.Kill())
	e2e.ElectedMaster(t, c.Cluster, master)

	b := second
	b.step("the other sees that after the master's death, and closes it", func() {
		b.reloadUntil(ofWeb, breakIn, "Taken by sso:analyst-1")
		b.click(breakIn + " .what a")
		b.sees("#thread", note)
		checkBothLayouts(b, "inbox-thread")
		b.press(beginNote + "Host rebuilt" + kb.Tab + kb.Tab + "c")
		b.sees("#did", "You closed 1 group.")
		b.until("!document.querySelector('" + breakIn + "')")
	})
	b.step("several at once empty the inbox", func() {
		b.press("gx")
		b.evaluate("ticks().every((box) => box.checked) || tickAll.click()")
		b.press("c")
		b.sees("#alerts", "No open alert")
		b.click(`[aria-label=State] a[href*="closed"]`)
		b.sees(breakIn, "Dealt with: Host rebuilt")
		checkBothLayouts(b, "inbox-closed")
	})
	b.step("a new attack reopens it", func() {
		c.breakIn("203.0.113.99")
		b.reloadUntil(ofWeb, breakIn, "Reopened")
		b.sees(breakIn, "Last closed by sso:analyst-2")
		checkBothLayouts(b, "inbox-reopened")
	})
	b.step("the report shows all that", func() {
		b.open("/page/report?since=1d")
		for _, text := range []string{"sso:analyst-1 took", note, "sso:analyst-2 closed", "Host rebuilt", "Reopened"} {
			b.sees("#closed table", text)
		}
		b.sees("main", "alerts of "+master.Name+" are missing")
		b.photograph("report-team")
	})
}
