package doctor

import (
	"context"
	"slices"

	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// clusterCheck is the name of the check that reports absent and rejected nodes.
const clusterCheck = "cluster"

// cluster reports a running master's absent workers and the peers that it rejects.
func (x *exam) cluster(ctx context.Context) {
	if !x.answers() || x.isWorker() {
		return
	}
	reports, err := x.client.Why(ctx, "")
	if err != nil {
		return // the "node" check reports this error
	}
	for _, f := range why.Lost(reports) {
		x.warn(f.Remedy, "%s", f.Text)
	}
	x.sharedKey(ctx)
}

// sharedKey reports the nodes that lack the master's current key, or that no node needs the key.
func (x *exam) sharedKey(ctx context.Context) {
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
	case !r.HasIdentity || len(r.Nodes) > 0 || r.Refused:
	case r.WasShared:
		x.warn("Set "+config.RefuseKeySetting+": true in "+layout.Settings+".", "No node needs the shared key any more, but whoever has it is still trusted like the master.")
	default:
		x.fine("No node needs the shared key any more: to refuse it, set %s: true in %s.", config.RefuseKeySetting, layout.Settings)
	}
}

// clusterFirst moves the findings of the "cluster" check to the top. That check can't
// simply run first, because it needs to know from the "process" check whether the node
// answers.
func clusterFirst(findings []Finding) []Finding {
	var lost, rest []Finding
	for _, f := range findings {
		if f.Check == clusterCheck {
			lost = append(lost, f)
		} else {
			rest = append(rest, f)
		}
	}
	return slices.Concat(lost, rest)
}
