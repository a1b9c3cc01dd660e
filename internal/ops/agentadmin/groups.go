package agentadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/groups"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/globaldb"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/spelling"
)

// Group is one row of "testudo groups list".
type Group struct {
	Name   string `json:"name"`
	Agents *int   `json:"agents"` // nil if the agent database is unavailable
	Files  *int   `json:"files"`  // excluding merged.mg; nil if they weren't counted

	Ephemeral string `json:"ephemeral,omitempty"` // a groups.Expiry; empty for an ordinary group
}

// GroupList holds the groups, sorted by name.
type GroupList struct {
	Groups []Group
	Dir    string // the directory that holds them; empty for a remote node
}

// Groups lists the groups, and counts their agents and files.
func (a *Admin) Groups(ctx context.Context) (GroupList, error) { return a.groups.list(ctx) }

// CheckGroups returns an error unless the node has all the named groups.
func (a *Admin) CheckGroups(ctx context.Context, names ...string) error {
	if len(names) == 0 {
		return nil
	}
	known, err := a.groups.names(ctx)
	if err != nil {
		return err
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return a.unknownGroup(ctx, name)
		}
	}
	return nil
}

// SuggestGroup returns a spelling suggestion for the first unknown name, or "".
func (a *Admin) SuggestGroup(ctx context.Context, names ...string) string {
	known, _ := a.groups.names(ctx) // ignore the error: the suggestion is optional
	return spelling.SuggestAmong(known, names...)
}

func (a *Admin) unknownGroup(ctx context.Context, name string) error {
	advice := cmp.Or(a.SuggestGroup(ctx, name), "; 'testudo groups list' shows the groups")
	return fmt.Errorf("there is no group %s%s", name, advice)
}

// AddGroup adds a group. It returns the group's directory if it has created that itself, and "" if
// the master has, which may be another machine.
func (a *Admin) AddGroup(ctx context.Context, name string) (dir string, err error) {
	way, err := a.wayToGroups(ctx)
	if err != nil {
		return "", err
	}
	if way != ctl.ByFiles {
		return "", a.node.Advise(a.node.CreateGroup(ctx, name))
	}
	err = a.editGroup(ctx, name, layout.SharedDir+"/"+name, func(root confine.Dir, name string) error {
		return a.createGroup(ctx, root, name)
	})
	return filepath.Join(a.node.Where, layout.SharedDir, name), err
}

// createGroup creates a group's directory. The master drops the name from the last groups of removed agents,
// which were in an earlier group of that name. While it is stopped, createGroup does that for the commands that search its files.
func (a *Admin) createGroup(ctx context.Context, root confine.Dir, name string) error {
	if err := groups.Create(root, name); err != nil {
		return err
	}
	if errcode.Has(a.node.Running(ctx), errcode.NotRunning) {
		store := ledger.NewTables(ledger.Config{Home: root}).Store(removedagents.State)
		removedagents.Open(ctx, store).ForgetGroup(ctx, name)
	}
	return nil
}

// dropGroupRow deletes a removed group from the node's database. The node would do that
// later, but not if the group is added again first. removal is the error of groups.Remove.
func (a *Admin) dropGroupRow(ctx context.Context, name string, removal error) {
	if removal != nil && !errors.Is(removal, groups.ErrFilesLeft) {
		return
	}
	conn, err := wdb.ConnectHome(ctx, a.node.Where)
	if err == nil {
		defer conn.Close()
		err = conn.Do(ctx, "global delete-group "+name)
	} else {
		err = globaldb.DeleteGroup(ctx, a.node.Where, name)
	}
	if err != nil {
		fmt.Fprintf(a.node.Notes, "The group's agents are unassigned only when the node next runs, so don't add it again before that: %v.\n", err)
	}
}

// SetExpiry makes a group ephemeral, or ordinary if expiry is 0.
func (a *Admin) SetExpiry(ctx context.Context, name string, expiry groups.Expiry) error {
	way, err := a.wayToGroups(ctx)
	if err != nil {
		return err
	}
	switch {
	case way == ctl.ByFiles:
		set := func(root confine.Dir, name string) error { return groups.SetExpiry(root, name, expiry) }
		err = a.editGroup(ctx, name, groups.ExpiryPath(name), set)
	case expiry == 0:
		_, err = a.node.Call(ctx, "unsetGroupEphemeral", ctl.Args{"group_id": name})
	default:
		_, err = a.node.Call(ctx, "setGroupEphemeral", ctl.Args{"group_id": name, "remove_after": expiry.String()})
	}
	if errors.Is(err, groups.ErrNotFound) || errcode.Has(err, errcode.GroupAbsent) {
		return a.unknownGroup(ctx, name)
	}
	return a.node.Advise(err)
}

// RemoveGroup removes a group and its files. It returns how many agents were in the group, or nil
// if that is unknown.
func (a *Admin) RemoveGroup(ctx context.Context, name string) (members *int, err error) {
	way, err := a.wayToGroups(ctx)
	if err != nil {
		return nil, err
	}
	members = a.groups.members(ctx, name)
	if way == ctl.ByFiles {
		err = a.editGroup(ctx, name, layout.SharedDir+"/"+name, groups.Remove)
		a.dropGroupRow(ctx, name, err)
	} else {
		err = a.node.Advise(a.node.RemoveGroup(ctx, name))
	}
	switch {
	case errors.Is(err, groups.ErrNotFound):
		return nil, fmt.Errorf("%w%s", err, a.SuggestGroup(ctx, name))
	case errcode.Has(err, errcode.GroupAbsent):
		return nil, a.unknownGroup(ctx, name)
	case errors.Is(err, groups.ErrFilesLeft): // the group is removed; only some of its files remain
		fmt.Fprintln(a.node.Notes, err)
		return members, nil
	}
	return members, err
}

func (a *Admin) wayToGroups(ctx context.Context) (ctl.Way, error) {
	way, err := a.node.Way(ctx, ctl.ToChange)
	if errors.Is(err, ctl.ErrWorker) {
		err = fmt.Errorf("groups belong to the master, and %s is the home of a worker; %s",
			a.node.Where, ctl.RunOnMaster(ctx, a.node.Where))
	}
	return way, err
}

// editGroup calls edit, and tells a running master's history that a command has changed the path changed.
func (a *Admin) editGroup(ctx context.Context, name, changed string, edit func(root confine.Dir, name string) error) error {
	root, err := home.Open(a.node.Where)
	if err != nil {
		return fmt.Errorf("open the home: %w", err)
	}
	defer root.Close()
	done := a.node.Writing(ctx)
	if err := edit(root, name); err != nil {
		done() // the group's files may hold somebody's edits
		return err
	}
	done(changed)
	return nil
}
