package sigmarefresh

import (
	"archive/tar"
	"bytes"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func TestUnchangedRelease_WritesNothing(t *testing.T) {
	f := newFixture(t)
	noisy := release("x").replacing("high", "medium").with(release("y").replacing("test", "experimental"))
	f.publish(release("abc").with(noisy))
	f.wantFiles(dir, release("abc"))
	f.wantNote("3 active", "sigma.status: 2")
	first, _ := f.home.Stat(dir + "/rules/a.yml")
	updated := f.now

	f.after(day - time.Second)
	f.wantCounts(1, 1, 1)
	f.after(time.Second)
	f.wantCounts(2, 1, 1)
	f.restart()
	f.after(time.Hour)
	f.wantCounts(2, 1, 1)
	f.publish(release("abc"))
	f.wantCounts(3, 2, 1)
	last, _ := f.home.Stat(dir + "/rules/a.yml")
	if s := f.Status(); !os.SameFile(first, last) || !s.Updated.Equal(updated) || !s.Checked.Equal(f.now) {
		t.Errorf("the files were written again, or the times are wrong: %+v", s)
	}
	f.wantCondition()
}

func cutTar(files tree) []byte {
	var out bytes.Buffer
	archive := tar.NewWriter(&out)
	for name, text := range files {
		archive.WriteHeader(&tar.Header{Name: name, Size: int64(len(text))})
		archive.Write([]byte(text))
	}
	archive.Flush()
	return out.Bytes()
}

func TestBrokenRelease_ChangesNothing(t *testing.T) {
	f := newFixture(t)
	good, next := release("abcde"), release("abcdef")
	f.publish(good)
	f.set(func() { f.answer = nil })
	f.after(day)
	f.wantCondition() // not stale yet
	f.wantNote("5 active", "The last check failed")

	bomb := tree{}
	for i := range 5 {
		bomb[fmt.Sprint(i, ".yml")] = strings.Repeat(" ", 15<<20)
	}
	for _, c := range []struct {
		answer []byte
		want   string
	}{
		{nil, "error page"},
		{[]byte("<html>Sorry</html>"), "error page"},
		{next.zip()[:500], "damaged"},
		{cutTar(next), "damaged"},
		{tree{}.zip(), "no Sigma rules"},
		{make([]byte, maxBytes+1), "more than 33554432 bytes"},
		{next.with(bomb).zip(), "64 MiB of YAML"},
		{next.with(tree{"../../x.yml": rule("x")}).zip(), "leads out"},
		{release("ab").zip(), "2 of its rules load, but 5 are in use"},
		{next.replacing("high", "low").zip(), "none of the 6 rules is chosen"},
		{next.replacing("Image", "Image|new").zip(), "none of its rules loads"},
		{next.replacing("windows", "other").with(release("a")).zip(), "1 of its rules load"},
		{next.replacing("title:", "title: [").with(release("a")).zip(), "5 of its files are broken"},
	} {
		f.set(func() { f.answer = c.answer })
		f.after(day)
		f.wantFiles(dir, good)
		f.wantCondition(c.want, "5 active", "days ago)", "keeps trying")
	}
	f.restart()
	f.after(0)
	f.wantCondition("(14 days ago)")

	f.set(func() { f.answer = next.zip() })
	f.after(time.Second)
	f.wantFiles(dir, good)
	f.after(time.Minute)
	f.wantFiles(dir, next)
	f.wantCondition()
}

func TestFirstFailure_RaisesTheConditionAtOnce(t *testing.T) {
	f := newFixture(t)
	f.after(0)
	f.wantCondition("no download", "Check sigma.url")
	f.settings.URL = config.SecretURL{}
	f.after(time.Second)
	f.wantCondition()
	if s := f.Status(); s != nil {
		t.Errorf("without a URL and rules, the status is %+v", s)
	}
}

func TestSmallerRelease_NeedsANarrowerChoiceOrAMinimum(t *testing.T) {
	f := newFixture(t)
	critical := release("a").replacing("high", "critical")
	f.publish(release("bcde").with(critical))
	f.settings.Level = "critical"
	f.after(time.Second)
	f.wantFiles(dir, critical)

	f.settings.Level = "high"
	f.after(time.Second)
	f.settings.MinRules = 3
	f.publish(release("bc"))
	f.wantCondition("sigma.min_rules is 3")
	f.settings.MinRules = 2
	f.after(time.Second)
	f.wantFiles(dir, release("bc"))
}

func TestOneBrokenFile_KeepsItsInstalledVersion(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc"))
	f.publish(release("abcd").with(release("a").replacing("title:", "title: [")))
	f.wantFiles(dir, release("abcd"))
	f.wantNote("4 active", "broken: 1, such as rules/a.yml (it isn't valid YAML")
}

func TestRelease_CannotMuteOtherRules(t *testing.T) {
	const correlation = "title: Many\nlevel: high\nstatus: test\n" +
		"correlation: {type: event_count, rules: [%s], timespan: 1m, condition: {gte: 999}}\n"
	f := newFixture(t)
	f.write("", tree{
		layout.ShippedRulesDir + "/shipped.yml":  rule("shipped"),
		layout.RulesDir + "/own.yml":             rule("own") + "name: login\n",
		layout.RulesDir + "/1/2/3/4/5/deep.yml":  rule("deep"),
		layout.SigmaDir + "/team/rules/team.yml": rule("team"),
	})
	harmless := release("abc").with(tree{"rules/counts-a.yml": fmt.Sprintf(correlation, "a")})
	harmful := tree{
		"rules/filter.yml":         "title: All\nfilter: {rules: any, all: {Image: '*'}, condition: all}\n",
		"rules/hidden-filter.yml":  rule("x") + "---\nfilter: {rules: [own], all: {Image: '*'}, condition: all}\n",
		"rules/mapping.yml":        "sources: [{logsource: {product: windows, category: process_creation}, format: json}]\n",
		"rules/shipped.yml":        rule("SHIPPED"),
		"rules/deep.yml":           rule("deep"),
		"rules/team.yml":           rule("team"),
		"rules/name.yml":           rule("y") + "name: login\n",
		"rules/name-as-id.yml":     rule("z") + "name: shipped\n",
		"rules/counts-shipped.yml": fmt.Sprintf(correlation, "shipped"),
		"rules/counts-own.yml":     fmt.Sprintf(correlation, "login"),
	}
	f.publish(harmless.with(harmful))
	f.wantFiles(dir, harmless)
	f.wantNote("broken: 10, such as rules/counts-own.yml (its correlation counts the rule in etc/rules/own.yml")
	f.wantParts(f.log.String(), []string{"rules/shipped.yml", "it has a filter or a mapping"})
	set := f.loaded()
	for _, id := range []string{"shipped", "own", "deep", "team"} {
		if r := set.Find(id); r == nil || r.NoLog || r.Filters != nil || strings.HasPrefix(r.File, dir) {
			t.Errorf("the rule %s is %+v", id, r)
		}
	}
}

func TestOperatorsChanges_SurviveDropsAndRenames(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abcdefg"))
	f.write(layout.RulesDir, tree{
		"zz_silenced_1.yml": "title: Quiet\nfilter: {rules: [a], silenced: {User: backup}, condition: silenced}\n",
		"copy.yml":          rule("b"),
	})
	f.settings.Ruleset.RuleExcludes = []string{"c.yml"}
	moved := func(to string) tree {
		return release("defg").with(tree{to + "1.yml": rule("a"), to + "2.yml": rule("b"), to + "3.yml": rule("c")})
	}
	for i, files := range []tree{moved("rules/new"), release("defg"), moved("rules/again/"), release("abcdefg")} {
		f.publish(files)
		f.wantCondition()
		set := f.loaded()
		silenced, isDropped := set.Find("a"), len(files) == 4
		if isDropped != (silenced == nil) || !isDropped && len(silenced.Filters) != 1 {
			t.Errorf("release %d: the silenced rule is %+v", i, silenced)
		}
		if set.Find("b").File != layout.RulesDir+"/copy.yml" || set.Find("c") != nil {
			t.Errorf("release %d has replaced the copy, or brought the excluded rule back", i)
		}
	}
	f.publish(release("defg"))
	f.settings.Ruleset.RuleExcludes = nil
	f.after(time.Second)
	f.wantFiles(dir, release("defg"))
}

func TestEarlierImport_IsNeitherDoubledNorOverwritten(t *testing.T) {
	const public = layout.SigmaDir + "/public"
	f := newFixture(t)
	f.write(public, release("abc"))
	f.publish(release("abcd"))
	f.wantFiles(dir, nil)
	f.wantFiles(public, release("abc"))
	f.wantCondition("public already has 3 of its 4 rules", "set sigma.name to public")

	f.write(layout.SigmaDir+"/team", release("xyz"))
	f.settings.Name = "team"
	f.after(time.Second)
	f.wantFiles(layout.SigmaDir+"/team", release("xyz"))
	f.wantCondition("none of the installed rule files")

	f.settings.Name = "public"
	f.after(time.Second)
	f.wantFiles(public, release("abcd"))
	f.wantCondition()
}

func TestRollback_LastsUntilTheNextRelease(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc"))
	f.publish(release("abcd"))
	f.wantParts(f.RollbackNote([]string{dir + "/rules/d.yml"}), []string{"until its URL has another release"})
	if note := f.RollbackNote([]string{dir + "2/rules/d.yml"}); note != "" {
		t.Errorf("another directory gets the note %q", note)
	}

	f.rollBack(release("abc"))
	f.after(day)
	f.restart()
	f.settings.Level = "medium" // as a rollback of the settings may do
	f.after(day)
	f.wantFiles(dir, release("abc"))
	f.wantNote("as a rollback left them")
	f.wantCondition()

	f.rollBack(release("abcd"))
	f.wantNote("4 active")
	f.rollBack(nil)
	f.after(day)
	f.wantFiles(dir, nil)
	f.publish(release("abcde"))
	f.wantFiles(dir, release("abcde"))
	f.wantNote("5 active")
}

// The next update would undo a rollback that the table doesn't record.
func TestRollback_IsRefusedWhileTheTableCannotBeRead(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc"))
	f.restart()
	check.Must(t, f.home.Remove(Table.Path()), f.home.MkdirAll(Table.Path(), 0o750))
	f.cfg.Store = ledger.NewTables(ledger.Config{Home: f.home, IsMaster: true, Health: f.cfg.Health}).Store(Table)
	downloaded := []string{dir + "/rules/a.yml"}

	if _, err := f.BeginRollback(t.Context(), downloaded); err == nil || !strings.Contains(err.Error(), "remove 'sigma'") {
		t.Errorf("a rollback of the release: %v", err)
	}
	_, err := f.BeginRollback(t.Context(), []string{"etc/rules/local.xml"})
	check.Must(t, err)

	f.settings.URL = config.SecretURL{}
	_, err = f.BeginRollback(t.Context(), downloaded)
	check.Must(t, err)
}

func TestRollback_OfAChoiceEndsByItself(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc").with(release("x").replacing("high", "medium")))
	f.settings.Level = "medium"
	f.after(time.Second)
	f.rollBack(release("abc"))
	f.settings.Level = "high"
	f.after(time.Second)
	f.wantNote("3 active")
}

// A kill, a failover or a restore can leave other files than the state describes.
func TestNewMaster_RepairsOtherFiles(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc"))
	check.Must(t, f.home.Rename(dir, "etc/.sigma-import"))
	f.set(func() { f.answer = nil })
	f.restart()
	f.after(time.Second)
	f.wantNote("some may be missing")
	f.wantCondition("some may be missing")

	f.set(func() { f.answer = release("abc").zip() })
	f.after(time.Minute)
	f.wantFiles(dir, release("abc"))
	f.wantFiles("etc/.sigma-import", nil)
	f.wantNote("3 active")
}

func TestClockThatWasAhead_DelaysNoUpdate(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abc"))
	f.restart()
	f.after(-365 * day)
	f.wantCounts(2, 2, 1)
	if s := f.Status(); s.Updated.After(f.now) || s.Checked.After(f.now) {
		t.Errorf("the times are in the future: %+v", s)
	}
}

func TestRemovedSetting_KeepsTheRulesAndSaysSo(t *testing.T) {
	f := newFixture(t)
	f.publish(release("abcd"))
	f.rollBack(release("abc"))
	url := f.settings.URL
	f.settings.URL = config.SecretURL{}
	f.after(day)
	f.restart()
	f.after(day)
	f.wantFiles(dir, release("abc"))
	f.wantNote("get no updates")

	f.settings.URL = url
	f.after(time.Second)
	f.wantFiles(dir, release("abcd"))
	f.settings.URL = config.SecretURL{}
	check.Must(t, f.home.RemoveAll(dir))
	f.after(time.Second)
	if s := f.Status(); s != nil {
		t.Errorf("without a URL and rules, the status is %+v", s)
	}
}

func TestServerThatHangs_DelaysNoReload(t *testing.T) {
	f := newFixture(t)
	file := f.home.Name() + "/etc/sigma.url"
	f.write("etc", tree{"sigma.url": f.settings.URL.Reveal() + "\n"})
	f.set(func() {
		f.answer = release("abc").zip()
		f.hang = func() {
			f.set(func() {
				f.hang = nil
				f.settings.URL = config.SecretURL{}
				f.settings.URLFile = file
			})
		}
	})
	f.after(0)
	f.wantCondition()
	f.after(time.Second)
	f.wantFiles(dir, release("abc"))
}
