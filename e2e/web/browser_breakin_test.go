//go:build browser

package web

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

const (
	breakInLog  = "db-01 sshd[4711]: Accepted password for root from 203.0.113.7 port 50022 ssh2"
	breakInRule = `<group name="planted,">
  <rule id="100300" level="10">
    <match>Accepted password for root</match>
    <description>Root logged in with a password</description>
    <mitre><id>T1078</id></mitre>
  </rule>
</group>
`
	noisyAgents = 45
)

// pastAlert is an alert that a node raised before the test began.
type pastAlert struct {
	age                     time.Duration
	agent                   agent.ID
	rule, level             int
	what, source, user, log string
}

func (a pastAlert) line(at time.Time) string {
	mitre := ""
	if a.log == breakInLog {
		mitre = `,"mitre":{"id":["T1078"],"tactic":["Initial Access"],"technique":["Valid Accounts"]}`
	}
	return fmt.Sprintf(`{"timestamp":%q,"rule":{"level":%d,"description":%q,"id":"%d"%s},"agent":{"id":%q,"name":%q},`+
		`"full_log":%q,"data":{"srcip":%q,"dstuser":%q},"location":"/var/log/auth.log"}`+"\n",
		at.Format("2006-01-02T15:04:05.000-0700"), a.level, a.what, a.rule, mitre, a.agent, keyOf(a.agent).Name, at.Format("Jan _2 15:04:05 ")+a.log, a.source, a.user)
}

// noisyDay returns a break-in, and count alerts of noisy rules. The noise is newer, comes from
// all agents, and has the same or a higher level.
func noisyDay(count int) []pastAlert {
	const breakIn = 14 * time.Hour
	all := []pastAlert{
		{breakIn + 20*time.Minute, 1, 100301, 5, "Unknown user tried to log in", "203.0.113.7", "=cmd|calc", "web-01 sshd[90]: Invalid user =cmd|calc from 203.0.113.7"},
		{breakIn + 3*time.Minute, 2, 100302, 5, "Wrong password", "203.0.113.7", "admin", "db-01 sshd[4700]: Failed password for admin from 203.0.113.7"},
		{breakIn, 2, 100300, 10, "Root logged in with a password", "203.0.113.7", "root", breakInLog},
		{breakIn - 2*time.Minute, 2, 100303, 6, "New user added", "127.0.0.1", "backdoor", "db-01 useradd[4720]: new user: name=backdoor"},
	}
	noise := []pastAlert{
		{rule: 100310, level: 13, what: "Scanner probed a forbidden path"},
		{rule: 100311, level: 12, what: "Backup job ran as root"},
		{rule: 100312, level: 12, what: "Monitoring probe failed to log in"},
		{rule: 100313, level: 12, what: "Certificate check failed"},
		{rule: 100314, level: 10, what: "Many failed sign-ins"},
	}
	for i := range count {
		a, left := noise[i%len(noise)], float64(count-i)/float64(count)
		a.age, a.agent = time.Duration(left*left*float64(12*time.Hour)), agent.ID(1+i/len(noise)%noisyAgents)
		a.source, a.user = fmt.Sprint("203.0.113.", 70+i%9), "root"
		a.log = fmt.Sprintf("%s probe[%d]: %s from %s", keyOf(a.agent).Name, i, a.what, a.source)
		all = append(all, a)
	}
	return all
}

// startWithPast starts three nodes, and spreads the agents' alerts over their files. The master
// also has an archive, with one event that matched no rule.
func startWithPast(t *testing.T, alerts []pastAlert) *apitest.Cluster {
	now := time.Now()
	return apitest.Start(t, apitest.Options{FewRules: true, Prepare: func(n *apitest.Node) {
		withAgents(noisyAgents)(n)
		n.Write("etc/rules/planted.xml", breakInRule)
		node, files := slices.Index([]string{apitest.MasterName, "worker1", "worker2"}, n.Name), map[string][]byte{}
		for _, a := range alerts {
			at := now.Add(-a.age)
			if int(a.agent)%3 == node {
				name := alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(at)})
				files[name] = append(files[name], a.line(at)...)
			}
		}
		if node == 0 {
			files[alertindex.Dir{Archives: true}.Name(dayfile.ID{Day: dayfile.DayOf(now)})] = fmt.Appendf(nil,
				`{"timestamp":%q,"agent":{"id":"002","name":"db-01"},"full_log":"cat /etc/shadow"}`+"\n", now.Format("2006-01-02T15:04:05.000-0700"))
		}
		for name, text := range files {
			n.Write(name, string(text))
		}
	}})
}

