package reconcile

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

const defaultGroup = agent.DefaultGroup

// stability tracks how long a set of names has been unchanged.
type stability struct {
	names map[string]bool
	since time.Time
}

// observe records the current names and returns how long they have been unchanged.
func (s *stability) observe(names []string, now time.Time) time.Duration {
	if s.since.IsZero() || !s.equals(names) {
		s.names, s.since = make(map[string]bool, len(names)), now
		for _, name := range names {
			s.names[name] = true
		}
	}
	return now.Sub(s.since)
}

func (s *stability) equals(names []string) bool {
	return len(names) == len(s.names) && !slices.ContainsFunc(names, func(name string) bool { return !s.names[name] })
}

// directoriesChanged reports whether the group directories have changed since the last
// comparison.
func (r *Reconciler) directoriesChanged() bool {
	names, err := groups.List(r.cfg.Home)
	return err != nil || !r.groupDirs.equals(names)
}

// followGroups updates the rows of the few groups whose directories Config.Changes names. It returns
// false if a full comparison is needed.
func (r *Reconciler) followGroups(ctx context.Context, result *Result) bool {
	changed, all := r.cfg.Changes.Children(layout.SharedDir)
	names, known := changed[0], r.groupDirs.names
	maps.DeleteFunc(names, func(name string, _ bool) bool { return groups.Exists(r.cfg.Home, name) == known[name] })
	if all || !r.groupsDone || r.groupsHeld || len(names) > manyGroups || names[defaultGroup] || !known[defaultGroup] {
		return false
	}
	for name := range names {
		update, count := r.cfg.Groups.InsertGroup, &result.GroupsAdded
		if known[name] {
			update, count = r.cfg.Groups.DeleteGroup, &result.GroupsRemoved
		}
		hasRow, err := r.cfg.Groups.HasGroup(ctx, name)
		if err == nil && hasRow == known[name] { // otherwise the API has already changed the row
			if err = update(ctx, name); err == nil {
				*count++
			}
		}
		if err != nil {
			return false // the full comparison tries again, and reports the error
		}
		if known[name] = !known[name]; !known[name] {
			delete(known, name)
		}
		r.groupDirs.since = time.Now()
	}
	return true
}

// reconcileGroups compares the directories of etc/shared with the group table.
func (r *Reconciler) reconcileGroups(ctx context.Context, result *Result) error {
	directories, err := groups.List(r.cfg.Home)
	if err != nil {
		return err
	}
	rows, err := r.cfg.Groups.GroupNames(ctx)
	if err != nil {
		return fmt.Errorf("read groups of the database: %w", err)
	}
	missing, extra := difference(directories, rows), difference(rows, directories)
	extra = slices.DeleteFunc(extra, func(name string) bool { return name == defaultGroup })
	if r.groupsHeld = r.holdGroups(directories, extra, len(rows)); r.groupsHeld {
		extra = nil
	}
	var errs []error
	do := func(what, name string, f func(context.Context, string) error, count *int) {
		if err := f(ctx, name); err != nil {
			errs = append(errs, fmt.Errorf("%s group %s: %w", what, name, err))
			return
		}
		*count++
	}
	if i := slices.Index(missing, defaultGroup); i >= 0 { // it comes last, so that the groups of a rebuilt database don't count as new
		missing = append(slices.Delete(missing, i, i+1), defaultGroup)
	}
	for _, name := range missing {
		do("insert", name, r.cfg.Groups.InsertGroup, &result.GroupsAdded)
	}
	for _, name := range extra {
		do("delete", name, r.cfg.Groups.DeleteGroup, &result.GroupsRemoved)
	}
	return errors.Join(errs...)
}

// difference returns the elements of a that aren't in b.
func difference(a, b []string) (only []string) {
	in := make(map[string]bool, len(b))
	for _, name := range b {
		in[name] = true
	}
	for _, name := range a {
		if !in[name] {
			only = append(only, name)
		}
	}
	return only
}
