package web

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/testkit/apitest"
)

const (
	silencesView = "/page/rules/silences"
	tillEvent    = `1:/log:{"till":"till-1"}`
	safeEvent    = `1:/log:{"door":"safe"}`
)

// earlierSilence returns a silence of tillEvent, as Testudo 0.3 has saved it.
func earlierSilence(id int, agent string) (file, text string) {
	return fmt.Sprintf("etc/rules/zz_silenced_%d.xml", id), fmt.Sprintf(`<group name="silenced,">
  <rule id="%d" level="1">
    <if_sid>100200</if_sid>
    <location type="pcre2">^\(%s\)</location>
    <options>no_log</options>
    <options>no_ar</options>
    <description>Silences rule 100200: stocktaking (by analyst-1)</description>
  </rule>
</group>
`, id, agent)
}

func testSilenceList(t *testing.T, o *office, admin, owner *siteUser) {
	other, text := earlierSilence(900050, "db-01")
	o.Master().Write(other, text)
	for _, rule := range o.raised(tillEvent, safeEvent) {
		path := o.silencePath(admin, rule)
		draft := admin.get(path)
		form := saving(draft, hostile)
		form.Set("expires", "2001-01-01")
		expectView(t, admin.post(draft, path, form), 200, "must be in the future")
		form.Set("expires", "7d")
		o.waitUntilLoaded(t, admin, path, admin.post(draft, path, form))
	}
	if got := o.raised(tillEvent, safeEvent); len(got) > 0 {
		t.Errorf("silenced events raise %v", got)
	}
	list := admin.get(silencesView)
	expectView(t, list, 200, "3 silences", "Rule 100200: A till was opened.", "agent is web-01", "The safe was opened", "agent ID is 001", hostile,
		"by "+apitest.Admin+" Expires in", "agent is db-01 Reason stocktaking", "or earlier by analyst-1 Expires never")
	limited := owner.get(silencesView)
	expectView(t, limited, 200, "2 silences that you may see", "!db-01", "!stocktaking", "!Undo")
	expectView(t, owner.openFile(other), 403, "!db-01")
	testRuleViewsHideSilence(t, admin, owner)
	testAPIHidesSilence(t, o)
	expectView(t, owner.post(limited, silencesView, url.Values{"id": {"900001"}, "undo": {"1"}}), 403)

	change := func(form url.Values) view { return admin.post(list, silencesView, form) }
	outdated := change(url.Values{"id": {"900001"}, "version": {"earlier"}, "undo": {"1"}})
	expectView(t, outdated, 200, "Nothing was changed", "3 silences")
	undone := change(url.Values{"id": {"900001"}, "undo": {"1"}})
	expectView(t, undone, 200, "The silence is undone", "2 silences")
	shortened := change(url.Values{"id": {"900050"}, "expires": {"1d"}})
	expectView(t, shortened, 200, "or earlier by analyst-1 Expires in")

	var answer struct{ Data editapi.Silences }
	o.api.Get("/silences").Decode(&answer)
	for _, s := range answer.Data.Items {
		o.api.Must(http.MethodPut, "/silences/"+s.ID, `{"expires":"1s"}`)
	}
	o.Wait("the silences have ended", func() bool {
		return strings.Contains(admin.get(silencesView).text(), "There are no silences")
	})
	o.Wait("both events alert again", func() bool { return len(o.raised(tillEvent, safeEvent)) == 2 })
	o.Wait("the history has the undo and the expiry", func() bool {
		text := historyOf(t, o.Master())
		hasUndo := strings.Contains(text, apitest.Admin+" deleted etc/rules/zz_silenced_900001.xml")
		return hasUndo && strings.Contains(text, "expiry a silence has expired: deleted")
	})

	path := o.silencePath(admin, o.raised(tillEvent)[0])
	draft := admin.get(path)
	o.waitUntilLoaded(t, admin, path, admin.post(draft, path, saving(draft, "again")))
	o.api.Must(http.MethodDelete, "/silences/900002", "") // 900001 isn't used again
	o.Wait("the event alerts again", func() bool { return len(o.raised(tillEvent)) == 1 })
}

