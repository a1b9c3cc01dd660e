package service

import (
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

func TestLoader_EndsSilencesOnTime(t *testing.T) {
	home := newHome(t)
	synctest.Test(t, func(t *testing.T) {
		c := newConfig(home)
		start := time.Now()
		const silence = "<!-- testudo:silence format=1 expires=%s -->\n" +
			`<group name="silenced,"><rule id="90000%d" level="1"><if_sid>1</if_sid><description>d</description></rule></group>`
		in := func(d time.Duration) string { return start.Add(d).Format(time.RFC3339) }
		for i, expiry := range []string{in(7 * time.Second), in(time.Minute), "soon"} {
			writeFile(t, home, fmt.Sprintf("ruleset/rules/zz_silenced_%d.xml", i), fmt.Sprintf(silence, expiry, i))
		}
		l := newLoaderOf(t, &c)
		if state := l.state.Load(); state.Rules != 5 || state.Warnings != 1 {
			t.Fatalf("with two silences and a malformed one: %+v", state)
		}
		expect := func(situation string, rules int, after time.Duration) {
			t.Helper()
			got := len(l.next(t.Context()).Rules.Rules)
			if got != rules || time.Since(start).Truncate(time.Second) != after || l.state.Load().Fault == nil {
				t.Errorf("%s: %d rules after %v, %+v", situation, got, time.Since(start), l.state.Load())
			}
		}
		writeFile(t, home, testRuleFile, broken)
		expect("while the files are broken", 4, 7*time.Second)
		l = newLoader(&c, slog.New(slog.DiscardHandler))
		expect("at a start with the saved ruleset", 4, 7*time.Second)
		expect("later with the saved ruleset", 3, time.Minute)
	})
}
