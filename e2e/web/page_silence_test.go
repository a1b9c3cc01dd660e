package web

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
)

// alertsOf returns the ids of the rules of a node's alerts, in order. It leaves out the node's own
// alerts, such as the one about its start, because they come at any time.
func alertsOf(n *apitest.Node) (ids []string) {
	files, _ := filepath.Glob(n.Path("logs/alerts/*/*/*.json")) // the pattern is valid
	for _, file := range files {
		text, _ := os.ReadFile(file) // an unreadable file makes the wait fail
		for line := range strings.Lines(string(text)) {
			var a struct{ Rule, Agent struct{ ID string } }
			if json.Unmarshal([]byte(line), &a) == nil && a.Agent.ID != event.NodeID {
				ids = append(ids, a.Rule.ID)
			}
		}
	}
	return ids
}

// raised sends messages from web-01, and returns the ids of the rules that alert on them. A last
// message, which always alerts, shows that the others have been analysed.
func (o *office) raised(messages ...string) (ids []string) {
	before := len(alertsOf(o.Nodes[1]))
	for _, message := range append(messages, `1:/log:{"shop":"medium","what":"marker"}`) {
		o.send(o.web, message)
	}
	o.Wait("the messages are analysed", func() bool {
		ids = alertsOf(o.Nodes[1])[before:]
		return slices.Contains(ids, "100101")
	})
	return ids[:len(ids)-1]
}

var (
	alertLink  = regexp.MustCompile(`href="/page/alerts/(worker1/[^"?]+)`)
	tickedBox  = regexp.MustCompile(`name="value" value="([^"]*)" checked`)
	tickedKeys = regexp.MustCompile(`name="ticked" value="([^"]*)"`)
)

// silencePath returns the address that silences the newest alert of a rule, once the page lists it.
func (o *office) silencePath(v *siteUser, rule string) string {
	var found []string
	o.Wait("the page lists an alert of rule "+rule, func() bool {
		found = alertLink.FindStringSubmatch(v.get("/page/alerts?view=list&level=0&rule=" + rule).html)
		return found != nil
	})
	return "/page/silence/" + found[1]
}

// saving returns the form that saves a draft as it is.
func saving(draft view, reason string) url.Values {
	form := url.Values{"save": {"1"}, "reason": {reason}}
	for _, m := range tickedBox.FindAllStringSubmatch(draft.html, -1) {
		form.Add("value", html.UnescapeString(m[1]))
	}
	if m := tickedKeys.FindStringSubmatch(draft.html); m != nil {
		form.Set("ticked", html.UnescapeString(m[1]))
	}
	return form
}

var savedFile = regexp.MustCompile(`It is in etc/rules/(\S+)\. `)

// waitUntilLoaded waits until the page of worker1, which analyses the events, confirms a silence.
func (o *office) waitUntilLoaded(t *testing.T, onWorker *siteUser, path string, saved view) (file string) {
	t.Helper()
	m := savedFile.FindStringSubmatch(saved.text())
	if m == nil {
		t.Fatalf("nothing was saved: %s", saved.text())
	}
	wantIn(t, saved.text(), "A silence doesn’t close earlier alerts.")
	wantIn(t, onWorker.get(saved.link("Show the rule’s open alerts")).text(), "of all time", "!0 alerts of", "!No open alerts")
	o.Wait("worker1 uses "+m[1], func() bool {
		return strings.Contains(onWorker.get(path+"?saved="+m[1]).text(), "no longer raises this alert")
	})
	return m[1]
}

func sshFailure(user, address string) string {
	return "1:/var/log/auth.log:" + fmt.Sprintf(unknownUser, user, address)
}

func fileChange(path string, size int) string {
	name, _ := json.Marshal(path) // a string can always be encoded
	return fmt.Sprintf(`8:syscheck:{"type":"event","data":{"path":%s,"version":2,"mode":"realtime","type":"modified","timestamp":1700000001,"changed_attributes":["size"],`+
		`"attributes":{"type":"file","size":%d,"checksum":"c%[2]d"},"old_attributes":{"type":"file","size":1,"checksum":"c1"}}}`, name, size)
}

