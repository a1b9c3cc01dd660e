package agentadmin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/agents/groups"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/spelling"
)

// Group is one row of "testudo groups list".
type Group struct {
	Name   string `json:"name"`
	Agents *int   `json:"agents"` // nil if the agent database is unavailable
	Files  *int   `json:"files"`  // excluding merged.mg; nil if they weren't counted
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
	err = a.editGroup(ctx, name, groups.Create)
	return filepath.Join(a.node.Where, layout.SharedDir, name), err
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
		err = a.editGroup(ctx, name, groups.Remove)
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

// editGroup changes a group's directory, and tells a running master's history that a command did.
func (a *Admin) editGroup(ctx context.Context, name string, edit func(root confine.Dir, name string) error) error {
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
	done(layout.SharedDir + "/" + name)
	return nil
}
