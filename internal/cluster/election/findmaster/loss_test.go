package findmaster

import (
	"slices"
	"testing"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/testkit/faultnet"
)

// loseLarge stalls the worker's new connections to the named nodes after more bytes than a
// probe or a hello has.
func (w *world) loseLarge(d faultnet.Direction, names ...string) {
	for _, name := range names {
		w.nodes[name].path.Script(func(int) []faultnet.Fault { return []faultnet.Fault{faultnet.HalfOpen(d, 5000)} })
	}
}

func TestLoss_WorkerTakesARelayAndTellsTheMaster(t *testing.T) {
	for _, d := range []faultnet.Direction{faultnet.Read, faultnet.Write} {
		inWorld(t, func(w *world) {
			worker, a := w.startCluster(), w.nodes["a"]
			w.loseLarge(d, "a", "c")
			w.wantRoute(worker, 25*time.Second, member.Route{Address: "b:1516", Term: 1, Through: "b"})
			w.wantSessions(worker, 2)
			if got := a.Lossy(1); !slices.Equal(got, []string{"w1"}) || a.Lossy(2) != nil {
				w.Errorf("the master knows of %v", got)
			}
			a.path.Script(nil)
			w.wantRoute(worker, 10*time.Second, member.Route{Address: "a:1516", Term: 1})
			w.wantSessions(worker, 3)
			if a.Lossy(1) != nil || worker.finder.Loss() != (Loss{}) {
				w.Error("the loss is still reported")
			}
		})
	}
}

func TestLoss_AtTheWorkersEndBlamesNoMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		w.loseLarge(faultnet.Read, "a", "b", "c")
		w.wantSessions(worker, 1)
		if loss := worker.finder.Loss(); loss != (Loss{Master: "a", Term: 1}) || w.nodes["a"].Lossy(1) != nil {
			w.Errorf("the worker has found %+v; the master knows of %v", loss, w.nodes["a"].Lossy(1))
		}
		w.nodes["a"].Set(nil)
		w.wantSessions(worker, 1)
		if loss := worker.finder.Loss(); loss != (Loss{}) {
			w.Errorf("with a fixed master, the worker still reports %+v", loss)
		}
	})
}
