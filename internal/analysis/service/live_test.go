package service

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

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/recording"
)

// liveLine is a recorded message to Wazuh's queue socket, with the output that it
// produced in each file.
type liveLine struct {
	Message      string
	Queries      [][2]string       `json:"wdb"`
	AlertsJSON   []json.RawMessage `json:"alerts.json"`
	ArchivesJSON []json.RawMessage `json:"archives.json"`
	AlertsLog    string            `json:"alerts.log"`
	ArchivesLog  string            `json:"archives.log"`
	FirewallLog  string            `json:"firewall.log"`
}

// answers replays the recorded replies of the agent database.
type answers map[string]string

func (a answers) Query(_ context.Context, request string) (string, error) {
	if answer, ok := a[request]; ok {
		return answer, nil
	}
	return "ok []", nil
}

// liveHome recreates the installation directory that Wazuh had during the recording,
// and loads its ossec.conf.
func liveHome(t *testing.T) Config {
	t.Helper()
	c := realConfig(t)
	var files map[string]string
	if err := json.Unmarshal(recording.Read(t, "golden/analysis/live-config.json"), &files); err != nil {
		t.Fatal(err)
	}
	// Enable the cluster in the recorded ossec.conf, because Testudo requires that.
	conf := strings.NewReplacer("<key></key>", "<key>"+strings.Repeat("k", 32)+"</key>", "<disabled>yes</disabled>", "").Replace(files["ossec.conf"])
	rules := filepath.Join(c.Home, "etc/rules")
	if err := errors.Join(os.MkdirAll(rules, 0o750),
		os.WriteFile(filepath.Join(rules, "local_rules.xml"), []byte(files["etc/rules/local_rules.xml"]), 0o600),
		os.WriteFile(filepath.Join(c.Home, config.ConfPath), []byte(conf), 0o600)); err != nil {
		t.Fatal(err)
	}
	read, problems := config.Load(config.LoadOptions{Home: c.Home})
	if err := config.Error(problems); err != nil {
		t.Fatal(err)
	}
	c.Settings = &read.Analysis
	return c
}

// The service writes the same output files as Wazuh did when it gets the recorded log
// lines on its queue socket and has the recorded settings.
func TestService_LiveRecording(t *testing.T) {
	c := liveHome(t)
	lines, known := recording.Lines[liveLine](t, "golden/analysis/live.jsonl"), answers{}
	for _, l := range lines {
		for _, q := range l.Queries {
			if strings.HasPrefix(q[0], "global get-labels") {
				known[q[0]] = q[1]
			}
		}
	}
	own := make([]alert.Label, 0, len(c.Settings.Labels))
	for _, l := range c.Settings.Labels {
		own = append(own, alert.Label{Key: l.Key, Value: l.Value, Hidden: l.Hidden})
	}
	c.Database, c.Labels = known, agentlabels.NewLabelCache(known, agentlabels.LabelOptions{Own: own, MaxAge: c.Settings.Options.LabelCacheAge})
	c.Techniques = mitre.BuiltIn()
	c.Settings.Options.EventThreads = 1 // one worker keeps the output in input order
	s, stop := start(t, c)
	conn := dial(t, "unixgram", c.Home, "queue")
	want := map[string]string{}
	for _, l := range lines {
		if l.Message == "" || kinds[l.Message[0]].isModule {
			continue // skip modules' messages; package replay tests those
		}
		// Restore the invalid UTF-8 bytes that were sent; the recording stores them as
		// "ÿþ".
		if _, err := conn.Write([]byte(strings.ReplaceAll(l.Message, "ÿþ", "\xff\xfe"))); err != nil {
			t.Fatal(err)
		}
		want["alerts/alerts.log"] += l.AlertsLog
		want["archives/archives.log"] += l.ArchivesLog
		want["firewall/firewall.log"] += l.FirewallLog
		want["alerts/alerts.json"] += joined(t, l.AlertsJSON)
		want["archives/archives.json"] += joined(t, l.ArchivesJSON)
	}
	stop()
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(c.Home, "logs", name))
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(timeless(text, "vm"), timeless(asRecorded(got), s.shortHost)); diff != "" || text == "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

// asRecorded replaces the invalid bytes in a file, and their names in JSON, by U+FFFD, as
// the recording does.
func asRecorded(file []byte) string {
	return strings.ReplaceAll(string([]rune(string(file))), `\\xff\\xfe`, "\ufffd\ufffd")
}

func joined(t *testing.T, objects []json.RawMessage) string {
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

// arrival matches timestamps and alert ids (a time plus the alert's offset in the log
// file).
var arrival = regexp.MustCompile(`(?m)"timestamp":"20[^"]*"|"id":"\d{10}\.\d+"|Alert \d{10}\.\d+|^20\d\d [A-Z][a-z][a-z] \d\d \d\d:\d\d:\d\d`)

// device matches agent.device, which Wazuh's alerts lack.
var device = regexp.MustCompile(`("name":"HOST"),"device":"[^"]*"`)

// timeless masks the parts that differ between runs: times, positions and the host
// name.
func timeless(text, host string) string {
	text = arrival.ReplaceAllString(text, "TIME")
	text = strings.ReplaceAll(text, `"name":"`+host+`"`, `"name":"HOST"`)
	text = device.ReplaceAllString(text, "$1")
	return strings.ReplaceAll(text, "TIME "+host+"->", "TIME HOST->")
}
