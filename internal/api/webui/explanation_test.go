package webui

import (
	"encoding/json"
	"html"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/rbac"
	"testudo/internal/testkit/check"
)

// loadedAnalysis is an Analysis that only has rules.
type loadedAnalysis struct{ set *ruleset.Ruleset }

func (a loadedAnalysis) Rules() *ruleset.Ruleset { return a.set }
func (loadedAnalysis) Trial() *logtest.Client    { return nil }

func TestExplainAlert(t *testing.T) {
	file := func(name, text string) ruleset.File { return ruleset.File{Name: name, Text: []byte(text)} }
	set, _, err := (&ruleset.Source{
		Decoders: []ruleset.File{file("d.xml", `<decoder name="a"><program_name>a</program_name></decoder>
			<decoder name="json"><prematch>^{</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>`)},
		Rules: []ruleset.File{
			file("base.xml", `<group name="g,"><rule id="1" level="0" noalert="1"><description>Root</description></rule>
				<rule id="3" level="0" noalert="1"><category>ossec</category><description>Modules</description></rule></group>`),
			file("own.xml", `<group name="g,"><rule id="10" level="5"><field name="door">safe</field><description>Safe</description></rule>
				<rule id="11" level="0"><if_sid>10</if_sid><field name="who">boss</field><description>Boss</description></rule>
				<rule id="30" level="5"><if_sid>3</if_sid><field name="win.system.eventID">^1$</field><description>Process</description></rule></group>`),
		},
		Sigma: []ruleset.File{file("s.yml", `{title: Start, name: start, id: aa, logsource: {product: windows}, detection: {s: {Image|endswith: '\a.exe'}, condition: s}}
---
{title: Starts, id: bb, correlation: {type: event_count, rules: [start], timespan: 1m, condition: {gte: 2}}}`)},
	}).Compile()
	check.Must(t, err)
	const (
		windows = `"full_log":"{}","decoder":{"name":"windows_eventchannel"},"data":{"sigma":{"measure":"2"},"win":{"system":{"eventID":"1"},"eventdata":{"image":"C:\\\\a.exe"}}}`
		ownOnly = `{"rbac_mode":"white","rules:read":{"rule:file:own.xml":"allow"}}`
	)
	logged := func(log string) string {
		return `"decoder":{"name":"json"},"full_log":` + string(must(json.Marshal(log)))
	}
	for _, c := range []struct{ rule, members, permissions, want string }{
		{`"10"`, logged(`{"door":"<i>safe"}`), "", `Rule 10 Safe Met door must match "safe" (osregex); it is <i>safe The alert’s log was decoded`},
		{`"10"`, logged(`{"door":"front"}`), "", `no longer matches rule 10.`},
		{`"10"`, logged(`{"door":"safe","who":"boss"}`), "", `rule 11 takes this event instead, and raises no alert.`},
		{`"12"`, logged("x"), "", "Rule 12 is no longer loaded on mgr"},
		{`"30"`, windows, "", `win.system.eventid must match "^1$" (osregex); it is 1 This alert has no log that can be decoded again.`},
		{`"100000001","sigma":{"id":"aa"}`, windows, "", `Image|endswith matches; the value is "C:\a.exe"`},
		{`"100000002","sigma":{"id":"bb"}`, windows, "", `it needs event_count gte 2 within 60 s it measured 2`},
		{`"10"`, logged(`{"door":"safe"}`), ownOnly, "Rule 1, which you may not read Rule 10 Safe Met"},
		{`"100000001","sigma":{"id":"aa"}`, windows, ownOnly, "You may not see this rule’s conditions."},
		{`"x"`, logged("x"), "", "This alert can’t be explained"},
	} {
		permissions, err := rbac.Parse(json.RawMessage(c.permissions))
		check.Must(t, err)
		h := &Handler{cfg: Config{Node: "mgr", Analysis: loadedAnalysis{set}}}
		x := h.explainAlert(&request{who: auth.Identity{Permissions: permissions}},
			`{"timestamp":"2026-10-01T12:00:00.250+0000","agent":{"id":"007","name":"web"},"location":"/log","rule":{"id":`+c.rule+`},`+c.members+`}`)
		var page strings.Builder
		check.Must(t, templates()["problem"].ExecuteTemplate(&page, "explanation", x))
		text := strings.Join(strings.Fields(html.UnescapeString(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(page.String(), ""))), " ")
		if !strings.Contains(text, c.want) {
			t.Errorf("rule %s: want %q in: %s", c.rule, c.want, text)
		}
	}
}
