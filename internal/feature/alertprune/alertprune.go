// Package alertprune carries "testudo alerts prune" to the nodes that hold the files
// (docs/disk.md#free-space-now), and does the same work in the home of a stopped node.
package alertprune

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/logging"
)

// Command lists the old files that nodes would delete, or deletes them on one node.
var Command = operator.Command[Request, Report]{Name: "t_prune", Timeout: 3 * time.Minute, OnWorker: operator.Relayed}

// nodeCommand passes an order from the master to a worker.
var nodeCommand = operator.Command[daily.Order, Result]{Name: "t_prune_own"}

var protocol = fanout.Protocol{Feature: "prune", Command: Command.Name, NodeCommand: nodeCommand.Name}

// planTime is how long the master waits for a worker that only has to list its files.
const planTime = 10 * time.Second

// Request is the argument of Command.
type Request struct {
	daily.Order
	Node string `json:"node,omitempty"` // empty for all nodes; an order with consent needs one
}

// Report is the answer to Command.
type Report struct {
	Nodes   []Result     `json:"nodes"` // also the nodes with a gap, see Result.Failure
	Missing []fanout.Gap `json:"missing_nodes,omitempty"`
}

// Gaps returns the nodes that haven't carried out the order, or only a part of it.
func (r Report) Gaps() []fanout.Gap {
	gaps := r.Missing
	for _, n := range r.Nodes {
		gaps = fanout.WithFailure(gaps, n.Node, n.Failure)
	}
	return gaps
}

// Result is one node's answer to an order.
type Result struct {
	Node string `json:"node"`
	daily.Plan
	Failure string `json:"failure,omitempty"`
}

// Node carries out orders on this node's files.
type Node struct {
	Name   string
	Keeper func() *daily.Keeper
}

// Prune carries out an order.
func (n Node) Prune(ctx context.Context, o daily.Order) Result {
	plan, err := n.Keeper().Prune(ctx, o)
	result := Result{Node: n.Name, Plan: plan}
	if err != nil {
		result.Failure = err.Error()
	}
	return result
}

// Handler answers a Command that names this node, so that it works without a master. It passes
// other requests to next.
func (n Node) Handler(next operator.Handler) operator.Handler {
	return operator.Handle(Command, func(ctx context.Context, r Request) (Report, error) {
		if r.Node == n.Name {
			return Report{Nodes: []Result{n.Prune(ctx, r.Order)}}, nil
		}
		return operator.Call(ctx, next, Command, r)
	})
}

// Offer implements member.Exchange, for a worker.
func (n Node) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(protocol.Feature)
	prune := func(ctx context.Context, o daily.Order) (Result, error) { return n.Prune(ctx, o), nil }
	fanout.HandleSlow(mux, nodeCommand.Name, fanout.MaxRequest, operator.Handle(nodeCommand, prune))
	return nil
}

// Master is the master's end of the exchange.
type Master struct {
	Own     Node
	Cluster *fanout.Cluster
}

// Offer implements member.Exchange.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	protocol.Serve(mux, operator.Handle(Command, m.Handle))
	return nil
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Report, error) {
	switch {
	case r.Node == "" && r.Consent != nil:
		return Report{}, errors.New("a deletion needs the name of its node")
	case r.Node != "" && !slices.Contains(m.Cluster.Names(), r.Node):
		return Report{}, fmt.Errorf("the cluster has no node %s; 'testudo ctl nodes' lists them", logging.Quote(r.Node))
	}
	timeout := Command.Timeout
	if r.Consent == nil {
		timeout = planTime
	}
	results, gaps := fanout.Ask(ctx, m.Cluster, fanout.Question[Result]{
		Feature: protocol.Feature,
		Timeout: timeout,
		Only:    fanout.Named(r.Node),
		Own:     func(ctx context.Context) (Result, error) { return m.Own.Prune(ctx, r.Order), nil },
		Worker: func(ctx context.Context, s *session.Session) (Result, error) {
			result, err := fanout.Call(ctx, s, nodeCommand, r.Order, fanout.MaxState)
			result.Node = s.Name()
			return result, err
		},
	})
	for _, gap := range gaps {
		results[gap.Node] = Result{Node: gap.Node, Failure: gap.Detail}
	}
	return Report{Nodes: fanout.InOrder(m.Cluster, results), Missing: gaps}, nil
}
