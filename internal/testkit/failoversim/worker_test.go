package failoversim

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/files/bundle"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/platform/wakeup"
)

// protocolCluster names the port at which a master accepts its workers.
const protocolCluster = "cluster"

var (
	intervals     = config.Default("").Intervals
	manifestLimit = manifest.Limits{Entries: 1000, Bytes: 1 << 20}
)

// worker holds the exchanges of a process that follows a master: a standby, or the plain worker.
type worker struct {
	*process
	*local
	keys *keysync.Worker
}

func (p *process) sessionConfig(l *local) session.Config {
	key, err := wire.NewKey("0123456789abcdef0123456789abcdef")
	p.fail("make the cluster's key", err)
	return session.Config{Key: key, Home: l.root, RequestTimeout: intervals.Communication.TimeoutRequest, Log: p.log}
}

// follow takes files, keys and memberships from the master until ctx ends, as package node does.
func (p *process) follow(ctx context.Context, l *local) {
	w := &worker{process: p, local: l}
	var files *filesync.Worker
	com := intervals.Communication
	w.keys = keysync.NewWorker(keysync.WorkerConfig{
		Table: l.table, Wait: com.TimeoutRequest / 2, ChunkSize: small(p.sim, smallChunk),
		Rescue: func(ctx context.Context, s *session.Session, r keysync.Repair) error {
			w.noteRepair(r)
			return files.RescueKeys(ctx, s, r)
		},
	})
	files = filesync.NewWorker(filesync.WorkerConfig{
		Node: p.name, Interval: intervals.Worker.SyncIntegrity, ReceiveTimeout: com.TimeoutReceivingFile, Level: com.CompressLevel,
		Package: bundle.Limits{Members: 1000, MemberBytes: 1 << 20, TotalBytes: 1 << 30}, Limits: manifestLimit, Keys: w.keys,
		Applied: func(manifest.Difference) { wakeup.Notify(l.filesChanged) }, States: noStates{}, Log: p.log,
	}, l.tree.Tree)
	link := member.NewWorker(member.WorkerConfig{
		Hello: session.Hello{Name: p.name, Cluster: "wazuh", Type: "worker", Version: "4.7.5"}, Master: "master", Port: 1516,
		Session: p.sessionConfig(l), KeepAlive: 5 * time.Second, MaxFailed: 2, Retry: time.Second, Dial: p.dialMaster, Log: p.log,
	}, files, w.keys, agentgroups.NewWorker(agentgroups.WorkerConfig{AwaitRescue: w.keys.AwaitRescue}, l.agents), w)

	var tasks sync.WaitGroup
	defer tasks.Wait()
	for _, run := range []func(context.Context) error{files.Run, link.Run, l.rows.Run, w.watchKeys()} {
		tasks.Go(func() {
			err := run(ctx)
			if ctx.Err() == nil {
				p.fail("follow the master", errors.Join(errors.New("a task ended early"), err))
			}
		})
	}
}

// dialMaster connects to the master of the highest term, which may be deposed.
func (p *process) dialMaster(ctx context.Context, _ string) (net.Conn, error) {
	var newest *master
	for _, m := range p.sim.masters() {
		if newest == nil || m.lease.Term() > newest.lease.Term() {
			newest = m
		}
	}
	if newest == nil {
		return nil, errors.New("there is no master")
	}
	p.dialled.Store(newest)
	return p.port.dialHost(ctx, newest.host, protocolCluster)
}