// The test runs alone, because an export breaks off if a node takes 4 s for an answer.
func TestBrowser_BreakInAmongNoise(t *testing.T) {
	long.Only(t, "searches 200,000 alerts in a browser")
	b := openTab(t)
	noise := long.Pick(6_000, 200_000)
	c := startWithPast(t, noisyDay(noise))
	b.url = c.Nodes[1].URL
	b.step("first screen", func() { findBreakIn(b, noise) })
	if t.Failed() {
		return
	}
	b.step("search", func() { searchForBreakIn(b) })
	b.step("drag over the chart", func() { dragOverChart(b) })
	t.Run("export", func(t *testing.T) { testExport(t, visit(t, c.Master(), apitest.Admin, apitest.AdminPassword), noise+4) })
	if long.Enabled() {
		b.step("leave out the noise", func() { leaveOutNoise(b) })
		b.step("archives", func() { searchArchives(b) })
		b.step("slow search", func() { slowSearch(b) })
	}
}

// searched waits until the search is done, and the summary begins with a text.
func (b *tab) searched(summary string) {
	b.t.Helper()
	b.until(fmt.Sprintf("!document.querySelector('progress') && document.querySelector('#summary').textContent.startsWith(%q)", summary))
}

// photographBoth checks the layouts of a view of alerts, if long tests run in full.
func photographBoth(b *tab, name string) {
	if long.Enabled() {
		checkBothLayouts(b, name)
	}
}

func findBreakIn(b *tab, noise int) {
	const row = "#alerts tbody tr:first-child"
	b.open("/page/alerts")
	b.until("document.activeElement.name === 'name'")
	b.press(apitest.Admin + kb.Tab + apitest.AdminPassword + kb.Enter)
	b.searched(fmt.Sprintf("%d,001 alerts of level 7 and up", noise/1000))
	b.sees(row, "Root logged in")
	photographBoth(b, "break-in-groups")
	if b.evaluate(fmt.Sprintf("scrollY === 0 && document.querySelector(%q).getBoundingClientRect().bottom <= innerHeight", row)) != "true" {
		b.t.Errorf("the break-in isn't on the first screen: %.1500s", b.evaluate("document.querySelector('#alerts').innerText"))
	}

	b.click(row + " .what a")
	b.sees("#log", breakInLog)
	b.sees("#mitre", "T1078 Valid Accounts")
	b.sees(".source.rule", "<match>Accepted password for root</match>")
	b.sees(".chain", "Met")
	b.sees("#related section", "New user added")
	b.sees("#related section + section", "Unknown user tried to log in on web-01")
	b.until("!document.querySelector('progress')")
	b.illustrate("page-alert")
	photographBoth(b, "break-in-alert")

	b.click("#related p a")
	b.searched("3 alerts from")
	b.sees("#alerts", "Wrong password")
}

func searchForBreakIn(b *tab) {
	b.open("/page/alerts")
	b.click("[name=query]")
	b.press("203.0.113.7 usr:root" + kb.Enter)
	b.sees("#mistake mark", "usr")
	b.until("document.activeElement.selectionStart === 12 && document.activeElement.selectionEnd === 15")
	photographBoth(b, "break-in-mistake")
	b.press(kb.Delete + kb.Delete + kb.Enter) // leaves "203.0.113.7 root"
	b.searched("1 alert in the last 24 hours")
	b.sees("#alerts", "Root logged in")
}

// dragOverChart drags over the first 45 % of the day, which end before the noise begins.
func dragOverChart(b *tab) {
	b.open("/page/alerts?level=0&view=groups")
	b.until("!document.querySelector('progress')")
	box := runAction(b, chromedp.Evaluate[[3]float64]("{ const box = document.querySelector('#chart svg').getBoundingClientRect(); [box.x, box.y, box.width] }"))
	mouse := func(kind input.DispatchMouseEventType, share float64) {
		sendCommand(b, input.DispatchMouseEvent, input.DispatchMouseEventParams{Type: kind, X: box[0] + share*box[2], Y: box[1] + 20, Button: "left", ClickCount: 1})
	}
	mouse("mousePressed", 0.45)
	mouse("mouseMoved", 0.1)
	b.until("document.querySelector('.chosen').getBoundingClientRect().width > 300")
	mouse("mouseReleased", 0.01)
	b.searched("4 alerts from")
	b.until("wallTime(new Date(new URLSearchParams(location.search).get('until'))) === document.querySelector('[name=until]').value")
}

