package service

import (
	"context"
	"sync"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/testkit/check"
)

// blockedModules is a module.Decoder that waits until its channel is closed.
type blockedModules chan struct{}

func (m blockedModules) Decode(context.Context, *event.Event) (bool, error) {
	<-m
	return false, nil
}

func TestProgress_TellsStuckFromQuiet(t *testing.T) {
	c := newConfig(newHome(t))
	blocked := make(blockedModules)
	release := sync.OnceFunc(func() { close(blocked) })
	defer release()
	c.Modules = func() module.Decoder { return blocked }
	s, _ := start(t, c)
	workers := make([]progress, len(s.workers))
	isStuck := func() bool { return s.measureProgress(workers, stuckTime) >= stuckTime }
	if isStuck() || !s.IsAnalysing() {
		t.Error("a service without events doesn't count as analysing")
	}

	check.Must(t, s.Submit(t.Context(), []byte("p:[001] (a) any->sca:{}")))
	check.Eventually(t, "a worker is stuck", isStuck)
	check.Eventually(t, "the service notices that", func() bool { return s.stuckFor.Load() > 0 })
	release()
	check.Eventually(t, "no worker is stuck", func() bool { return !isStuck() && s.stuckFor.Load() == 0 })
}
