package engine

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// TestConfig compares decoders and rules with Wazuh's recorded getconfig replies. The
// recordings hold only the start of each list.
func TestConfig(t *testing.T) {
	long.SkipUnderRace(t)
	type request struct {
		Name   string
		Answer struct{ Data map[string]any }
	}
	files, settings := liveFiles(t)
	r := load(t, files, settings)
	sections := map[string][]any{"decoders": r.Decoders.Config(), "rules": r.Rules.Config(r.Decoders.Numbers())}
	for _, request := range recording.Lines[request](t, "golden/analysis/control.jsonl") {
		section := strings.TrimPrefix(request.Name, "getconfig-")
		if sections[section] == nil {
			continue
		}
		t.Run(section, func(t *testing.T) {
			var got []any
			if err := json.Unmarshal([]byte(text(t, sections[section])), &got); err != nil {
				t.Fatal(err)
			}
			checkConfig(t, got, request.Answer.Data[section].([]any))
		})
	}
}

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

// checkConfig compares each recorded object, and its children, with our object at the
// same index.
func checkConfig(t *testing.T, got, want []any) {
	t.Helper()
	for i := range want {
		if i == len(got) {
			t.Errorf("no object for %v", want[i])
			return
		}
		g, w := got[i].(map[string]any), want[i].(map[string]any)
		children, _ := g["children"].([]any)
		shown, _ := w["children"].([]any)
		checkConfig(t, children, shown)
		delete(g, "children")
		delete(w, "children")
		for name, value := range w {
			if shown, ok := value.([]any); ok {
				all, _ := g[name].([]any)
				g[name] = all[:min(len(all), len(shown))]
			}
		}
		if !reflect.DeepEqual(g, w) {
			t.Errorf("got  %v\nwant %v", g, w)
		}
	}
}

// TestTrace_Recorded compares Worker.Trace with the rules_debug lines recorded from
// Wazuh's logtest socket.
func TestTrace_Recorded(t *testing.T) {
	type request struct {
		Name, Request string
		Cut           any
		Answer        struct {
			Data struct {
				Steps []string `json:"rules_debug"`
			}
		}
	}
	rules := load(t, shippedFiles(t), shippedSettings)
	for _, r := range recording.Lines[request](t, "golden/analysis/control.jsonl") {
		want := r.Answer.Data.Steps
		if want == nil {
			continue
		}
		t.Run(r.Name, func(t *testing.T) {
			var asked struct{ Parameters answer }
			if err := json.Unmarshal([]byte(r.Request), &asked); err != nil {
				t.Fatal(err)
			}
			w := session(t, rules)
			var got []string
			w.Trace = func(line string) { got = append(got, line) }
			process(t, w, asked.Parameters)
			if r.Cut != nil {
				got = got[:min(len(got), len(want))]
			}
			if !slices.Equal(got, want) {
				t.Errorf("got %d steps\n%q\nwant %d\n%q", len(got), got, len(want), want)
			}
		})
	}
}

func TestProcess_AllocatesNothingWithoutAlert(t *testing.T) {
	w := session(t, load(t, shippedFiles(t), shippedSettings))
	for _, log := range []string{
		"Dec 18 21:00:00 web systemd[1]: Started session-12.scope - Session 12 of User anna.",
		"Dec 18 21:00:00 web CRON[77]: (root) CMD (cd / && run-parts --report /etc/cron.hourly)",
		`203.0.113.7 - - [18/Dec/2026:21:00:00 +0000] "GET /shop/items/7?page=2 HTTP/1.1" 200 512 "-" "Mozilla/5.0"`,
	} {
		message := "1:[001] (web) any->/var/log/syslog:" + log
		e := new(event.Event)
		process := func() {
			if err := e.Parse(message, testStart, "vm"); err != nil {
				t.Fatal(err)
			}
			if v := w.Process(e); v.Rule != nil && v.Rule.Level > 0 {
				t.Fatalf("%q raises rule %d", log, v.Rule.ID)
			}
		}
		// The best run counts, because the race detector makes sync.Pool drop values at random.
		allocations := testing.AllocsPerRun(1, process)
		for range 100 {
			allocations = min(allocations, testing.AllocsPerRun(1, process))
		}
		if allocations > 0 {
			t.Errorf("%q: %v allocations", log, allocations)
		}
	}
}
