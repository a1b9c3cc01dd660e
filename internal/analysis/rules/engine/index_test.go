package engine

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/lab/eventmix"
	"testudo/internal/testkit/long"
)

// customRuleKinds holds templates of typical custom rules, each with a log that it
// matches. The rules are chosen to be costly: without an index, each would be tried on
// events from package eventmix, and many contain words that also occur in those events.
var customRuleKinds = []struct{ conditions, log string }{
	{`<match>WORD failed|cannot open WORD</match>`, syslog + "shop: Cannot open WORD"},
	{`<program_name>^WORD</program_name><match>started</match>`, syslog + "WORDd[7]: started"},
	{`<regex>Started session-\d+.scope \.+ of User WORD</regex>`, syslog + "init: Started session-1.scope - 1 of User WORD"},
	{`<regex type="pcre2">(?i)\bWORD\s+(?:lost|dropped) \d+</regex>`, syslog + "shop: WORD lost 3"},
	{`<if_sid>5700</if_sid><regex>^Accepted publickey for \S+ from \.+ SHA256:WORD</regex>`, syslog + "sshd[7]: Accepted publickey for git from 192.0.2.1 port 22 ssh2: RSA SHA256:WORD"},
	{`<if_sid>5710,5760</if_sid><srcip>NET.0/24</srcip>`, syslog + "sshd[7]: Failed password for invalid user x from NET.9 port 22 ssh2"},
	{`<if_sid>5710</if_sid><regex type="pcre2">Failed password for invalid user \S+ from NET\.\d+ port</regex>`, syslog + "sshd[7]: Failed password for invalid user x from NET.9 port 22 ssh2"},
	{`<if_sid>5715</if_sid><user>^WORD$</user><srcip negate="yes">10.0.0.0/8</srcip>`, syslog + "sshd[7]: Accepted password for WORD from 192.0.2.1 port 22 ssh2"},
	{`<if_sid>5715</if_sid><hostname>web-WORD</hostname><user>^root$</user>`, syslog + "sshd[7]: Accepted password for root from 192.0.2.1 port 22 ssh2"},
	{`<if_sid>5501</if_sid><hostname>^web-</hostname><match>opened for user WORD</match>`, syslog + "su: pam_unix(su:session): session opened for user WORD by (uid=0)"},
	{`<if_group>sudo</if_group><field name="command">^/usr/bin/WORD</field>`, syslog + "sudo: admin : TTY=pts/0 ; PWD=/ ; USER=root ; COMMAND=/usr/bin/WORD"},
	{`<if_sid>31100,31108</if_sid><url>^/api/v2/WORD|/WORD.php</url>`, `192.0.2.1` + get + `/WORD.php HTTP/1.1" 200 1 "-" "-"`},
	{`<if_sid>31100,31108</if_sid><srcip>NET.7</srcip><srcip>2001:db8:NUMBER::/48</srcip>`, `NET.7` + get + `/ HTTP/1.1" 200 1 "-" "-"`},
	{`<if_sid>31101</if_sid><id>^404$</id><url type="pcre2">^/assets/.*WORD\.(?:bak|old)</url>`, `192.0.2.1` + get + `/assets/WORD.bak?v=1 HTTP/1.1" 404 1 "-" "-"`},
	{`<if_sid>31100,31108</if_sid><match>Mozilla/5.0 (compatible; WORD</match>`, `192.0.2.1` + get + `/ HTTP/1.1" 200 1 "-" "Mozilla/5.0 (compatible; WORD)"`},
	{`<decoded_as>json</decoded_as><field name="level">^info$</field><field name="service">^WORD$</field>`, `{"level":"info","Service":"WORD"}`},
	{`<decoded_as>json</decoded_as><field name="message" type="pcre2">served .*WORD</field>`, `{"message":"served /WORD"}`},
	{`<decoded_as>json</decoded_as><field name="FIELD">WORD</field>`, `{"FIELD":"a WORD"}`},
	{`<if_sid>86601</if_sid><field name="alert.signature_id">^100NUMBER$</field>`, `{"timestamp":"1","event_type":"alert","alert":{"signature_id":100NUMBER}}`},
	{`<if_sid>80200</if_sid><field name="aws.source">cloudtrail</field><field name="aws.eventName">DescribeWORD</field>`, `{"integration":"aws","aws":{"source":"cloudtrail","eventName":"DescribeWORD"}}`},
}

const (
	syslog        = "Dec 18 21:00:00 web-01 "
	get           = ` - - [18/Dec/2026:21:00:00 +0000] "GET `
	firstCustomID = 700000 // id of the first custom rule
)

