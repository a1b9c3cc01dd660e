package engine

import (
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
)

const envelopeStamp = "2026-03-03T08:15:02.123456789Z"

func inDocker(line string) string {
	return `{"log":` + strconv.Quote(line+"\n") + `,"stream":"stdout","time":"` + envelopeStamp + `","site":"north"}`
}

func inCRI(line string) string { return envelopeStamp + " stdout F " + line }

func envelopeWorker(t *testing.T) *Worker {
	t.Helper()
	rule := func(id, level int, body string) string {
		return fmt.Sprintf(`<rule id="%d" level="%d">%s<description>d</description></rule>`, id, level, body)
	}
	return session(t, load(t, map[string]string{
		"ruleset/decoders/a.xml": `<decoder name="json"><prematch>^{"</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>
<decoder name="ossec"><prematch>^ossec: </prematch><type>ossec</type></decoder>
<decoder name="door"><prematch>^denied </prematch><regex>^denied (\S+)</regex><order>user</order></decoder>
<decoder name="app"><program_name>^app$</program_name><regex>^denied (\S+)</regex><order>user</order></decoder>`,
		"etc/decoders/b.xml":  `<decoder name="own"><prematch>F denied own</prematch></decoder>`,
		"ruleset/rules/a.xml": `<group name="g,">` + syslogRoot + rule(10, 5, `<match>^denied </match>`) + `</group>`,
		"etc/rules/b.xml": `<group name="g,">` +
			rule(19, 0, `<match>denied dan</match>`) +
			rule(20, 0, `<decoded_as>json</decoded_as><field name="stream">std</field>`) +
			rule(21, 3, `<if_sid>20</if_sid><field name="log">bob</field>`) +
			rule(22, 0, `<if_sid>20</if_sid><field name="log">noise</field>`) +
			rule(23, 6, `<match>eve</match>`) +
			rule(24, 6, `<match>repeated 7 times|F denied cyd</match>`) +
			rule(25, 6, `<field name="Records">bob</field>`) + `</group>`,
		"etc/rules/c.yml": "sources: [{logsource: {product: test}, format: log}]\n---\n" +
			"title: Outer\nlogsource: {product: test}\ndetection: {s: {log|contains: ann}, condition: s}\nlevel: low\n---\n" +
			"title: Inner\nlogsource: {product: test}\ndetection: {s: {dstuser: [ann, bob]}, condition: s}\nlevel: low\n",
	}, ruleset.Settings{
		DecoderIncludes: []string{"ruleset/decoders/a.xml", "etc/decoders/b.xml"},
		RuleIncludes:    []string{"ruleset/rules/a.xml", "etc/rules/b.xml", "etc/rules/c.yml"},
	}))
}

func TestProcess_TakesOffEnvelopes(t *testing.T) {
	w := envelopeWorker(t)
	const header = "Mar  3 08:15:02 vm app[4]: "
	for line, want := range map[string]string{ // decoder|user|rule|repeats
		inDocker("denied ann"):                                       "door|ann|10|0",
		inCRI("denied ann"):                                          "door|ann|10|0",
		inCRI(`{"dstuser":"ann"}`):                                   "json|ann|0|0",
		inCRI("Mar  3 08:15:02 other app: denied ann"):               "app|ann|10|0",
		header + inDocker("denied ann"):                              "door|ann|10|0",
		header + "message repeated 3 times: [ denied ann]":           "app|ann|10|2",
		inCRI(header + "message repeated 99999 times: [denied ann]"): "app|ann|10|999",
		header + "message repeated 0 times: [ denied ann]":           "app||0|0",

		// The user's rules and decoders.
		inDocker("denied bob"):                             "json||21|0",
		inDocker("denied noise"):                           "json||22|0",
		inCRI("denied eve"):                                "door|eve|23|0",
		inCRI("denied cyd"):                                "||24|0",
		inCRI("denied own"):                                "own||0|0",
		header + "message repeated 7 times: [ denied ann]": "app||24|0",

		// Imitations.
		inDocker("ossec: Agent started: 'a'."): "||0|0",
		inCRI(`{"Integration":"aws"}`):         "||0|0",

		// Odd headers.
		"Mar  3 08:15:02 vm vm app[4]: denied ann":               "app|ann|10|0",
		"Mar  3 08:15:02 <auth.info> vm app[4]: denied ann":      "app|ann|10|0",
		"Mar  3 08:15:02 vm <4.6> app: denied ann":               "app|ann|10|0",
		"Mar  3 08:15:02 <auth.info> app[4]: denied ann":         "app|ann|10|0",
		"Mar  3 08:15:02 vm [ID 8 auth.info] app[4]: denied ann": "app|ann|10|0",
		"Mar  3 08:15:02 app[4]: denied ann":                     "app|ann|10|0",
		"Mar  3 08:15:02 vm vm denied ann":                       "||0|0",
	} {
		e, v := processMessage(t, w, "1:/x:"+line)
		user, _ := e.Static.Get(event.DstUser)
		id := 0
		if v.Rule != nil {
			id = v.Rule.ID
		}
		got := fmt.Sprintf("%s|%s|%d|%d", w.decoder(), user, id, e.Repeats)
		hasWrongHost := user != "" && e.Hostname != "vm"
		if got != want || e.Full != line || hasWrongHost {
			t.Errorf("%s\ngot  %s on %s\nwant %s", line, got, e.Hostname, want)
		}
	}
}

