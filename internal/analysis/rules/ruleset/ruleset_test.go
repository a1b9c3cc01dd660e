package ruleset

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
)

// newHome writes files to a temporary installation directory and returns its path.
func newHome(t *testing.T, files map[string]string) string {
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

func TestSelection(t *testing.T) {
	home := newHome(t, map[string]string{
		"ruleset/rules/0020-a.xml": "", "ruleset/rules/0010-b.xml": "", "ruleset/rules/notes.txt": "", "ruleset/rules/deep/x.xml": "",
		"etc/rules/local.xml": "", "etc/rules/0015-c.xml": "",
	})
	both := []Dir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}
	tests := []struct {
		name string
		selection
		want []string
	}{
		{"default directory", selection{}, []string{"ruleset/rules/0010-b.xml", "ruleset/rules/0020-a.xml"}},
		{"base names decide the order", selection{dirs: both},
			[]string{"ruleset/rules/0010-b.xml", "etc/rules/0015-c.xml", "ruleset/rules/0020-a.xml", "etc/rules/local.xml"}},
		{"pattern", selection{dirs: []Dir{{Path: "ruleset/rules", Pattern: `-a|.txt$`}}}, []string{"ruleset/rules/0020-a.xml", "ruleset/rules/notes.txt"}},
		{"excluded by name and by path", selection{dirs: both, excludes: []string{"0010-b.xml", "etc/rules/local.xml"}},
			[]string{"etc/rules/0015-c.xml", "ruleset/rules/0020-a.xml"}},
		{"included files stay, and count once", selection{includes: []string{"0010-b.xml", "etc/rules/local.xml"}, excludes: []string{"local.xml"}},
			[]string{"ruleset/rules/0010-b.xml", "ruleset/rules/0020-a.xml", "etc/rules/local.xml"}},
		{"missing directory", selection{dirs: []Dir{{Path: "nowhere"}}}, nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			test.defaultDir = layout.ShippedRulesDir
			got, err := test.files(home)
			if err != nil || !slices.Equal(got, test.want) {
				t.Errorf("got %v, %v; want %v", got, err, test.want)
			}
		})
	}
	if _, err := (selection{dirs: []Dir{{Path: "etc", Pattern: "("}}}).files(home); err == nil {
		t.Error("a broken pattern is accepted")
	}
}

const (
	decoders = `<decoder name="a"><prematch>^a</prematch></decoder><decoder name="b"><program_name>b</program_name></decoder>`
	rules    = `<group name="g,"><rule id="1" level="0"><category>syslog</category><description>all</description></rule>
<rule id="10" level="3"><decoded_as>a</decoded_as><list field="id">etc/lists/l.cdb</list><description>ten</description></rule></group>`
)

func TestLoad(t *testing.T) {
	home := newHome(t, map[string]string{"ruleset/decoders/a.xml": decoders, "ruleset/rules/a.xml": rules, "etc/lists/l": "k:v"})
	r, problems, err := Load(home, Settings{Lists: []string{"etc/lists/l", "etc/lists/missing"}, RuleIncludes: []string{"missing.xml"}})
	if err != nil {
		t.Fatal(err, problems)
	}
	if len(r.Rules.Rules) != 2 || !r.Decoders.Has("b") {
		t.Errorf("got %d rules", len(r.Rules.Rules))
	}
	want := []string{
		"(1103): Could not open file 'etc/lists/missing' due to [(2)-(No such file or directory)].",
		"(1103): Could not open file 'ruleset/rules/missing.xml' due to [(2)-(No such file or directory)].",
	}
	for i, p := range problems {
		if i >= len(want) || p.Text != want[i] || !p.Warning {
			t.Errorf("problem %d: %v", i, p)
		}
	}
}

func TestLoad_LineBreaksInGroups(t *testing.T) {
	home := newHome(t, map[string]string{"ruleset/decoders/a.xml": decoders,
		"ruleset/rules/a.xml": "<group name=\"g,\"><rule id=\"1\" level=\"1\"><description>d</description><group>a,\nb,</group></rule></group>"})
	for of, want := range map[wazuhversion.Release]string{wazuhversion.Baseline: "g,a,\nb,", wazuhversion.Newest: "g,a,b,"} {
		r, problems, err := Load(home, Settings{Release: wazuhversion.NewCurrent(of)})
		if err != nil {
			t.Fatal(err, problems)
		}
		if got := r.Rules.Roots[0].Rule.Groups; got != want {
			t.Errorf("%v: groups %q, want %q", of, got, want)
		}
	}
}

func TestStamp_FollowsTheDialect(t *testing.T) {
	home, current := t.TempDir(), wazuhversion.NewCurrent(wazuhversion.Baseline)
	before := NewStamp(home, Settings{Release: current})
	current.Set(wazuhversion.Release{Major: 4, Minor: 9})
	if !NewStamp(home, Settings{Release: current}).Equal(before) {
		t.Error("a release with the same dialect changes the stamp")
	}
	current.Set(wazuhversion.Newest)
	after := NewStamp(home, Settings{Release: current})
	if after.Equal(before) {
		t.Error("another dialect doesn't change the stamp")
	}
	if !after.Equal(NewStamp(home, Settings{Release: wazuhversion.NewCurrent(wazuhversion.Newest)})) {
		t.Error("reading the configuration again changes the stamp")
	}
}

func TestLoad_Refused(t *testing.T) {
	tests := []struct{ name, file, text, reason string }{
		{"decoder", "ruleset/decoders/z.xml", "<decoder name='z'>", "(1226)"},
		{"decoders of one kind", "ruleset/decoders/a.xml", `<decoder name="a"><prematch>^a</prematch></decoder>`, "one with program_name and one without"},
		{"no rules", "ruleset/rules/a.xml", "", "There are no rules"},
		{"rule", "ruleset/rules/z.xml", `<group name="z,"><rule id="20" level="3"><decoded_as>c</decoded_as><description>d</description></rule></group>`, "Invalid decoder name: 'c'."},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := map[string]string{"ruleset/decoders/a.xml": decoders, "ruleset/rules/a.xml": rules, "etc/lists/l": ""}
			files[test.file] = test.text
			_, problems, err := Load(newHome(t, files), Settings{Lists: []string{"etc/lists/l"}})
			if !errors.Is(err, ErrRefused) || len(problems) == 0 || !strings.Contains(problems[len(problems)-1].Text, test.reason) {
				t.Errorf("got %v, problems %v", err, problems)
			}
		})
	}
}

func TestRead_HugeFiles(t *testing.T) {
	files := map[string]string{"ruleset/decoders/a.xml": "", "ruleset/rules/a.yml": ""}
	home := newHome(t, files)
	for name := range files {
		if err := os.Truncate(filepath.Join(home, name), 100<<20); err != nil {
			t.Fatal(err)
		}
	}
	source, err := Read(home, Settings{})
	if err != nil || source.Decoders[0].Text != nil || source.Sigma[0].Text != nil {
		t.Fatalf("the files were read: %v", err)
	}
	_, problems, err := source.Compile()
	if !errors.Is(err, ErrRefused) || !strings.Contains(fmt.Sprint(problems), "a.xml:1: The file is larger than 16 MiB") {
		t.Errorf("XML: %v, %v", problems, err)
	}
	if got := fmt.Sprint(source.CompileSigma().LeftOut); !strings.Contains(got, "left out: it is larger than 16 MiB") {
		t.Errorf("Sigma: %s", got)
	}
}