// failingCheck returns the messages of a check that passes and then fails.
func failingCheck(id int) (messages []string) {
	for _, result := range []string{"passed", "failed"} {
		messages = append(messages, fmt.Sprintf(`p:sca:{"type":"check","id":1,"policy":"Base","policy_id":"base","check":{"id":%d,"title":"Check","result":%q}}`, id, result))
	}
	return messages
}

func failedLogon(user string) string {
	text, _ := winevent.FromPasted(`<Event><System><Provider Name='Microsoft-Windows-Security-Auditing'/><EventID>4625</EventID><Level>0</Level>` +
		`<Keywords>0x8010000000000000</Keywords><Channel>Security</Channel></System><EventData><Data Name='TargetUserName'>` + user + `</Data></EventData></Event>`)
	return "f:EventChannel:" + text
}

func TestPage_Silence(t *testing.T) {
	t.Parallel()
	o := startOffice(t)
	admin := visit(t, o.Nodes[1], apitest.Admin, apitest.AdminPassword)
	o.raised() // the alerts of the first reports are written
	t.Run("the form", func(t *testing.T) { testSilenceForm(t, o, admin) })

	attack := func(address string) []string { return slices.Repeat([]string{sshFailure("eve", address)}, 8) }
	sudo := func(user string, tty int) []string {
		return []string{fmt.Sprintf("1:/log:Oct  1 12:00:00 web sudo:   %s : user NOT in sudoers ; TTY=pts/%d ; PWD=/home/eve ; USER=root ; COMMAND=/bin/sh", user, tty)}
	}
	const oddFile = `/etc/a.b <c> & \$(d)`
	kinds := []struct {
		name               string
		first, same, other []string
		path, rule         string
		saved              view
	}{
		{name: "frequency", first: attack("198.51.100.1"), same: attack("198.51.100.1"), other: attack("198.51.100.2")},
		{name: "file", first: []string{fileChange(oddFile, 2)}, same: []string{fileChange(oddFile, 3)}, other: []string{fileChange(strings.Replace(oddFile, ".", "x", 1), 3)}},
		{name: "both users", first: sudo("eve", 1), same: sudo("eve", 2), other: sudo("evelyn", 1)},
		{name: "policy", first: failingCheck(7), same: failingCheck(7), other: failingCheck(77)},
		{name: "Windows", first: []string{failedLogon(`SHOP\ann`)}, same: []string{failedLogon(`SHOP\ann`)}, other: []string{failedLogon(`SHOP\anna`)}},
		{name: "Sigma", first: []string{`1:/log:{"door":"safe","srcip":"192.0.2.1"}`}, same: []string{`1:/log:{"door":"safe","srcip":"192.0.2.1"}`}, other: []string{`1:/log:{"door":"safe","srcip":"192.0.2.10"}`}},
	}
	drafts := make([]view, len(kinds))
	for i := range kinds {
		k := &kinds[i]
		ids := o.raised(k.first...)
		if len(ids) == 0 {
			t.Fatalf("%s: no alert", k.name)
		}
		k.rule = ids[len(ids)-1]
		k.path = o.silencePath(admin, k.rule)
		drafts[i] = admin.get(k.path)
		expectView(t, drafts[i], 200, "would have removed 1 alert")
	}
	var saves sync.WaitGroup // all drafts have the same ID
	for i := range kinds {
		saves.Go(func() { kinds[i].saved = admin.post(drafts[i], kinds[i].path, saving(drafts[i], "known "+hostile)) })
	}
	saves.Wait()
	files := map[string]bool{}
	for _, k := range kinds {
		files[o.waitUntilLoaded(t, admin, k.path, k.saved)] = true
	}
	if len(files) != len(kinds) {
		t.Errorf("the silences share files: %v", files)
	}
	for _, k := range kinds {
		if got := o.raised(k.same...); slices.Contains(got, k.rule) {
			t.Errorf("%s: rule %s still alerts: %v", k.name, k.rule, got)
		}
		if got := o.raised(k.other...); !slices.Contains(got, k.rule) {
			t.Errorf("%s: rule %s doesn't alert on another event: %v", k.name, k.rule, got)
		}
	}
}