// withCustomRules returns Wazuh's stock ruleset plus count custom rules, and one matching
// message for each custom rule.
func withCustomRules(t testing.TB, count int) (files map[string]string, messages []string) {
	r := rand.New(rand.NewPCG(5, 6))
	syllables := strings.Fields("ad min ser ver log in da ta re port con fig ma il web app ex ter net sys back up us er pro xy de ploy ses sion")
	var rules strings.Builder
	for i := range count {
		word := ""
		for range 3 + r.IntN(2) {
			word += syllables[r.IntN(len(syllables))]
		}
		kind, net := customRuleKinds[i%len(customRuleKinds)], fmt.Sprintf("10.%d.%d", i/256, i%256)
		fill := strings.NewReplacer("WORD", word, `NET\`, regexp.QuoteMeta(net)+`\`, "NET", net,
			"NUMBER", fmt.Sprint(i), "FIELD", fmt.Sprintf("app%d.event", r.IntN(100))).Replace
		fmt.Fprintf(&rules, "<rule id=\"%d\" level=\"%d\">%s<description>About %s</description></rule>\n", firstCustomID+i, r.IntN(13), fill(kind.conditions), word)
		messages = append(messages, fill("1:[001] (web-WORD) any->/var/log/syslog:"+kind.log))
	}
	files = shippedFiles(t)
	files["ruleset/rules/9999-own.xml"] = `<group name="local,">` + rules.String() + `</group>`
	return files, messages
}

// mixed returns count messages from an eventmix, spread over 100 agents.
func mixed(t testing.TB, mix string, count int) []string {
	source, err := eventmix.New(mix, 1)
	if err != nil {
		t.Fatal(err)
	}
	source.Now = func() time.Time { return testStart }
	messages := make([]string, count)
	for i := range messages {
		messages[i] = string(source.Next().AppendFrom(nil, fmt.Sprintf("%03d", 1+i%100), "web-01"))
	}
	return messages
}

// firedID returns the id of the rule that fires for a message, 0 if none does.
func firedID(t testing.TB, w *Worker, e *event.Event, message string, at time.Time) int {
	if err := e.Parse(message, at, "vm"); err != nil {
		t.Fatal(err)
	}
	if v := w.Process(e); v.Rule != nil {
		return v.Rule.ID
	}
	return 0
}

func TestIndex_OwnRulesAgreeWithPlainWalk(t *testing.T) {
	long.SkipUnderRace(t)
	files, messages := withCustomRules(t, 1000)
	rules := load(t, files, shippedSettings)
	indexed, plain, onDemand := session(t, rules), session(t, rules), session(t, rules)
	plain.noIndex = true
	fired := make([]bool, len(customRuleKinds))
	for _, message := range messages {
		if before, after, ok := strings.Cut(message, `":"a `); ok { // most of these fields have one rule
			long := before + `":"` + strings.Repeat("a ", longField)
			messages = append(messages, long+after, long+`"}`)
		}
	}
	var e event.Event
	for _, message := range append(messages, mixed(t, eventmix.Logs+","+eventmix.JSON, 500)...) {
		got, want := firedID(t, indexed, &e, message, testStart), firedID(t, plain, &e, message, testStart)
		if got != want {
			t.Fatalf("%s\nrule %d with the index, %d without", message, got, want)
		}
		if v := onDemand.Evaluate(&e); (v.Rule == nil) != (want == 0) || want != 0 && v.Rule.ID != want {
			t.Fatalf("%s\nrule %v if the log is scanned on demand, want %d", message, v.Rule, want)
		}
		if got >= firstCustomID {
			fired[(got-firstCustomID)%len(customRuleKinds)] = true
		}
	}
	for i, kind := range customRuleKinds {
		if !fired[i] {
			t.Errorf("no rule of this kind fired: %s", kind.conditions)
		}
	}
}

// BenchmarkOwnRules runs the same events through Wazuh's stock ruleset, alternately
// with and without 10,000 custom rules. It reports the CPU time per event for both.
func BenchmarkOwnRules(b *testing.B) {
	files, aimed := withCustomRules(b, 10_000)
	both := [2]*ruleset.Ruleset{load(b, shippedFiles(b), shippedSettings), load(b, files, shippedSettings)}
	for _, mix := range [][2]string{{"logs", eventmix.Logs}, {"json", eventmix.JSON}} {
		messages := mixed(b, mix[1], len(aimed))
		for i := 0; i < len(messages); i += len(customRuleKinds) + 1 {
			messages[i] = aimed[i]
		}
		b.Run(mix[0], func(b *testing.B) { compareRulesets(b, both, messages) })
	}
	b.Run("load", func(b *testing.B) {
		home, before := newHome(b, files), cpuTime(b)
		for b.Loop() {
			rules, _, err := ruleset.Load(home, shippedSettings)
			if err != nil {
				b.Fatal(err)
			}
			session(b, rules)
		}
		b.ReportMetric((cpuTime(b)-before)/1e6/float64(b.N), "cpu-ms/op")
	})
}

func compareRulesets(b *testing.B, both [2]*ruleset.Ruleset, messages []string) {
	workers := [2]*Worker{session(b, both[0]), session(b, both[1])}
	var took [2]float64
	var e event.Event
	own := 0.0
	for at := testStart; b.Loop(); at = at.Add(time.Second) {
		for i, w := range workers {
			before := cpuTime(b)
			for _, message := range messages {
				if firedID(b, w, &e, message, at) >= firstCustomID {
					own++
				}
			}
			took[i] += cpuTime(b) - before
		}
	}
	events := float64(b.N * len(messages))
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(took[0]/events, "ns/without")
	b.ReportMetric(took[1]/events, "ns/with")
	b.ReportMetric(took[1]/took[0], "times")
	b.ReportMetric(100*own/events, "own%")
}

// cpuTime returns the CPU time that the process has used, in nanoseconds.
func cpuTime(t testing.TB) float64 {
	var use syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &use); err != nil {
		t.Fatal(err)
	}
	return float64(use.Utime.Nano() + use.Stime.Nano())
}
