package node

import (
	"context"
	"errors"

	"testudo/internal/installation/config"
	"testudo/internal/node/hungdisk"
)

// errDiskHangs is the HTTP input's answer while hungdisk.Verdict.Refuses is set.
var errDiskHangs = errors.New("this node's disk hangs; send to another node, or try again later")

// newDiskWatch builds the watch for disks that hang, and sets b.disks.
func newDiskWatch(b *base, hasOthers func() bool, apply func(hungdisk.Verdict)) *service {
	b.disks = hungdisk.NewWatch(b.cfg.Home)
	b.metrics.UseWatch(b.disks)
	cfg := hungdisk.Config{
		Home: b.cfg.Home, Watch: b.disks, HasOthers: hasOthers, Apply: apply, Health: b.health, Log: b.taskLog("Health"),
	}
	s := new(service)
	s.run("watch of the disks", func(ctx context.Context) error { return hungdisk.Run(ctx, cfg) })
	return s
}

// followDisks passes the verdict on the disks to the node's inputs.
func (n *instance) followDisks(v hungdisk.Verdict) {
	n.diskVerdict.Store(&v)
	n.listen.followDisks(v)
}

// suspendsSyslog implements syslogport.Config.Suspended.
func (b *base) suspendsSyslog() (isSuspended, sendsAway bool) {
	v := b.diskVerdict.Load()
	return v.Refuses, v.SendsAway
}

// othersTakeAgents reports whether the agents have another node to go to, as far as this node knows.
func (n *instance) othersTakeAgents() bool {
	r := n.roles.latest()
	if r.hasEnded() { // a disk that hangs keeps the next role from starting
		return n.election.controller.HasReadyPeer()
	}
	if r.master != nil {
		return r.master.diagnosis.OthersTakeAgents()
	}
	return r.worker.diagnosis.OthersTakeAgents()
}

// welcomesAgents reports whether another node may send its agents here. It refuses as soon as a
// disk probe is late: on shared storage, that happens before another node's disk counts as hung.
func (n *instance) welcomesAgents() bool {
	hasPort := n.listen.listener != nil || !n.cfg.Runs(config.ListenerService)
	return hasPort && !n.disks.IsLate() && n.takesAgents()
}
