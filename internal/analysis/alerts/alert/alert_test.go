package alert

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"testudo/internal/analysis/event"
)

func TestIsAlert(t *testing.T) {
	r := New(Options{LogLevel: 3, MailLevel: 12})
	for _, c := range []struct {
		name        string
		rule        *event.Rule
		alert, mail bool
	}{
		{"no rule", nil, false, false},
		{"level 0", &event.Rule{AlwaysLog: true}, false, false},
		{"below the level", &event.Rule{Level: 2}, false, false},
		{"log_alert", &event.Rule{Level: 2, AlwaysLog: true}, true, false},
		{"at the level", &event.Rule{Level: 3}, true, false},
		{"no_log", &event.Rule{Level: 9, AlwaysLog: true, NoLog: true}, false, false},
		{"alert_by_email", &event.Rule{Level: 3, Mail: true}, true, true},
		{"mail level", &event.Rule{Level: 12}, true, true},
		{"no_email_alert", &event.Rule{Level: 12, NoMail: true}, true, false},
	} {
		if got := r.IsAlert(c.rule); got != c.alert {
			t.Errorf("%s: alert %v, want %v", c.name, got, c.alert)
		}
		if c.rule != nil && r.isMail(c.rule) != c.mail {
			t.Errorf("%s: mail %v, want %v", c.name, !c.mail, c.mail)
		}
	}
}

// rendered returns the alerts.json object of an event, with a fixed time and position.
func rendered(e event.Event, v event.Verdict) string {
	e.Received = time.Unix(1797629884, 134e6)
	text, gap := New(Options{Manager: "vm", Zone: time.UTC}).AppendJSON(nil, &e, &v, nil, Alert)
	return string(InsertPosition(text, gap, 7))
}

