package output

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alert"
	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/label"
	"testudo/internal/analysis/ruleset"
	"testudo/internal/testkit/recording"

	"github.com/google/go-cmp/cmp"
)

// liveEvent is a recorded message to wazuh-analysisd, with the output that it produced
// in each file.
type liveEvent struct {
	Name, Message string
	Labels        [][2]string       `json:"wdb"`
	AlertsJSON    []json.RawMessage `json:"alerts.json"`
	ArchivesJSON  []json.RawMessage `json:"archives.json"`
	AlertsLog     string            `json:"alerts.log"`
	ArchivesLog   string            `json:"archives.log"`
	FirewallLog   string            `json:"firewall.log"`
}

// received returns when the event arrived.
func (e *liveEvent) received(t *testing.T) time.Time {
	t.Helper()
	if len(e.ArchivesJSON) == 0 {
		return time.Unix(1797629881, 0)
	}
	var archived struct{ Timestamp string }
	if err := json.Unmarshal(e.ArchivesJSON[0], &archived); err != nil {
		t.Fatal(err)
	}
	at, err := time.Parse("2006-01-02T15:04:05.000-0700", archived.Timestamp)
	if err != nil {
		t.Fatal(err)
	}
	return at
}

// liveDatabase replays the label queries of the recording.
type liveDatabase map[string]string

func (d liveDatabase) Query(_ context.Context, request string) (string, error) {
	if answer, known := d[request]; known {
		return answer, nil
	}
	return "ok []", nil
}

// liveTechniques provides the MITRE techniques that occur in the recording.
type liveTechniques struct{}

func (liveTechniques) Technique(id string) (string, []alert.Tactic, bool) {
	switch id {
	case "T1110.001":
		return "Password Guessing", []alert.Tactic{{Name: "Credential Access"}}, true
	case "T1021.004":
		return "SSH", []alert.Tactic{{Name: "Lateral Movement"}}, true
	}
	return "", nil, false
}

// liveRules loads the ruleset of the recording.
func liveRules(t *testing.T, home string) *ruleset.Ruleset {
	t.Helper()
	for from, to := range map[string]string{"decoders": "ruleset/decoders", "rules": "ruleset/rules", "lists": "etc/lists"} {
		if err := os.CopyFS(filepath.Join(home, to), os.DirFS(recording.Path(t, "data/ruleset/"+from))); err != nil {
			t.Fatal(err)
		}
	}
	var config map[string]string
	if err := json.Unmarshal(recording.Read(t, "golden/analysis/live-config.json"), &config); err != nil {
		t.Fatal(err)
	}
	const local = "etc/rules/local_rules.xml"
	if err := errors.Join(os.Mkdir(filepath.Join(home, "etc/rules"), 0o750),
		os.WriteFile(filepath.Join(home, local), []byte(config[local]), 0o600)); err != nil {
		t.Fatal(err)
	}
	rules, problems, err := ruleset.Load(home, ruleset.Settings{
		RuleDirs: []ruleset.Dir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}, RuleExcludes: []string{"0215-policy_rules.xml"},
		Lists: []string{"etc/lists/audit-keys", "etc/lists/amazon/aws-eventnames", "etc/lists/security-eventchannel"},
	})
	if err != nil {
		t.Fatal(err, problems)
	}
	return rules
}

// TestLive_Recorded sends the log lines of a recording through decoders, rules and
// output, and compares the files with Wazuh's.
func TestLive_Recorded(t *testing.T) {
	home := t.TempDir()
	e, err := engine.New(liveRules(t, home), engine.Options{Home: home, UID: -1, GID: -1, DropFirewall: true})
	if err != nil {
		t.Fatal(err)
	}
	events, database := recording.Lines[liveEvent](t, "golden/analysis/live.jsonl"), liveDatabase{}
	for _, e := range events {
		for _, exchange := range e.Labels {
			if strings.HasPrefix(exchange[0], "global get-labels") {
				database[exchange[0]] = exchange[1]
			}
		}
	}
	o := options(home)
	o.Alert.Techniques = liveTechniques{}
	o.Labels = label.New(database, label.Options{Own: []alert.Label{{Key: "site", Value: "hq"}, {Key: "hid", Value: "zz", Hidden: true}}})
	out, err := Open(o, e)
	if err != nil {
		t.Fatal(err)
	}
	rules, worker, want := e.Worker(), out.Worker(), map[string]string{}
	for _, live := range events {
		if live.Message == "" || strings.IndexByte("89pd3f5ue", live.Message[0]) >= 0 {
			continue // skip messages from agent modules: they need the built-in decoders
		}
		var parsed event.Event
		if err := parsed.Parse(strings.ReplaceAll(live.Message, "ÿþ", "\xff\xfe"), live.received(t), "vm"); err != nil {
			continue
		}
		v := rules.Process(&parsed)
		worker.Write(&parsed, &v)
		want["alerts/alerts.log"] += live.AlertsLog
		want["archives/archives.log"] += live.ArchivesLog
		want["firewall/firewall.log"] += live.FirewallLog
		want["alerts/alerts.json"] += compact(t, live.AlertsJSON)
		want["archives/archives.json"] += compact(t, live.ArchivesJSON)
	}
	worker.Flush()
	if err := errors.Join(out.Close(t.Context()), e.Close()); err != nil {
		t.Error(err)
	}
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(home, "logs", name))
		if err != nil {
			t.Error(err)
		}
		// The recording has U+FFFD in place of each invalid UTF-8 byte.
		if diff := cmp.Diff(withoutPositions(text), withoutPositions(string([]rune(string(got))))); diff != "" || text == "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func compact(t *testing.T, objects []json.RawMessage) string {
	t.Helper()
	var b bytes.Buffer
	for _, o := range objects {
		if err := json.Compact(&b, o); err != nil {
			t.Fatal(err)
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// alertID matches an alert id. Ids can't be compared with the recording: they contain a
// file offset, which depends on alerts that the test skips.
var alertID = regexp.MustCompile(`(?:"id":"|Alert )\d{10}\.\d+`)

func withoutPositions(text string) string { return alertID.ReplaceAllString(text, "ID") }
