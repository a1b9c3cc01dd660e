package correlation

import (
	"context"
	"log/slog"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// Logins travel like forwarded events, but need no setting, and the master's reply is a batch of
// answers (docs/internals/extensions.md#logins).

// loginsLost means that a worker has dropped logins that the master should have counted.
var loginsLost = status.Declaration{
	Name:      "scenarios-incomplete",
	Severity:  status.Warning,
	Title:     "Scenarios miss logins of a worker",
	Shared:    true,
	CoveredBy: []string{"no-master"},
}

var loginTopic = topic{
	feature:   "logins",
	command:   "t_logins",
	condition: &loginsLost,
	missing:   "The master's scenarios miss this node's logins: ",
	recovered: "The master's scenarios get this node's logins again.",
	whenFull:  "Restore the connection to the master. This node still counts its own logins.",
}

// NewLoginMaster is like NewMaster for logins. count returns at most one answer for each record, and
// no longer than that record.
func NewLoginMaster(count func(records [][]byte, skew time.Duration) (answers [][]byte, err error)) *Master {
	return newMaster(loginTopic, func(records [][]byte, skew time.Duration) ([]byte, error) {
		answers, err := count(records, skew)
		return (&batch{records: answers}).payload(), err
	})
}

// LoginWorker is a Worker for logins.
type LoginWorker struct {
	*Worker
	learn func(answers [][]byte)
}

// NewLoginWorker returns a worker that passes the master's answers to learn.
func NewLoginWorker(board *status.Board, log *slog.Logger, learn func(answers [][]byte)) *LoginWorker {
	w := &LoginWorker{NewWorker(board, log), learn}
	w.topic = loginTopic
	return w
}

// Offer implements member.Exchange. With a master that doesn't count logins, such as Wazuh's, the
// node counts by itself.
func (w *LoginWorker) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return func(ctx context.Context) {
		w.isRefused.Store(!s.PeerHas(w.feature))
		if w.IsRefused() {
			w.Drain()
			return
		}
		for more := true; more; more = w.fill(ctx) {
			reply, err := w.deliver(ctx, s)
			if err != nil { // the master's analysis isn't running, which the master reports
				lifecycle.Sleep(ctx, retryTime)
				continue
			}
			answers, _ := parseBatch(reply) // an empty or repeated batch gets only thanks
			if len(answers.records) > 0 {
				w.learn(answers.records)
			}
		}
	}
}
