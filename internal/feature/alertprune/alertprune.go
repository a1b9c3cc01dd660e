// Package alertprune carries "testudo alerts prune" to the nodes that hold the files
// (docs/disk.md#free-space-now), and does the same work in the home of a stopped node.
package alertprune

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sort"
	"sync"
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
	Nodes []Result `json:"nodes"`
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
			return Report{[]Result{n.Prune(ctx, r.Order)}}, nil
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
	Own      Node
	Expected func() []string // the nodes that should be connected

	calls fanout.Master
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	return m.calls.Offer(protocol, s, mux, operator.Handle(Command, m.Handle))
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Report, error) {
	workers := m.calls.Workers()
	names := append(m.Expected(), m.Own.Name)
	names = slices.AppendSeq(names, maps.Keys(workers))
	sort.Strings(names)
	names = slices.Compact(names)
	switch {
	case r.Node == "" && r.Consent != nil:
		return Report{}, errors.New("a deletion needs the name of its node")
	case r.Node == "":
	case slices.Contains(names, r.Node):
		names = []string{r.Node}
	default:
		return Report{}, fmt.Errorf("the cluster has no node %s; 'testudo ctl nodes' lists them", logging.Quote(r.Node))
	}

	results := make([]Result, len(names))
	var asking sync.WaitGroup
	for i, name := range names {
		asking.Go(func() {
			if name == m.Own.Name {
				results[i] = m.Own.Prune(ctx, r.Order)
			} else {
				results[i] = ask(ctx, workers[name], r.Order)
			}
			results[i].Node = name
		})
	}
	asking.Wait()
	return Report{results}, nil
}

// ask passes an order to a worker. Its session is nil if it isn't connected.
func ask(ctx context.Context, s *session.Session, o daily.Order) Result {
	switch {
	case s == nil:
		return Result{Failure: "it isn't connected"}
	case !s.PeerHas(protocol.Feature):
		return Result{Failure: "it runs Wazuh or an older Testudo"}
	}
	timeout := Command.Timeout
	if o.Consent == nil {
		timeout = planTime
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	result, err := operator.Call(ctx, fanout.Sender(s, nodeCommand.Name, fanout.MaxState), nodeCommand, o)
	if err != nil {
		return Result{Failure: "it gave no usable answer: " + logging.Quote(err.Error())}
	}
	return result
}
