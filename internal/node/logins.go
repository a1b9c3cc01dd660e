package node

import (
	"context"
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

// masterLogins receives the workers' logins.
func (s *roleRunner) masterLogins(context.Context, *role) (rolePart, error) {
	q := s.logins
	if q == nil {
		return rolePart{}, nil
	}
	q.Drain() // this node has counted them already
	count := func(records [][]byte, skew time.Duration) ([][]byte, error) {
		return q.analyser().CountLogins(records, skew)
	}
	return rolePart{exchanges: []member.Exchange{correlation.NewLoginMaster(count)}}, nil
}

// workerLogins sends this worker's logins to the master.
func (s *roleRunner) workerLogins(context.Context, *role) (rolePart, error) {
	if s.logins == nil {
		return rolePart{}, nil
	}
	return rolePart{exchanges: []member.Exchange{s.logins.LoginWorker}}, nil
}
