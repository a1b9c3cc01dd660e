package reconcile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
)

// mismatches tracks agents that are in the database but not in client.keys.
// It maps each agent's id to the time when that was first noticed.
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

// reconcileAgents updates the rows of the agents whose keys have changed since the last
// comparison, and of those that still differed then. With full, it compares all agents.
func (r *Reconciler) reconcileAgents(ctx context.Context, full bool, result *Result) error {
	state := r.cfg.Keys.Refresh()
	text := state.Text
	if state.Err != nil && !errors.Is(state.Err, agent.ErrKeysUnreadable) {
		return state.Err
	} else if state.Err != nil || state.Missing {
		text = r.noKeys
	}
	ids, all, cursor := text.ChangedSince(r.cursor)
	if full = full || all; full {
		var err error
		if ids, err = r.suspects(ctx, text); err != nil {
			return err
		}
	}
	summary := text.Summary()
	if summary.BadLines > 0 {
		r.badLines.Fail(r.log, slog.LevelWarn, "Skipping malformed lines in client.keys.", slog.Int("lines", summary.BadLines), slog.Any("first", summary.Bad[0]))
	} else {
		r.badLines.Recovered(r.log, "All lines of client.keys are valid again.")
	}
	d := damageOf(state, summary, r.badBefore)
	err := r.apply(ctx, r.compare(text, slices.AppendSeq(ids, maps.Keys(r.extra))), d, !full, result)
	if err == nil {
		r.cursor = cursor
		r.reached.Store(state.Version)
	} else if full {
		r.cursor = keytable.Cursor{} // the next comparison must find the failed agents again
	}
	agreed := err == nil && len(r.extra) == 0
	r.flawless = agreed && d == intact && summary.BadLines == 0
	if agreed {
		r.badBefore = summary.BadLines
	}
	return err
}

// apply inserts, updates and deletes rows to match client.keys.
func (r *Reconciler) apply(ctx context.Context, diff *keyDiff, d damage, recent bool, result *Result) error {
	grace := time.Duration(0)
	if r.cfg.IsMaster() && r.started && !r.trusted {
		grace = Grace
	}
	r.started = true
	now := time.Now()
	gone := r.extra.due(now, grace, diff.extra)
	if len(gone) > 0 && r.cfg.Expected != nil {
		expected := r.cfg.Expected()
		gone = slices.DeleteFunc(gone, func(id agent.ID) bool { return expected[id] })
	}
	gone = r.release(d, gone, r.rows(), now)
	replaced, replaceErr := r.removeFormerHolders(ctx, diff)
	// A new worker gets the groups just after the keys. Once they exist, each further row is written
	// together with its membership, which halves the work.
	added, addErr := r.insert(ctx, diff, recent, func() error {
		if !r.directoriesChanged() {
			return nil
		}
		return r.updateGroups(ctx, result)
	})
	named, nameErr := r.rename(ctx, diff)
	keyed, keyErr := diff.eachKey(ctx, diff.newKeys, func(key agent.Key) error { return r.cfg.Agents.SetKey(ctx, key) })
	removed, removeErr := each(ctx, gone, func(id agent.ID) error { return r.remove(ctx, diff.text, id) })
	result.AgentsAdded = len(added)
	result.AgentsRenamed = len(named)
	result.AgentsRemoved = len(removed) + replaced
	result.KeysUpdated = len(keyed)
	forget(r.extra, removed)
	return errors.Join(
		wrap("insert agents", addErr),
		wrap("rename agents", nameErr),
		wrap("update keys", keyErr),
		wrap("delete agents", errors.Join(replaceErr, removeErr)),
	)
}

// rows returns the number of agents in the database, without agent 0.
func (r *Reconciler) rows() int { return max(r.cfg.Agents.Size()-1, 0) }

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

// insertBatch is the number of rows that one call inserts.
const insertBatch = 4096

// insert adds the missing rows in batches, and calls between before each batch but the first. recent
// is true if the agents have just been added to client.keys.
func (r *Reconciler) insert(ctx context.Context, diff *keyDiff, recent bool, between func() error) (added []agent.ID, err error) {
	if len(diff.missing) == 0 {
		return nil, nil
	}
	times := r.enrolmentTimes(diff.text, diff.missing, recent)
	add := func(ids ...agent.ID) error {
		rows := make([]agentdb.NewAgent, 0, len(ids))
		for _, id := range ids {
			if key, ok := diff.text.Key(id); ok { // the agent may have been removed since the comparison
				at, _ := slices.BinarySearch(diff.missing, id)
				rows = append(rows, agentdb.NewAgent{ID: id, Name: key.Name, DateAdd: times[at], RegisterIP: &key.Address, InternalKey: new(key.Secret.Reveal())})
			}
		}
		return r.cfg.Agents.FollowAgents(ctx, rows)
	}
	for batch := range slices.Chunk(diff.missing, insertBatch) {
		if len(added) > 0 {
			err = cmp.Or(err, between())
		}
		if add(batch...) != nil { // one bad row must not keep out the others
			var batchErr error
			batch, batchErr = each(ctx, batch, func(id agent.ID) error { return add(id) })
			err = cmp.Or(err, batchErr)
			if len(batch) == 0 {
				break
			}
		}
		added = append(added, batch...)
	}
	return added, err
}

// eachKey is like each, but passes the agents' keys. It skips agents that have lost their key since
// the comparison.
func (d *keyDiff) eachKey(ctx context.Context, ids []agent.ID, do func(agent.Key) error) ([]agent.ID, error) {
	return each(ctx, ids, func(id agent.ID) error {
		if key, ok := d.text.Key(id); ok {
			return do(key)
		}
		return nil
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
			} else {
				failed++
				if failed <= maxErrors {
					errs = append(errs, fmt.Errorf("agent %v: %w", id, err))
				}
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

// remove deletes an agent's row and then its other data. Only a failure to delete the
// row is returned; leftover files are harmless and are just logged.
func (r *Reconciler) remove(ctx context.Context, text *keytable.Text, id agent.ID) error {
	name, _, _ := r.cfg.Agents.Registration(id)
	if err := r.cfg.Agents.DeleteAgent(ctx, id); err != nil {
		return err
	}
	r.removeData(ctx, text, id, name)
	return nil
}

// removeData deletes everything of an agent but its row.
func (r *Reconciler) removeData(ctx context.Context, text *keytable.Text, id agent.ID, name string) {
	_, used := text.Find(keytable.Name, name, nil)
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
}
