package listener

import (
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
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
	refuse := func(count uint64) {
		before := n.l.Statistics().Refused[WrongKey]
		for range count {
			c := n.dial("tcp", wrong)
			c.send("#!-agent startup ")
			c.expectClosed()
		}
		if got := n.l.Statistics().Refused[WrongKey] - before; got != count {
			t.Fatalf("%d refused, want %d", got, count)
		}
	}
	ticks, stop, ended := make(chan time.Time), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		n.l.watchHealth(ticks, stop)
	}()
	defer func() { close(stop); <-ended }()
	for _, step := range []struct {
		refused uint64
		want    string
	}{
		{10, ""},
		{60, manyRefused},
		{40, manyRefused},
		{0, ""},
	} {
		refuse(step.refused)
		ticks <- time.Now()
		check.Eventually(t, "condition after "+step.want, func() bool { return conditions(board) == step.want })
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
	l.conns, l.keys = map[*conn]struct{}{}, newKeyTable(nil, nil)
	s := l.Statistics()
	last := l.updateConditions(healthCounters{}, &s)
	if got := conditions(l.c.Health); got != cannotAccept {
		t.Errorf("a failure in the last minute: conditions %q", got)
	}
	l.updateConditions(last, &s)
	if got := conditions(l.c.Health); got != "" {
		t.Errorf("none in the last minute: conditions %q", got)
	}
}
