// Package roster remembers the nodes of a cluster across restarts and changes of the master, so
// that a master can report workers that don't reconnect. A worker stays on the roster until an
// operator removes it, or it leaves as an ephemeral worker.
package roster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"path"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// Roster is the list of nodes in one node's database of file states.
type Roster struct {
	Self   string // this node's name
	Dir    string // the path of Home
	Home   confine.Dir
	States *filestate.Store
	Log    *slog.Logger
}

// Sources names the nodes that belong to the cluster, apart from the stored ones.
type Sources struct {
	Members    func() []replica.Member // the current members of the election
	Registered []string                // the nodes that earlier masters have admitted, and none has forgotten
	// IsFormer reports whether a node is gone for good. The roster may still list it after a restore, or
	// after a crash during its removal.
	IsFormer func(name string) bool
}

// Expect tells a new master which nodes to expect, and returns the value of fanout.Cluster.Expected.
// Call it before the master serves.
func (r Roster) Expect(ctx context.Context, master *member.Master, from Sources) (expected func() []string) {
	master.Expect(r.earlierWorkers(ctx, from))
	return func() []string {
		names := master.Known()
		for _, m := range from.Members() { // a later member may never have been this master's worker
			if !m.Witness {
				names = append(names, m.Name)
			}
		}
		return names
	}
}

// earlierWorkers returns the stored workers, after it has added those of the other sources. The master
// reports them as absent until they connect.
func (r Roster) earlierWorkers(ctx context.Context, from Sources) []member.Departure {
	stored, err := r.Nodes(ctx)
	if err != nil {
		r.Log.Warn("Can't read the list of known workers; workers that don't reconnect won't be reported.", "error", err)
	}
	stored = slices.DeleteFunc(stored, func(s filestate.NodeState) bool {
		isFormer := s.Node != r.Self && from.IsFormer(s.Node)
		if isFormer {
			r.States.Forget(s.Node)
		}
		return isFormer
	})
	add := func(name, address string) {
		isThisWorker := func(s filestate.NodeState) bool { return s.Node == name && s.Role == string(config.Worker) }
		if !slices.ContainsFunc(stored, isThisWorker) {
			stored = append(stored, filestate.NodeState{Node: name, Role: string(config.Worker), Address: address})
		}
	}
	for _, m := range from.Members() { // among them is the previous master
		if !m.Witness {
			host, _, _ := net.SplitHostPort(m.Address) // a member's address has a port
			add(m.Name, host)
		}
	}
	for _, name := range from.Registered {
		add(name, "")
	}
	var workers []member.Departure
	for _, s := range stored {
		if s.Role == string(config.Worker) && s.Node != r.Self {
			lastSeen := slices.MaxFunc([]time.Time{s.ConnectedSince, s.LastCheck, s.LastSync}, time.Time.Compare)
			workers = append(workers, member.Departure{Name: s.Node, Version: s.Version, Address: s.Address, Connected: s.ConnectedSince, Ended: lastSeen})
			s.InStepSince = time.Time{} // an absent worker isn't in sync; a killed master leaves the time set
			r.States.SetNode(s)
		}
	}
	return workers
}

// ForgetOthers deletes a worker's stored file states and directories of all other nodes. They are
// left over from a time when this node was the master or had another name, and nothing
// would ever update them.
func (r Roster) ForgetOthers(ctx context.Context) {
	_ = r.States.Flush(ctx)   // write the states that the previous role has left in memory
	stored, _ := r.Nodes(ctx) // ignore both errors: the next start tries again
	for _, s := range stored {
		if s.Node != r.Self {
			r.States.Forget(s.Node)
			_ = r.removeDir(s.Node) // the next start empties queue/cluster
		}
	}
}

// removeDir deletes a node's directory in queue/cluster.
func (r Roster) removeDir(name string) error {
	isSafePath := member.CheckName(name) == nil // a rejected node's name may be any text
	if !isSafePath {
		return nil
	}
	return r.Home.RemoveAll(path.Join(layout.ClusterDir, name))
}

// Nodes returns the nodes recorded in the file state database.
func (r Roster) Nodes(ctx context.Context) ([]filestate.NodeState, error) {
	nodes, err := filestate.Nodes(ctx, filepath.Join(r.Dir, layout.ClusterDB))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return nodes, err
}

// Forget removes all records of a disconnected node: from the master's memory, from
// the file state database and from the directory queue/cluster.
func (r Roster) Forget(ctx context.Context, master *member.Master, files *filesync.Master, name string) (health.Outcome, error) {
	stored, err := r.Nodes(ctx)
	if err != nil {
		return "", err
	}
	_, departed := master.Departed(name)
	_, refused := master.Refused(name)
	known := departed || refused || slices.ContainsFunc(stored, func(s filestate.NodeState) bool { return s.Node == name })
	err = master.Forget(name, func() error {
		if !known {
			return errUnknownNode
		}
		if err := r.removeDir(name); err != nil {
			return err
		}
		files.Forget(name)
		r.States.Forget(name)
		return nil
	})
	if err == nil {
		err = r.States.Flush(ctx)
	}
	switch {
	case errors.Is(err, member.ErrConnected):
		return health.StillConnected, nil
	case errors.Is(err, errUnknownNode):
		return health.NoSuchNode, nil
	case err != nil:
		return "", fmt.Errorf("forget node: %w", err)
	}
	return health.Forgotten, nil
}

var errUnknownNode = errors.New("unknown node")
