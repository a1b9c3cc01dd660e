package confighistory

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// savedPrefix plus a time names the directory of the held edits that one rollback replaced.
const savedPrefix = layout.DatabaseBackupDir + "/rollback-"

// timePerFile extends the timeout of a rollback, because a release of Sigma rules has thousands of files.
const timePerFile = 100 * time.Millisecond

// twoStepAdvice ends the error for a rollback whose sources depend on each other.
const twoStepAdvice = "If they need the rest of this rollback, do that first: select it with --file, such as etc/decoders and etc/rules, or ruleset and etc/ossec.conf"

// target returns the entry that a rollback returns to, and a description of the step. Without a
// number in the request, the rollback undoes the held edits, or else the last change.
func (q query) target() (number int, step string, err error) {
	switch {
	case len(q.Numbers) > 0:
		return q.Numbers[0], fmt.Sprintf("returns to entry %d", q.Numbers[0]), nil
	case len(q.held()) > 0:
		return q.store.latest(), "discards held edits", nil
	}
	last, err := q.lastChange()
	return last - 1, fmt.Sprintf("undoes entry %d", last), err
}

// rollback plans and checks a rollback. For OpRollback, it also carries it out.
func (q query) rollback(ctx context.Context) (r Report, err error) {
	number, step, err := q.target()
	if err != nil {
		return r, err
	}
	changes, err := q.changesBetween(q.store.latest(), number)
	if err != nil {
		return r, err
	}
	revisions := q.loadRevisions(ctx, changes, q.held())
	if len(revisions) == 0 {
		return Report{Summary: fmt.Sprintf("Nothing to roll back: the files are as they were after entry %d.", number)}, nil
	}
	edits, plan := map[string]Edits{}, hmac.New(sha256.New, []byte(q.planKey))
	for _, v := range revisions {
		if v.newErr != nil {
			return r, fmt.Errorf("can't restore %s: %w; select the other files with --file", v.Path, v.newErr)
		}
		if edits[v.Source] == nil {
			edits[v.Source] = Edits{}
		}
		edits[v.Source][v.Path] = v.new
		fmt.Fprintln(plan, v.change)
	}
	for name, list := range edits {
		if q.snapshots[name] == nil {
			return r, fmt.Errorf("can't roll back %s: %s; see 'testudo doctor', or select other files with --file", name, q.whyUnknown(name))
		}
		if err := q.cfg.Sources[name].Check(ctx, list); err != nil {
			if len(edits) > 1 {
				return r, fmt.Errorf("nothing was changed, because the %s alone would be broken: %w. %s", name, err, twoStepAdvice)
			}
			return r, fmt.Errorf("nothing was changed, because the result would be broken: %w", err)
		}
	}
	r = Report{Summary: "This rollback " + step + ".", Files: filesOf(changesIn(revisions)), Plan: fmt.Sprintf("%x", plan.Sum(nil))}
	r.Notes = groupNotes(q.snapshots[FilesSource], edits[FilesSource])
	limits := q.newLimits(edits[SettingsSource])
	if len(limits) > 0 {
		r.Notes = append(r.Notes, retentiondelay.Notice(limits))
	}
	paths := sorted.Keys(edits[FilesSource])
	if note := q.updaterNote(paths); note != "" {
		r.Notes = append(r.Notes, note)
	}
	if q.Op == OpPlan {
		r.Diff, r.Held = unifiedDiff(revisions), q.heldByPath()
		return r, nil
	}
	if q.ID != "" && q.ID != r.Plan {
		return Report{}, errors.New("nothing was changed, because the files have changed since the question; repeat the command")
	}
	if q.updater != nil {
		done, err := q.updater.BeginRollback(ctx, paths)
		if err != nil {
			return Report{}, fmt.Errorf("nothing was changed: %w", err)
		}
		defer done()
	}
	if err := retentiondelay.Add(q.cfg.Home.Name(), limits); err != nil {
		return Report{}, fmt.Errorf("nothing was changed, because the earlier retention can't be delayed: %w", err)
	}
	return r, q.install(ctx, &r, revisions, edits, step)
}

func (q query) updaterNote(paths []string) string {
	if q.updater == nil {
		return ""
	}
	return q.updater.RollbackNote(paths)
}

// newLimits returns the limits of retention that edits of the settings would bring.
func (q query) newLimits(edits Edits) []config.Limit {
	if source, ok := q.cfg.Sources[SettingsSource].(*Settings); ok {
		return source.NewLimits(settings.Set(edits))
	}
	return nil
}

// install writes a checked rollback, records it, and completes its report.
func (q query) install(ctx context.Context, r *Report, revisions []revision, edits map[string]Edits, note string) error {
	saved, err := q.saveHeld(revisions)
	if err != nil {
		return fmt.Errorf("nothing was changed, because a held edit can't be saved: %w", err)
	} else if saved != "" {
		note += "; saved in " + saved
		r.Notes = append(r.Notes, "The held edits are saved in "+saved+".")
	}
	limit := time.Minute + time.Duration(len(revisions))*timePerFile
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit) // don't stop halfway if the client leaves
	defer cancel()
	before := q.store.latest()
	w := q.authors.begin(write{by: Author{Kind: ByRollback, User: q.User, Account: logging.Cut(q.Account)}, note: note})
	defer q.authors.forget(w)
	var paths []string
	for _, name := range sorted.Keys(edits) {
		paths = slices.AppendSeq(paths, maps.Keys(edits[name]))
		if err = q.cfg.Sources[name].Install(ctx, edits[name]); err != nil {
			err = fmt.Errorf("the rollback is incomplete; repeat it with a number: %w", err)
			break
		}
	}
	q.authors.finish(w, paths)
	q.rescan(ctx)
	if err := errors.Join(err, q.record(ctx)); err != nil {
		return err
	}
	if q.store.latest() == before {
		if err := q.addEntries(ctx, map[string][]byte{}, entry{By: w.by, Note: note}); err != nil {
			return err
		}
	}
	q.cfg.Log.Info("Rolled back on an operator's command: "+note, "entry", q.store.latest(), "files", len(paths))
	q.snapshots = q.History.snapshots()
	for f, reason := range q.held() {
		if _, restored := edits[f.Source][f.Path]; restored {
			return fmt.Errorf("the files are restored, but the master holds back %s: %s", f.Path, reason)
		}
	}
	r.Summary = fmt.Sprintf("Rolled back as entry %d.", q.store.latest())
	return nil
}

// saveHeld copies the held edits among revisions to a new directory, and returns its name, or
// "" if there are none.
func (q query) saveHeld(revisions []revision) (saved string, err error) {
	files := settings.Set{}
	for _, v := range revisions {
		if !v.held {
			continue
		}
		if files[v.Path], err = q.cfg.Home.ReadFile(v.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
	}
	return settings.Save(q.cfg.Home, savedPrefix, files)
}
