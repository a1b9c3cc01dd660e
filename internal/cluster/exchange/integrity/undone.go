package integrity

import (
	"cmp"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"time"

	"testudo/internal/files/manifest"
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

// undoer saves and reports the local edits of a master-eligible node.
type undoer struct {
	home confine.Dir
	tree Tree
	log  *slog.Logger
}

// save copies locally edited files to a new directory and logs them. A file that can't be
// copied is logged as lost. That doesn't stop the update, because the cluster never
// acknowledged the edit.
func (u undoer) save(found localEdits, master string) {
	master = cmp.Or(logging.Quote(master), "which 'testudo ctl masters' names")
	lines := 0
	report := func(file, outcome string) {
		lines++
		if lines <= maxUndoneLines {
			u.log.Warn(fmt.Sprintf("Undoing a local change to %s; %s. Make the change on the master, %s.", logging.Quote(file), outcome, master))
		}
	}
	dir := undonePrefix + time.Now().UTC().Format("20060102T150405.000Z")
	written, _ := manifest.New(slices.Clone(found.written)) // the paths are unique
	fitting, _ := filesThatFit(written, maxArchived)
	fits := make(map[string]bool, len(fitting))
	for _, e := range fitting {
		fits[e.Path] = true
	}
	for _, e := range written.Entries() {
		to := path.Join(dir, e.Path)
		if !fits[e.Path] {
			report(e.Path, "the edited file is too large to save")
		} else if err := u.copy(e, to); err != nil {
			report(e.Path, "the edited file can't be saved: "+logging.Quote(err.Error()))
		} else {
			report(e.Path, "the edited file is saved as "+logging.Quote(to))
		}
	}
	for _, file := range found.deleted {
		report(file, "the file was deleted")
	}
	if lines > maxUndoneLines {
		u.log.Warn(fmt.Sprintf("Undoing local changes to %d more files; edited files are saved in %s.", lines-maxUndoneLines, dir))
	}
	if len(fitting) > 0 {
		u.prune()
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
