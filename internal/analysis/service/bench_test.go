package service

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"time"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/lab/eventmix"
	"testudo/internal/testkit/recording"
)

// BenchmarkSubmit measures an event's path from Submit to the log files, with Wazuh's
// stock ruleset. Four in ten events raise alerts.
func BenchmarkSubmit(b *testing.B) {
	b.Run("logs", func(b *testing.B) { benchmarkSubmit(b, mix(b, 1<<14)) })
	b.Run("json", func(b *testing.B) { benchmarkSubmit(b, mixOf(b, eventmix.JSON, 1<<14)) })
}

func benchmarkSubmit(b *testing.B, messages [][]byte) {
	s, _ := start(b, realConfig(b))
	b.ReportAllocs()
	b.ResetTimer()
	before := cpuTime(b)
	for i := range b.N {
		if err := s.Submit(b.Context(), messages[i%len(messages)]); err != nil {
			b.Fatal(err)
		}
	}
	for s.totals().received < uint64(b.N) {
		runtime.Gosched()
	}
	b.StopTimer()
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
	b.ReportMetric(float64(s.output.Writer().Stats().Alerts)/float64(b.N), "alerts/op")
}

// BenchmarkLoadRuleset measures loading the ruleset, as at startup and after each
// change.
func BenchmarkLoadRuleset(b *testing.B) {
	c := realConfig(b)
	before := cpuTime(b)
	for b.Loop() {
		if _, _, err := ruleset.Load(c.Home, RulesetSettings(c.Settings)); err != nil {
			b.Fatal(err)
		}
	}
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
}

// realConfig creates an installation directory with Wazuh's stock ruleset and returns
// its configuration.
func realConfig(t testing.TB) Config {
	home := newHome(t)
	for to, from := range map[string]string{"ruleset/decoders": "decoders", "ruleset/rules": "rules", "etc/lists": "lists"} {
		to := filepath.Join(home, to)
		if err := os.RemoveAll(to); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(to, os.DirFS(recording.Path(t, "data/ruleset/"+from))); err != nil {
			t.Fatal(err)
		}
	}
	c := newConfig(home)
	c.Settings.TextArchives, c.Settings.JSONArchives = false, false
	c.Settings.LogAlertLevel, c.Settings.EmailAlertLevel = 3, 12
	c.Settings.Ruleset.Lists = []string{"etc/lists/audit-keys", "etc/lists/amazon/aws-eventnames", "etc/lists/security-eventchannel"}
	c.Settings.Ruleset.RuleExcludes = []string{"0215-policy_rules.xml"}
	return c
}

// mix returns n log messages spread over 100 agents.
func mix(t testing.TB, n int) [][]byte { return mixOf(t, eventmix.Logs, n) }

func mixOf(t testing.TB, kinds string, n int) [][]byte {
	source, err := eventmix.New(kinds, 1)
	if err != nil {
		t.Fatal(err)
	}
	messages := make([][]byte, n)
	for i := range messages {
		agent := i%100 + 1
		messages[i] = source.Next().AppendFrom(nil, fmt.Sprintf("%03d", agent), fmt.Sprint("agent-", agent))
	}
	return messages
}

func cpuTime(t testing.TB) time.Duration {
	var use syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &use); err != nil {
		t.Fatal(err)
	}
	return time.Duration(use.Utime.Nano() + use.Stime.Nano())
}
