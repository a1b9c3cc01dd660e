package filesync

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"syscall"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/bundle"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// condApply means that this worker can't get or store the master's files (docs/files.md).
var condApply = status.Declaration{
	Name:     "files-not-applied",
	Severity: status.Warning,
	Title:    "Files from the master can't be stored",
}

func isReceiveTimeout(err error) bool { return errcode.Has(err, errcode.ReceiveTimeout) }

// apply unpacks a package of files from the master and moves the files into place.
// progress is true if the package had changes and all of them succeeded.
func (c *workerSession) apply(ctx context.Context, log *slog.Logger, u *session.Upload, early *earlyStage) (progress bool, err error) {
	defer u.Close()
	defer early.discard() // must run before u.Close, since the early unpacking may still be reading u
	c.w.apply.Lock()
	defer c.w.apply.Unlock()
	log.Info("Starting.")
	began := time.Now()
	stage, diff, err := early.take(u.Path())
	if err != nil {
		if !errors.Is(err, session.ErrGivenUp) { // ErrGivenUp is normal: there was no upload in progress to unpack early
			log.Debug("Unpacking the package after its arrival", "reason", err)
		}
		stage, diff, err = c.stage(ctx, u.Path(), u.Reader())
	}
	if err != nil {
		return false, err
	}
	defer stage.Close()
	log.Info(fmt.Sprintf("Files to create: %d | Files to update: %d | Files to delete: %d",
		len(diff.Missing), len(diff.Shared), len(diff.Extra)))
	if !diff.Empty() && !c.postponeWipe(log, diff) {
		if progress, err = c.move(ctx, log, stage, diff); err != nil {
			return false, err
		}
	}
	c.w.state.synced()
	recordRound(c.w.cfg.Metrics, "applied", time.Since(began))
	log.Info(fmt.Sprintf("Finished in %.3fs.", time.Since(began).Seconds()))
	return progress, nil
}

// stage unpacks a package of files from the master into a new staging directory next to
// the given path.
func (c *workerSession) stage(ctx context.Context, path string, content io.Reader) (*filetree.Stage, manifest.Difference, error) {
	stage, err := c.w.tree.NewStage(path + "dir")
	if err != nil {
		return nil, manifest.Difference{}, fmt.Errorf("stage package: %w", err)
	}
	diff, err := c.unpack(ctx, stage, content)
	if err != nil {
		return nil, diff, errors.Join(fmt.Errorf("unpack package: %w", err), stage.Close())
	}
	return stage, diff, nil
}

// unpack writes the files of a package to the staging directory. It returns the
// package's metadata, which lists the files to create, update and delete.
func (c *workerSession) unpack(ctx context.Context, stage *filetree.Stage, content io.Reader) (manifest.Difference, error) {
	var diff *manifest.Difference
	err := bundle.Read(ctx, content, c.w.cfg.Package, func(path string, content io.Reader) error {
		if path != bundle.MetadataName {
			return put(stage, path, content)
		}
		d, err := manifest.ReadDifference(content, c.w.cfg.Limits)
		diff = &d
		return err
	})
	if err == nil && diff == nil {
		err = errNoMetadata
	}
	if err != nil {
		return manifest.Difference{}, err
	}
	return *diff, nil
}

// memberError is returned when one of the files received from the master can't be
// written to the staging directory.
type memberError struct {
	path string
	err  error
}

func (e *memberError) Error() string { return e.err.Error() }

func (e *memberError) Unwrap() error { return e.err }

// withoutFileName removes the file name from a disk error that occurred while
// unpacking. The next attempt may fail at another file, and the log should treat that
// as a repeat of the same error.
func withoutFileName(err error) error {
	var member *memberError
	var errno syscall.Errno
	if errors.As(err, &member) && errors.As(err, &errno) {
		return fmt.Errorf("unpack package: store its files: %w", errno)
	}
	return err
}

// put writes one file to the staging directory. It skips a file that this node's
// configuration doesn't synchronise; Apply reports that file later, and still installs
// the others.
func put(stage *filetree.Stage, path string, content io.Reader) error {
	_, err := stage.Put(path, content)
	var elsewhere *manifest.PathError
	if err == nil || errors.As(err, &elsewhere) {
		return nil
	}
	return &memberError{path, err}
}

