package replay

import (
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/shortdir"
)

// BenchmarkFleet measures the decoders with a real database while 64 or 2,000 agents send
// messages in turn. Read the figure cpu-ns/op, which includes the background writers and
// the creation of the files. Use -benchtime=200000x to get 100 checks from each of 2,000
// agents.
func BenchmarkFleet(b *testing.B) {
	const check = `{"type":"check","id":5,"policy":"Policy","policy_id":"p1","check":{"id":SERIAL,"title":"T","result":"failed"}}`
	for _, c := range []struct {
		name string
		kind byte
		text string // SERIAL is replaced by the agent's message number
	}{
		{"check", 'p', check},
		{"summary", 'p', samples['p'].messages[1]},
		{"old inventory", 'd', `{"type":"process","ID":7,"timestamp":"2020/01/01 00:00:00","process":{"pid":SERIAL,"name":"init"}}`},
		{"rootcheck", '9', "File '/dev/.SERIAL' is hidden."},
		{"integrity", '5', samples['5'].messages[1]},
	} {
		for _, agents := range []int{64, 2000} {
			b.Run(fmt.Sprintf("%s/agents=%d", c.name, agents), func(b *testing.B) { benchmarkFleet(b, agents, c.kind, c.text) })
		}
	}
}

func benchmarkFleet(b *testing.B, agents int, kind byte, text string) {
	b.Helper()
	home := shortdir.New(b)
	database := newDatabase(b, home)
	askAll := func(format string) {
		for i := range agents {
			if answer, err := database.Query(b.Context(), fmt.Sprintf(format, 100+i)); !strings.HasPrefix(answer, "ok") {
				b.Fatal(answer, err)
			}
		}
	}
	askAll(`global insert-agent {"id":%d,"name":"a%[1]d","register_ip":"any","date_add":1}`)
	settings, _ := config.Load(config.LoadOptions{Home: home}) // use the defaults, and ignore that ossec.conf is missing
	env := module.Env{Database: database, Sender: fixedAnswer(""), Log: slog.New(slog.DiscardHandler)}
	modules := builtin.New(builtin.Options{Env: env, Settings: &settings.Analysis}).Worker()
	before := cpuTime(b)
	b.ResetTimer()
	for i := range b.N { // not b.Loop, which would stop the timer before the final commits
		var e event.Event
		message := fmt.Sprintf("%c:[%d] (a) any->%s:%s", kind, 100+i%agents, samples[kind].place, strings.Replace(text, "SERIAL", strconv.Itoa(1+i/agents), 1))
		if err := e.Parse(message, time.Now(), host); err != nil {
			b.Fatal(err)
		}
		if _, err := modules.Decode(b.Context(), &e); err != nil {
			b.Fatal(err)
		}
	}
	askAll("agent %d commit")
	b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
}

func cpuTime(b *testing.B) time.Duration {
	b.Helper()
	var usage syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &usage); err != nil {
		b.Fatal(err)
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
