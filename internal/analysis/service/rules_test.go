package service

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

const testRuleFile = "ruleset/rules/0001-test.xml"

// broken is a rule file with an error in its second line.
const broken = "<group name=\"a,\">\n<rule id=\"x\""

// writeFile atomically replaces the file home/name, by writing a temporary file and
// renaming it.
func writeFile(t testing.TB, home, name, text string) {
	t.Helper()
	path := filepath.Join(home, name)
	temporary := filepath.Join(home, "new")
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(temporary, []byte(text), 0o640), os.Rename(temporary, path)); err != nil {
		t.Fatal(err)
	}
}

// A broken ruleset doesn't stop the node. The analysis starts once the ruleset is
// fixed.
func TestService_BrokenRuleset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newConfig(t.TempDir())
		c.Health = status.NewBoard()
		writeFile(t, c.Home, "ruleset/decoders/0001-test.xml", testDecoders)
		writeFile(t, c.Home, testRuleFile, broken)
		s, err := New(c)
		if err != nil {
			t.Fatal(err)
		}
		loaded := make(chan bool)
		go func() { loaded <- s.loader.next(t.Context()) != nil }()
		synctest.Wait()
		conditions := c.Health.All()
		if len(conditions) != 1 || conditions[0].Severity != status.Critical || !strings.Contains(conditions[0].Detail, "0001-test.xml:2") {
			t.Errorf("%+v", conditions)
		}
		writeFile(t, c.Home, testRuleFile, testRules)
		if !<-loaded || len(c.Health.All()) != 0 {
			t.Errorf("not loaded: %+v", c.Health.All())
		}
	})
}

// follower is a running service whose rules a test can change.
type follower struct {
	*Service
	t    *testing.T
	c    Config
	log  bytes.Buffer // the service's log; don't read it until the service has stopped
	hint chan struct{}
}

func newFollower(t *testing.T) (f *follower, stop func()) {
	f = &follower{t: t, c: newConfig(newHome(t)), hint: make(chan struct{})}
	f.c.Health, f.c.Log = status.NewBoard(), slog.New(slog.NewTextHandler(&f.log, nil))
	f.c.Watch = func(ctx context.Context, changed chan<- struct{}) error {
		for {
			select {
			case <-f.hint:
				changed <- struct{}{}
			case <-ctx.Done():
				return nil
			}
		}
	}
	f.Service, stop = start(t, f.c)
	return f, stop
}

// write replaces the rules and waits until they are loaded or rejected.
func (f *follower) write(rules string) {
	f.t.Helper()
	before, fault := f.rules.Load(), f.Ruleset().Fault
	writeFile(f.t, f.c.Home, testRuleFile, rules)
	f.hint <- struct{}{}
	until(func() bool {
		now := f.Ruleset().Fault
		return f.rules.Load() != before || now != nil && now != fault
	})
}

// until polls until the condition holds.
func until(holds func() bool) {
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !holds() {
		<-tick.C
	}
}

// Rules change while events arrive on the socket. Frequency counts carry over, and a
// broken file leaves the old rules in use.
func TestService_ChangedRules(t *testing.T) {
	f, stop := newFollower(t)
	conn := dial(t, "unixgram", f.c.Home, "queue")
	sent := uint64(0)
	send := func(users ...string) {
		t.Helper()
		for _, user := range users {
			if _, err := fmt.Fprintf(conn, "1:[001] (a) any->/x:Dec 18 21:00:00 h app: user=%s", user); err != nil {
				t.Fatal(err)
			}
			sent++
		}
		until(func() bool { return f.totals().received == sent })
	}
	counting := strings.Replace(testRules, "</group>", `<rule id="102" level="7" frequency="4" timeframe="60"><if_matched_sid>100</if_matched_sid><description>App: many</description></rule></group>`, 1)
	send("a")
	f.write(counting)
	send("b", "c")
	f.write(broken)
	if conditions := f.c.Health.All(); len(conditions) != 1 || conditions[0].Name != brokenRuleset.Name || conditions[0].Severity != status.Warning ||
		!strings.Contains(conditions[0].Detail, "0001-test.xml:2") {
		t.Errorf("conditions of a broken file: %+v", conditions)
	}
	send("d")
	f.write(strings.Replace(counting, "App: $(dstuser)", "New: $(dstuser)", 1))
	if conditions := f.c.Health.All(); len(conditions) != 0 {
		t.Errorf("conditions after the repair: %+v", conditions)
	}
	send("e", "f")
	stop()
	var got []string
	for _, line := range readLines(t, f.c.Home, "logs/alerts/alerts.log") {
		if _, text, found := strings.Cut(line, "-> '"); found {
			got = append(got, strings.TrimSuffix(text, "'"))
		}
	}
	if want := []string{"App: a", "App: b", "App: c", "App: d", "App: many", "New: f"}; !slices.Equal(got, want) {
		t.Errorf("alerts %q, want %q", got, want)
	}
	if n := strings.Count(f.log.String(), "0001-test.xml:2"); n != 1 {
		t.Errorf("the broken file is named %d times in the log:\n%s", n, f.log.String())
	}
}