// testRuleViewsHideSilence expects that silence 900001 is of the owner's agent, and 900050 of another.
func testRuleViewsHideSilence(t *testing.T, admin, owner *siteUser) {
	for path, status := range map[string]int{"search?q=db-01": 200, "100200": 200, "900050": 403} {
		expectView(t, admin.get("/page/rules/"+path), 200, "stocktaking")
		expectView(t, owner.get("/page/rules/"+path), status, "!stocktaking")
	}
	expectView(t, owner.get("/page/rules"), 200, "!900050")
	expectView(t, owner.get("/page/rules/900001"), 200, "web-01")

	const try = "/page/rules/try"
	trial := url.Values{"logs": {`{"till":"till-1"}`}, "location": {"(db-01) any->/log"}, "rule": {"900050"}}
	expectView(t, admin.post(admin.get(try), try, trial), 200, "stocktaking")
	expectView(t, owner.post(owner.get(try), try, trial), 200, "!stocktaking")
}

// testAPIHidesSilence expects that silence 900050 is of an agent that the owner may not read.
func testAPIHidesSilence(t *testing.T, o *office) {
	owner := o.Nodes[1].Client()
	owner.Login("owner", sitePassword)
	const trial = `{"event":"{\"till\":\"till-1\"}","log_format":"syslog","location":"(db-01) any->/log"}`
	for _, c := range []struct{ method, target, body, secret, forOwner string }{
		{http.MethodGet, "/rules?search=100200", "", "stocktaking", "A till was opened"},
		{http.MethodGet, "/rules/files?relative_dirname=etc/rules", "", "900050", "office.xml"},
		{http.MethodGet, "/rules/files/zz_silenced_900050.xml", "", "stocktaking", "Permission denied"},
		{http.MethodGet, "/rules/files/zz_silenced_900050.xml?raw=true", "", "stocktaking", "Permission denied"},
		{http.MethodPut, "/logtest", trial, "stocktaking", ruleset.HiddenSilence},
	} {
		if got := string(o.api.Do(c.method, c.target, c.body).Body); !strings.Contains(got, c.secret) {
			t.Errorf("%s answers the administrator without %q: %s", c.target, c.secret, got)
		}
		got := string(owner.Do(c.method, c.target, c.body).Body)
		if strings.Contains(got, c.secret) || !strings.Contains(got, c.forOwner) {
			t.Errorf("%s answers the owner with %q, or without %q: %s", c.target, c.secret, c.forOwner, got)
		}
	}
}

// testWithoutMaster stops the master during an edit, and lets a silence expire meanwhile.
func testWithoutMaster(t *testing.T, o *office, admin *siteUser) {
	file, text := earlierSilence(900060, "web-01")
	o.Master().Write(file, text)
	o.Wait("the event is silenced", func() bool { return len(o.raised(tillEvent)) == 0 })
	checked := admin.edit(admin.openFile("etc/lists/late"), "check", "", "typed:\n")
	o.Master().Stop()

	// The expiry is set only now, so that a slow machine can't let the master delete the file first.
	terms := ruleset.Terms{Expires: time.Now().Add(3 * time.Second).Truncate(time.Second)}
	for _, n := range o.Nodes {
		n.Write(file, terms.WriteInto(file, text))
	}
	o.Wait("the worker ends the silence by itself", func() bool { return len(o.raised(tillEvent)) == 1 })
	if early := time.Until(terms.Expires); early > 0 {
		t.Errorf("the silence has ended %v early", early)
	}
	kept := admin.edit(checked, "save")
	expectView(t, kept, 503, "can’t reach the master", "typed:")

	o.Master().Start()
	o.WaitReady()
	o.Wait("the master deletes the expired silence everywhere", func() bool {
		_, err := os.Stat(o.Nodes[1].Path(file))
		return os.IsNotExist(err)
	})
}
