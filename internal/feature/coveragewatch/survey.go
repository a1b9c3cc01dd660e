package coveragewatch

import (
	"context"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/sorted"
)

// survey holds the agents and the nodes' tables at one time.
type survey struct {
	now   int64
	hosts []agentapi.Host
	rows  [][]eventtype.Row // of each node that has answered
	gaps  []coverage.Gap

	// lacking has the nodes without a table. It is true for those that never keep one, so that their agents'
	// events pass unseen.
	lacking map[string]bool
}

func (m *Master) survey(ctx context.Context) (*survey, error) {
	answers, gaps := fanout.Ask(ctx, m.Cluster, fanout.Question[answer]{
		Feature: feature,
		Own:     func(ctx context.Context) (answer, error) { return readAll(ctx, m.answer) },
		Worker: func(ctx context.Context, s *session.Session) (answer, error) {
			return readAll(ctx, func(ctx context.Context, q question) (answer, error) {
				return fanout.Call(ctx, s, nodeCommand, q, maxAnswerBytes)
			})
		},
	})
	hosts, err := m.Agents.Hosts(ctx)
	if err != nil {
		return nil, err
	}
	s := &survey{now: time.Now().Unix(), hosts: hosts, lacking: map[string]bool{}}
	for _, gap := range gaps {
		s.addGap(gap.Node, gap.Detail)
		s.lacking[gap.Node] = gap.IsUnsupported()
	}
	for _, node := range sorted.Keys(answers) {
		a := answers[node]
		s.rows = append(s.rows, a.Rows)
		switch {
		case a.IsExternal:
			s.addGap(node, "another program analyses its events")
			s.lacking[node] = true
		case a.IsBehind:
			s.addGap(node, "its analysis is behind, so its latest events aren't counted")
		}
	}
	return s, nil
}

func (s *survey) addGap(node, reason string) {
	s.gaps = append(s.gaps, coverage.Gap{Node: node, Reason: reason})
}