// newLoaderOf returns a loader that has already loaded the ruleset of c.
func newLoaderOf(t *testing.T, c *Config) *loader {
	t.Helper()
	l := newLoader(c, slog.New(slog.DiscardHandler))
	l.quiet = 0
	if rules, _ := l.poll(); rules == nil {
		t.Fatal("not loaded")
	}
	return l
}

// The loader loads nothing while files are being replaced, or if they change while it
// reads them.
func TestLoader_WaitsForWholeRuleset(t *testing.T) {
	c := newConfig(newHome(t))
	replacing := func() bool { return false }
	c.Replacing = func() bool { return replacing() }
	l := newLoaderOf(t, &c)
	poll := func(what string, wantRules, wantChanging bool) {
		t.Helper()
		if rules, changing := l.poll(); (rules != nil) != wantRules || changing != wantChanging {
			t.Errorf("%s: loaded %t, changing %t", what, rules != nil, changing)
		}
	}
	poll("nothing changed", false, false)
	writeFile(t, c.Home, "ruleset/rules/0002-more.xml", strings.ReplaceAll(testRules, `id="1`, `id="2`))
	poll("just written", false, true)
	replacing = func() bool { return true }
	poll("others are being replaced", false, true)
	replacing = func() bool {
		writeFile(t, c.Home, testRuleFile, testRules)
		return false
	}
	poll("replaced right after the call of Replacing", false, true)
	replacing = func() bool { return false }
	poll("seen for the first time", false, true)
	poll("settled", true, false)
	poll("loaded", false, false)
}

// If a file becomes unreadable, the old ruleset stays in use. The test turns the file
// into a directory, which not even root can read.
func TestLoader_KeepsUnreadableFiles(t *testing.T) {
	c := newConfig(newHome(t))
	c.Health = status.NewBoard()
	l := newLoaderOf(t, &c)
	path := filepath.Join(c.Home, testRuleFile)
	if err := errors.Join(os.Remove(path), os.Mkdir(path, 0o750)); err != nil {
		t.Fatal(err)
	}
	if n, conditions := l.settle(), c.Health.All(); n != 0 || len(conditions) != 1 || !strings.Contains(conditions[0].Detail, testRuleFile+": (1103)") {
		t.Errorf("%d rules without the file, conditions %+v", n, conditions)
	}
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if n, conditions := l.settle(), c.Health.All(); n != 0 || len(conditions) != 1 || !strings.Contains(conditions[0].Detail, "There are no rules") {
		t.Errorf("%d rules without any file, conditions %+v", n, conditions)
	}
	writeFile(t, c.Home, testRuleFile, testRules)
	if n, conditions := l.settle(), c.Health.All(); n != 3 || len(conditions) != 0 {
		t.Errorf("%d rules after the repair, conditions %+v", n, conditions)
	}
}

// settle polls until the files stop changing. It returns the number of rules if a
// ruleset was loaded, and otherwise 0.
func (l *loader) settle() (rules int) {
	for changing := true; changing; {
		var loaded *ruleset.Ruleset
		if loaded, changing = l.poll(); loaded != nil {
			rules = loaded.Rules.Nodes
		}
	}
	return rules
}

// A change to <ruleset> in ossec.conf triggers a reload, and an error in ossec.conf is
// handled like one in a rule file.
func TestLoader_FollowsSettings(t *testing.T) {
	c := newConfig(newHome(t))
	c.Health, c.ConfFile = status.NewBoard(), filepath.Join(c.Home, config.ConfPath)
	settings, failure := *c.Settings, error(nil)
	c.Reload = func() (*config.Analysis, error) { return &settings, failure }
	l := newLoaderOf(t, &c)
	writeFile(t, c.Home, "etc/rules/mine.xml", strings.ReplaceAll(testRules, `id="1`, `id="2`))
	if n := l.settle(); n != 0 {
		t.Errorf("%d rules with a file in another directory", n)
	}
	settings.Ruleset.RuleDirs = []config.RulesetDir{{Path: "ruleset/rules"}, {Path: "etc/rules"}}
	writeFile(t, c.Home, config.ConfPath, "with a directory")
	if n := l.settle(); n != 6 {
		t.Errorf("%d rules with another directory", n)
	}
	failure = errors.New("etc/ossec.conf:7: wrong")
	writeFile(t, c.Home, config.ConfPath, "with an error")
	if n, conditions := l.settle(), c.Health.All(); n != 0 || len(conditions) != 1 || !strings.Contains(conditions[0].Detail, "ossec.conf:7") {
		t.Errorf("%d rules with an error in ossec.conf, conditions %+v", n, conditions)
	}
	failure = nil
	writeFile(t, c.Home, config.ConfPath, "with a directory")
	if n, conditions := l.settle(), c.Health.All(); n != 6 || len(conditions) != 0 {
		t.Errorf("%d rules after the repair, conditions %+v", n, conditions)
	}
}
