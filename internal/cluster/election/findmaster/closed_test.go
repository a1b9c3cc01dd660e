package findmaster

import (
	"testing"
	"time"

	"testudo/internal/cluster/transport/member"
)

func TestClosed_AMasterThatTakesNoNewConnections(t *testing.T) {
	for name, start := range map[string]func(*world) worker{
		"elected": (*world).startCluster,
		"fixed": func(w *world) worker {
			announcer := NewAnnouncer()
			announcer.Set(nil)
			w.serve("a", w.listen("a"), announcer)
			worker := w.startWorker()
			w.wantRoute(worker, 0, member.Route{Address: "a:1516"})
			return worker
		},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				worker := start(w)
				expect := func(after time.Duration, address string) {
					w.Helper()
					time.Sleep(after)
					if got := worker.finder.Closed(); got.Address != address {
						w.Errorf("got %+v, want the address %q", got, address)
					}
				}
				expect(time.Minute, "")
				w.nodes["a"].path.Refuse(true)
				expect(closedTime-time.Second, "")
				expect(2*fixedPause, "a:1516")
				w.nodes["a"].path.Refuse(false)
				expect(fixedPause+time.Second, "")
				w.nodes["a"].path.Partition(true) // like a master that is paused
				expect(4*fixedPause, "")
			})
		})
	}
}
