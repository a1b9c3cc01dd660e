package engine

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/jsontext"
)

// FuzzProcess checks that Wazuh's stock ruleset gives the same verdict with and without
// the indexes.
func FuzzProcess(f *testing.F) {
	for _, message := range usualDay(30) {
		f.Add(message)
	}
	f.Add(`1:x:{"win":{"system":{"providerName":"Microsoft-Windows-Sysmon","eventID":"1"},"eventdata":{"image":"C:\\a.exe"}}}`)
	rules := load(f, shippedFiles(f), shippedSettings)
	indexed, plain := session(f, rules), session(f, rules)
	plain.noIndex = true
	f.Fuzz(func(t *testing.T, message string) {
		e := new(event.Event)
		if e.Parse(message, testStart, "vm") != nil {
			return
		}
		got := text(t, indexed.Process(e))
		if err := e.Parse(message, testStart, "vm"); err != nil {
			t.Fatal(err)
		}
		if want := text(t, plain.Process(e)); got != want {
			t.Errorf("%q\nindexed %s\nplain   %s", message, got, want)
		}
	})
}

// FuzzAlertJSON follows a message through decoders and rules to its alert, which must be
// one line of valid UTF-8 and of JSON with at most 64 levels.
func FuzzAlertJSON(f *testing.F) {
	for _, message := range []string{
		"1:[00\xe4] (w\xe4b) any->/var/log/\xe4:Mar  3 08:15:02 h\xe4 app[1]: user m\xfcller [\"\xe2\x82\",01,1.,-.5]",
		"1:x:Mar  3 08:15:02 h app: user \x01\x1b\r\n\x7f\\ [NaN]\x00rest",
		"1:x:{\"user\":\"\xed\xa0\x80\",\"k\xff\":[\"\xc3\",1e999,-0,{\"\xc0\":\"\\u0000x\"}],\"n\":-1e999}",
		`1:x:{"user":"\ud800","a":NaN,"b":Infinity}`,
		`1:x:{"` + strings.Repeat("a.", 100) + `":` + strings.Repeat("[", 500) + strings.Repeat("]", 500) + "}",
		`1:x:{"` + strings.Repeat("a.", 100) + `":` + strings.Repeat("[", 30) + strings.Repeat("]", 30) + "}",
	} {
		f.Add(message, "label\xe9")
	}
	worker := session(f, load(f, map[string]string{
		"ruleset/decoders/1.xml": `<decoder name="json"><prematch>^{</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>
			<decoder name="app"><program_name>app</program_name><regex type="pcre2">(?s)user ([^ ]*) (.*)</regex><order>user, list</order></decoder>`,
		"ruleset/rules/1.xml": `<group name="all,"><rule id="1" level="3"><category>syslog</category><description>$(user) $(dstuser) $(list)</description></rule></group>`,
	}, ruleset.Settings{}))
	renderer := alert.New(alert.Options{})
	f.Fuzz(func(t *testing.T, message, label string) {
		e := new(event.Event)
		if e.Parse(message, testStart, "vm") != nil {
			return
		}
		v := worker.Process(e)
		for _, form := range []alert.Form{alert.Alert, alert.Archive} {
			record, gap := renderer.AppendJSON(nil, e, &v, alert.NewLabels([]alert.Label{{Key: label, Value: label}}, false), form)
			record = alert.InsertPosition(record, gap, 7)
			if err := jsontext.Validate(record, 64); err != nil || !json.Valid(record) || !utf8.Valid(record) || bytes.ContainsAny(record, "\r\n") {
				t.Errorf("%q: %v", record, err)
			}
		}
	})
}

// FuzzLogins passes any record of a worker, and any answer of a master, to the scenarios.
func FuzzLogins(f *testing.F) {
	e, err := New(load(f, map[string]string{
		"ruleset/decoders/1.xml": `<decoder name="a"><prematch>^a</prematch></decoder><decoder name="b"><program_name>b</program_name></decoder>`,
		"ruleset/rules/1.xml": `<group name="all,"><rule id="1" level="3"><description>No.</description><group>authentication_failed,</group></rule>
			<rule id="20" level="10" frequency="3"><scenario>failures</scenario><description>$(client)</description></rule></group>`,
	}, ruleset.Settings{}), Options{})
	if err != nil {
		f.Fatal(err)
	}
	seed := forwardedEvent{Event: &event.Event{AgentID: "001", Repeats: 5}, Rule: 1, HasRule: true}
	seed.Event.Static.Set(event.SrcIP, "192.0.2.7")
	f.Add(seed.appendTo(make([]byte, 7)))
	c := e.Correlator()
	f.Fuzz(func(t *testing.T, record []byte) {
		_ = c.Learn(record)
		_, _, answer, _ := c.CountLogin(record, 0)
		if len(answer) > len(record) || answer != nil && c.Learn(answer) != nil {
			t.Errorf("%q gets the answer %q", record, answer)
		}
	})
}
