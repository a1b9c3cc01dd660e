package engine

import (
	"encoding/json"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/platform/sorted"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// answer is a recorded reply of Wazuh's logtest socket to one log line.
type answer struct {
	Session, Location, Event string

	T      float64 // seconds since the session began
	Alert  *bool
	Output *output
	output // used instead of Output in the recordings of randomly generated rulesets
}

type output struct {
	Rule           *shownRule
	Decoder        struct{ Name, Parent string }
	PreviousOutput string `json:"previous_output"`
	PreviousLog    string `json:"previous_log"`
}

type shownRule struct {
	ID, Description string
	Level           int
	FiredTimes      int
	Frequency       int
	Groups          []string
}

// session returns a worker of a new engine that behaves like a logtest session.
func session(t testing.TB, rules *ruleset.Ruleset) *Worker {
	t.Helper()
	e, err := New(rules, Options{TestSession: true})
	if err != nil {
		t.Fatal(err)
	}
	return e.Worker()
}

// newHome writes the files of a ruleset to a temporary installation directory and
// returns its path.
func newHome(t testing.TB, files map[string]string) string {
	t.Helper()
	home := t.TempDir()
	for name, text := range files {
		path := filepath.Join(home, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return home
}

// load loads a ruleset from its files.
func load(t testing.TB, files map[string]string, s ruleset.Settings) *ruleset.Ruleset {
	t.Helper()
	rules, problems, err := ruleset.Load(newHome(t, files), s)
	if err != nil {
		t.Fatal(err, problems)
	}
	return rules
}

var testStart = time.Date(2026, 12, 18, 21, 0, 0, 0, time.UTC)

// process parses a recorded log line and runs it through the worker.
func process(t testing.TB, w *Worker, a answer) (*event.Event, event.Verdict) {
	t.Helper()
	e := new(event.Event)
	location := strings.NewReplacer("|", "||", ":", "|:").Replace(a.Location)
	if err := e.Parse("1:"+location+":"+a.Event, testStart.Add(time.Duration(a.T*float64(time.Second))), "vm"); err != nil {
		t.Fatal(err)
	}
	return e, w.Process(e)
}

// check compares a verdict with a recorded answer.
func check(t *testing.T, w *Worker, a answer) {
	t.Helper()
	want := a.Output
	if want == nil {
		want = &a.output
	}
	e, v := process(t, w, a)
	got := output{PreviousLog: v.Previous}
	if e.Decoder != nil {
		got.Decoder.Name, got.Decoder.Parent = e.Decoder.Name, e.Decoder.Parent
	}
	if len(v.Earlier) > 1 {
		got.PreviousOutput = strings.Join(v.Earlier, "\n")
	}
	if r := v.Rule; r != nil {
		got.Rule = &shownRule{
			ID: strconv.Itoa(r.ID), Description: v.Description, Level: r.Level, FiredTimes: v.Fired,
			Groups: shownGroups(r.Groups),
		}
		if r.NoCounter {
			got.Rule.FiredTimes = 0
		}
		if r.Context && a.Output != nil { // only recordings with an Output field include the frequency
			got.Rule.Frequency = r.Frequency
		}
	}
	if g, w := text(t, got), text(t, *want); g != w {
		t.Errorf("%q\ngot  %s\nwant %s", a.Event, g, w)
	}
	if alert := v.Rule != nil && v.Rule.Level > 0 && !v.Ignored; a.Alert != nil && *a.Alert != alert && *a.Alert {
		t.Errorf("%q: alert is %t", a.Event, alert)
	}
}

func text(t testing.TB, v any) string {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

// shownGroups returns the groups that alerts list under "groups", that is, without the
// compliance groups.
func shownGroups(text string) []string {
	return slices.DeleteFunc(strings.Split(text, ","), func(group string) bool {
		for _, prefix := range []string{"pci_dss_", "cis_", "gdpr_", "gpg13_", "hipaa_", "nist_800_53_", "tsc_"} {
			if strings.HasPrefix(group, prefix) {
				return true
			}
		}
		return group == ""
	})
}

// testSettings returns the settings for recordings that bring their own ruleset.
func testSettings(lists ...string) ruleset.Settings {
	s := ruleset.Settings{DecoderDirs: []ruleset.Dir{{Path: "etc/decoders"}}, RuleDirs: []ruleset.Dir{{Path: "etc/rules"}}}
	for _, name := range lists {
		s.Lists = append(s.Lists, "etc/lists/"+name)
	}
	return s
}

// custom holds a small ruleset and the answers that Wazuh gave with it.
type custom struct {
	Name    string
	Files   map[string]string
	Lists   map[string]string
	Answers []answer
}

func readCustom(t testing.TB, name string) custom {
	t.Helper()
	var c custom
	if err := json.Unmarshal(recording.Read(t, name), &c); err != nil {
		t.Fatal(err)
	}
	for name, text := range c.Lists {
		c.Files["etc/lists/"+name] = strings.ReplaceAll(text, "192.168.0.0/16:cidr\n", "") // Wazuh ignores networks
	}
	return c
}

func TestProcess_CustomRulesets(t *testing.T) {
	for _, name := range recording.Glob(t, "golden/analysis/custom/*.json") {
		t.Run(strings.TrimSuffix(filepath.Base(name), ".json"), func(t *testing.T) {
			if filepath.Base(name) == "same-dyn-plus.json" {
				t.Skip("not applicable: the recording shows a bug that Wazuh mended in 4.12")
			}
			c := readCustom(t, name)
			w := session(t, load(t, c.Files, testSettings(sorted.Keys(c.Lists)...)))
			for _, a := range c.Answers {
				if a.Event == "K tm dstip=1.2.3.4" {
					continue // Wazuh wrongly compares this IPv4 address with part of an IPv6 one
				}
				check(t, w, a)
			}
		})
	}
}

func TestProcess_RandomRulesets(t *testing.T) {
	long.SkipUnderRace(t)
	const rulesFile, decodersFile = "etc/rules/10-test.xml", "etc/decoders/10-test.xml"
	files := readCustom(t, "golden/analysis/custom/tree.json").Files
	type random struct {
		Name, Decoders, Rules string
		Answers               []answer
	}
	for _, r := range recording.Lines[random](t, "golden/analysis/custom/random.jsonl") {
		t.Run(r.Name, func(t *testing.T) {
			files[rulesFile], files[decodersFile] = r.Rules, r.Decoders
			w := session(t, load(t, files, testSettings()))
			for _, a := range r.Answers {
				a.Location = "/var/log/test"
				check(t, w, a)
			}
		})
	}
}

// shippedFiles returns the files of Wazuh's stock ruleset, keyed by their paths
// relative to the installation directory.
func shippedFiles(t testing.TB) map[string]string {
	t.Helper()
	files := make(map[string]string)
	for from, to := range map[string]string{"decoders": "ruleset/decoders", "rules": "ruleset/rules", "lists": "etc/lists"} {
		root := recording.Path(t, "data/ruleset/"+from)
		err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() {
				return err
			}
			text, err := os.ReadFile(filepath.Join(root, name))
			files[to+"/"+name] = string(text)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return files
}

// shippedSettings are the settings of a new installation.
var shippedSettings = ruleset.Settings{
	RuleExcludes: []string{"0215-policy_rules.xml"},
	Lists:        []string{"etc/lists/audit-keys", "etc/lists/amazon/aws-eventnames", "etc/lists/security-eventchannel"},
}

func TestProcess_ShippedRuleset(t *testing.T) {
	long.SkipUnderRace(t)
	rules := load(t, shippedFiles(t), shippedSettings)
	if rules.Rules.Nodes != 6774 { // a new installation has one more node: its example rule
		t.Errorf("the tree has %d nodes", rules.Rules.Nodes)
	}
	replay(t, rules, recording.Lines[answer](t, "golden/analysis/ruleset-stock.jsonl"))
}

// windowsFiles returns the stock ruleset, changed to accept Windows events as JSON
// logs, which is how they were recorded.
func windowsFiles(t testing.TB) map[string]string {
	const file = "ruleset/rules/0575-win-base_rules.xml"
	files := shippedFiles(t)
	files[file] = strings.NewReplacer("<category>ossec</category>", "", "windows_eventchannel", "json").Replace(files[file])
	return files
}

func TestProcess_ShippedWindowsRules(t *testing.T) {
	long.SkipUnderRace(t)
	replay(t, load(t, windowsFiles(t), shippedSettings), recording.Lines[answer](t, "golden/analysis/ruleset-win.jsonl"))
}

// replay runs each recorded session through a fresh engine and checks the verdicts.
func replay(t *testing.T, rules *ruleset.Ruleset, answers []answer) {
	t.Helper()
	for len(answers) > 0 {
		name := answers[0].Session
		end := slices.IndexFunc(answers, func(a answer) bool { return a.Session != name })
		if end < 0 {
			end = len(answers)
		}
		lines := answers[:end]
		answers = answers[end:]
		t.Run(name, func(t *testing.T) {
			w := session(t, rules)
			for _, a := range lines {
				check(t, w, a)
			}
		})
	}
}

// TestProcess_IndexAgreesWithPlainWalk checks that verdicts are the same with and
// without the indexes.
func TestProcess_IndexAgreesWithPlainWalk(t *testing.T) {
	long.SkipUnderRace(t)
	rules := load(t, shippedFiles(t), shippedSettings)
	indexed, plain := session(t, rules), session(t, rules)
	plain.noIndex = true
	answers := slices.Concat(
		recording.Lines[answer](t, "golden/analysis/ruleset-stock.jsonl"),
		recording.Lines[answer](t, "golden/analysis/ruleset-win.jsonl"))
	for _, line := range usualDay(500) {
		_, text, _ := strings.Cut(line, ">/var/log/syslog:")
		answers = append(answers, answer{Location: "/var/log/syslog", Event: text})
	}
	r := rand.New(rand.NewPCG(3, 4))
	for _, a := range answers {
		for range 3 {
			_, got := process(t, indexed, a)
			_, want := process(t, plain, a)
			if g, w := text(t, got), text(t, want); g != w {
				t.Fatalf("%q\nindexed %s\nplain   %s", a.Event, g, w)
			}
			a.Event = mutate(r, a.Event, answers)
		}
	}
}

// mutate splices a piece of another event into text.
func mutate(r *rand.Rand, text string, answers []answer) string {
	other := answers[r.IntN(len(answers))].Event
	from, at := r.IntN(len(other)+1), r.IntN(len(text)+1)
	piece := other[from:min(len(other), from+r.IntN(40))]
	return text[:at] + piece + text[min(len(text), at+r.IntN(len(piece)+1)):]
}
