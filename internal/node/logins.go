package node

import (
	"time"

	analyser "testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/correlation"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
)

// loginQueue passes a worker's logins to the master, for the scenarios. It outlives roles.
type loginQueue struct {
	*correlation.LoginWorker
	base     *base
	analyser func() *analyser.Service
}

// newLoginQueue returns nil unless the node analyses events.
func newLoginQueue(b *base, analyser func() *analyser.Service) *loginQueue {
	if !b.plan.Embeds(config.AnalysisService) {
		return nil
	}
	learn := func(answers [][]byte) { analyser().LearnAttacks(answers) }
	return &loginQueue{correlation.NewLoginWorker(b.health, b.log, learn), b, analyser}
}

// IsSending implements engine.LoginSender.
func (q *loginQueue) IsSending() bool {
	return q.base.isWorker() && !q.base.isAlone() && !q.IsRefused()
}

// masterEnd returns the exchange that receives the workers' logins, or none if q is nil.
func (q *loginQueue) masterEnd() []member.Exchange {
	if q == nil {
		return nil
	}
	q.Drain() // this node has counted them already
	count := func(records [][]byte, skew time.Duration) ([][]byte, error) {
		return q.analyser().CountLogins(records, skew)
	}
	return []member.Exchange{correlation.NewLoginMaster(count)}
}

// workerEnd returns the exchange that sends this worker's logins, or none if q is nil.
func (q *loginQueue) workerEnd() []member.Exchange {
	if q == nil {
		return nil
	}
	return []member.Exchange{q.LoginWorker}
}