func leaveOutNoise(b *tab) {
	b.open("/page/alerts?view=top")
	b.searched("200,001 alerts")
	b.sees("#alerts", "Scanner probed a forbidden path")
	photographBoth(b, "break-in-top")
	b.click(`[aria-label="Without this rule.id"]`)
	b.searched("160,001 alerts of level 7 and up")
	b.click(`.count-field a[href*="srcip"]`)
	b.sees("#alerts", "203.0.113.78")
	b.searched("160,001 alerts")
	b.click(`tr:last-child [title="Only this srcip"]`)
	b.searched("1 alert of level 7 and up")
	b.sees("#alerts", "hides 2 of the matches")
	b.click("#filters summary")
	photographBoth(b, "break-in-help")
}

func searchArchives(b *tab) {
	b.open("/page/alerts?query=shado")
	b.sees(".empty", "Search for parts of words")
	b.click(".empty p a")
	b.until("location.search.includes('%2Ashado%2A') && document.querySelector('.empty')")
	b.click(`.empty a[href*="archives=1"]`)
	b.sees("#alerts", "Event without a rule")
	b.until("!document.querySelector('progress')")
	b.click(`[title="Only events that matched no rule"]`)
	b.until("location.search.includes('rule.id') && !document.querySelector('progress')")
	b.click(".what a")
	b.sees("#log", "cat /etc/shadow")
	photographBoth(b, "archived-event")
}

// slowSearch follows a search that no index helps. On most machines it takes several seconds.
func slowSearch(b *tab) {
	slow := func(last string) string {
		var query strings.Builder
		for i := range 60 {
			fmt.Fprintf(&query, "*o*%d*qq* or ", i)
		}
		return "/page/alerts?query=" + url.QueryEscape(query.String()+last)
	}
	b.open(slow("*ackdoo*"))
	b.photograph("searching")
	b.evaluate("document.querySelector('#cancel a')?.click()")
	b.until("!document.querySelector('[data-searching]')")
	b.evaluate("document.querySelector('#cancel a')?.click()") // "Continue the search"
	b.searched("1 alert in")

	b.allowScripts(false)
	defer b.allowScripts(true)
	b.open(slow("*03.0.113.7"))
	b.searched("3 alerts in")
}

func testExport(t *testing.T, v *siteUser, want int) {
	list := v.get("/page/alerts?query=not+agent:000")                                            // the nodes raise alerts about their own start
	file, err := v.send(t.Context(), http.MethodGet, list.link("JSON lines"), "", http.Header{}) // may take longer than a page
	check.Must(t, err)
	lines := strings.Split(strings.TrimSpace(file.html), "\n")
	slices.Sort(lines)
	if len(lines) != want || len(slices.Compact(lines)) != want {
		t.Errorf("the export has %d lines, want %d different ones", len(lines), want)
	}
	rows, err := csv.NewReader(strings.NewReader(v.get(v.get("/page/alerts?query=srcip:203.0.113.7").link("CSV")).html)).ReadAll()
	check.Must(t, err)
	if len(rows) != 4 || len(rows[0]) != 13 {
		t.Fatalf("the table is %q", rows)
	}
	for i, want := range []string{
		"level|rule|agent_id|node|agent.name|rule.description|mitre|srcip|user",
		"10|100300|002|worker2|db-01|Root logged in with a password|T1078|203.0.113.7|root",
		"5|100302|002|worker2|db-01|Wrong password||203.0.113.7|admin",
		"5|100301|001|worker1|web-01|Unknown user tried to log in||203.0.113.7|'=cmd|calc",
	} {
		if got := strings.Join(rows[i][1:10], "|"); got != want {
			t.Errorf("row %d is %s, want %s", i, got, want)
		}
	}
}
