// Package settingsadmin reads and changes settings for commands. It asks the master where it can. It edits
// the files itself on a stopped node, for a node's own values, and for settings that name a file or program,
// which the API refuses.
package settingsadmin

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/api/functions/settingsapi"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/confedit"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// Get returns the settings with the given keys or sections, or all of them: from the files of a home, or
// with a URL from the master.
func Get(ctx context.Context, node ctl.Target, names []string) (*settingsapi.Settings, error) {
	if node.IsRemote() {
		args := ctl.Args{}
		if len(names) > 0 {
			args["keys"] = names
		}
		all, err := ctl.Data[settingsapi.Settings](node.Call(ctx, "getSettings", args))
		return all, node.Advise(err)
	}
	d, problems, err := settings.ReadHome(node.Where)
	if err != nil {
		return nil, err
	}
	keys, err := settingsapi.Select(d, names)
	if err != nil {
		return nil, err
	}
	return &settingsapi.Settings{Items: settingsapi.Describe(d, keys, ""), Problems: problems}, nil
}

// Set makes changes together.
func Set(ctx context.Context, node ctl.Target, changes []settingsapi.KeyChange) (*settingsapi.Outcome, error) {
	if node.IsRemote() {
		return askMaster(ctx, node, changes)
	}
	h, err := inspect(ctx, node)
	if err != nil {
		return nil, err
	}
	own, paths, err := classify(changes)
	if err != nil {
		return nil, err
	}
	edit := func(d *confedit.Draft) error { return settingsapi.Apply(d, changes, "") }
	areAllOwn := len(own) == len(changes)
	isRunningMaster := h.isMaster && h.isRunning
	switch {
	case h.ownsFiles(), areAllOwn && !isRunningMaster:
		return EditFiles(ctx, node, edit)
	case !h.isRunning:
		return nil, h.errStopped()
	case !h.isMaster && len(own) > 0:
		return nil, fmt.Errorf("%s is this node's own, and the other keys are the master's; change them one after the other", own[0])
	case !h.isMaster && len(paths) > 0:
		return nil, fmt.Errorf("%s names a file or program, so only a command on the master's machine can set it", paths[0])
	case len(paths) > 0:
		return setPaths(ctx, node, changes)
	}
	return askMaster(ctx, node, changes)
}

// classify returns the keys that are a node's own, and those that get a path.
func classify(changes []settingsapi.KeyChange) (own, paths []string, _ error) {
	for _, change := range changes {
		k, err := confedit.Lookup(change.Key)
		if err != nil {
			return nil, nil, err
		}
		if k.IsOwn {
			own = append(own, k.Path)
		}
		if k.IsPath && !change.Unset {
			paths = append(paths, k.Path)
		}
	}
	return own, paths, nil
}

func askMaster(ctx context.Context, node ctl.Target, changes []settingsapi.KeyChange) (*settingsapi.Outcome, error) {
	outcome, err := ctl.Data[settingsapi.Outcome](node.Call(ctx, "updateSettings", ctl.Args{"changes": changes}))
	return outcome, node.Advise(err)
}

// setPaths edits the files of a running master. It then sends the same changes, which the master finds
// made, to learn where they are in force.
func setPaths(ctx context.Context, node ctl.Target, changes []settingsapi.KeyChange) (*settingsapi.Outcome, error) {
	edited, err := write(ctx, node, func(d *confedit.Draft) error { return settingsapi.Apply(d, changes, "") })
	if err != nil {
		return nil, err
	}
	const noVersion = "none" // so that the master refuses to overwrite a change that came in between
	for i := range changes {
		changes[i].Version = noVersion
	}
	confirmed, err := askMaster(ctx, node, changes)
	if err != nil {
		return nil, fmt.Errorf("the files have the change, but the master hasn't confirmed it; see 'testudo doctor': %w", err)
	}
	outcome := settingsapi.NewOutcome(edited)
	outcome.Nodes = confirmed.Nodes
	return outcome, nil
}

// UsesFiles reports whether a command must change shared settings with EditFiles, instead of asking the
// master. It fails if neither would work.
func UsesFiles(ctx context.Context, node ctl.Target) (bool, error) {
	if node.IsRemote() {
		return false, nil
	}
	h, err := inspect(ctx, node)
	if err != nil {
		return false, err
	}
	if !h.ownsFiles() && !h.isRunning {
		return false, h.errStopped()
	}
	return h.ownsFiles(), nil
}

// EditFiles changes the files of a home with the command's own rights, and makes a running node read them.
func EditFiles(ctx context.Context, node ctl.Target, edit func(*confedit.Draft) error) (*settingsapi.Outcome, error) {
	edited, err := write(ctx, node, edit)
	if err != nil {
		return nil, err
	}
	cfg, _ := config.Load(config.LoadOptions{Home: node.Where}) // write has checked it
	state := settingsapi.NodeState{Node: cfg.Cluster.NodeName, State: settingsapi.Pending, Detail: "it is stopped, and takes the settings when it starts"}
	if !errcode.Has(node.Running(ctx), errcode.NotRunning) {
		if running, err := localnode.Reread(ctx, node.Where); err != nil {
			state.State, state.Detail = settingsapi.Unknown, err.Error()
		} else {
			running.Node = state.Node
			state = settingsapi.StateOf(running, edited.Settings, true)
		}
	}
	outcome := settingsapi.NewOutcome(edited)
	outcome.Nodes = append(outcome.Nodes, state)
	return outcome, nil
}

func write(ctx context.Context, node ctl.Target, edit func(*confedit.Draft) error) (settings.Edited, error) {
	done := node.Writing(ctx)
	edited, err := settings.EditHome(node.Where, edit)
	done(edited.Files...)
	if err != nil {
		return edited, node.Advise(settingsapi.Refusal(err))
	}
	return edited, nil
}

// home describes the node that a local command works on.
type home struct {
	dir       string
	isMaster  bool // false for a stopped member of an election
	isRunning bool
	follows   bool
}

func inspect(ctx context.Context, node ctl.Target) (home, error) {
	cfg, _ := config.Load(config.LoadOptions{Home: node.Where}) // the change may mend the files
	role, _, err := ctl.FindRole(ctx, cfg)
	if err != nil && !errors.Is(err, ctl.ErrStoppedMember) {
		return home{}, node.Advise(err)
	}
	isStopped := errcode.Has(node.Running(ctx), errcode.NotRunning)
	return home{dir: node.Where, isMaster: role == config.Master, isRunning: !isStopped, follows: cfg.Follows()}, nil
}

// ownsFiles reports whether no running master decides about the home's files, now or later.
func (h home) ownsFiles() bool {
	if h.isMaster {
		return !h.isRunning
	}
	return !h.follows
}

func (h home) errStopped() error {
	return fmt.Errorf("the node in %s isn't running, and would take the master's settings when it starts; "+
		"start it, or run this on the master", h.dir)
}
