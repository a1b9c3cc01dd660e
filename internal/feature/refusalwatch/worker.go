package refusalwatch

import (
	"context"
	"slices"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/listener"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/status"
)

const (
	// aloneAfter is how long a worker waits for a round before it judges its refusals itself. Its
	// master is then away, or runs Wazuh or Testudo 0.4.
	aloneAfter = 10 * time.Second
	// maxOpen is how many of the master's requests a worker answers at a time.
	maxOpen = 256
)

// Worker is a worker's end.
type Worker struct {
	Node   *Node
	Judge  *refusals.Judge
	Health *status.Board

	calls     fanout.Worker
	lastRound monotime.Time
}

// isJudgedLocally reports whether each node raises the finding for an entry itself. A refused version needs no sum
// over the nodes, and monitoring looks for its condition at the node.
func isJudgedLocally(e refusals.Entry) bool { return e.Machine.Reason == refusals.TooNew }

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	answer := func(_ context.Context, r request) (state, error) {
		if r.Round != nil {
			w.lastRound.Store(time.Now())
		}
		return w.Node.answer(r), nil
	}
	mux.HandleLate(nodeCommand.Name, session.InBackground(maxOpen, maxRequestBytes, operator.Handle(nodeCommand, answer)))
	return w.calls.Track(s)
}

// holder asks the master where an agent is connected. It returns the zero Holder if the master doesn't answer.
func (w *Worker) holder(ctx context.Context, id agent.ID) listener.Holder {
	master := w.calls.Master()
	if master == nil || !master.PeerHas(feature) {
		return listener.Holder{}
	}
	holder, err := fanout.Call(ctx, master, holderCommand, id, fanout.MaxRequest)
	if err != nil {
		return listener.Holder{}
	}
	return holder
}

// Run raises the findings that the master doesn't raise, until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	w.Node.find.Store(new(findHolder(w.holder)))
	defer w.Node.find.Store(nil)
	board := w.Health.Scope()
	defer board.ClearOwn()
	w.lastRound.Store(time.Now())
	for wasAlone := false; lifecycle.WaitTick(ctx, roundInterval); {
		isAlone := time.Since(w.lastRound.Load()) >= aloneAfter
		if wasAlone && !isAlone {
			w.Judge.Reset()
		}
		wasAlone = isAlone

		report := w.Node.Table.Report()
		if !isAlone {
			report.Entries = slices.DeleteFunc(report.Entries, func(e refusals.Entry) bool { return !isJudgedLocally(e) })
		}
		w.Judge.Update(time.Now(), map[string]refusals.Report{w.Node.Name: report})
		own := w.Node.answer(request{Links: w.Judge.Agents()})
		board.Replace(w.Judge.Conditions(ctx, connectionsIn(map[string]state{w.Node.Name: own})))
	}
	return nil
}
