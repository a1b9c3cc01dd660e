package ruleset

import (
	"archive/zip"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func sigmaRule(id, product, selection string) string {
	return fmt.Sprintf("id: %s\ntitle: %[1]s\nlogsource: {product: %s}\ndetection: {s: {%s}, condition: s}\n", id, product, selection)
}

func TestSigma_Files(t *testing.T) {
	rule := func(id string) string { return sigmaRule(id, "windows", "f: a") }
	files := map[string]string{
		"ruleset/decoders/a.xml": `<decoder name="a"><program_name>a</program_name></decoder><decoder name="b"><prematch>b</prematch></decoder>`,
		"etc/rules/a.xml":        `<group name="s,"><rule id="1" level="0"><category>syslog</category><description>x</description></rule></group>`,
		"etc/rules/z.YAML":       rule("own"), "etc/rules/sigma/a/copy.yml": rule("own"), "etc/rules/sigma/a/b.yml": rule("deep"), "elsewhere/c.yml": rule("included"),
		"etc/rules/.git/d.yml": rule("hidden"), "etc/rules/sigma/off.yml": rule("excluded"), "etc/rules/sigma/noisy/e.yml": rule("below"),
		"etc/rules/listed.yml": sigmaRule("listed", "windows", "f|expand: '%Admins%'"), "etc/lists/admins": "root:\n", "etc/rules/broken.yml": "a: b\n\tc",
	}
	for i := range maxListed {
		files[fmt.Sprint("etc/rules/mac/", i, ".yml")] = sigmaRule(fmt.Sprint(i), "macos", "f: a")
	}
	files["etc/rules/sigma/a/imported.yml"] = sigmaRule("imported", "macos", "f: a")
	home := newHome(t, files)
	check.Must(t, os.Symlink("circle.yml", filepath.Join(home, "etc/rules/circle.yml")))
	s := Settings{
		RuleDirs: []Dir{{Path: "etc/rules"}, {Path: "etc/rules/sigma/a"}}, RuleIncludes: []string{"elsewhere/c.yml"},
		RuleExcludes: []string{"off.yml", "etc/rules/sigma/noisy/"}, Lists: []string{"etc/lists/admins"},
	}
	rules, problems, err := Load(home, s)
	check.Must(t, err)
	var got []string
	for _, r := range rules.Sigma.Rules {
		got = append(got, r.File)
	}
	if want := []string{"elsewhere/c.yml", "etc/rules/listed.yml", "etc/rules/z.YAML", "etc/rules/sigma/a/b.yml"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if len(problems) != 3 || problems[1].Unreadable || !strings.Contains(problems[1].Text, "can't be read") ||
		!strings.HasPrefix(problems[0].Error(), "etc/rules/broken.yml:2: ") || !strings.HasPrefix(problems[2].Error(), "6 Sigma rules are left out") {
		t.Errorf("problems: %v", problems)
	}
	if !slices.Contains(rules.Rules.Lists, "etc/lists/admins") {
		t.Errorf("the placeholder's list counts as unused: %q", rules.Rules.Lists)
	}
	source, err := Read(home, s)
	check.Must(t, err)
	for name := range files {
		if isRead := slices.ContainsFunc(source.Sigma, func(f File) bool { return f.Name == name }); isRead != (s.Kinds(home)(name) == Sigma) {
			t.Errorf("%s is read: %v, but its kind is %d", name, isRead, s.Kinds(home)(name))
		}
	}
	before := NewStamp(home, s)
	check.Must(t, os.Remove(filepath.Join(home, "etc/rules/sigma/a/b.yml")))
	if NewStamp(home, s).Equal(before) {
		t.Error("the stamp misses a deleted file")
	}
}

func TestSigma_ShippedRulesGiveWay(t *testing.T) {
	const shipped, copied = "ruleset/rules/0600-testudo-a.yml", "etc/rules/mine.yml"
	s := Settings{RuleDirs: []Dir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}}
	for other, want := range map[string][]string{
		"etc/rules/notes.txt":                 {shipped},
		copied:                                {copied},
		"ruleset/rules/0010-rules_config.xml": nil,
	} {
		rule := sigmaRule("a", "windows", "f: a")
		source, err := Read(newHome(t, map[string]string{shipped: rule, other: rule}), s)
		check.Must(t, err)
		l := loading{source: source}
		set, _ := l.sigma(nil)
		var got []string
		for _, r := range set.Rules {
			got = append(got, r.File)
		}
		if !slices.Equal(got, want) || len(l.problems) > 0 {
			t.Errorf("beside %s: got %q and the problems %v, want %q", other, got, l.problems, want)
		}
	}
}

func TestReadSaved_Version1(t *testing.T) {
	var text strings.Builder
	archive := zip.NewWriter(&text)
	member, err := archive.Create("rules/etc/rules/a.xml")
	check.Must(t, err)
	_, err = member.Write([]byte("<group/>"))
	check.Must(t, err, archive.SetComment("testudo ruleset 1, default_timeframe 360, decoder_order_size 256"), archive.Close())
	s, err := ReadSaved(newHome(t, map[string]string{layout.LastGoodRuleset: text.String()}))
	if err != nil || len(s.Rules) != 1 || string(s.Rules[0].Text) != "<group/>" || s.DefaultTimeframe != 360 {
		t.Errorf("got %+v, %v", s, err)
	}
}

func TestCompileSigma_Shared(t *testing.T) {
	s := Source{
		Sigma: []File{{Name: "a.yml", Text: []byte("title: a")}},
		Lists: []File{{Name: "etc/lists/a", Text: []byte("a:")}},
	}
	for _, f := range []File{s.Sigma[0], s.Lists[0]} {
		before := s.CompileSigma()
		if s.CompileSigma() != before {
			t.Error("the same files are compiled again")
		}
		f.Text[0]++
		if s.CompileSigma() == before {
			t.Errorf("a change of %s has no effect", f.Name)
		}
	}
}
