package filesync

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/revertededit"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

const (
	// undonePrefix plus a timestamp names the directory that holds the edits undone by one
	// update. Each file keeps its relative path there.
	undonePrefix = "backup/undone/files-"
	// Beyond this number or total size, the oldest of these directories are deleted. Each
	// holds client.keys and about maxArchived bytes of other files.
	maxUndone, maxUndoneBytes = 50, 4 * maxArchived
	// maxUndoneLines is how many files of one update are logged by name.
	maxUndoneLines = 20
)

// undoer saves and reports the local edits of a node that isn't the master, or wasn't until now.
type undoer struct {
	home confine.Dir
	tree Tree
	log  *slog.Logger
}

// savedEdits is the result of undoer.save.
type savedEdits struct {
	localEdits
	dir    string
	failed map[string]error // why a file has no copy
}

var errTooLargeToSave = errors.New("it is too large")

// save copies locally edited files to a new directory.
func (u undoer) save(found localEdits) savedEdits {
	saved := savedEdits{
		localEdits: found,
		dir:        undonePrefix + time.Now().UTC().Format("20060102T150405.000Z"),
		failed:     map[string]error{},
	}
	for _, e := range found.written {
		saved.failed[e.Path] = errTooLargeToSave
	}
	written, _ := manifest.New(slices.Clone(found.written)) // the paths are unique
	fitting, _ := filesThatFit(written, maxArchived)
	for _, e := range fitting {
		saved.failed[e.Path] = u.copy(e, path.Join(saved.dir, e.Path))
	}
	return saved
}

// userFiles returns the edited files that people write.
func (s savedEdits) userFiles() (files []string) {
	for _, e := range s.written {
		if IsUserFile(e.Path) && !strings.HasPrefix(e.Path, layout.MultigroupsDir+"/") {
			files = append(files, e.Path)
		}
	}
	return files
}

// checkComplete returns an error if undoing the edits would lose a file that a person has written.
func (s savedEdits) checkComplete() error {
	for _, file := range s.userFiles() {
		err := s.failed[file]
		if errno, ok := errors.AsType[syscall.Errno](err); ok {
			err = errno // without the directory's name, so that the log sees each retry as the same error
		}
		if err != nil {
			return fmt.Errorf("%s was edited on this node, which isn't the master, and can't be saved in %s: %w; move the file to the master",
				logging.Quote(file), layout.UndoneDir, err)
		}
	}
	return nil
}

// report logs the edits that are about to be undone, and deletes the oldest copies.
func (u undoer) report(saved savedEdits, master string) {
	master = cmp.Or(logging.Quote(master), "which 'testudo ctl nodes' names")
	lines := 0
	report := func(file, outcome string) {
		lines++
		if lines <= maxUndoneLines {
			u.log.Warn(fmt.Sprintf("Undoing a local change to %s; %s. Make the change on the master, %s.",
				logging.Quote(file), outcome, master))
		}
	}

	for _, e := range saved.written {
		if err := saved.failed[e.Path]; err != nil {
			report(e.Path, "the edited file can't be saved: "+logging.Quote(err.Error()))
		} else {
			report(e.Path, "the edited file is saved as "+logging.Quote(path.Join(saved.dir, e.Path)))
		}
	}
	for _, file := range saved.deleted {
		report(file, "the file was deleted")
	}
	if lines > maxUndoneLines {
		u.log.Warn(fmt.Sprintf("Undoing local changes to %d more files; edited files are saved in %s.", lines-maxUndoneLines, saved.dir))
	}
	if len(saved.written) > 0 {
		u.prune()
	}
}

// postNotice makes 'testudo status' name the copies. Call it after the edits are undone, because a
// notice ends once each file equals its copy.
func (u undoer) postNotice(saved savedEdits) {
	notice := revertededit.Notice{Dir: saved.dir, Files: saved.userFiles()}
	if err := notice.Post(u.home); err != nil {
		u.log.Warn("Can't record the undone edits, so 'testudo status' won't name them.", "error", err)
	}
}

// copy saves a file and fsyncs the copy, so that it is on disk before the update replaces
// the original.
func (u undoer) copy(e manifest.Entry, to string) error {
	f, err := u.tree.OpenFile(e.Path)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := u.home.MkdirAll(path.Dir(to), 0o750); err != nil {
		return err
	}
	_, err = atomicfile.WriteFrom(u.home, to, f, atomicfile.Options{Mode: 0o640, Sync: true})
	return err
}

// prune deletes the oldest directories of undone edits.
func (u undoer) prune() {
	dirs, _ := fs.Glob(u.home.FS(), undonePrefix+"*")
	slices.Reverse(dirs)
	total := int64(0)
	for i, dir := range dirs {
		total += u.size(dir)
		if i >= maxUndone || i > 0 && total > maxUndoneBytes {
			_ = u.home.RemoveAll(dir) // on failure, the next call tries again
		}
	}
}

// size returns the total size in bytes of the files below dir. It ignores errors.
func (u undoer) size(dir string) (total int64) {
	entries, _ := fs.ReadDir(u.home.FS(), dir)
	for _, e := range entries {
		if e.IsDir() {
			total += u.size(path.Join(dir, e.Name()))
		} else if info, err := e.Info(); err == nil {
			total += info.Size()
		}
	}
	return total
}
