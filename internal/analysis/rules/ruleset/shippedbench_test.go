package ruleset_test

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/home"
	"testudo/internal/lab/eventmix"
	"testudo/internal/testkit/check"
)

// BenchmarkShipped measures the decoders and rules on each kind of log. If TESTUDO_OTHER_HOME names a
// home, its ruleset takes turns with the shipped one, and "ratio" is the median of the quotients.
func BenchmarkShipped(b *testing.B) {
	_, ours := shipped(b)
	sets := []*ruleset.Ruleset{ours}
	if dir := os.Getenv("TESTUDO_OTHER_HOME"); dir != "" {
		other, _, err := ruleset.Load(dir, ruleset.Settings{})
		if err != nil {
			b.Fatal(err)
		}
		sets = append(sets, other)
	}
	for _, mix := range []string{
		eventmix.Logs, eventmix.JSON, "sshd:1", "sudo:1", "noise:1", "web:1", "suricata:1", "cloudtrail:1",
		"app:1", "sysmon:1", "security:1", "powershell:1",
	} {
		b.Run(mix, func(b *testing.B) { compareRulesets(b, mix, sets) })
	}
}

// BenchmarkLoadShipped compiles the shipped ruleset as at a start, and as at a reload, which shares the
// patterns of the ruleset in use.
func BenchmarkLoadShipped(b *testing.B) {
	dir := b.TempDir()
	_, err := home.Init(dir, home.Spec{Role: "master", Name: "m"}, false)
	check.Must(b, err)
	load := func(b *testing.B) {
		for b.Loop() {
			b.StopTimer()
			runtime.GC()
			b.StartTimer()
			_, _, err := ruleset.Load(dir, ruleset.Settings{})
			check.Must(b, err)
		}
	}
	b.Run("start", load)

	inUse, _, err := ruleset.Load(dir, ruleset.Settings{})
	check.Must(b, err)
	b.Run("reload", load)
	runtime.KeepAlive(inUse)
}

func compareRulesets(b *testing.B, mix string, sets []*ruleset.Ruleset) {
	source, err := eventmix.New(mix, 1)
	if err != nil {
		b.Fatal(err)
	}
	var workers []*engine.Worker
	for _, rules := range sets {
		e, err := engine.New(rules, engine.Options{MemoryBytes: 128 << 20})
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = e.Close() })
		workers = append(workers, e.Worker())
	}
	var costs, ratios []float64
	batch := make([]string, 256)
	for b.Loop() {
		for i := range batch {
			batch[i] = string(source.Next().AppendFrom(nil, fmt.Sprintf("%03d", 1+i%20), "web"))
		}
		cost := costOf(b, workers[0], batch)
		costs = append(costs, cost)
		for _, other := range workers[1:] {
			ratios = append(ratios, cost/costOf(b, other, batch))
		}
	}
	for unit, values := range map[string][]float64{"ns/op": costs, "ratio": ratios} {
		if len(values) > 0 {
			slices.Sort(values)
			b.ReportMetric(values[len(values)/2], unit)
		}
	}
}

// costOf returns the nanoseconds that a worker takes for each message.
func costOf(b *testing.B, w *engine.Worker, messages []string) float64 {
	var e event.Event
	windows := winevent.New()
	start := time.Now()
	for _, message := range messages {
		if err := e.Parse(message, start, "m"); err != nil {
			b.Fatal(err)
		}
		if e.Kind == 'f' {
			_, _ = windows.Decode(b.Context(), &e) // the generated events are valid
		}
		w.Analyse(&e, e.Decoder != nil)
	}
	return float64(time.Since(start)) / float64(len(messages))
}

func BenchmarkShippedCompile(b *testing.B) {
	w, _ := shipped(b)
	for b.Loop() {
		rules, _, err := w.Source.Compile()
		if err != nil {
			b.Fatal(err)
		}
		e, err := engine.New(rules, engine.Options{})
		if err != nil {
			b.Fatal(err)
		}
		_ = e.Close()
	}
}
