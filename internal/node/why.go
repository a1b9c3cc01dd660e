package node

import (
	"context"
	"time"

	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/nodeinfo"
	"testudo/internal/cluster/why"
)

// masterWhy builds the master's handlers for `ctl why` and `ctl forget`. It must be
// called after masterAPI.
func (n *Node) masterWhy(files *integrity.Master, master func() *member.Master) member.Exchange {
	m := why.NewMaster(why.MasterConfig{
		Name: n.cfg.Cluster.NodeName, Snapshot: n.api.nodes.Snapshot, LeftOut: files.LeftOut,
		Board: n.board, Silence: n.cfg.Intervals.Master.MaxAllowedTimeWithoutKeepAlive, Started: time.Now(),
		Components: n.metrics, Registry: func() why.Registry { return master() },
		Forget: func(ctx context.Context, name string) (why.Outcome, error) {
			return n.forgetNode(ctx, master(), files, name)
		},
	})
	n.api.reports = m.All
	n.api.commands.Why, n.api.commands.Forget = m.Ask, m.Forget
	return m
}

// workerWhy builds a worker's handlers for `ctl why` and `ctl forget`. It must be
// called after workerAPI.
func (n *Node) workerWhy(files *integrity.Worker, link func() why.Link) member.Exchange {
	var keys why.Enrolment
	if n.cfg.EnrolmentEmbedded() && n.cfg.Auth.RemoteEnrollment {
		keys = n.api.keys
	}
	w := why.NewWorker(why.WorkerConfig{
		Enrolment: keys, Name: n.cfg.Cluster.NodeName, Link: link, InStep: files.Ready, Board: n.board, Started: time.Now(),
		Components: n.metrics, Health: n.clusterHealth,
	})
	n.api.commands.Why, n.api.commands.Forget = w.Ask, w.Forget
	return w
}

// clusterHealth returns the master's answer to get_health for all nodes.
func (n *Node) clusterHealth(ctx context.Context) (nodeinfo.Health, error) {
	text, err := n.api.commands.Health(ctx, []byte("null"))
	if err != nil {
		return nodeinfo.Health{}, err
	}
	return nodeinfo.ParseHealth(text)
}
