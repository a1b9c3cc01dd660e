// Package destinationadmin adds, edits, lists, tests and removes destinations of alerts for commands. It
// asks the master, and uses the files of a stopped node.
package destinationadmin

import (
	"context"
	"encoding/json"

	"testudo/internal/api/functions/destinationapi"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/delivery"
	"testudo/internal/ops/settingsadmin"
)

// Add adds a destination, unless it is there already.
func Add(ctx context.Context, node ctl.Target, spec destinationapi.Spec) (*destinationapi.Change, error) {
	return change(ctx, node, "addDestination", spec, func(d *confedit.Draft) (string, error) { return destinationapi.Add(d, spec) })
}

// Edit changes a destination, which keeps its queue.
func Edit(ctx context.Context, node ctl.Target, u destinationapi.Update) (*destinationapi.Change, error) {
	return change(ctx, node, "editDestination", u, func(d *confedit.Draft) (string, error) { return destinationapi.Edit(d, u) })
}

// Remove removes a destination.
func Remove(ctx context.Context, node ctl.Target, r destinationapi.Removal) (*destinationapi.Change, error) {
	var queues *destinationapi.Queues
	done, err := change(ctx, node, "removeDestination", r, func(d *confedit.Draft) (string, error) {
		queues = queuesInFiles(ctx, node.Where, r.Name)
		return r.Apply(d, queues)
	})
	if err == nil && queues != nil {
		done.Discarded = queues
	}
	return done, err
}

// change calls an operation of the master with the members of request as its arguments, or makes the same
// edit in the node's own files.
func change(
	ctx context.Context, node ctl.Target, operation string, request any, edit func(*confedit.Draft) (name string, _ error),
) (*destinationapi.Change, error) {
	usesFiles, err := settingsadmin.UsesFiles(ctx, node)
	if err != nil {
		return nil, err
	}
	if !usesFiles {
		return call(ctx, node, operation, request)
	}
	var name string
	outcome, err := settingsadmin.EditFiles(ctx, node, func(d *confedit.Draft) (err error) {
		name, err = edit(d)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &destinationapi.Change{Name: name, Outcome: *outcome}, nil
}

func call(ctx context.Context, node ctl.Target, operation string, request any) (*destinationapi.Change, error) {
	text, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	var args ctl.Args
	if err := json.Unmarshal(text, &args); err != nil {
		return nil, err
	}
	done, err := ctl.Data[destinationapi.Change](node.Call(ctx, operation, args))
	return done, node.Advise(err)
}

// List returns the destinations of all nodes, or those in the files of a stopped node.
func List(ctx context.Context, node ctl.Target) (*destinationapi.List, error) {
	way, err := node.Way(ctx, ctl.ToAsk)
	if err != nil {
		return nil, err
	}
	if way != ctl.ByFiles {
		list, err := ctl.Data[destinationapi.List](node.Call(ctx, "listDestinations", ctl.Args{}))
		return list, node.Advise(err)
	}
	cfg, err := readFiles(node.Where)
	if err != nil {
		return nil, err
	}
	list := destinationapi.ListOf(cfg)
	list.Problems = append(list.Problems, "The node isn't running, so this shows only its files, without states and tests.")
	return list, nil
}

func readFiles(dir string) (*config.Config, error) {
	cfg, problems := home.ReadConfig(dir, "")
	return cfg, config.Error(problems)
}

// Test lets one node, or with "" each node, send a sample. For a stopped node, the process becomes that
// node's user for good, and sends the sample itself.
func Test(ctx context.Context, node ctl.Target, name, sender string) (*destinationapi.TestReport, error) {
	way, err := node.Way(ctx, ctl.ToAsk)
	if err != nil {
		return nil, err
	}
	if way == ctl.ByFiles && sender == "" {
		return testFromFiles(ctx, node.Where, name)
	}
	args := ctl.Args{"name": name}
	if sender != "" {
		args["node"] = sender
	}
	report, err := ctl.Data[destinationapi.TestReport](node.Call(ctx, "testDestination", args))
	return report, node.Advise(err)
}

func testFromFiles(ctx context.Context, dir, name string) (*destinationapi.TestReport, error) {
	cfg, err := readFiles(dir)
	if err != nil {
		return nil, err
	}
	d, err := destinationapi.Find(destinationapi.ListOf(cfg).Items, name)
	if err != nil {
		return nil, err
	}
	s, err := delivery.Open(ctx, dir, false)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	sent, err := s.SendSample(ctx, d.ID, destinationapi.SampleLevel)
	if err != nil {
		return nil, err
	}
	t := sent.Destinations[0] // SendSample fails without one
	return &destinationapi.TestReport{
		Name:   d.Name,
		OK:     t.OK,
		Trials: []destinationapi.Trial{{Node: cfg.Cluster.NodeName, OK: t.OK, Detail: t.Answer + t.Error}},
		Note:   "The node isn't running, so this command has sent the sample, and the test isn't remembered.",
	}, nil
}
