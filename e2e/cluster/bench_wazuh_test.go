package cluster

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

// alertingRuleset returns a ruleset that raises an alert for each script block and log line.
func alertingRuleset(t *testing.T) string {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"decoders/a.xml": `<decoder name="sshd"><program_name>^sshd</program_name></decoder><decoder name="b"><prematch>^b</prematch></decoder>`,
		"lists/ids":      "4104:\n",
		"rules/a.xml": `<group name="a,"><rule id="1" level="3"><category>ossec</category>` +
			`<list field="win.system.eventID">etc/lists/ids</list><description>Script</description></rule>` +
			`<rule id="2" level="3"><category>syslog</category><description>Line</description></rule></group>`,
	} {
		check.Must(t, os.Mkdir(filepath.Join(dir, filepath.Dir(name)), 0o755))
		check.Must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	return dir
}

func TestBenchWazuh_TakesANodeThroughDayAndNight(t *testing.T) {
	t.Parallel()
	for _, row := range []string{"powershell", "200", "fleet", "checksum", "idle"} {
		t.Run(row, func(t *testing.T) {
			t.Parallel()
			o := bench.CompareOptions{
				Rows:    []string{row},
				Ruleset: alertingRuleset(t),
				Agents:  2,
				Fleet:   20,
				Runs:    1,
				Scale:   0.01,
				Dir:     shortdir.New(t),
			}
			r, err := bench.Compare(t.Context(), o)
			check.Must(t, err)
			if table := r.Table(0); len(r.Rows) != 1 || !strings.Contains(table, "Testudo analysed every event") {
				t.Fatal(table)
			}
			got := r.Rows[0].Testudo
			if got.Memory == 0 || row != "idle" && got.Day <= 0 {
				t.Errorf("a figure of the day is missing: %+v", got)
			}
			hasAlerts := row != "idle" && row != "checksum"
			if hasAlerts && (got.Night <= 0 || got.Alerts == 0) {
				t.Errorf("a figure of the night is missing: %+v", got)
			}
			if row == "powershell" && (got.Alerts != got.Sent || got.Bytes < 32_000*int64(got.Sent)) {
				t.Errorf("want each script in both compressed files: %+v", got)
			}
			if left, _ := os.ReadDir(o.Dir); len(left) > 0 {
				t.Errorf("left behind: %v", left)
			}
		})
	}
}
