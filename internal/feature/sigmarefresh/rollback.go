package sigmarefresh

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/author/sigmaimport"
)

// unreadable stands for the files of a directory that can't be read. The next check reports why.
const unreadable sigmaimport.Digest = "unreadable"

// containsAny reports whether one of the files lies in dir.
func containsAny(dir string, paths []string) bool {
	return dir != "" && slices.ContainsFunc(paths, func(path string) bool { return strings.HasPrefix(path, dir+"/") })
}

// holdsBack reports whether an update would undo a rollback.
func (s *state) holdsBack(u *sigmaimport.Update) bool {
	return s.IsRolledBack && s.Dir == u.Dir && s.Release == u.Release
}

// RollbackNote implements confighistory.Updater.
func (r *Refresher) RollbackNote(paths []string) string {
	s := r.current()
	if !containsAny(s.Dir, paths) || !r.cfg.Settings().IsUsed() {
		return ""
	}
	return "The master leaves " + s.Dir + " like this until its URL has another release. " +
		"To stop all updates, remove 'sigma' from the settings."
}

// BeginRollback implements confighistory.Updater. It doesn't wait for an update, because that needs the
// history, which the caller has locked.
func (r *Refresher) BeginRollback(ctx context.Context, paths []string) (done func(), _ error) {
	settings := r.cfg.Settings()
	if err := r.load(ctx); err != nil && settings.IsUsed() && containsAny(settings.Dir(), paths) {
		return nil, fmt.Errorf("the next update of the Sigma rules would undo the rollback; "+
			"repeat the command once their table can be read, or remove 'sigma' from the settings: %w", err)
	}
	if !containsAny(r.current().Dir, paths) {
		return func() {}, nil
	}
	if !r.writing.TryLock() {
		return nil, errors.New("the master is just updating the Sigma rules; repeat the command")
	}
	if err := r.change(ctx, func(s *state) { s.IsRolledBack = true }); err != nil {
		r.writing.Unlock()
		return nil, fmt.Errorf("note the rollback of the Sigma rules: %w", err)
	}
	return func() {
		defer r.writing.Unlock()
		r.compareFiles(context.WithoutCancel(ctx))
	}, nil
}

// inspect finds out whether the directory is as the last check left it.
func (r *Refresher) inspect(ctx context.Context) {
	r.writing.Lock()
	defer r.writing.Unlock()
	r.compareFiles(ctx)
}

// compareFiles is inspect for a caller that holds r.writing. It ends a rollback that has been undone.
func (r *Refresher) compareFiles(ctx context.Context) {
	s := r.current()
	if s.Dir == "" {
		return
	}
	files, err := sigmaimport.Installed(r.cfg.Home, s.Dir)
	if err != nil {
		files = unreadable
	}
	r.setOnDisk(files)
	if s.IsRolledBack && files == s.Files {
		_ = r.change(ctx, func(s *state) { s.IsRolledBack = false }) // the store reports a failure
	}
}
