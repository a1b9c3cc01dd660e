package managerapi

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/testkit/long"
)

// The API's log must include Testudo's own log, because Testudo writes no ossec.log.
func TestLogs_IncludeTheNodesOwn(t *testing.T) {
	const (
		text   = `{"timestamp":"2026-11-22T12:00:01Z","tag":"wazuh-clusterd","level":"warning","description":" [Master] [Main] Careful."}`
		daemon = `{"timestamp":"2026-11-22T12:00:02Z","tag":"sca","level":"info","description":" Started."}`
		object = `{"timestamp":"2026-11-22T12:00:03Z","tag":"wazuh-clusterd","level":"info",` +
			`"description":" {\"time\":\"2026-11-22T13:00:03+01:00\",\"level\":\"INFO\"}"}`
	)
	h := newFixture(t)
	h.uninstallExecutor()
	h.write(layout.ClusterLog, "2026/11/22 12:00:01 WARNING: [Master] [Main] Careful.\njunk\n"+`{"time":"2026-11-22T13:00:03+01:00","level":"INFO"}`+"\n")
	if got, want := h.items(h.call("wazuh.manager.ossec_log", `{}`)), "["+text+","+object+"]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	h.write(layout.OssecLog, "2026/11/22 12:00:02 sca: INFO: Started.\n")
	if got, want := h.items(h.call("wazuh.manager.ossec_log", `{}`)), "["+text+","+daemon+","+object+"]"; got != want {
		t.Errorf("with ossec.log: got %s, want %s", got, want)
	}
}

// ownLog returns a logger that writes to the fixture's cluster.log, as text or JSON.
func (h *fixture) ownLog(t *testing.T, asJSON bool) *slog.Logger {
	h.uninstallExecutor()
	h.write(layout.ClusterLog, "")
	log, err := logging.Open(logging.Options{Path: h.api.path(layout.ClusterLog), JSON: asJSON})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = log.Close() })
	return log.Logger().With(logging.Tag("Worker w1"))
}

func (h *fixture) logItems(t *testing.T, args string) (lines []logLine) {
	if err := json.Unmarshal([]byte(h.items(h.call("wazuh.manager.ossec_log", args))), &lines); err != nil {
		t.Fatal(err)
	}
	return lines
}

func TestLogs_TagsOfDaemons(t *testing.T) {
	for _, asJSON := range []bool{false, true} {
		h := newFixture(t)
		log := h.ownLog(t, asJSON)
		want := map[string][]any{
			"wazuh-analysisd":              {logging.Tag("Analysis")},
			"wazuh-authd":                  {logging.Task("Enrolment"), "destination", "mail x"},
			"wazuh-clusterd":               {logging.Tag("Worker x] [Enrolment"), "task", "Agents"},
			"wazuh-csyslogd":               {logging.Task("Notifications"), "destination", "syslog 192.0.2.1:514 cef"},
			"wazuh-db":                     {logging.Task("Database")},
			"wazuh-integratord":            {logging.Task("Notifications"), "destination", "integration slack"},
			"wazuh-maild":                  {logging.Task("Notifications"), "destination", "mail ann@example.org"},
			"wazuh-modulesd:agent-upgrade": {logging.Task("Upgrades")},
			"wazuh-remoted":                {logging.Task("Agents")},
			"indexer-connector":            {logging.Task("Indexer")},
		}
		for tag, attrs := range want {
			log.Warn("For "+tag+".", attrs...)
		}
		summary := h.items(h.call("wazuh.manager.ossec_log_summary", `{}`))
		for tag := range want {
			if lines := h.logItems(t, `{"tag":"`+tag+`"}`); len(lines) != 1 || !strings.Contains(lines[0].Description, "For "+tag+".") {
				t.Errorf("JSON %v, tag %s: %v", asJSON, tag, lines)
			}
			if !strings.Contains(summary, `"`+tag+`":{"all":1,`) {
				t.Errorf("JSON %v: the summary lacks %s: %s", asJSON, tag, summary)
			}
		}
	}
}

// Routine lines push nothing out of the last lines, and a routine task still shows its trouble.
func TestLogs_LeaveOutRoutine(t *testing.T) {
	for _, asJSON := range []bool{false, true} {
		h := newFixture(t)
		log := h.ownLog(t, asJSON)
		round := log.With(logging.Task("Integrity sync"))
		var trouble logging.Recurring
		log.Info("Kept: connected.")
		round.Warn("Kept: slow.")
		trouble.Fail(round, slog.LevelError, "Kept: failed.")
		trouble.Recovered(round, "Kept: works again.")
		for range maxLogLines + 1 {
			round.Info("Files to create: 1 | WARNING: [Main]")
		}
		lines := h.logItems(t, `{}`)
		if len(lines) != 4 || slices.ContainsFunc(lines, func(l logLine) bool { return !strings.Contains(l.Description, "Kept: ") }) {
			t.Errorf("JSON %v: got %d lines: %.400s", asJSON, len(lines), fmt.Sprint(lines))
		}
	}
}

// Skipped lines don't count towards maxLogBytes, but have a bound of their own.
func TestLastLines_SkipsWithinBounds(t *testing.T) {
	long.SkipUnderRace(t)
	path := filepath.Join(t.TempDir(), "log")
	filler := strings.Repeat("-", 1023) + "\n"
	for size, want := range map[int]int{2 * maxLogBytes: 1, maxSkipBytes + 2*logChunkBytes: 0} {
		if err := os.WriteFile(path, []byte("first\n"+strings.Repeat(filler, size/len(filler))), 0o600); err != nil {
			t.Fatal(err)
		}
		lines, err := lastLines(path, func(line []byte) bool { return bytes.HasPrefix(line, []byte("-")) })
		if err != nil || len(lines) != want {
			t.Errorf("after %d bytes: %d lines, %v; want %d", size, len(lines), err, want)
		}
	}
}

func FuzzOwnLine(f *testing.F) {
	f.Add("2026/11/22 12:00:01 ERROR: [Master] [Integrity sync] Failed.")
	f.Add(`{"time":"2026-11-22T13:00:03Z","level":"INFO","tag":"Master","task":"Notifications","msg":"m","destination":"mail a"}`)
	f.Fuzz(func(t *testing.T, text string) {
		line, ok := parseOwnLine([]byte(text), time.UTC)
		if ok && line.Tag == "" {
			t.Error("no tag")
		}
		if isRoutine([]byte(text)) && ok && text[0] != '{' && text[0] > ' ' && (line.Level == "warning" || line.Level == "error") {
			t.Error("hides a warning or an error")
		}
	})
}
