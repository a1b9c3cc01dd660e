package doctor

import (
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/home"
	"testudo/internal/node"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func (b *testHome) addSection(section string) {
	b.edit("etc/ossec.conf", "</ossec_config>", section+"</ossec_config>")
}

func TestExamine_BacklogOfAStoppedNode(t *testing.T) {
	b := newHome(t, nil)
	b.addSection("<syslog_output><server>127.0.0.1</server><format>json</format><level>7</level></syslog_output>")
	cfg, _ := home.ReadConfig(b.dir, "")
	root, err := confine.Open(b.dir)
	check.Must(t, err)
	defer root.Close()
	destinations, err := node.Destinations(cfg, root)
	check.Must(t, err)
	err = new(forward.Pool).Use(forward.Options{Home: root, Log: slog.New(slog.DiscardHandler)}, destinations)
	check.Must(t, err)

	const file, alert = "logs/alerts/2020/Mar/ossec-alerts-05.json", `{"timestamp":"2020-03-05T10:00:0%d.000+0000","rule":{"level":%d,"id":"1"}}` + "\n"
	unwanted, wanted := fmt.Sprintf(alert, 0, 3), fmt.Sprintf(alert, 1, 9)
	b.write(file, unwanted)
	wantFinding(t, Examine(t.Context(), b.dir), "alerts", Fine, "No alerts wait for syslog 127.0.0.1:514", "")
	b.write(file, unwanted+wanted)
	since := time.Date(2020, 3, 5, 10, 0, 1, 0, time.UTC).Local().Format(time.DateTime)
	wantFinding(t, Examine(t.Context(), b.dir), "alerts", Warning, fmt.Sprintf("since %s, in %d B of files", since, len(wanted)), "Start the node")
}

func TestExamine_WhoSendsToTheIndexer(t *testing.T) {
	own, err := os.ReadFile("/proc/self/comm")
	check.Must(t, err)
	defer func(name string) { filebeatName = name }(filebeatName)
	b := newHome(t, nil)
	b.addSection("<indexer><enabled>yes</enabled><hosts><host>https://127.0.0.1:9200</host></hosts></indexer>")
	for _, tt := range []struct {
		alerts, filebeat bool
		severity         Severity
		text             string
	}{
		{false, false, Warning, "No alerts reach the indexer"},
		{false, true, Fine, "Filebeat is running"},
		{true, false, Fine, "Only the node"},
		{true, true, Warning, "every alert is indexed twice"},
	} {
		filebeatName = "no such program"
		if tt.filebeat {
			filebeatName = strings.TrimSpace(string(own))
		}
		b.write("etc/testudo.yaml", fmt.Sprintf("indexer:\n  alerts: %t\n", tt.alerts))
		wantFinding(t, Examine(t.Context(), b.dir), "indexer", tt.severity, tt.text, "")
	}
}

func TestExamine_CredentialsOfTheIndexer(t *testing.T) {
	b := newHome(t, nil)
	b.write("etc/testudo.yaml", "indexer:\n  alerts: true\n  hosts: [https://127.0.0.1:9200]\n  username: node\n  password_file: etc/indexer.pass\n")
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "indexer", Error, "etc/indexer.pass: no such file", "mode 0640")
	if text := formatFindings(r); strings.Count(text, "indexer.pass:") != 1 {
		t.Errorf("the file is reported twice:\n%s", text)
	}
	b.write("etc/indexer.pass", "secret\n")
	b.chmod("etc/indexer.pass", 0o644)
	wantFinding(t, Examine(t.Context(), b.dir), "indexer", Warning, "Any user can read", "chmod o-r")
	b.chmod("etc/indexer.pass", 0o640)
	if r := Examine(t.Context(), b.dir); slices.ContainsFunc(r.Findings, func(f Finding) bool { return strings.Contains(f.Text, "indexer.pass") }) {
		t.Errorf("the file is fine, but:\n%s", formatFindings(r))
	}
	if _, _, hasAccount := home.Identity(); hasAccount || os.Geteuid() != 0 {
		b.chmod("etc/indexer.pass", 0)
		wantFinding(t, Examine(t.Context(), b.dir), "indexer", Error, "etc/indexer.pass: permission denied", "")
	}
}

func TestExamine_HomeOfAnOrdinaryUser(t *testing.T) {
	need.Root.Require(t)
	const uid = 54321
	b := newHome(t, nil)
	b.write("etc/testudo.yaml", "indexer: {alerts: true, hosts: ['https://127.0.0.1:9200'], username: node, password_file: etc/indexer.pass}\n")
	b.write("etc/indexer.pass", "secret\n")
	b.chmod("etc/indexer.pass", 0o600)
	check.Must(t, filepath.WalkDir(b.dir, func(path string, _ fs.DirEntry, _ error) error { return os.Lchown(path, uid, uid) }))
	if text := formatFindings(Examine(t.Context(), b.dir)); strings.Contains(text, "indexer.pass") || strings.Contains(text, "account wazuh") {
		t.Errorf("the owner can read everything, but:\n%s", text)
	}
	check.Must(t, os.Chown(filepath.Join(b.dir, "etc/indexer.pass"), 0, 0))
	wantFinding(t, Examine(t.Context(), b.dir), "indexer", Error, "the account 54321 can't read", "the owner 54321")
}
