package silencedraft

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/check"
)

const (
	decoders = `<decoder name="app"><program_name>^app</program_name></decoder>
<decoder name="login"><parent>app</parent><prematch>^login </prematch><regex type="pcre2">^login (.*) from (\S+)</regex><order>srcuser,srcip</order></decoder>
<decoder name="su"><parent>app</parent><prematch>^su </prematch><regex type="pcre2">^su to (\S+) by (\S+) at (\S+)</regex><order>dstuser,srcuser,srcip</order></decoder>
<decoder name="json"><prematch>^{</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>`
	xmlRules = `<group name="g,">
<rule id="1" level="0" noalert="1"><description>d</description></rule>
<rule id="3" level="0" noalert="1"><category>ossec</category><description>d</description></rule>
<rule id="10" level="5"><decoded_as>app</decoded_as><description>d</description></rule>
<rule id="11" level="12"><if_sid>10</if_sid><user>^root$</user><description>d</description></rule>
<rule id="12" level="9" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><same_srcip/><description>d</description></rule>
<rule id="13" level="10"><if_sid>12</if_sid><user>^admin$</user><description>d</description></rule>
<rule id="20" level="5"><field name="shop">xml</field><description>d</description></rule>
<rule id="30" level="5"><if_sid>3</if_sid><field name="win.system.eventID">^1$</field><description>d</description></rule>
<rule id="40" level="5"><match>devname=</match><description>d</description></rule>
<rule id="900001" level="5"><match>taken</match><description>d</description></rule>
</group>`
	sigmaRules = `sources: [{logsource: {product: shop}, format: json, fields: {Buyer: customer.name}}]
---
{title: Marked, name: marked, logsource: {product: linux, category: process_creation}, detection: {s: {Program: mark}, condition: s}}
---
{title: Order, id: 00000000-0000-4000-8000-000000000001, logsource: {product: shop}, detection: {s: {shop: sigma}, condition: s}}
---
{title: Process, id: 00000000-0000-4000-8000-000000000002, logsource: {product: windows, category: process_creation}, detection: {s: {Image|endswith: .exe}, condition: s}}
---
{title: Refund, name: refund, logsource: {product: shop}, detection: {s: {shop: refund}, condition: s}}
---
{title: Refunds, correlation: {type: event_count, rules: [refund], group-by: [Buyer], timespan: 1m, condition: {gte: 2}}}
---
{title: More refunds, correlation: {type: event_count, rules: [refund], group-by: [Buyer], timespan: 1m, condition: {gte: 9}}}
`
	web, db = "[001] (web) any->/log", "[002] (web2) any->/log"
)

// load returns the test's ruleset with further files.
func load(t testing.TB, more ...File) *ruleset.Ruleset {
	t.Helper()
	source := ruleset.Source{
		Decoders: []ruleset.File{{Name: "d.xml", Text: []byte(decoders)}},
		Rules:    []ruleset.File{{Name: "r.xml", Text: []byte(xmlRules)}},
		Sigma:    []ruleset.File{{Name: "s.yml", Text: []byte(sigmaRules)}},
	}
	for _, f := range more {
		file := (ruleset.File{Name: f.Name, Text: []byte(f.Text)})
		if ruleset.IsSigma(f.Name) {
			source.Sigma = append(source.Sigma, file)
		} else {
			source.Rules = append(source.Rules, file)
		}
	}
	set, problems, err := source.Compile()
	if err != nil || len(problems) > 0 || len(set.Sigma.LeftOut) > 0 {
		t.Fatal(err, problems, set.Sigma.LeftOut, more)
	}
	return set
}

// alerts analyses the messages, and returns the alerts of the last one. The XML rule's comes first.
func alerts(t testing.TB, set *ruleset.Ruleset, messages ...string) []string {
	t.Helper()
	return indexedAlerts(t, engine.Index(set), messages...)
}

