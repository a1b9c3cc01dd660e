package reconcile

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/groups"
	"testudo/internal/installation/agent"
)

const (
	defaultGroup = agent.DefaultGroup
)

// stability tracks how long a list of names has been unchanged.
type stability struct {
	digest [sha256.Size]byte
	since  time.Time
}

// observe records the current list and returns how long it has been unchanged.
func (s *stability) observe(names []string, now time.Time) time.Duration {
	if digest := digestOf(names); s.since.IsZero() || s.digest != digest {
		s.digest, s.since = digest, now
	}
	return now.Sub(s.since)
}

func digestOf(names []string) [sha256.Size]byte { return sha256.Sum256(fmt.Append(nil, names)) }

// directoriesChanged reports whether the group directories have changed since the last
// comparison.
func (r *Reconciler) directoriesChanged() bool {
	names, err := groups.List(r.cfg.Home)
	return err != nil || r.groupDirs.digest != digestOf(names)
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
	if r.holdGroups(directories, extra, len(rows)) {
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
