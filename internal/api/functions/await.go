package functions

import (
	"context"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/errcode"
)

// Module and name of the API function that waits until changed files have reached all
// nodes. Only a Testudo master has this function.
const (
	AwaitModule = "testudo.files"
	AwaitName   = "await"
)

// maxAwait is the longest that the await function waits. It allows for a Wazuh 4.7.5
// worker, which syncs every nine seconds and needs two rounds: one to fetch a change, and
// one to confirm it.
const maxAwait = 30 * time.Second

// Files is the master's view of the workers' files.
type Files interface {
	Await(ctx context.Context, paths []string) []filesync.Arrival
	// Absent returns the workers that belong to the cluster but aren't connected.
	Absent() []string
}

// Values of Arrival.Status.
const (
	Synchronised = "synchronised"
	Pending      = "pending"
	Disconnected = "disconnected"
)

// Arrival tells whether a change has reached a node. The await function returns one Arrival
// for each node, the master first.
type Arrival struct {
	Name   string `json:"name"` // result.UnknownNode if the user may not read the node
	Status string `json:"status"`
	Reason string `json:"reason,omitempty"`
}

type awaitArgs struct {
	Paths []string `json:"paths" required:"true"` // files or directories, relative to the home
}

func (f *clusterFunctions) await(ctx context.Context, c *dapi.Call, a awaitArgs) (result.Result, error) {
	if f.d.Files == nil {
		return nil, errcode.New(errcode.Unspecified, "only the master knows the files of all nodes")
	}
	ctx, cancel := context.WithTimeout(ctx, maxAwait)
	defer cancel()
	nodes, listed := []Arrival{{Name: c.Node, Status: Synchronised}}, map[string]bool{}
	for _, w := range f.d.Files.Await(ctx, a.Paths) {
		node := Arrival{Name: w.Worker, Status: Synchronised, Reason: w.Pending}
		if w.Pending != "" {
			node.Status = Pending
		}
		nodes, listed[w.Worker] = append(nodes, node), true
	}
	for _, name := range f.d.Files.Absent() {
		if !listed[name] {
			nodes = append(nodes, Arrival{Name: name, Status: Disconnected, Reason: "the worker gets the change when it connects"})
		}
	}
	r := &result.Affected{}
	for _, node := range nodes {
		if !c.Permissions.Allows(readsCluster, nodeID+":"+node.Name) {
			node = Arrival{Name: result.UnknownNode, Status: node.Status}
		}
		if err := r.Add(node); err != nil {
			return nil, err
		}
	}
	return r, nil
}