// indexedAlerts is like alerts, for a test that calls it often with a large ruleset.
func indexedAlerts(t testing.TB, indexed engine.Indexed, messages ...string) (lines []string) {
	t.Helper()
	e, err := engine.NewIndexed(indexed, engine.Options{})
	check.Must(t, err)
	w, r := e.Worker(), alert.New(alert.Options{Manager: "vm", LogLevel: 1})
	for _, message := range messages {
		lines = nil
		write := func(e *event.Event, v event.Verdict) {
			if r.IsAlert(v.Rule) {
				line, _ := r.AppendJSON(nil, e, &v, nil, alert.Alert)
				lines = append(lines, string(line))
			}
		}
		e := new(event.Event)
		check.Must(t, e.Parse(message, time.Unix(1790000000, 0), "vm"))
		if e.Kind == 'f' {
			_, err := winevent.New().Decode(t.Context(), e)
			check.Must(t, err)
			write(e, w.Evaluate(e))
		} else {
			write(e, w.Process(e))
		}
		for _, f := range w.Sigma(e) {
			write(f.Event, f.Verdict)
		}
	}
	return lines
}

func prepare(t testing.TB, set *ruleset.Ruleset, line string) *Silence {
	t.Helper()
	cause, err := explain.Alert(set, line)
	check.Must(t, err)
	x, err := New(set, cause)
	check.Must(t, err)
	return x
}

// silence returns the ruleset with a silence for the named values, or else the suggested ones.
func silence(t testing.TB, x *Silence, keys ...string) *ruleset.Ruleset {
	t.Helper()
	chosen := slices.DeleteFunc(slices.Clone(x.Values), func(v Value) bool { return !slices.Contains(keys, v.Key) && (keys != nil || !v.Suggested) })
	f, err := x.Draft(chosen, Note{Reason: "a </description> $(x) 'reason'\n---\n\\", Author: "ada"}, x.NextID(0))
	check.Must(t, err)
	checkReadsBack(t, f, x, chosen)
	return load(t, f)
}

func login(from, user, address string) string {
	return "1:" + from + ":Oct  1 12:00:00 web app: login " + user + " from " + address
}

func order(from, kind, name string) string {
	text, _ := json.Marshal(map[string]any{"shop": kind, "customer": map[string]string{"name": name}})
	return "1:" + from + ":" + string(text)
}

func process(commandLine string) string {
	text, _ := winevent.FromPasted(`<Event><System><Provider Name='Microsoft-Windows-Sysmon'/><EventID>1</EventID><Channel>Microsoft-Windows-Sysmon/Operational</Channel></System>` +
		`<EventData><Data Name='Image'>C:\Tools (x86)\a.exe</Data><Data Name='CommandLine'>` + commandLine + `</Data></EventData></Event>`)
	return "f:[001] (web) any->EventChannel:" + text
}

