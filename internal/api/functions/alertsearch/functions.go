package alertsearch

import (
	"context"
	"time"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Names of the functions of the distributed API. Only Testudo nodes have them.
const (
	module         = "testudo.alerts"
	findFunction   = "find"
	followFunction = "follow"
	alertFunction  = "get_alert"
	nodesFunction  = "get_nodes"

	agentRead = "agent:read"
)

// Node is a member of the cluster, as the master knows it.
type Node struct {
	Name      string `json:"name"`
	Connected bool   `json:"connected"`
	Testudo   bool   `json:"testudo"` // false for a Wazuh node

	NeedsAllNames bool `json:"-"` // it runs Testudo 0.4, which lacks FeatureOtherNodes
}

type requestArgs[T any] struct {
	Request T `json:"request" required:"true"`
}

type alertArgs struct {
	Position place `json:"position" required:"true"`
}

// answer wraps the result of each of this package's API functions.
type answer[T any] struct {
	Data T `json:"data"`
}

// roster is the result of nodesFunction.
type roster struct {
	Nodes []Node `json:"data"`
	Coverage

	Bucket *bucketRoster `json:"bucket,omitempty"`

	asked time.Time // when this node asked the master for it; zero if the master didn't list the nodes
}

// Functions exposes a Store to the cluster's nodes through the distributed API.
type Functions struct {
	Store *Store
	Nodes func() []Node // returns the master and all its known workers; nil on a worker

	Coverage func(context.Context) Coverage // may be nil
	Saved    func(context.Context) *Saved   // may be nil
}

// Functions returns the functions to register with the distributed API.
func (f Functions) Functions() []dapi.Function {
	needs := []dapi.Permission{{Action: agentRead, Resource: "agent:id"}}
	return []dapi.Function{
		dapi.Typed(dapi.Function{Module: module, Name: findFunction, Type: dapi.DistributedMaster, Needs: needs}, f.find),
		dapi.Typed(dapi.Function{Module: module, Name: followFunction, Type: dapi.DistributedMaster, Needs: needs}, f.follow),
		dapi.Typed(dapi.Function{Module: module, Name: alertFunction, Type: dapi.DistributedMaster, Needs: needs}, f.alert),
		dapi.Typed(dapi.Function{Module: module, Name: nodesFunction, Type: dapi.LocalMaster}, f.nodes),
	}
}

func invalid(function string, err error) error {
	return &dapi.ArgumentError{Function: module + "." + function, Reason: err.Error()}
}

func (f Functions) find(ctx context.Context, c *dapi.Call, args requestArgs[request]) (result.Result, error) {
	if err := args.Request.validate(); err != nil {
		return nil, invalid(findFunction, err)
	}
	r, err := f.Store.find(ctx, c.User, c.Permissions, args.Request)
	if err != nil {
		return nil, err
	}
	r.Withholds = true
	r.KnowsRemoved = true
	r.KnowsAccounts = true
	r.KnowsArchiveGaps = true
	r.Problems = append(r.Problems, f.Store.archiveProblems(&args.Request)...)
	r.Problems = append(r.Problems, args.Request.accountProblems(args.Request.KnowsAccounts, askerLacksAccounts)...)
	r.Uptime = time.Since(f.Store.started)
	if args.Request.HasBucket {
		r.Disk = bucketout.DiskOf(f.Store.cfg.Home)
	}
	return result.NewPlain(answer[*reply]{r})
}

func (f Functions) follow(ctx context.Context, c *dapi.Call, args requestArgs[followRequest]) (result.Result, error) {
	if err := args.Request.Validate(); err != nil {
		return nil, invalid(followFunction, err)
	}
	r, err := f.Store.follow(ctx, c.Permissions, &args.Request)
	if err != nil {
		return nil, err
	}
	r.Withholds = true
	r.KnowsAccounts = true
	r.Problems = append(r.Problems, args.Request.accountProblems(args.Request.KnowsAccounts, askerLacksAccounts)...)
	return result.NewPlain(answer[*followReply]{r})
}

func (f Functions) alert(ctx context.Context, c *dapi.Call, args alertArgs) (result.Result, error) {
	a, err := f.Store.alert(ctx, c.Permissions, args.Position)
	if err != nil {
		return nil, err
	}
	return result.NewPlain(answer[*Alert]{a})
}

func (f Functions) nodes(ctx context.Context, _ *dapi.Call, _ struct{}) (result.Result, error) {
	if f.Nodes == nil {
		return nil, errcode.New(errcode.Unspecified, "only the master knows the nodes")
	}
	r := roster{Nodes: f.Nodes()}
	if f.Coverage != nil {
		r.Coverage = f.Coverage(ctx)
	}
	r.Bucket = f.Store.cfg.Bucket.roster(r.Nodes)
	if f.Saved != nil && r.Bucket != nil {
		r.Bucket.Saved = f.Saved(ctx)
	}
	return result.NewPlain(r)
}
