package engine

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/ruleset"
	"testudo/internal/testkit/recording"
)

// liveFiles returns the ruleset that Wazuh ran with for the live recording: the stock
// ruleset plus local rules.
func liveFiles(t testing.TB) (map[string]string, ruleset.Settings) {
	t.Helper()
	files := shippedFiles(t)
	var config map[string]string
	if err := json.Unmarshal(recording.Read(t, "golden/analysis/live-config.json"), &config); err != nil {
		t.Fatal(err)
	}
	const local = "etc/rules/local_rules.xml"
	files[local] = config[local]
	files["etc/decoders/local_decoder.xml"] = `<decoder name="local_decoder_example"><program_name>local_decoder_example</program_name></decoder>`
	settings := shippedSettings
	settings.DecoderDirs = []ruleset.Dir{{Path: "ruleset/decoders"}, {Path: "etc/decoders"}}
	settings.RuleDirs = []ruleset.Dir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}
	return files, settings
}

// TestProcess_RunningDaemon replays the log lines that were sent to a running
// wazuh-analysisd and compares the verdicts with its archives, which list every line
// that reached the rules.
func TestProcess_RunningDaemon(t *testing.T) {
	files, settings := liveFiles(t)
	e, err := New(load(t, files, settings), Options{Home: t.TempDir(), UID: -1, GID: -1, DropFirewall: true})
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	type message struct {
		Name, Message string
		T             float64
		Archives      []output `json:"archives.json"`
	}
	w := e.Worker()
	for _, m := range recording.Lines[message](t, "golden/analysis/live.jsonl") {
		if m.Message == "" || strings.IndexByte("89pd3f5ue", m.Message[0]) >= 0 {
			continue // skip messages from agent modules such as syscheck: the engine doesn't decode them
		}
		t.Run(m.Name, func(t *testing.T) {
			parsed := new(event.Event)
			if err := parsed.Parse(m.Message, time.UnixMilli(int64(m.T*1000)).UTC(), "vm"); err != nil {
				if len(m.Archives) > 0 {
					t.Error(err)
				}
				return
			}
			v := w.Process(parsed)
			if strings.HasSuffix(parsed.Location, "->ossec-keepalive") {
				return // keep-alives aren't archived
			}
			if v.Dropped != (len(m.Archives) == 0) {
				t.Fatalf("dropped: %t", v.Dropped)
			}
			got, want := "", ""
			if r := v.Rule; r != nil && r.Level > 0 {
				got = strconv.Itoa(r.ID) + "/" + strconv.Itoa(v.Fired) + " " + v.Description
			}
			if len(m.Archives) > 0 && m.Archives[0].Rule != nil {
				r := m.Archives[0].Rule
				want = r.ID + "/" + strconv.Itoa(r.FiredTimes) + " " + r.Description
			}
			if got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}
