package listener

import (
	"strings"
	"syscall"
	"testing"

	"testudo/internal/platform/status"
)

func conditions(b *status.Board) string {
	var names []string
	for _, c := range b.All() {
		names = append(names, c.Name)
	}
	return strings.Join(names, " ")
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
