package alertwriter

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

const allFiles = AlertsLog | AlertsJSON | ArchivesLog | ArchivesJSON | FirewallLog

// evening is a minute before midnight. Tests pass it to the writer as the current
// time.
var evening = time.Date(2026, 12, 18, 23, 59, 0, 0, time.UTC)

func open(t *testing.T, o Options, now time.Time) *Writer {
	t.Helper()
	o.Zone = time.UTC
	w, err := Open(o, now)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

func closeWriter(t *testing.T, w *Writer) {
	t.Helper()
	if err := w.Close(); err != nil {
		t.Error(err)
	}
}

// addAlert appends an alert to b: "<POSITION>text" in alerts.log, "{POSITION}" in
// alerts.json.
func addAlert(b *Batch, text string) {
	b.Text = append(b.Text, '<')
	gap := len(b.Text)
	b.Text = append(b.Text, '>')
	b.Text = append(append(b.Text, text...), "\n\n"...)
	b.End(AlertsLog, gap)
	b.Text = append(b.Text, "{}\n"...)
	b.End(AlertsJSON|ArchivesJSON, len(b.Text)-2)
}

func checkFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	for name, text := range want {
		got, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Error(err)
		} else if string(got) != text {
			t.Errorf("%s: %q, want %q", name, got, text)
		}
	}
}

func TestWriter_Positions(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: allFiles}, evening)
	var b Batch
	addAlert(&b, "one")
	b.Text = append(b.Text, "line\n"...)
	b.End(ArchivesLog, -1)
	w.Append(&b)
	addAlert(&b, "two")
	b.Text = append(b.Text, "{}\n"...) // an archived event without alert
	b.End(ArchivesJSON, len(b.Text)-2)
	w.Append(&b)
	if got := w.Position(); got != 8 {
		t.Errorf("position %d, want 8", got)
	}
	closeWriter(t, w)
	if got, want := w.Stats(), (Stats{Alerts: 2, Archives: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
	checkFiles(t, dir, map[string]string{
		"alerts/2026/Dec/ossec-alerts-18.log":     "<0>one\n\n<8>two\n\n",
		"alerts/2026/Dec/ossec-alerts-18.json":    "{0}\n{8}\n",
		"archives/2026/Dec/ossec-archive-18.log":  "line\n",
		"archives/2026/Dec/ossec-archive-18.json": "{0}\n{8}\n{8}\n",
		"firewall/2026/Dec/ossec-firewall-18.log": "",
		"alerts/alerts.log":                       "<0>one\n\n<8>two\n\n",
		"alerts/alerts.json":                      "{0}\n{8}\n",
		"archives/archives.log":                   "line\n",
		"archives/archives.json":                  "{0}\n{8}\n{8}\n",
		"firewall/firewall.log":                   "",
	})
	info, err := os.Stat(filepath.Join(dir, "alerts/alerts.log"))
	if err != nil || info.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v", info.Mode(), err)
	}
}

// If alerts.log is disabled, alert ids use the offset in alerts.json instead.
func TestWriter_PositionsWithoutLog(t *testing.T) {
	dir := t.TempDir()
	w := open(t, Options{Dir: dir, Use: AlertsJSON}, evening)
	var b Batch
	for range 2 {
		b.Text = append(b.Text, "{}\n"...)
		b.End(AlertsJSON, len(b.Text)-2)
	}
	w.Append(&b)
	closeWriter(t, w)
	checkFiles(t, dir, map[string]string{"alerts/alerts.json": "{0}\n{4}\n", "alerts/alerts.log": ""})
	if _, err := os.Stat(filepath.Join(dir, "archives/archives.json")); !os.IsNotExist(err) {
		t.Errorf("archives.json is there: %v", err)
	}
}

func TestOpen_Continues(t *testing.T) {
	for _, c := range []struct {
		name, file, before, after string
	}{
		{"whole", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n", "{0}\n{19}\n"},
		{"unfinished", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n{\"a\":\"", "{0}\n{19}\n"},
		{"only an unfinished line", "alerts/2026/Dec/ossec-alerts-18.json", "{\"a", "{19}\n"},
		{"zeros after a power cut", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n\x00\x00\x00", "{0}\n{19}\n"},
		{"long unfinished line", "alerts/2026/Dec/ossec-alerts-18.json", "{0}\n" + strings.Repeat("x", 200_000), "{0}\n{19}\n"},
		{"a line of an archive", "archives/2026/Dec/ossec-archive-18.log", "one\ntw", "one\ntw\n"},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			write(t, filepath.Join(dir, "alerts/2026/Dec/ossec-alerts-18.log"), "<0>unfinished rec")
			write(t, filepath.Join(dir, c.file), c.before)
			w := open(t, Options{Dir: dir, Use: allFiles}, evening)
			var b Batch
			addAlert(&b, "next")
			w.Append(&b)
			closeWriter(t, w)
			checkFiles(t, dir, map[string]string{c.file: c.after, "alerts/alerts.log": "<0>unfinished rec\n\n<19>next\n\n"})
		})
	}
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o640); err != nil {
		t.Fatal(err)
	}
}
