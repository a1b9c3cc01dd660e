//go:build browser

package web

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"

	"testudo/internal/testkit/apitest"
)

func TestBrowser_Office(t *testing.T) {
	t.Parallel()
	b := openTab(t)
	o := startOffice(t)
	b.url = o.Nodes[1].URL
	o.raised(sshFailure("bob", "203.0.113.7"))
	admin := visit(t, o.Nodes[1], apitest.Admin, apitest.AdminPassword)
	silence := o.silencePath(admin, "5710")
	b.step("log in", func() {
		b.open("/page/rules/try")
		b.until("document.activeElement.name === 'name'")
		b.press(apitest.Admin + kb.Tab + apitest.AdminPassword + kb.Enter)
		b.sees("h1", "Try a log")
	}, "status of 401")
	b.step("every view", func() {
		for _, v := range []struct{ name, path, text string }{
			{"agent-summary", "/page/agents/001", "Packages"},
			{"agent-system", "/page/agents/001/system", "Hardware"},
			{"agent-packages", "/page/agents/001/packages?page=99", hostile},
			{"agent-ports", "/page/agents/001/ports", "sorted by number"},
			{"agent-policies", "/page/agents/001/policies", "Simulated baseline"},
			{"agent-checks", "/page/agents/001/policies/simulated_linux?q=service1/", "Remedy"},
			{"agent-files", "/page/agents/001/files", "of 50"},
			{"agent-unreported", "/page/agents/002/packages", "has reported no packages"},
			{"agent-add", "/page/agents/add", "apt-get"},
			{"rules-files", "/page/rules", "office.xml"},
			{"rules-search", "/page/rules/search?q=ssh+login", "5710"},
			{"rule", "/page/rules/5710", "Counted by"},
			{"alert-explained", strings.Replace(silence, "silence", "alerts", 1), "log must match"},
			{"silence", silence, "would have removed"},
		} {
			b.open(v.path)
			b.sees("main", v.text)
			checkBothLayouts(b, v.name)
		}
	})
	b.step("try a log by keyboard", func() {
		b.open("/page/rules/5712")
		tabTo(b, `a[href*="try?rule"]`)
		b.press(kb.Enter)
		b.sees("h1", "Try a log")
		tabTo(b, "textarea")
		b.press(fmt.Sprintf(unknownUser, "<img/src=x>", "203.0.113.7") + kb.Tab + kb.Enter)
		b.sees("#results", "5712 didn’t fire")
		checkBothLayouts(b, "rules-try")
	})
	o.addVulnerabilities(t, admin)
	b.step("vulnerabilities and the fleet", func() { lookAtFleet(b) })
	o.dealWithBreakIn(t, admin)
	b.step("printable report", func() { printReport(b) })
	b.step("accept by keyboard, without the script", func() { acceptByKeyboard(b) })
	b.step("silence by keyboard, without the script", func() {
		b.allowScripts(false)
		b.open(silence)
		tabTo(b, "[value=agent]")
		b.press(" ")
		tabTo(b, "[name=reason]")
		b.press("Our scanner" + kb.Enter)
		b.sees("#draft", "Our scanner")
		if draft := b.evaluate("document.querySelector('#draft pre').textContent"); strings.Contains(draft, "web-01") {
			b.t.Errorf("the draft still names the agent: %s", draft)
		}
		tabTo(b, "[name=save]")
		b.press(kb.Enter)
		b.sees("#outcome", "zz_silenced_900001.xml")
		checkBothLayouts(b, "silence-saved")
	})
}
