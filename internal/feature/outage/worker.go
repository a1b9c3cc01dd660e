package outage

import (
	"context"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
)

const (
	feature      = "uptime"
	maxQuestions = 8 // that a worker answers at a time

	// handoverTime is how long a master may take to store its own downtimes.
	handoverTime = 30 * time.Second
)

// uptimeCommand is the master's question to a worker.
var uptimeCommand = operator.Command[operator.None, report]{Name: "t_uptime"}

// report says when a node has analysed events, by its own clock.
type report struct {
	Now     time.Time     `json:"now"`
	Since   time.Time     `json:"since"` // from when Uptimes is complete
	Uptimes []span        `json:"uptimes,omitempty"`
	UpFor   time.Duration `json:"up_for,omitempty"` // the measured length of the present uptime
}

// Worker is a worker's end of the exchange.
type Worker struct{ Uptime *Uptime }

// Offer implements member.Exchange.
func (w Worker) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	answer := operator.Handle(uptimeCommand, func(context.Context, operator.None) (report, error) {
		return w.Uptime.report(), nil
	})
	mux.HandleLate(uptimeCommand.Name, session.InBackground(maxQuestions, fanout.MaxRequest, answer))
	return w.leaveToMaster
}

// leaveToMaster forgets the node's downtimes once it has had a master for a while, because that master
// has recorded any outage within them. As the next master, the node would take them for new ones.
func (w Worker) leaveToMaster(ctx context.Context) {
	for {
		seen := w.Uptime.downtimes()
		if !lifecycle.Sleep(ctx, lifecycle.Aligned(handoverTime)) {
			return
		}
		w.Uptime.forget(seen)
	}
}