func TestSilence(t *testing.T) {
	const home, commandLine = "192.0.2.7", `"C:\a.exe" /x *.txt &amp;&amp; b  `
	one := func(message string) []string { return []string{message} }
	thrice := func(message string) []string { return []string{message, message, message} }
	twice := func(message string) []string { return []string{message, message} }
	su := func(text string) []string { return one("1:" + web + ":Oct  1 12:00:00 web app: su to " + text) }
	relayed := func(from, host string) []string {
		return one(from + ":Oct  1 12:00:00 " + host + " app: login bob from " + home)
	}
	named := func(name string) []string {
		return one("2:192.0.2.9:Oct  1 12:00:00 relay date=2026-10-01 devname=" + name + " x")
	}
	shipped := func(kind, host string) []string {
		return one(`H:ship:{"shop":"` + kind + `"}` + event.HostTrailer(host))
	}
	shell := func(text string) []string {
		return one(fmt.Sprintf(`1:%s:type=SYSCALL msg=audit(1.5:7): uid=0 exe="/bin/sh" type=EXECVE msg=audit(1.5:7): a0="sh" a1="-c" a2=%X`, web, text))
	}
	processes := [][]string{one(process(`"C:\a.exe" /x a.txt &amp;&amp; b`)), one(process(commandLine + "c"))}
	for name, c := range map[string]struct {
		silenced []string
		alert    int // which alert of the last message to silence
		keys     []string
		others   [][]string
		affected string
	}{
		"plain": {one(login(web, "bob", home)), 0, nil, [][]string{
			one(login(db, "bob", home)), one(login(web, "bob", home+"0")), one(login(web, "bobby", home)), one(login(web, "Bob", home)), one(login("/log", "bob", home)),
		}, "[12]"},
		"values that only the log has": {su("eve by eve at pc"), 0, nil, [][]string{
			su("eve by bob at pc"), su("eve by evelyn at pc"), su("eve by eve at pc2"), su("eve by bob at pc su to eve by eve at pc"),
		}, "[12]"},
		"a child still fires":         {one(login(web, "bob", home)), 0, []string{"data.srcip"}, [][]string{one(login(web, "root", home))}, "[12]"},
		"IPv6":                        {one(login(web, "bob", "2001:db8::1")), 0, nil, [][]string{one(login(web, "bob", "2001:db8::2"))}, "[12]"},
		"Latin-1":                     {one(login(web, "m\xfcller", home)), 0, nil, [][]string{one(login(web, "m\xfdller", home))}, "[12]"},
		"the node's log":              {one(login("/log", "bob", home)), 0, []string{"location", "predecoder.hostname"}, [][]string{one(login("/log2", "bob", home)), one(login(web, "bob", home))}, "[12]"},
		"a device behind a relay":     {relayed("2:192.0.2.9", "lab"), 0, nil, [][]string{relayed("2:192.0.2.9", "gate"), relayed("2:192.0.2.8", "lab")}, "[12]"},
		"a device in an agent's file": {relayed("1:"+web, "lab"), 0, nil, [][]string{relayed("1:"+web, "gate"), relayed("1:"+db, "lab")}, "[12]"},
		"the node's own line":         {relayed("1:/log", "vm"), 0, nil, [][]string{relayed("1:/log", "gate")}, "[12]"},
		"a relay's own line":          {relayed("2:192.0.2.9", "localhost"), 0, nil, [][]string{relayed("2:192.0.2.9", "gate")}, "[12]"},
		"a device that names itself":  {named("north"), 0, nil, [][]string{named("south")}, "[]"},
		"a shipper's host":            {shipped("xml", "web1"), 0, nil, [][]string{shipped("xml", "web2"), one("H:ship:" + `{"shop":"xml"}`)}, "[]"},
		"Sigma on a shipper's host":   {shipped("sigma", "web1"), 0, nil, [][]string{shipped("sigma", "web2")}, "[]"},
		"frequency":                   {thrice(login(web, "bob", home)), 0, nil, [][]string{thrice(login(web, "bob", "192.0.2.8")), thrice(login(web, "admin", home))}, "[]"},
		"child of a frequency":        {thrice(login(web, "admin", home)), 0, nil, [][]string{thrice(login(db, "admin", home))}, "[]"},
		"Windows":                     {one(process(commandLine)), 0, nil, processes, "[]"},
		"Sigma on Windows":            {one(process(commandLine)), 1, nil, processes, "[]"},
		"Sigma on auditd":             {shell("mark a"), 0, nil, [][]string{shell("mark b"), shell("mark a; mark b")}, "[]"},
		"Sigma on the node's log":     {one(order("/log", "sigma", "bob")), 0, nil, [][]string{one(order(web, "sigma", "bob")), one(order("/other", "sigma", "bob"))}, "[]"},
		"Sigma with a correlation":    {twice(order(web, "refund", "bob")), 0, []string{"agent", "data.customer.name"}, [][]string{twice(order(web, "refund", "eve")), twice(order(db, "refund", "bob"))}, "[More refunds]"},
	} {
		t.Run(name, func(t *testing.T) {
			set := load(t)
			before := alerts(t, set, c.silenced...)
			x := prepare(t, set, before[c.alert])
			silenced := silence(t, x, c.keys...)
			if got, want := alerts(t, silenced, c.silenced...), slices.Delete(before, c.alert, c.alert+1); !slices.Equal(got, want) {
				t.Errorf("the event raises %v, want %v", got, want)
			}
			for _, other := range c.others {
				if got, want := alerts(t, silenced, other...), alerts(t, set, other...); !slices.Equal(got, want) || want == nil {
					t.Errorf("another event raises %v, want %v", got, want)
				}
			}
			var affected []any
			for _, a := range x.Affected {
				affected = append(affected, a.ID)
				if a.Sigma != nil {
					affected[len(affected)-1] = a.Description
				}
			}
			if got := fmt.Sprint(affected); got != c.affected {
				t.Errorf("it affects %s, want %s", got, c.affected)
			}
		})
	}
}

