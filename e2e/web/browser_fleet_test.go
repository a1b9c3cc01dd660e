//go:build browser

package web

import (
	"strconv"

	"github.com/chromedp/chromedp/kb"

	"testudo/internal/testkit/long"
)

func lookAtFleet(b *tab) {
	b.open(updatesView)
	b.sees("#summary", "5 updates")
	b.illustrate("vulnerabilities")
	listsStartWithRows(b)
	checkBothLayouts(b, "vulnerabilities")
	for _, v := range long.Sample([]struct{ name, path, text string }{
		{"cve", updatesView + "/cves?cve=CVE-2020-90003&system=Debian+12", hostile},
		{"agent-vulnerabilities", "/page/agents/001/vulnerabilities/findings", "libssl3"},
		{"agents-exposed", "/page/agents", "Not scanned"},
		{"uncovered", updatesView + "/uncovered", "Acme"},
		{"fleet-packages", "/page/fleet?page=99", hostile},
		{"fleet-checks", "/page/fleet/checks", "Fails on"},
	}, 2) {
		b.open(v.path)
		b.sees("main", v.text)
		checkBothLayouts(b, v.name)
	}
}

// listsStartWithRows checks that headings, filters and warnings leave a list's first row near the top.
// It ends on the list of updates.
func listsStartWithRows(b *tab) {
	const limit = 250
	b.resize(1280)
	for _, path := range []string{"/page/agents", "/page/coverage", "/page/nodes", "/page/fleet", updatesView} {
		b.open(path)
		b.until("document.querySelector('main tbody tr')")
		top, err := strconv.Atoi(b.evaluate("Math.round(document.querySelector('main tbody tr').getBoundingClientRect().top)"))
		if err != nil || top > limit {
			b.t.Errorf("the first row of %s starts at %d px, and may start at %d: %v", path, top, limit, err)
		}
	}
}

func acceptByKeyboard(b *tab) {
	b.allowScripts(false)
	defer b.allowScripts(true)
	b.open(updatesView + "?update=curl")
	enterOn(b, `a[href*="accept?"]`)
	b.sees("h1", "Accept findings")
	checkBothLayouts(b, "accept")
	tabTo(b, "[name=reason]")
	b.press("Unused" + kb.Enter)
	b.sees("tbody", "in curl")
	checkBothLayouts(b, "acceptances")
	enterOn(b, "[name=id]")
	b.sees("main", "There are no acceptances")
}
