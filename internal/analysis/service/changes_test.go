package service

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/long"
)

// version returns version n of a decoder, a list and a rule file. The three work only
// together, because the decoder's field name and the list's value both contain n. If
// files of different versions are combined, the alerts say "mixed".
func version(n int) map[string]string {
	return map[string]string{
		"ruleset/decoders/0001-test.xml": strings.Replace(testDecoders, "<order>user", fmt.Sprintf("<order>v%d", n), 1),
		"etc/lists/version":              fmt.Sprintf("app:%d\n", n),
		testRuleFile: strings.NewReplacer("App: $(dstuser)", "mixed", "</group>", fmt.Sprintf(`
<rule id="102" level="6"><if_sid>100</if_sid><field name="v%d">\d</field>
<list field="program_name" lookup="match_key_value" check_value="^%[1]d$">etc/lists/version</list><description>one %[1]d $(v%[1]d)</description></rule>
<rule id="103" level="7" frequency="7" timeframe="86400"><if_matched_sid>102</if_matched_sid><description>seventh %[1]d $(v%[1]d)</description></rule>
</group>`, n)).Replace(testRules),
	}
}

// The decoder, list and rules change 1,000 times while events arrive, and every third
// change is broken. Each event must be analysed exactly once, by a single version, and
// frequency counts must carry over.
func TestService_ThousandChanges(t *testing.T) {
	changes := long.Pick(100, 1000)
	if testing.Short() {
		changes = 100
	}
	const agents = 2
	c := newConfig(newHome(t))
	c.Settings.TextArchives, c.Settings.JSONArchives, c.Settings.JSONAlerts, c.Settings.StatsLevel = false, false, false, 0
	c.Settings.Ruleset.Lists = []string{"etc/lists/version"}
	if err := os.Remove(filepath.Join(c.Home, "queue/db")); err != nil { // without this directory the ruleset isn't saved, which avoids 1,000 fsyncs
		t.Fatal(err)
	}
	var replacing atomic.Bool
	c.Replacing = replacing.Load
	replace := func(files map[string]string) {
		replacing.Store(true)
		defer replacing.Store(false)
		for name, text := range files {
			writeFile(t, c.Home, name, text)
		}
	}
	replace(version(0))
	s, stop := start(t, c)
	sent := 0
	for n := 1; n <= changes; n++ {
		var load sync.WaitGroup
		load.Go(func() {
			for range 200 {
				if err := s.Submit(t.Context(), fmt.Appendf(nil, "1:[%03d] (a) any->/x:Dec 18 21:00:00 h app: user=%d", 1+sent%agents, sent)); err != nil {
					t.Error(err)
				}
				sent++
			}
		})
		files, before := version(n), s.rules.Load()
		if n%3 == 0 {
			files[testRuleFile] += broken
		}
		replace(files)
		s.loader.changed <- struct{}{}
		until(func() bool { return s.rules.Load() != before || n%3 == 0 && s.Ruleset().Fault != nil })
		load.Wait()
	}
	stop()
	checkVersions(t, readLines(t, c.Home, "logs/alerts/alerts.log"), agents, sent)
}

func checkVersions(t *testing.T, alerts []string, agents, sent int) {
	t.Helper()
	seen, last, versions := make([]int, agents), make([]int, agents), make(map[int]bool)
	for _, line := range alerts {
		_, text, found := strings.Cut(line, "-> '")
		if !found {
			continue
		}
		var kind string
		var n, number int
		_, err := fmt.Sscanf(text, "%s %d %d'", &kind, &n, &number)
		agent := number % agents
		if err != nil || number/agents != seen[agent] || n < last[agent] || n > 0 && n%3 == 0 || (kind == "seventh") != (seen[agent]%7 == 6) {
			t.Fatalf("after %d events and version %d: %s", seen[agent], last[agent], line)
		}
		seen[agent]++
		last[agent], versions[n] = n, true
	}
	t.Logf("%d events, analysed by %d versions", sent, len(versions))
	for agent, n := range seen {
		if n != sent/agents {
			t.Errorf("agent %d: %d of %d events", agent, n, sent/agents)
		}
	}
}

func TestLoader_StartsWithLastGoodRuleset(t *testing.T) {
	const extra = "ruleset/rules/0002-more.xml"
	tests := []struct {
		name     string
		damage   func(home string) error
		rules    int
		severity status.Severity
	}{
		{"broken file", func(home string) error {
			return os.WriteFile(filepath.Join(home, extra), []byte(broken), 0o640)
		}, 6, status.Warning},
		{"unreadable file", func(home string) error {
			return errors.Join(os.Remove(filepath.Join(home, extra)), os.Mkdir(filepath.Join(home, extra), 0o750))
		}, 6, status.Warning},
		{"the saved ruleset is damaged too", func(home string) error {
			return errors.Join(os.WriteFile(filepath.Join(home, extra), []byte(broken), 0o640), os.Truncate(filepath.Join(home, layout.LastGoodRuleset), 500))
		}, 0, status.Critical},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			c := newConfig(newHome(t))
			writeFile(t, c.Home, extra, strings.ReplaceAll(testRules, `id="1`, `id="2`))
			_, stop := start(t, c)
			stop()
			if err := test.damage(c.Home); err != nil {
				t.Fatal(err)
			}
			c.Health = status.NewBoard()
			rules, all := newLoader(&c, slog.New(slog.DiscardHandler)).settle(), c.Health.All()
			if rules != test.rules || len(all) != 1 || all[0].Severity != test.severity || !strings.Contains(all[0].Detail, extra) {
				t.Errorf("%d rules, conditions %+v", rules, all)
			}
		})
	}
}

// A file that keeps being replaced is eventually loaded. A file that keeps growing in
// place is not, since it may be incomplete.
func TestLoader_FilesThatNeverSettle(t *testing.T) {
	for _, inPlace := range []bool{false, true} {
		c := newConfig(newHome(t))
		synctest.Test(t, func(t *testing.T) {
			l := newLoaderOf(t, &c)
			l.quiet = settleTime
			ticks, loaded := time.Tick(maxSettling/10), false
			for i := range 15 {
				<-ticks
				text := testRules + strings.Repeat(" ", 1+i)
				if !inPlace {
					writeFile(t, c.Home, testRuleFile, text)
				} else if err := os.WriteFile(filepath.Join(c.Home, testRuleFile), []byte(text), 0o640); err != nil {
					t.Fatal(err)
				}
				rules, _ := l.poll()
				loaded = loaded || rules != nil
			}
			if loaded == inPlace {
				t.Errorf("written in place: %t, loaded: %t", inPlace, loaded)
			}
		})
	}
}

// A node that starts from its saved ruleset switches back to the rule files once they
// are repaired, even if there is one file that it has never been able to read.
func TestLoader_LeavesSavedRuleset(t *testing.T) {
	c := newConfig(newHome(t))
	if err := os.Mkdir(filepath.Join(c.Home, "ruleset/rules/old.xml"), 0o750); err != nil {
		t.Fatal(err)
	}
	newLoaderOf(t, &c).save()
	writeFile(t, c.Home, testRuleFile, broken)
	l := newLoaderOf(t, &c)
	writeFile(t, c.Home, testRuleFile, testRules)
	if l.settle() == 0 || l.state.Load().Fault != nil {
		t.Errorf("after the repair: %v", l.state.Load().Fault)
	}
}
