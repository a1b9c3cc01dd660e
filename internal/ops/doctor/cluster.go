package doctor

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/rollout"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/logging"
)

// clusterCheck is the name of the check that reports absent and rejected nodes.
const clusterCheck = "cluster"

// cluster reports the other nodes: which are absent or rejected, their problems and, on a master,
// the state of their settings.
func (x *exam) cluster(ctx context.Context) {
	if !x.answers() {
		return
	}
	reports, err := x.client.Why(ctx, "")
	if err != nil {
		return // the "node" check reports this error
	}
	for _, f := range ctl.Problems(reports) {
		if f.Kind != "" || f.Node != x.Node && (!f.Election || x.isWorker() && !x.eligible) { // "node" and "masters" report the rest
			x.warn(cmp.Or(f.Remedy, "'testudo doctor "+f.Node+"' shows details."), "%s", f.Text)
		}
	}
	if x.isWorker() {
		return
	}
	states, _ := x.client.Restart(ctx, rollout.Request{}) // an older node has no states
	x.otherSettings(states.Nodes)
	x.sharedKey(ctx, states.Nodes)
}

// otherSettings reports the workers that don't run with the master's settings. The master raises
// its own condition for workers that are behind.
func (x *exam) otherSettings(states []rollout.State) {
	for _, s := range states {
		name := logging.Quote(s.Node)
		switch {
		case s.Node == x.Node && len(s.Unread) > 0:
			x.warn("Run 'testudo reload'.", "%s", ctl.Unapplied([]rollout.State{s})[0].Text)
		case s.Node == x.Node: // the "node" check reports it
		case s.Failure != "":
			x.warn("Remove the cause, or undo the change with 'testudo config rollback'; then run 'testudo restart --needed'.",
				"Node %s can't start with its new settings, and runs with its last good ones: %s.", name, logging.Quote(strings.TrimSuffix(s.Failure, ".")))
		case s.IsDue():
			x.warn("Run 'testudo restart --needed'; 'testudo ctl nodes' names the settings.", "Node %s needs a restart for its changed settings.", name)
		case s.Own:
			x.fine("Node %s keeps its own settings, so the master's changes don't reach it; see %s.", name, config.FollowSetting)
		}
	}
}

// standbysRefuseKey reports the standbys that would accept the shared key after a failover.
func (x *exam) standbysRefuseKey(ctx context.Context, states []rollout.State) {
	report, _ := x.client.Masters(ctx, failover.Request{Op: failover.OpStatus}) // the "masters" check reports an error
	if report.Replica == nil {
		return
	}
	for _, s := range states {
		if s.Own && !s.RefusesKey && slices.ContainsFunc(report.Replica.Members, func(m replica.Member) bool { return m.Name == s.Node }) {
			x.warn("Set "+config.RefuseKeySetting+": true in its "+layout.Settings+", and reload it.",
				"Node %s keeps its own settings, and would accept the shared key again if it became the master.", logging.Quote(s.Node))
		}
	}
}

// sharedKey reports the nodes that lack the master's current key, or that no node needs the key.
func (x *exam) sharedKey(ctx context.Context, states []rollout.State) {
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
	case !r.HasIdentity || len(r.Nodes) > 0:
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