// FuzzValue checks that a silence covers a value that an attacker has chosen, and no other.
func FuzzValue(f *testing.F) {
	for _, value := range []string{
		`.*`, `a|b`, `</field><match>x`, `<!-- $x &amp; \`, "a\n", " a ", `\E\Q`, "'\"\t\u202e\u0085", `*?\*\\`, "Ärger 🙂", "null", "a\n---\ntitle: x", `\x41`,
	} {
		f.Add(value)
	}
	set := load(f)
	f.Fuzz(func(t *testing.T, value string) {
		for _, kind := range []string{"xml", "sigma"} {
			before := alerts(t, set, order(web, kind, value))
			if len(before) != 1 {
				continue // the value was too long for a message
			}
			x := prepare(t, set, before[0])
			if !slices.ContainsFunc(x.Values, func(v Value) bool { return v.Key == "data.customer.name" && v.Text == value && v.Unusable == "" }) {
				if len(value) < 100 && strings.Trim(value, "\x00") == value && !strings.ContainsAny(value, "[\x00\ufffd") && value != "" && !escapedByte.MatchString(value) {
					t.Errorf("%s: %q can't be chosen: %+v", kind, value, x.Values)
				}
				continue
			}
			silenced := silence(t, x, "data.customer.name")
			for other, want := range map[string]int{value: 0, value + "x": 1, "x" + value: 1, value + "\n": 1, "other" + value[1:]: 1} {
				if got := len(alerts(t, silenced, order(web, kind, other))); got != want {
					t.Errorf("%s: with a silence for %q, %q raises %d alerts", kind, value, other, got)
				}
			}
		}
	})
}

func TestRefusals(t *testing.T) {
	set := load(t)
	line := alerts(t, set, `1:`+web+`:{"shop":"xml","a\"><x":"1","list":[1],"long":"`+strings.Repeat("<", 600)+`","srcip":"host","srcuser":"a","dstuser":"b"}`)[0]
	x := prepare(t, set, line)
	var usable []string
	for _, v := range x.Values {
		if _, err := x.Draft([]Value{v}, Note{}, 1); err == nil {
			usable = append(usable, v.Key)
		}
	}
	if want := []string{"agent", "data.dstuser", "data.shop", `data.a"><x`}; !slices.Equal(usable, want) {
		t.Errorf("usable values: %v, want %v", usable, want)
	}
	if _, err := x.Draft(nil, Note{}, 1); err == nil {
		t.Error("a silence without values was drafted")
	}
	if id := x.NextID(0); id != 900002 {
		t.Errorf("the first free id is %d", id)
	}
	silenced := silence(t, x, "agent")
	cause, err := explain.Alert(silenced, line)
	check.Must(t, err)
	if _, err := New(silenced, cause); err == nil {
		t.Error("an alert was silenced twice")
	}
}

func TestSilence_HealthAlert(t *testing.T) {
	down := func(node string) string {
		return string(event.Health{State: event.HealthBegan, Severity: "critical", Node: node, Summary: node + ": The node is down"}.Message())
	}
	set := load(t)
	x := prepare(t, set, alerts(t, set, down("lab"))[0])
	if c := x.cause; !c.Matches || c.Instead != nil || len(c.Chain) != 2 {
		t.Errorf("the alert is explained as %+v", c)
	}
	set = silence(t, x)
	if lab, other := alerts(t, set, down("lab")), alerts(t, set, down("second")); len(lab) != 0 || len(other) != 1 {
		t.Errorf("silenced node: %q; other node: %q", lab, other)
	}
}
