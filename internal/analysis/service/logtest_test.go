package service

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

var (
	token  = regexp.MustCompile(`'[0-9a-f]{8}'|"token":"[0-9a-f]{8}"`)
	stamp  = regexp.MustCompile(`"timestamp":"2[^"]*"|"id":"\d{10}\.\d+"|"(manager|agent)":\{("id":"000",)?"name":"[^"]*"(,"device":"[^"]*")?`)
	attack = regexp.MustCompile(`"mitre":\{[^}]*\},`)
)

// With Wazuh's stock ruleset, the logtest socket gives the recorded replies. MITRE data
// is ignored, since it comes from the database.
func TestLogtest_Recorded(t *testing.T) {
	long.SkipUnderRace(t)
	c := realConfig(t)
	start(t, c)
	type line struct {
		Name, Socket, Request string
		Answer                json.RawMessage
	}
	var session string
	for _, l := range recording.Lines[line](t, "golden/analysis/control.jsonl") {
		if l.Socket != "queue/sockets/logtest" {
			continue
		}
		t.Run(l.Name, func(t *testing.T) {
			if l.Name == "lt-remove" {
				l.Request = strings.Replace(l.Request, "fac57990", session, 1)
			}
			answer := ask(t, c.Home, "logtest", l.Request)
			plain := func(text string) string {
				return stamp.ReplaceAllString(token.ReplaceAllString(attack.ReplaceAllString(text, ""), "TOKEN"), "STAMP")
			}
			if diff := cmp.Diff(plain(string(l.Answer)), plain(answer)); diff != "" {
				t.Errorf("answer (-want +got):\n%s", diff)
			}
			var opened struct{ Data struct{ Token string } }
			if err := json.Unmarshal([]byte(answer), &opened); err != nil {
				t.Fatal(err)
			}
			if opened.Data.Token != "" {
				session = opened.Data.Token
			}
		})
	}
}

// techniques is a fake MITRE database. Its only technique is T1, which belongs to
// tactic TA1.
type techniques struct{}

func (techniques) Technique(id string) (string, []alert.Tactic, bool) {
	return "One", []alert.Tactic{{ID: "TA1", Name: "First"}}, id == "T1"
}

// TestLogtest_Output checks three details of a logtest reply:
//   - the "alert" flag depends only on the rule's level;
//   - a program name is included even if it is empty;
//   - unknown MITRE ids cause a warning.
func TestLogtest_Output(t *testing.T) {
	home := newHome(t)
	rules := `<group name="syslog,">
<rule id="1" level="0" noalert="1"><category>syslog</category><description>All log lines.</description></rule>
<rule id="100" level="5"><if_sid>1</if_sid><match>quiet</match><options>no_log</options><description>Quiet</description></rule>
<rule id="102" level="5"><if_sid>1</if_sid><program_name negate="yes">cron</program_name><description>Not cron</description></rule>
<rule id="103" level="5"><if_sid>1</if_sid><match>attack</match><mitre><id>T1</id><id>T9</id></mitre><description>Attack</description></rule>
<rule id="104" level="5"><if_sid>1</if_sid><match>tactic</match><mitre><tacticID>TA2</tacticID><techniqueID>T1</techniqueID></mitre><description>Tactic</description></rule>
</group>`
	if err := os.WriteFile(filepath.Join(home, "ruleset/rules/0001-test.xml"), []byte(rules), 0o640); err != nil {
		t.Fatal(err)
	}
	c := newConfig(home)
	c.Techniques = techniques{}
	start(t, c)
	for _, test := range []struct{ event, id, alert, predecoder, warning string }{
		{"quiet", "100", "true", "", ""},
		{"attack", "103", "true", "", "WARNING: Mitre Technique ID 'T9' not found in database."},
		{"tactic", "104", "true", "", "WARNING: Mitre Tactic ID 'TA2' is not a tactic of 'T1'."},
		{"Dec 18 21:00:00 host : text", "102", "true", `{"program_name":"","timestamp":"Dec 18 21:00:00","hostname":"host"}`, ""},
		{"no header", "", "false", "", ""},
	} {
		var answer struct {
			Data struct {
				Messages []string
				Alert    json.RawMessage
				Output   struct {
					Rule       struct{ ID string }
					Predecoder json.RawMessage
				}
			}
		}
		request := fmt.Sprintf(`{"version":1,"command":"log_processing","parameters":{"event":%q,"log_format":"syslog","location":"x"}}`, test.event)
		if err := json.Unmarshal([]byte(ask(t, home, "logtest", request)), &answer); err != nil {
			t.Fatal(err)
		}
		d := answer.Data
		if d.Output.Rule.ID != test.id || string(d.Alert) != test.alert || string(d.Output.Predecoder) != test.predecoder {
			t.Errorf("%s: rule %s, alert %s, predecoder %s", test.event, d.Output.Rule.ID, d.Alert, d.Output.Predecoder)
		}
		if got := strings.Join(d.Messages[1:], "\n"); got != test.warning { // the first message announces the session
			t.Errorf("%s: messages %q", test.event, got)
		}
	}
}
