package listener

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/platform/status"
)

func conditions(b *status.Board) string {
	var names []string
	for _, c := range b.All() {
		names = append(names, c.Name)
	}
	return strings.Join(names, " ")
}

// TestWatch_Refused checks the thresholds at which messages with a wrong key raise and
// clear the health condition.
func TestWatch_Refused(t *testing.T) {
	t.Parallel()
	board := status.NewBoard()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.Health = board })
	wrong := strings.Replace(line(threeKeys, 1), "0f1e2d3c", "00000000", 1)
	// One message in 32,768 with a wrong key decrypts to something that looks damaged instead.
	// All connections therefore repeat the same one.
	message := n.dial("tcp", wrong).sealed("#!-agent startup ")
	var last healthCounters
	for _, step := range []struct {
		refused int
		want    string
	}{
		{10, ""},
		{60, manyRefused.Name},
		{40, manyRefused.Name},
		{0, ""},
	} {
		for range step.refused {
			c := n.dial("tcp", wrong)
			c.sendWire(message)
			c.expectClosed()
		}
		s := n.l.Statistics()
		if got := s.Refused[WrongKey] - last.refused; got != uint64(step.refused) {
			t.Fatalf("%d refused, want %d", got, step.refused)
		}
		last = n.l.updateConditions(last, &s)
		if conditions(board) != step.want {
			t.Errorf("after %d refusals: conditions %q, want %q", step.refused, conditions(board), step.want)
		}
	}

	// The watcher's first tick counts all refusals so far.
	ticks, stop := make(chan time.Time), make(chan struct{})
	go func() {
		ticks <- time.Now()
		close(stop)
	}()
	n.l.watchHealth(ticks, stop)
	if got := conditions(board); got != manyRefused.Name {
		t.Errorf("after a tick: conditions %q", got)
	}
}

func TestWatch_CannotAccept(t *testing.T) {
	t.Parallel()
	l := &Listener{c: Config{Health: status.NewBoard()}}
	l.count.acceptFailures.Add(1)
	l.acceptFailed(syscall.EMFILE)
	if all := l.c.Health.All(); len(all) != 1 || !strings.Contains(all[0].Remedy, "limit of open files") {
		t.Fatalf("conditions %v", all)
	}
	l.conns, l.keys = map[*conn]struct{}{}, &keyTable{}
	s := l.Statistics()
	last := l.updateConditions(healthCounters{}, &s)
	if got := conditions(l.c.Health); got != cannotAccept.Name {
		t.Errorf("a failure in the last minute: conditions %q", got)
	}
	l.updateConditions(last, &s)
	if got := conditions(l.c.Health); got != "" {
		t.Errorf("none in the last minute: conditions %q", got)
	}
}
