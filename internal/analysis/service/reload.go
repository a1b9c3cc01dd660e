package service

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/platform/wakeup"
)

// maxFindings limits the messages in the reply to "reload-ruleset". Wazuh's client fails if
// the reply doesn't arrive in one read.
const maxFindings = 50

// reload is one attempt to load the ruleset. All requests that arrive before it ends share
// its result.
type reload struct {
	done     chan struct{} // closed when the other fields are set
	failed   bool
	findings []string // errors if the reload failed, otherwise warnings
}

func newReload() *reload { return &reload{done: make(chan struct{})} }

// finishReload reports the outcome of the last load to the waiting requests.
func (l *loader) finishReload() {
	l.reload.failed, l.reload.findings = l.broken != "", l.findings
	close(l.reload.done)
	l.reload = newReload()
}

// RereadRuleset loads the ruleset that Config.Reload names now. If the analysis runs, it
// waits for the result, which Ruleset then shows, or until ctx ends.
func (s *Service) RereadRuleset(ctx context.Context) {
	s.loader.stale.Store(true)
	wakeup.Notify(s.loader.changed)
	if s.Running() {
		s.reloadRuleset(ctx)
	}
}

// Resume ends the pause of Config.StartsPaused. It first waits until the present files are in use,
// or have turned out to be broken. If ctx ends first, the pause goes on. Calls must not overlap.
func (s *Service) Resume(ctx context.Context) {
	if !s.c.StartsPaused {
		return
	}
	select {
	case r := <-s.loader.checked:
		if wakeup.Wait(ctx, r.done) && s.isPaused() {
			close(s.resumed)
		}
	case <-ctx.Done():
	}
}

func (s *Service) isPaused() bool { return s.c.StartsPaused && !wakeup.IsClosed(s.resumed) }

// reloadRuleset answers the "reload-ruleset" command. It returns once the workers use the
// current files, or the files have turned out to be broken.
func (s *Service) reloadRuleset(ctx context.Context) (code int, messages []string) {
	stopped := []string{"The analysis is stopping"}
	var r *reload
	select {
	case r = <-s.loader.asked:
	case <-ctx.Done():
		return controlDue, stopped
	}
	select {
	case <-r.done:
	case <-ctx.Done():
		return controlDue, stopped
	}
	messages = append([]string{}, r.findings...)
	if more := len(messages) - maxFindings; more > 0 {
		messages = slices.Replace(messages, maxFindings, len(messages), fmt.Sprintf("%d more are in the log", more))
	}
	if r.failed {
		return controlDue, messages
	}
	return controlOK, messages
}
