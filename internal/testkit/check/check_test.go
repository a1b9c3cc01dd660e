package check

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// fakeT records the message that would end a test.
type fakeT struct{ fatal string }

func (*fakeT) Helper() {}

func (f *fakeT) Fatalf(format string, args ...any) { f.fatal = fmt.Sprintf(format, args...) }

func TestFailures(t *testing.T) {
	after := func(d time.Duration) func() bool {
		start := time.Now()
		return func() bool { return time.Since(start) >= d }
	}
	for name, c := range map[string]struct {
		run   func(T)
		fatal string
		took  time.Duration
	}{
		"no error":   {run: func(t T) { Must(t, nil, nil) }},
		"an error":   {run: func(t T) { Must(t, nil, errors.New("100% full")) }, fatal: "100% full"},
		"at once":    {run: func(t T) { Eventually(t, "a key", after(0)) }},
		"just":       {run: func(t T) { Eventually(t, "a key", after(time.Minute)) }, took: time.Minute},
		"too late":   {func(t T) { Eventually(t, "a key", after(time.Hour)) }, `timed out waiting for "a key"`, time.Minute + time.Millisecond},
		"no problem": {run: func(t T) { Within(t, time.Second, func() string { return "" }) }},
		"a problem":  {func(t T) { Within(t, time.Second, func() string { return "no key" }) }, "after 1s: no key", 1050 * time.Millisecond},
	} {
		synctest.Test(t, func(t *testing.T) {
			f, start := new(fakeT), time.Now()
			c.run(f)
			if took := time.Since(start); f.fatal != c.fatal || took != c.took {
				t.Errorf("%s: got %q after %v, want %q after %v", name, f.fatal, took, c.fatal, c.took)
			}
		})
	}
}

func TestLog_RecordsFromItsLevel(t *testing.T) {
	l := NewLog()
	log := l.Logger()
	log.Debug("Tick")
	l.SetLevel(slog.LevelInfo)
	log.Debug("Tick")
	log.Info("Tick")
	l.Want(t, "level=DEBUG", "level=INFO")
	if l.Count("Tick") != 2 {
		t.Errorf("want two lines:\n%s", l)
	}
}
