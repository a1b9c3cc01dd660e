package hungdisk

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/stall"
)

func TestRun_SendsAgentsAwayOnlyIfAnotherNodeTakesThem(t *testing.T) {
	home := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(home, layout.DatabaseDir), 0o750))
	release := stall.File(t, filepath.Join(home, "queue", layout.DiskProbe))
	var hasOthers atomic.Bool
	verdicts := make(chan Verdict, 10)
	cfg := Config{
		Home: home, Watch: NewWatch(home), HasOthers: hasOthers.Load, Apply: func(v Verdict) { verdicts <- v },
		Health: status.NewBoard(), Log: check.NewLog().Logger(),
	}
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = Run(ctx, cfg) })
	defer running.Wait()
	defer stop()
	expect := func(want Verdict, text string) {
		t.Helper()
		got := <-verdicts
		detail := ""
		for _, c := range cfg.Health.All() {
			detail = c.Detail
		}
		if got != want || !strings.Contains(detail, text) || want.IsHung != strings.Contains(detail, home+" ") {
			t.Errorf("got %+v with %q, want %+v with %q", got, detail, want, text)
		}
	}

	expect(Verdict{IsHung: true, Refuses: true}, "keeps its agents")
	hasOthers.Store(true)
	expect(Verdict{IsHung: true, Refuses: true, SendsAway: true}, "sends its agents to other nodes")
	release()
	expect(Verdict{}, "")
}
