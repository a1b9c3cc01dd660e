package dapi

import (
	"context"
	"slices"
)

// withhold takes the agents that Function.Withholds names out of the workers' shares, and gives them to
// this node in a share of their own.
func (e *engine) withhold(ctx context.Context, j *job, p plan) plan {
	f := e.registry.find(j.Function)
	if f == nil || f.Withholds == nil {
		return p
	}
	var agents []string
	for _, s := range p.shares {
		if s.node != e.cfg.Node {
			agents = append(agents, s.agents...)
		}
	}
	if len(agents) == 0 {
		return p
	}
	withheld := f.Withholds(ctx, e.callOf(j), j.Args, agents)
	if len(withheld) == 0 {
		return p
	}
	isWithheld := make(map[string]bool, len(withheld))
	for _, id := range withheld {
		isWithheld[id] = true
	}
	var shares []share
	for _, s := range p.shares {
		s.agents = slices.DeleteFunc(s.agents, func(id string) bool { return isWithheld[id] })
		if len(s.agents) > 0 {
			shares = append(shares, s)
		}
	}
	shares = append(shares, share{node: e.cfg.Node, agents: withheld, isWithheld: true})
	return plan{shares: shares, named: len(shares), failed: p.failed}
}
