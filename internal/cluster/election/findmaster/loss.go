package findmaster

import (
	"fmt"
	"log/slog"
	"sort"

	"testudo/internal/cluster/election/masterport"
)

// This file deals with a path to the master that loses only full-sized packets, an "MTU
// black hole" (docs/internals/masters-port.md#full-sized-packets).

const (
	fullProbeEvery = 10 // every tenth probe of the master is a full one
	lossLimit      = 2  // this many full probes in a row must fail
)

// Loss says that the worker can't exchange full-sized packets with a master.
type Loss struct {
	Master string
	Term   uint64
	// Relay names a standby that full-sized packets do reach. It is empty if there is none;
	// then the fault is probably at the worker's end.
	Relay string
}

// LossRemedy is the advice for the operator about a Loss.
const LossRemedy = "Give the interfaces and tunnels between the nodes the same MTU, and let ICMP pass"

// Loss returns the current loss, or the zero value if full-sized packets pass.
func (w *Worker) Loss() Loss {
	if loss := w.loss.Load(); loss != nil {
		return *loss
	}
	return Loss{}
}

// avoidLoss updates w.Loss from the probes. It returns a relay and the reason to switch to
// it, or a nil reason.
func (w *Worker) avoidLoss(v *view) (target, error) {
	master, _ := v.all.best(masterport.Master)
	if master.passed {
		w.loss.Store(nil)
		w.lossLines.Recovered(w.cfg.Log, "Full-sized packets reach the master again.")
	}
	if master.losses < lossLimit {
		return target{}, nil
	}
	relay, found := v.all.filter(func(t target) bool { return t.passed && t.Term == master.Term }).best(masterport.Standby)
	before, loss := w.Loss(), Loss{master.Name, master.Term, relay.Name}
	w.loss.Store(&loss)
	w.lossLines.Fail(w.cfg.Log, slog.LevelWarn, "Full-sized packets get lost between this node and the master. "+LossRemedy+".", slog.String("master", master.Name))
	// Even a relayed worker reconnects, because it reports a loss when a session begins.
	if found && (v.route.Through == "" || before.Term != loss.Term || before.Relay == "") {
		return relay, fmt.Errorf("full-sized packets reach the master %s only through %s", master.Name, relay.Name)
	}
	return target{}, nil
}

// Lossy returns the sorted names of the connected workers that can exchange full-sized
// packets with a standby, but not with the master of the given term.
func (a *Announcer) Lossy(term uint64) (names []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for s, reported := range a.lossy {
		if reported == term {
			names = append(names, s.Worker().Name)
		}
	}
	sort.Strings(names)
	return names
}
