package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
)

// identity distinguishes an agent from an earlier one with the same id.
type identity struct {
	id   agent.ID
	name string
}

// fingerprint is an order-independent checksum of agents' ids, names and keys.
type fingerprint struct {
	valid bool
	count int
	sum   uint64
}

func (r *Reconciler) addToFingerprint(s *fingerprint, id agent.ID, name string, key agentdb.KeyHash) {
	s.count++
	s.sum += maphash.Comparable(r.seed, agentRow{id: id, name: name, key: key})
}

// mismatches tracks agents that are in client.keys but not in the database, or the
// reverse. It maps each agent's id to the time when that was first noticed.
type mismatches map[agent.ID]time.Time

// due replaces the tracked agents with ids, and returns those that have been mismatched
// for at least the duration grace. An agent that was already tracked keeps its recorded
// time.
func (a *mismatches) due(now time.Time, grace time.Duration, ids []agent.ID) (due []agent.ID) {
	next := make(mismatches, len(ids))
	for _, id := range ids {
		since, known := (*a)[id]
		if !known {
			since = now
		}
		next[id] = since
		if now.Sub(since) >= grace {
			due = append(due, id)
		}
	}
	*a = next
	return due
}

// reconcileAgents compares client.keys with the agents in the database, and updates the
// database to match.
func (r *Reconciler) reconcileAgents(ctx context.Context, result *Result) error {
	if quiet, err := r.nothingNew(ctx); quiet || err != nil {
		return err
	}
	known, err := r.readRows(ctx)
	if err != nil {
		return err
	}
	diff, info, err := r.readKeys(known, r.badBefore)
	if err != nil {
		return err
	}
	if len(diff.badLines) > 0 {
		r.badLines.Fail(r.log, slog.LevelWarn, "Skipping malformed lines in client.keys.",
			slog.Int("lines", len(diff.badLines)), slog.Any("first", diff.badLines[0]))
	} else {
		r.badLines.Recovered(r.log, "All lines of client.keys are valid again.")
	}
	r.file = keysFile{info: info, flawless: diff.damage == intact && len(diff.badLines) == 0}
	r.lastMatch.valid = false
	err = r.apply(ctx, diff, known, result)
	if err == nil && len(r.missing)+len(r.extra) == 0 {
		r.lastMatch = diff.all
		r.lastMatch.valid = true
		r.badBefore = len(diff.badLines)
	}
	return err
}

// readRows returns the agents in the database, without agent 0, sorted by id.
func (r *Reconciler) readRows(ctx context.Context) (list agentRows, err error) {
	err = r.cfg.Agents.EachAgent(ctx, func(id agent.ID, name string, key agentdb.KeyHash) {
		if id != agent.Manager {
			list = append(list, agentRow{id: id, name: name, key: key})
		}
	})
	if err != nil {
		return nil, fmt.Errorf("read agents of the database: %w", err)
	}
	slices.SortFunc(list, func(a, b agentRow) int { return cmp.Compare(a.id, b.id) })
	return list, nil
}

// keysChanged reports whether client.keys has changed since the last comparison.
func (r *Reconciler) keysChanged() bool {
	info, err := r.cfg.Home.Stat(layout.Keys)
	if err != nil {
		return r.file.info != nil || !r.started
	}
	return !filetree.Unchanged(info, r.file.info)
}

// nothingNew reports whether client.keys and the database agreed at the last comparison
// and neither has changed since. It checks only the file's metadata, not its content.
func (r *Reconciler) nothingNew(ctx context.Context) (bool, error) {
	if !r.lastMatch.valid {
		return false, nil
	}
	info, err := r.cfg.Home.Stat(layout.Keys)
	if err != nil || !filetree.Unchanged(info, r.file.info) {
		return false, nil //nolint:nilerr // readKeys will report the error
	}
	var rows fingerprint
	err = r.cfg.Agents.EachAgent(ctx, func(id agent.ID, name string, key agentdb.KeyHash) {
		if id != agent.Manager {
			r.addToFingerprint(&rows, id, name, key)
		}
	})
	if err != nil {
		return false, fmt.Errorf("read agents of the database: %w", err)
	}
	return rows.count == r.lastMatch.count && rows.sum == r.lastMatch.sum, nil
}