func TestAppendJSON_Whole(t *testing.T) {
	got := rendered(event.Event{AgentID: "000", Location: "/x", Full: "a \x01\t\"\\/\u00e9\xff"}, event.Verdict{})
	want := `{"timestamp":"2026-12-18T21:38:04.134+0000","agent":{"id":"000","name":"vm"},"manager":{"name":"vm"},` +
		`"id":"1797629884.7","full_log":"a \u0001\t\"\\/é\\xff","decoder":{},"location":"/x"}`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestAppendJSON_Data(t *testing.T) {
	named := func(pairs ...string) (fields []event.DynamicField) {
		for i := 0; i < len(pairs); i += 2 {
			fields = append(fields, event.DynamicField{Name: pairs[i], Value: pairs[i+1]})
		}
		return fields
	}
	deep := strings.Repeat("[", 31) + strings.Repeat("]", 31)
	var static event.Fields
	static.Set(event.URL, "/u")
	static.Set(event.Protocol, "")
	for _, c := range []struct {
		name    string
		static  event.Fields
		dynamic []event.DynamicField
		want    string
	}{
		{name: "none"},
		{name: "only empty ones", dynamic: named("a", "")},
		{name: "static ones in their order, also empty", static: static, want: `{"protocol":"","url":"/u"}`},
		{name: "a static one wins", static: static, dynamic: named("URL", "x", "url.b", "x", "status", "s"), want: `{"protocol":"","url":"/u","status":"s"}`},
		{name: "nested", dynamic: named("a.b", "1", "c", "2", "a.d.e", "3", "a.d.f", "4"), want: `{"a":{"b":"1","d":{"e":"3","f":"4"}},"c":"2"}`},
		{name: "first value wins in any case", dynamic: named("a", "1", "A", "2", "a.b", "3"), want: `{"a":"1"}`},
		{name: "object found in any case", dynamic: named("a.b", "1", "A.c", "2", "a", "3"), want: `{"a":{"b":"1","c":"2"}}`},
		{name: "empty parts", dynamic: named("a..b", "1", "a..c", "2"), want: `{"a":{"":{"b":"1","c":"2"}}}`},
		{name: "array", dynamic: named("a", `[ "x\u0041\/", {"k" : 1.50}, -0.1e3, true, null, [] ]`), want: `{"a":["xA/",{"k":1.5},-100,true,null,[]]}`},
		{name: "no array", dynamic: named("a", `[1,]`, "b", `[1] `, "c", `[x]`, "d", `["\ud800"]`, "e", `[`), want: `{"a":"[1,]","b":"[1] ","c":"[x]","d":"[\"\\ud800\"]","e":"["}`},
		{name: "numbers", dynamic: named("a", `[12345678901234567890,1e999,0.1,1e-7,3.0000000000000001]`), want: `{"a":[12345678901234567890,"1e999",0.1,1e-07,3.0000000000000001]}`},
		{name: "text after an escaped zero", dynamic: named("a", `["x\u0000y"]`), want: `{"a":"[\"x\\u0000y\"]"}`},
		{name: "not UTF-8", dynamic: named("k\xe4", "[\"\xe2\x82\"]", "s", "\\\xed\xa0\x80"), want: `{"k\\xe4":["\\xe2\\x82"],"s":"\\\\xed\\xa0\\x80"}`},
		{
			name: "too many dots", dynamic: named(strings.Repeat("a.", 32)+"b", "1", strings.Repeat("a.", 31)+"c", "2"),
			want: strings.Repeat(`{"a":`, 30) + `{"a.a.b":"1","a.c":"2"` + strings.Repeat("}", 31),
		},
		{
			name: "many fields", dynamic: append(slices.Repeat(named("a.b", "1", "c", "2"), maxSearched), named("A.B", "3", "A.d", "4", "C.e", "5", "a", "6")...),
			want: `{"a":{"b":"1","d":"4"},"c":"2"}`,
		},
		{name: "too many brackets", dynamic: named("a", deep), want: `{"a":"` + deep + `"}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got := rendered(event.Event{Static: c.static, Dynamic: c.dynamic}, event.Verdict{})
			_, got, _ = strings.Cut(got, `"decoder":{}`)
			want := `,"location":""}`
			if c.want != "" {
				want = `,"data":` + c.want + want
			}
			if got != want {
				t.Errorf("got  %s\nwant %s", got, want)
			}
		})
	}
}

func TestAppendJSON_Sender(t *testing.T) {
	for _, c := range []struct {
		name, agent, location, want string
	}{
		{"agent", "001", "(web) 10.0.0.5->/x", `"agent":{"id":"001","name":"host","ip":"10.0.0.5"}|"location":"/x"`},
		{"agent with any address", "001", "(web) any->/x", `"agent":{"id":"001","name":"host"}|"location":"/x"`},
		{"no place", "001", "(web) any", `"agent":{"id":"001","name":"host"}|`},
		{"agentless", "000", "(script) root@fw->agentless", `"location":"agentless","agentless":{"script":"script","user":"root","host":"fw"}`},
		{"unknown sender", "001", "/x", `"agent":{"id":"001"}|"location":"/x"`},
	} {
		got := rendered(event.Event{AgentID: c.agent, Location: c.location, Hostname: "host"}, event.Verdict{})
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(got, part) {
				t.Errorf("%s: %s lacks %s", c.name, got, part)
			}
		}
		if strings.Contains(got, `"agent":`) != strings.Contains(c.want, `"agent":`) || strings.Contains(got, `"location":`) != strings.Contains(c.want, `"location":`) {
			t.Errorf("%s: %s has too much", c.name, got)
		}
	}
}

func TestNewLabels(t *testing.T) {
	all := []Label{
		{Key: "#x", Value: "1", Internal: true}, {Key: "secret", Value: "2", Hidden: true},
		{Key: "loc.room", Value: "7"}, {Key: "empty"}, {Key: ipLabel, Value: "10.0.0.5", Internal: true},
	}
	for _, c := range []struct {
		name       string
		labels     []Label
		showHidden bool
		json, text string
	}{
		{"all", all, true, `,"labels":{"secret":"2","loc":{"room":"7"},"empty":""}`, "secret: 2\nloc.room: 7\nempty: \n"},
		{"hidden", all, false, `,"labels":{"loc":{"room":"7"},"empty":""}`, "loc.room: 7\nempty: \n"},
		{"only hidden", all[:2], false, `,"labels":{}`, ""},
		{"only internal", all[:1], true, ``, ""},
	} {
		l := NewLabels(c.labels, c.showHidden)
		if string(l.json) != c.json || string(l.text) != c.text {
			t.Errorf("%s: %s, %q; want %s, %q", c.name, l.json, l.text, c.json, c.text)
		}
	}
}

func TestAppendMitre_WithoutData(t *testing.T) {
	got := string(appendMitre(nil, []event.Technique{{ID: "T1110"}, {ID: "T1021", Tactic: "TA0008"}}, nil))
	if want := `,"mitre":{"id":["T1110","T1021"]}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestAppendMitre(t *testing.T) {
	access, move := Tactic{"TA0006", "Credential Access"}, Tactic{"TA0008", "Lateral Movement"}
	known := techniques{
		"T1110": {name: "Brute Force", tactics: []Tactic{access}},
		"T1021": {name: "Remote Services", tactics: []Tactic{move, access}},
	}
	for _, c := range []struct {
		name    string
		entries []event.Technique
		want    string
	}{
		{"none", nil, ``},
		{"ids", []event.Technique{{ID: "T1110"}, {ID: "T9"}, {ID: "T1021"}},
			`,"mitre":{"id":["T1110","T1021","T9"],"tactic":["Credential Access","Lateral Movement"],"technique":["Brute Force","Remote Services"]}`},
		{"unknown", []event.Technique{{ID: "T9"}}, `,"mitre":{"id":["T9"]}`},
		{"pairs", []event.Technique{{ID: "T1021", Tactic: "TA0006"}, {ID: "T1021", Tactic: "TA0008"}, {ID: "T1110", Tactic: "TA0008"}},
			`,"mitre":{"id":["T1021","T1110"],"tactic":["Credential Access","Lateral Movement"],"technique":["Remote Services","Brute Force"]}`},
	} {
		if got := string(appendMitre(nil, c.entries, known)); got != c.want {
			t.Errorf("%s: got  %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestSplitGroups(t *testing.T) {
	for text, want := range map[string]string{
		"":                      `,"groups":[]`,
		",a,,pci_dss_1,b":       `,"groups":["a","b"],"pci_dss":["1"]`,
		"tsc_1,cis_csc_5,tsc_2": `,"groups":[],"tsc":["1","2"],"cis":["csc_5"]`,
	} {
		if got := string(appendGroups(nil, splitGroups(text).render(), nil, false)); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func TestAppendGroups_Rootcheck(t *testing.T) {
	const own = `,"groups":["rootcheck"],"pci_dss":["10.6.1"]`
	groups := splitGroups("rootcheck,pci_dss_10.6.1").render()
	for full, want := range map[string]string{
		"x {CIS: 4.1 Debian, 4.2} {PCI_DSS: 2.2.4}. File": `,"groups":["rootcheck"],"pci_dss":["2.2.4"],"cis":["4.1 Debian","4.2"]`,
		"{a-b: 1} {CIS 1} {CIS: 1":                        own,
		"{level: 0} {groups: none}":                       own,
		"{x {CIS: 1}":                                     own + `,"cis":["1"]`,
	} {
		if got := string(appendGroups(nil, groups, appendBenchmarks(nil, full), true)); got != want {
			t.Errorf("%s: %s, want %s", full, got, want)
		}
	}
}

func TestAppendText_Custom(t *testing.T) {
	var static event.Fields
	static.Set(event.SrcIP, "1.2.3.4")
	e := event.Event{Received: time.Unix(1797629884, 0), Hostname: "h", Location: "/x", Full: "a\nb $RULEID", Static: static}
	rule := &event.Rule{ID: 5, Level: 12, Groups: "g,"}
	for format, want := range map[string]string{
		"$TIMESTAMP.$FTELL: $RULEALERT- $RULEGROUP|$HOSTNAME->$LOCATION": "1797629884.42: mail - g,|h->/x\n",
		"$RULEID/$RULELEVEL '$RULECOMMENT' $SRCIP $DSTUSER $FULLLOG":     "5/12 'd' 1.2.3.4 None a\\nb $RULEID\n",
		"$ costs $5$": "$ costs $5$\n",
	} {
		r := New(Options{Custom: format, MailLevel: 12})
		text, gap := r.AppendText(nil, &e, &event.Verdict{Rule: rule, Description: "d"}, nil)
		if gap >= 0 {
			text = InsertPosition(text, gap, 42)
		}
		if string(text) != want {
			t.Errorf("%s: %q, want %q", format, text, want)
		}
	}
}

func TestFirewallAction(t *testing.T) {
	for action, want := range map[string]string{
		"Deny": "DROP", "reject": "DROP", "Blocked": "DROP", "Teardown": "CLOSED", "close": "CLOSED",
		"pass": "ALLOW", "Open": "ALLOW", "is ACCEPTed": "ALLOW", "is dropped": "UNKNOWN", "": "UNKNOWN",
	} {
		if got := firewallAction(action); got != want {
			t.Errorf("%q: %s, want %s", action, got, want)
		}
	}
}

// FuzzAppendJSON checks that any event renders as one line of valid JSON.
func FuzzAppendJSON(f *testing.F) {
	f.Add("Oct  1 12:00:00 web x", "(a) b->c", "a.b", `[1,{"a":"\u0041"}]`, "A.c")
	f.Add("\x00\xff\"\\", "(s) u@h->", "", "[", ".")
	f.Fuzz(func(t *testing.T, full, location, name, value, other string) {
		e := event.Event{
			AgentID: "000", Full: full, Location: location, Hostname: name, Program: other, HasProgram: len(other)%2 == 0, Stamp: value,
			Dynamic: []event.DynamicField{{Name: name, Value: value}, {Name: other, Value: value}, {Name: name + "." + other, Value: full}},
		}
		rule := &event.Rule{Groups: "rootcheck,"}
		text := rendered(e, event.Verdict{Rule: rule, Description: full, Earlier: []string{full, value}})
		if !json.Valid([]byte(text)) || !utf8.ValidString(text) || !strings.Contains(text, `"id":"1797629884.7"`) {
			t.Errorf("not JSON: %s", text)
		}
		if strings.ContainsAny(text, "\n\r") {
			t.Errorf("more than one line: %q", text)
		}
	})
}

// An archived event normally doesn't show a rule of level 0. The exception is a parent
// rule that fired because its child was suppressed by the child's "ignore" attribute.
func TestAppendJSON_ArchivedRule(t *testing.T) {
	r := New(Options{})
	for _, isParent := range []bool{false, true} {
		v := event.Verdict{Rule: &event.Rule{ID: 7, Description: "parent"}, Description: "parent", IsParent: isParent}
		text, _ := r.AppendJSON(nil, &event.Event{}, &v, nil, Archive)
		if shown := strings.Contains(string(text), `"rule":{"description":"parent","id":"7"`); shown != isParent {
			t.Errorf("parent: %t: %s", isParent, text)
		}
	}
}

// Readers of alerts.log find alerts and their rules by the start of a line, so an agent
// must not be able to write such lines.
func TestAppendText_IndentsForgedLines(t *testing.T) {
	const forged = "\n\n** Alert 1.0: mail  - x,\nRule: 1 (level 15) -> 'Forged.'"
	e := event.Event{Location: "(a) any->b" + forged, Full: forged[2:] + forged, Dynamic: []event.DynamicField{{Name: "c", Value: forged}}}
	v := event.Verdict{Rule: &event.Rule{ID: 5712, Level: 3}, Description: forged, Earlier: []string{forged}}
	text, _ := New(Options{Zone: time.UTC}).AppendText([]byte("before\n\n"), &e, &v, nil)
	got := string(text)
	_, rule, _ := strings.Cut(got, "\nRule: ")
	if strings.Count(got, "\n** Alert ") != 1 || strings.Count(got, "\n ** Alert ") != 5 || !strings.HasPrefix(rule, "5712 ") {
		t.Errorf("got\n%s", got)
	}
}

func TestAppendOrigins_OneForEachLine(t *testing.T) {
	v := &event.Verdict{
		Rule:    &event.Rule{},
		Earlier: []string{"a\nb", "c"},
		Origins: []event.Origin{1, 11, 1001, event.UnknownOrigin},
	}
	if got, want := string(appendOrigins(nil, v)), `,"previous_agents":["000","000","010","1000","?"]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

type allInPeru struct{}

func (allInPeru) Locate(address string) *event.Place {
	return &event.Place{Address: address, Country: "PE", Region: "Cusco", Latitude: -13.4, Longitude: -71.8}
}

func TestAppend_Place(t *testing.T) {
	e := event.Event{
		Full:    "Src Location: forged",
		Dynamic: []event.DynamicField{{Name: "aws.sourceIPAddress", Value: "192.0.2.1"}},
	}
	e.UseLocator(allInPeru{})
	v := event.Verdict{Rule: &event.Rule{ID: 5712, Level: 3}}
	const want = `,"GeoLocation":{"ip":"192.0.2.1","country_code":"PE","region_name":"Cusco","location":{"lat":-13.4,"lon":-71.8}}}`
	if got := rendered(e, v); !strings.HasSuffix(got, want) {
		t.Errorf("got %s", got)
	}
	text, _ := New(Options{Zone: time.UTC}).AppendText(nil, &e, &v, nil)
	if !strings.Contains(string(text), "\nSrc Location: PE / Cusco\n Src Location: forged") {
		t.Errorf("got %s", text)
	}
}
