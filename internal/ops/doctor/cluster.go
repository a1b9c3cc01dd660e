package doctor

import (
	"context"
	"slices"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/platform/logging"
)

// clusterCheck is the name of the check that reports on other nodes.
const clusterCheck = "cluster"

// cluster checks, on a master, which nodes follow its settings and have its key.
func (x *exam) cluster(ctx context.Context) {
	if !x.answers() || x.isWorker() {
		return
	}
	states, _ := x.client.Restart(ctx, noderestart.Request{}) // a Wazuh node has no states
	for _, s := range states.Nodes {
		if s.Own && s.Node != x.Node {
			x.fine("Node %s keeps its own settings, so the master's changes don't reach it; see %s.",
				logging.Quote(s.Node), config.FollowSetting)
		}
	}
	x.sharedKey(ctx, states.Nodes)
}

// standbysRefuseKey reports the standbys that would accept the shared key after a failover.
func (x *exam) standbysRefuseKey(ctx context.Context, states []noderestart.State) {
	report, _ := x.client.Masters(ctx, failover.Request{Op: failover.OpStatus}) // the "masters" check reports an error
	if report.Replica == nil {
		return
	}
	for _, s := range states {
		isMember := slices.ContainsFunc(report.Replica.Members, func(m replica.Member) bool { return m.Name == s.Node })
		if s.Own && !s.RefusesKey && isMember {
			x.warn("Set "+config.RefuseKeySetting+": true in its "+layout.Settings+", and reload it.",
				"Node %s keeps its own settings, and would accept the shared key again if it became the master.",
				logging.Quote(s.Node))
		}
	}
}

// sharedKey reports the nodes that lack the master's current key, or that no node needs the key.
func (x *exam) sharedKey(ctx context.Context, states []noderestart.State) {
	r, err := x.client.SharedKey(ctx, sharedkey.Request{})
	if err != nil {
		return // the node is older, or has just lost its role
	}
	for _, n := range r.Nodes {
		if n.Key != sharedkey.Current && !r.Refused {
			x.warn(n.Remedy(r.Master), "Node %s still has a %s shared key.", logging.Quote(n.Name), n.Key)
		}
	}
	switch {
	case r.Refused:
		x.standbysRefuseKey(ctx, states)
	case !r.HasKey:
		x.fine("The cluster has no shared key, so only nodes that have joined can connect.")
	case !r.HasIdentity || len(r.Nodes) > 0:
	case r.WasShared:
		x.warn("Run 'testudo config set "+config.RefuseKeySetting+" true'.",
			"No node needs the shared key any more, but whoever has it is still trusted like the master.")
	default:
		x.fine("No node needs the shared key any more: to refuse it, set %s: true in %s.",
			config.RefuseKeySetting, layout.Settings)
	}
}

// clusterFirst moves the findings of the "cluster" check to the top. That check can't
// simply run first, because it needs to know from the "process" check whether the node
// answers.
func clusterFirst(findings []Finding) []Finding {
	var reported, checked, rest []Finding
	for _, f := range findings {
		switch {
		case f.Check != clusterCheck:
			rest = append(rest, f)
		case f.Name != "": // such as a lost node
			reported = append(reported, f)
		default:
			checked = append(checked, f)
		}
	}
	return slices.Concat(reported, checked, rest)
}