// apply inserts, updates and deletes rows to match client.keys.
func (r *Reconciler) apply(ctx context.Context, diff *keyDiff, known agentRows, result *Result) error {
	missing := slices.Sorted(maps.Keys(diff.missing)) // sorted, so that neighbouring rows are written together
	var extra []agent.ID
	for i := range known {
		if !known[i].hasKey {
			extra = append(extra, known[i].id)
		}
	}
	grace := time.Duration(0)
	if r.cfg.IsMaster() && r.started && !r.trusted {
		grace = Grace
	}
	r.started = true
	now := time.Now()
	missing, gone := r.missing.due(now, 0, missing), r.extra.due(now, grace, extra)
	if len(gone) > 0 && r.cfg.Expected != nil {
		expected := r.cfg.Expected()
		gone = slices.DeleteFunc(gone, func(id agent.ID) bool { return expected[id] })
	}
	gone = r.release(diff.damage, gone, len(known), now)
	added, addErr := r.insert(ctx, diff, missing)
	named, nameErr := each(ctx, slices.Sorted(maps.Keys(diff.renamed)), func(id agent.ID) error {
		return r.cfg.Agents.RenameAgent(ctx, id, diff.renamed[id])
	})
	keyed, keyErr := each(ctx, slices.Sorted(maps.Keys(diff.newKeys)), func(id agent.ID) error {
		return r.cfg.Agents.SetKey(ctx, diff.newKeys[id])
	})
	removed, removeErr := r.removeAll(ctx, diff, known, gone)
	result.AgentsAdded, result.AgentsRenamed, result.AgentsRemoved = len(added), len(named), len(removed)
	result.KeysUpdated = len(keyed)
	forget(r.missing, added)
	forget(r.extra, removed)
	return errors.Join(wrap("insert agents", addErr), wrap("rename agents", nameErr), wrap("update keys", keyErr), wrap("delete agents", removeErr))
}

func forget(a mismatches, ids []agent.ID) {
	for _, id := range ids {
		delete(a, id)
	}
}

func wrap(what string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", what, err)
}

func (r *Reconciler) insert(ctx context.Context, diff *keyDiff, ids []agent.ID) ([]agent.ID, error) {
	if len(ids) == 0 {
		return nil, nil
	}
	times := readTimestamps(r.cfg.Home)
	return each(ctx, ids, func(id agent.ID) error {
		key := diff.missing[id]
		return r.cfg.Agents.AddAgent(ctx, key, times[identity{id, key.Name}])
	})
}

// maxErrors is the maximum number of errors that a call of each() returns individually.
// Further errors are only counted.
const maxErrors = 3

// each calls the function do for every id, several at a time, and returns the ids for
// which it succeeded. A failure doesn't stop the other calls.
func each(ctx context.Context, ids []agent.ID, do func(id agent.ID) error) (done []agent.ID, err error) {
	var group errgroup.Group
	group.SetLimit(parallel)
	var mu sync.Mutex
	var errs []error
	failed := 0
	for _, id := range ids {
		if ctx.Err() != nil {
			break
		}
		group.Go(func() error {
			err := do(id)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				done = append(done, id)
			} else if failed++; failed <= maxErrors {
				errs = append(errs, fmt.Errorf("agent %v: %w", id, err))
			}
			return nil
		})
	}
	_ = group.Wait() // always nil: the goroutines collect their errors in errs
	if failed > maxErrors {
		errs = append(errs, fmt.Errorf("and %d more", failed-maxErrors))
	}
	return done, errors.Join(append(errs, ctx.Err())...)
}

// removeAll deletes the agents in gone and returns the ids it deleted.
func (r *Reconciler) removeAll(ctx context.Context, diff *keyDiff, known agentRows, gone []agent.ID) (removed []agent.ID, err error) {
	if len(gone) == 0 {
		return nil, nil
	}
	names := make(map[string]bool, len(gone))
	for _, id := range gone {
		names[known.find(id).name] = true
	}
	used := diff.inUse(known, names)
	return each(ctx, gone, func(id agent.ID) error {
		name := known.find(id).name
		return r.remove(ctx, id, name, used[name])
	})
}

// remove deletes an agent's row and then its other data. Only a failure to delete the
// row is returned; leftover files are harmless and are just logged.
func (r *Reconciler) remove(ctx context.Context, id agent.ID, name string, used bool) error {
	if err := r.cfg.Agents.DeleteAgent(ctx, id); err != nil {
		return err
	}
	var errs []error
	if r.cfg.Removed != nil {
		errs = append(errs, r.cfg.Removed(ctx, id))
	}
	errs = append(errs, r.cfg.Home.Remove(path.Join(layout.CountersDir, id.String())))
	// The diff directory is named after the agent, so keep it if another agent has that
	// name.
	if dir, ok := agent.DiffDir(name); ok && !used {
		errs = append(errs, r.cfg.Home.RemoveAll(dir))
	}
	for _, err := range errs {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			r.log.Warn("Can't delete some files of a removed agent.", slog.String("agent", id.String()), slog.Any("error", err))
		}
	}
	return nil
}
