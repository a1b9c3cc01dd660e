// Package coveragewatch joins what the nodes know about each agent's events. The master keeps the result
// in the ledger, with the acceptances, and answers the API's questions about coverage
// (docs/internals/formats.md#arrival-times-for-coverage).
//
// A new agent with an old id inherits nothing. If the clock jumps back, or more than a week ahead,
// the master watches all agents anew, and forgets the events that then lie in the future or more
// than a week back.
package coveragewatch

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
)

const feature = "coverage"

// nodeCommand asks a worker for a page of its table.
var nodeCommand = operator.Command[question, answer]{Name: "t_cov_own"}

// Limits of one answer of a node.
const (
	rowsPerAnswer  = 5000
	maxAnswerBytes = 4 << 20
)

type question struct {
	After agent.ID `json:"after"`
}

type answer struct {
	Now        int64           `json:"now"` // the node's clock
	IsExternal bool            `json:"external,omitempty"`
	IsBehind   bool            `json:"behind,omitempty"`
	Rows       []eventtype.Row `json:"rows,omitempty"`
}

// Analysis is the analysis of one node; see service.Service.
type Analysis struct {
	Table    *eventtype.Table // nil if the analysis is external
	Rules    *rulemap.Map     // nil while there is no ruleset
	IsBehind bool             // events have been waiting for long
}

// Node gives access to this node's analysis. It is also a worker's end of the exchange.
type Node struct {
	Analysis func() Analysis
}

// Offer implements member.Exchange.
func (n Node) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	fanout.HandleSlow(mux, nodeCommand.Name, fanout.MaxRequest, operator.Handle(nodeCommand, n.answer))
	return nil
}

func (n Node) answer(_ context.Context, q question) (answer, error) {
	own := n.Analysis()
	a := answer{Now: time.Now().Unix(), IsExternal: own.Table == nil, IsBehind: own.IsBehind}
	if own.Table != nil {
		a.Rows = own.Table.Rows(a.Now, q.After, rowsPerAnswer)
	}
	return a, nil
}

// sameClocks is the difference in seconds up to which two clocks count as equal.
const sameClocks = 2

// readAll returns all rows of a node, with their times on this node's clock.
func readAll(ctx context.Context, ask func(context.Context, question) (answer, error)) (all answer, _ error) {
	for q := (question{}); ; q.After = all.Rows[len(all.Rows)-1].ID {
		page, err := ask(ctx, q)
		if err != nil {
			return answer{}, err
		}
		if len(all.Rows)+len(page.Rows) > eventtype.MaxAgents {
			return answer{}, fmt.Errorf("%w: it lists too many agents", fanout.ErrMalformed)
		}
		if lag := time.Now().Unix() - page.Now; max(lag, -lag) > sameClocks {
			for i := range page.Rows {
				page.Rows[i].Times.Shift(lag)
			}
		}
		all.IsExternal = page.IsExternal
		all.IsBehind = page.IsBehind
		all.Rows = append(all.Rows, page.Rows...)
		if len(page.Rows) < rowsPerAnswer {
			return all, nil
		}
	}
}