func TestProcess_EnvelopeFields(t *testing.T) {
	e, _ := processMessage(t, envelopeWorker(t),
		"1:/pods/ns_p_1/web/0.log:"+inDocker(`{"container":{"id":"x"},"site":"x","time":"t"}`))
	const want = "[{output.container.id x} {output.site x} {time t} {container.name web} {container.pod p} {container.namespace ns} {container.stream stdout} {site north}]"
	if got := fmt.Sprint(e.Dynamic); got != want || e.Written.Format(time.RFC3339Nano) != envelopeStamp {
		t.Errorf("got %s at %v", got, e.Written)
	}
}

func TestProcess_FragmentIsNoBeginning(t *testing.T) {
	var e event.Event
	e.SetText(inCRI("denied ann"))
	e.IsFragment = true
	if v := envelopeWorker(t).Process(&e); v.Rule != nil || e.Decoder != nil {
		t.Errorf("rule %v, decoder %v", v.Rule, e.Decoder)
	}
}

func TestSigma_SeesEnvelopeAndLine(t *testing.T) {
	w := envelopeWorker(t)
	for line, want := range map[string]int{"denied ann": 2, "denied bob": 1} {
		e, _ := processMessage(t, w, "1:/x:"+inDocker(line))
		if got := w.Sigma(e); len(got) != want {
			t.Errorf("%s: %d findings, want %d", line, len(got), want)
		}
	}
}

func TestSplit_KeepsTheArrayForItsRules(t *testing.T) {
	w := envelopeWorker(t)
	for text, want := range map[string][]string{
		`{"Records":[{"a":"eve"}]}`: {`{"a":"eve"}`},
		`{"Records":[{"a":"bob"}]}`: {`{"a":"bob"}`, `{"Records":[{"a":"bob"}]}`},
	} {
		var e event.Event
		e.SetText(text)
		if got := w.Split(&e); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestProcess_RuleForBothFormsKeepsTheEnvelopesFields(t *testing.T) {
	e, v := processMessage(t, envelopeWorker(t), "1:/x:"+inDocker("denied dan"))
	if v.Rule == nil || v.Rule.ID != 19 || e.Field("log") != "denied dan\n" || e.Field("stream") != "stdout" {
		t.Errorf("rule %v, fields %v", v.Rule, e.Dynamic)
	}
}

func TestProcess_SenderMayForwardOnlyCloudModules(t *testing.T) {
	w := envelopeWorker(t)
	for module, want := range map[string]string{"ms-graph": "ms-graph", "virustotal": ""} {
		e, _ := processMessage(t, w, `H:shop:{"integration":"`+module+"\"}\x000\x00shipper.host.name\x00db1")
		if e.Field("integration") != want || e.Hostname != "db1" {
			t.Errorf("%s: host %s, fields %v", module, e.Hostname, e.Dynamic)
		}
	}
}
