package ruleset_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/author/ruletest"
	"testudo/internal/analysis/author/workspace"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// shipped is installShipped for a test that sends its events from one goroutine.
func shipped(t testing.TB) (*workspace.Workspace, *ruleset.Ruleset) {
	t.Helper()
	long.SkipUnderRace(t)
	return installShipped(t)
}

// installShipped creates a new installation and returns Testudo's own ruleset from it, both as
// files and compiled.
func installShipped(t testing.TB) (*workspace.Workspace, *ruleset.Ruleset) {
	t.Helper()
	dir := t.TempDir()
	if _, err := home.Init(dir, home.Spec{Role: "master", Name: "m"}, false); err != nil {
		t.Fatal(err)
	}
	w, err := workspace.Open(dir, ruleset.Settings{
		DecoderDirs: []ruleset.Dir{{Path: "ruleset/decoders"}, {Path: "etc/decoders"}},
		RuleDirs:    []ruleset.Dir{{Path: "ruleset/rules"}, {Path: "etc/rules"}},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	rules, problems, err := w.Source.Compile()
	if err != nil || len(problems) > 0 {
		t.Fatal(problems, err)
	}
	return w, rules
}

// original returns Wazuh 4.7.5's stock ruleset with its default settings. It skips the
// test if the ruleset isn't available.
func original(t *testing.T) *ruleset.Ruleset {
	t.Helper()
	long.SkipUnderRace(t)
	from, dir := recording.Path(t, "data/ruleset"), t.TempDir()
	for _, link := range []string{"ruleset", "etc"} {
		if err := os.Symlink(from, filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	windows, err := filepath.Abs("testdata/0000-windows-json.xml")
	if err != nil {
		t.Fatal(err)
	}
	rules, problems, err := ruleset.Load(dir, ruleset.Settings{
		DecoderIncludes: []string{windows},
		RuleExcludes:    []string{"0215-policy_rules.xml"},
		Lists:           []string{"etc/lists/audit-keys", "etc/lists/security-eventchannel"},
	})
	if err != nil {
		t.Fatal(problems, err)
	}
	return rules
}

func runCases(t *testing.T, rules *ruleset.Ruleset, files []string) []ruletest.Result {
	t.Helper()
	cases, mistakes := ruletest.ReadFiles(files)
	results, err := ruletest.Run(t.Context(), rules, ruletest.Options{Settings: &config.Default("").Analysis, NewDatabase: func() ruletest.Database { return new(agenttable.Memory) }}, cases)
	if err != nil || len(mistakes) > 0 {
		t.Fatal(mistakes, err)
	}
	return results
}

func TestShipped_EveryRuleHasAPassingCase(t *testing.T) {
	w, rules := installShipped(t) // the cases run concurrently
	results := runCases(t, rules, w.Tests)
	w.Source.Dialect = ruleset.Settings{Release: wazuhversion.NewCurrent(wazuhversion.Newest)}.Dialect()
	later, problems, err := w.Source.Compile()
	if err != nil || len(problems) > 0 {
		t.Fatal(problems, err)
	}
	for _, r := range append(runCases(t, later, long.Sample(w.Tests, 8)), results...) {
		for _, f := range r.Failures {
			t.Errorf("%s:%d: [%s] expected %s, got %s", filepath.Base(r.File), f.Line, r.Name, f.Expected, f.Got)
		}
	}
	for _, r := range ruletest.Untested(rules.Rules, results) {
		if !strings.HasSuffix(r.File, home.ExampleRules) {
			t.Errorf("rule %d has no test", r.ID)
		}
	}
	for _, r := range ruletest.UntestedSigma(rules.Sigma, results) {
		t.Errorf("the Sigma rule %s has no test", r.Name)
	}
}

func TestShipped_TechniquesHaveNames(t *testing.T) {
	_, rules := shipped(t)
	var all []*event.Rule
	for _, r := range rules.Rules.Rules {
		all = append(all, &r.Rule)
	}
	for _, r := range rules.Sigma.Rules {
		all = append(all, &r.Rule)
	}
	for _, r := range all {
		for _, entry := range r.Mitre {
			if name, tactics, _ := mitre.BuiltIn().Technique(entry.ID); name == "" || len(tactics) == 0 {
				t.Errorf("rule %d names %s, which isn't in analysis/alerts/mitre/enterprise.tsv", r.ID, entry.ID)
			}
		}
	}
}

// TestShipped_IDsMeanTheSameAsInTheOriginal runs the test cases for Testudo's rules
// against Wazuh 4.7.5's ruleset. If a case expects a rule id that Wazuh also has,
// Wazuh's ruleset must fire that id too, or a parent that never fires in Testudo's. Known
// exceptions are listed in testdata/differences-*.txt.
func TestShipped_IDsMeanTheSameAsInTheOriginal(t *testing.T) {
	theirs := original(t)
	w, ours := shipped(t)
	silent := make(map[string]bool)
	for _, r := range ours.Rules.Rules {
		silent["rule "+strconv.Itoa(r.ID)] = r.NoAlert
	}
	known := make(map[string]bool)
	for _, r := range ruletest.Untested(theirs.Rules, nil) {
		known["rule "+strconv.Itoa(r.ID)] = true
	}
	listed := differences(t)
	for _, r := range runCases(t, theirs, long.Sample(w.Tests, 8)) {
		name := filepath.Base(r.File) + " [" + r.Name + "]"
		for _, f := range r.Failures {
			if !known[f.Expected] {
				continue
			}
			if got, _, _ := strings.Cut(f.Got, " ("); !listed[name] && !silent[got] {
				t.Errorf("%s: expected %s, 4.7.5 gives %s", name, f.Expected, f.Got)
			}
			delete(listed, name)
		}
	}
	if !long.AllCases() {
		return // the sample lacks most of the listed cases
	}
	for name := range listed {
		t.Errorf("%s is listed as a difference but gives the same rule", name)
	}
}

// differences returns the test cases listed in testdata/differences-*.txt, each as
// "FILE [CASE]".
func differences(t *testing.T) map[string]bool {
	t.Helper()
	files, _ := filepath.Glob("testdata/differences-*.txt") // can't fail: the pattern is valid
	listed := make(map[string]bool)
	for _, file := range files {
		for _, line := range dataLines(t, file) {
			listed[line] = true
		}
	}
	return listed
}

// dataLines returns the lines of a file without comments and empty lines.
func dataLines(t *testing.T, file string) (lines []string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.SplitSeq(string(text), "\n") {
		if line != "" && line[0] != '#' {
			lines = append(lines, line)
		}
	}
	return lines
}
