// Package functions builds the table of all functions that a node offers through the
// distributed API (docs/internals/functions.md). It implements the functions about the
// cluster; other packages contribute theirs as a Part.
package functions

import (
	"context"
	"encoding/json"

	"testudo/internal/api/call/dapi"
	"testudo/internal/cluster/exchange/nodeinfo"
)

// Nodes provides information about the cluster's nodes. It is implemented by
// nodeinfo.Master and nodeinfo.Worker. All byte slices are JSON
// (docs/internals/local-socket.md#commands-about-nodes), and errors are *errcode.Error.
type Nodes interface {
	Names(ctx context.Context) ([]string, error)
	List(ctx context.Context, filter nodeinfo.NodeFilter) (items []json.RawMessage, total int, err error)
	GetHealth(ctx context.Context, filter []byte) ([]byte, error)
	GetHash(ctx context.Context) ([]byte, error)
}

// Part contributes functions to the table.
type Part interface {
	Functions() []dapi.Function
}

// Deps holds the dependencies of the functions.
type Deps struct {
	Cluster string                 // name of the cluster
	Role    string                 // this node's role: "master" or "worker"
	Enabled bool                   // the cluster is configured and not disabled
	Config  func() ([]byte, error) // returns the <cluster> section as JSON
	Nodes   Nodes
	Files   Files // nil on a worker

	Parts []Part // further functions, such as those of agentapi and managerapi
}

// Table returns all functions.
func Table(d Deps) []dapi.Function {
	list := (&clusterFunctions{d}).functions()
	for _, part := range d.Parts {
		list = append(list, part.Functions()...)
	}
	return list
}