func testSilenceForm(t *testing.T, o *office, admin *siteUser) {
	const scanner = "203.0.113.7"
	o.raised(sshFailure("ann", "203.0.113.70"), sshFailure("Bob", scanner), sshFailure("bob", scanner), sshFailure("bob", scanner))
	path := o.silencePath(admin, "5710")
	draft := admin.get(path)
	expectView(t, draft, 200, "would have removed 2 alerts. The rule raised 4 in all.", "<if_sid>5710</if_sid>", "<srcip>203.0.113.7</srcip>", `^bob\z`, "no longer see the silenced events", "5712, level")
	expectView(t, admin.get(draft.link("<b>2 alerts")), 200, "2 alerts", "!Bob")

	expectView(t, admin.get("/page/alerts?view=top&query=rule:5710"), 200, "5710 SSH")
	expectView(t, admin.get("/page/alerts?query=rule:5710"), 200, "What happened")
	expectView(t, admin.get("/page/alerts?query=a&query=b"), 400, "“query” more than once")
	expectView(t, admin.get("/page/alerts?only=data.Srcip=a&only=data.b=c"), 200, "case-sensitive")
	expectView(t, admin.get("/page/alerts?query=rule:1+not+(a+b+c)"), 200, "!parts of words", "!case-sensitive")

	wider := saving(draft, "our scanner")
	wider["value"] = []string{"data.srcip"}
	draft = admin.post(draft, path, wider)
	expectView(t, draft, 200, "Nothing was saved yet, because you changed the values", "would have removed 3 alerts", "our scanner", `!^bob\z`, "not only bob")
	expectView(t, admin.post(draft, path, saving(draft, " ")), 200, "Give a reason")
	expectView(t, admin.post(draft, path, url.Values{"save": {"1"}, "reason": {"all"}}), 200, "Tick at least one value")
	expectView(t, admin.post(view{}, path, saving(draft, "forged")), 403, "Nothing was changed")
	addUser(o.api, "watcher", `{"actions":["agent:read","rules:read"],"resources":["agent:id:*","rule:file:*"],"effect":"allow"}`)
	watcher := visit(t, o.Master(), "watcher", sitePassword)
	expectView(t, watcher.post(watcher.get("/page/agents"), path, saving(draft, "mine")), 403, "rules:update")
	expectView(t, admin.get(path+"?saved=nothing.xml"), 200, "There is no such silence")

	file := o.waitUntilLoaded(t, admin, path, admin.post(draft, path, saving(draft, `<A> & $(srcip) \ our scanner`)))
	expectView(t, admin.get("/page/rules/900001"), 200, `5710: ‹A› & ＄(srcip) \ our scanner`, "!&amp;")
	if text := o.Master().Read("etc/rules/" + file); file != "zz_silenced_900001.xml" || !strings.Contains(text, "our scanner (by "+apitest.Admin+")") {
		t.Errorf("the master has %s with:\n%s", file, text)
	}
	if log := o.Nodes[1].Read(layout.AuditLog); !strings.Contains(log, "POST /silences") {
		t.Errorf("the audit log lacks the silence:\n%s", log)
	}
	if got := o.raised(sshFailure("eve", scanner), sshFailure("bob", scanner+"0")); !slices.Equal(got, []string{"5710"}) {
		t.Errorf("a silenced event and another one raise %v", got)
	}
	expectView(t, admin.get(path), 200, "no longer raises this alert", "rule 900001 takes this event instead", "!Save")
	o.api.Must(http.MethodDelete, "/rules/files/"+file, "")
	o.Wait("deleting the file undoes the silence", func() bool { return len(o.raised(sshFailure("bob", scanner))) == 1 })
}
