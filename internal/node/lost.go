package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/cluster/filestate"
	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/platform/logging"
)

// trackLostNodes passes the workers known from before this start to the master, which
// reports them as absent until they connect.
func (n *Node) trackLostNodes(ctx context.Context, master *member.Master) {
	stored, err := n.storedNodes(ctx)
	if err != nil {
		n.log.Warn("Can't read the list of known workers; those that stay away won't be reported.", "error", err)
	}
	var workers []member.Departure
	for _, s := range stored {
		if s.Role == string(config.Worker) && s.Node != n.cfg.Cluster.NodeName {
			lastSeen := slices.MaxFunc([]time.Time{s.ConnectedSince, s.LastCheck, s.LastSync}, time.Time.Compare)
			workers = append(workers, member.Departure{Name: s.Node, Version: s.Version, Address: s.Address, Connected: s.ConnectedSince, Ended: lastSeen})
			s.InStepSince = time.Time{} // still set if the master was killed
			n.states.SetNode(s)
		}
	}
	master.Expect(workers)
}

// forgetOtherNodes deletes the file states that a worker has kept from its time as
// master or under another name. Nothing would ever update them.
func (n *Node) forgetOtherNodes(ctx context.Context) {
	stored, _ := n.storedNodes(ctx) // the next start tries again
	for _, s := range stored {
		if s.Node != n.cfg.Cluster.NodeName {
			n.states.Forget(s.Node)
		}
	}
}

// storedNodes returns the nodes that have file states.
func (n *Node) storedNodes(ctx context.Context) ([]filestate.NodeState, error) {
	nodes, err := filestate.Nodes(ctx, filepath.Join(n.cfg.Home, stateFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return nodes, err
}

// forgetNode removes a node that isn't connected from the master's memory, from the
// file states and from queue/cluster.
func (n *Node) forgetNode(ctx context.Context, master *member.Master, files *integrity.Master, name string) (why.Outcome, error) {
	stored, err := n.storedNodes(ctx)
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
		if member.CheckName(name) == nil { // the name of a refused node may be any text, so it isn't safe as a path
			if err := n.home.RemoveAll(path.Join(home.QueueDir, name)); err != nil {
				return err
			}
		}
		files.Forget(name)
		n.states.Forget(name)
		return nil
	})
	if err == nil {
		err = n.states.Flush(ctx)
	}
	switch {
	case errors.Is(err, member.ErrConnected):
		return why.StillConnected, nil
	case errors.Is(err, errUnknownNode):
		return why.NoSuchNode, nil
	case err != nil:
		return "", fmt.Errorf("forget node: %w", err)
	}
	n.log.Info("Forgot node " + logging.Quote(name) + " at an operator's request.")
	return why.Forgotten, nil
}

var errUnknownNode = errors.New("unknown node")