func (c *workerSession) move(ctx context.Context, log *slog.Logger, stage *filetree.Stage, diff manifest.Difference) (whole bool, err error) {
	log.Debug("Worker does not meet integrity checks. Actions required.")
	log.Debug("Updating local files: Start.")
	diff, taken := c.acceptMismatches(log, stage, diff)
	if err := c.rescue(ctx, log, stage, diff); err != nil {
		return false, err
	}
	u := undoer{home: c.w.cfg.Home, tree: c.w.tree, log: log}
	saved, err := c.saveEdits(ctx, u, diff)
	if err != nil {
		return false, err
	}
	if c.w.cfg.Home != nil {
		c.w.received.expect(diff)
	}
	applied, err := stage.Apply(ctx, diff)
	u.postNotice(saved)
	if err != nil {
		if ctx.Err() == nil {
			c.noneApplied(ctx, log, diff, err)
		}
		return false, fmt.Errorf("apply package: %w", err)
	}
	log.Debug("Updating local files: End.")
	if c.w.cfg.Applied != nil {
		c.w.cfg.Applied(diff)
	}
	c.w.ahead.applied(diff, applied.Problems)
	c.recordReceived(diff, applied.Problems)
	c.recordFiles(diff, applied.Problems)
	if len(applied.Problems) == 0 {
		c.catchUp()
		c.w.rescued, c.w.undone = manifest.Digest{}, manifest.Digest{}
		c.w.cfg.Health.Clear(condApply)
		if taken > 0 && diff.Empty() {
			c.w.ready.Store(true) // ready: the worker has all files, although the master's digests are wrong
		}
		if diff.Len() == 1 && len(diff.Shared) == 1 && diff.Shared[0].Path == layout.Keys {
			// Count as ready if only client.keys differed: while agents keep enrolling, it
			// may differ at every check.
			c.w.ready.Store(true)
		}
		return taken == 0, nil
	}
	if c.onlyMismatches(log, applied.Problems) {
		return false, nil
	}
	c.reportProblems(ctx, log, applied.Problems)
	return false, nil
}

// reportProblems logs the files that could not be applied and reports them to the
// master.
func (c *workerSession) reportProblems(ctx context.Context, log *slog.Logger, problems []filetree.Problem) {
	count := map[string]int{}
	for _, p := range problems {
		count[p.Class]++
	}
	first := problems[0]
	text := fmt.Sprintf("Found errors: %d overwriting, %d creating and %d removing", count["shared"], count["missing"], count["extra"])
	c.w.failed.Fail(log, slog.LevelError, fmt.Sprintf("{'%s': [\"Error processing %s file '%s': %s\"]} %s",
		first.Class, first.Class, logging.Quote(first.Path), logging.Quote(first.Err.Error()), text))
	c.w.cfg.Health.Raise(condApply, text, "see 'testudo files --state failed'")
	c.sendFailures(ctx, log, problems)
}

// noneApplied records and reports that all files of a package failed with err.
func (c *workerSession) noneApplied(ctx context.Context, log *slog.Logger, diff manifest.Difference, err error) {
	problems := make([]filetree.Problem, 0, diff.Len())
	for _, e := range slices.Concat(diff.Missing, diff.Shared, diff.Extra) {
		problems = append(problems, filetree.Problem{Path: e.Path, Err: err})
	}
	c.recordFiles(diff, problems)
	c.sendFailures(ctx, log, problems)
}

// notStored handles a received file that couldn't be unpacked: it records the file as
// failed and tells the master.
func (c *workerSession) notStored(ctx context.Context, log *slog.Logger, m *memberError) {
	e := manifest.Entry{Path: m.path}
	problems := []filetree.Problem{{Path: m.path, Err: m.err}}
	c.recordFiles(manifest.Difference{Missing: []manifest.Entry{e}}, problems)
	c.sendFailures(ctx, log, problems)
}

// sendFailures sends problems to a Testudo master. A Wazuh master doesn't know the
// command.
func (c *workerSession) sendFailures(ctx context.Context, log *slog.Logger, problems []filetree.Problem) {
	if len(problems) == 0 || !c.s.PeerIsTestudo() {
		return
	}
	report := make([]failure, 0, min(len(problems), maxFailures))
	for _, p := range problems[:cap(report)] {
		report = append(report, failure{p.Path, p.Err.Error()})
	}
	payload, err := json.Marshal(report)
	if err == nil {
		_, err = c.s.Request(ctx, cmdFailed, payload)
	}
	if err != nil && !errors.Is(err, session.ErrClosed) {
		log.Debug("sending the failure report failed", "error", err)
	}
}

// recordFiles records the worker's file states after it has tried to apply a package.
func (c *workerSession) recordFiles(diff manifest.Difference, problems []filetree.Problem) {
	c.mu.Lock()
	own := c.own
	c.mu.Unlock()
	if own == nil {
		own = manifest.Empty()
	}
	files, others := statesAfter(own, diff, problems)
	c.w.recorded.Store(nil)
	c.w.cfg.States.Set(c.w.cfg.Node, files, others)
}
