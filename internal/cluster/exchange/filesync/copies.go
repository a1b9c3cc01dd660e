package filesync

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// copies stores the last good version of each file in layout.ReleasedDir. While the master
// withholds a broken file or a deletion from the workers, new workers get the stored
// version instead. The copies aren't fsynced; their digests are verified when they are
// read.
type copies struct {
	home    confine.Dir
	log     *slog.Logger
	unsaved logging.Recurring

	mu    sync.Mutex
	files map[string]released
	// inherited lists the files whose last good version is read from the ledger instead of
	// a copy, because an earlier master approved them.
	inherited map[string]bool
	ledger    *committedFiles
}

// released describes a version of a file that the master has approved for sending to
// workers.
type released struct {
	manifest.Entry
	source manifest.Digest // digest of the master's own file; differs from Digest if the Checker supplied other content
}

// load indexes the copies on disk at start-up. accepted is the last manifest that the
// master approved for the workers. A copy whose digest doesn't match that manifest is
// deleted.
func (c *copies) load(accepted *manifest.Manifest) {
	c.files = map[string]released{}
	_ = fs.WalkDir(c.home.FS(), layout.ReleasedDir, func(name string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return nil //nolint:nilerr // a missing copy is recreated later
		}
		file := strings.TrimPrefix(name, layout.ReleasedDir+"/")
		e, _ := accepted.Lookup(file)
		if content, err := c.home.ReadFile(name); err == nil && manifest.DigestOf(content) == e.Digest {
			e.Size = int64(len(content))
			c.files[file] = released{e, e.Digest}
		} else {
			c.removeLocked(file)
		}
		return nil
	})
}

// inherit adopts the selected files from the ledger as the last good versions. It deletes
// the saved copies whose content doesn't match the ledger.
func (c *copies) inherit(files *committedFiles, selected func(path string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for file, r := range c.files {
		if !hasContent(files.manifest, r.Entry) {
			c.removeLocked(file)
		}
	}
	c.ledger, c.inherited = files, map[string]bool{}
	for _, e := range files.manifest.Entries() {
		if _, saved := c.files[e.Path]; !saved && selected(e.Path) && e.Size <= maxChecked {
			c.files[e.Path], c.inherited[e.Path] = released{e, e.Digest}, true
		}
	}
}

// saveInherited writes the inherited versions of held-back files to layout.ReleasedDir,
// where the operator looks for them.
func (c *copies) saveInherited(held map[string]string) {
	for file := range held {
		c.mu.Lock()
		r, inherited := c.files[file], c.inherited[file]
		c.mu.Unlock()
		if !inherited {
			continue
		}
		if content, ok := c.read(file); ok {
			c.save(r, content)
		}
	}
}

func (c *copies) lookup(file string) (released, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, ok := c.files[file]
	return r, ok
}

// read returns the copy of a file, if there is an undamaged one.
func (c *copies) read(file string) ([]byte, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	r, ok := c.files[file]
	if !ok {
		return nil, false
	}
	content, err := c.contentLocked(r.Entry)
	if err != nil || manifest.DigestOf(content) != r.Digest {
		c.removeLocked(file)
		return nil, false
	}
	return content, true
}

// fetchTimeout limits the wait for an inherited file that only another master has.
const fetchTimeout = 2 * time.Second

func (c *copies) contentLocked(e manifest.Entry) ([]byte, error) {
	if !c.inherited[e.Path] {
		return c.home.ReadFile(path.Join(layout.ReleasedDir, e.Path))
	}
	ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
	defer cancel()
	f, err := c.ledger.open(ctx, e)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(f)
}

// save replaces the copy of a file. On failure it deletes the old copy, which would
// otherwise roll workers back to an outdated version.
func (c *copies) save(r released, content []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := path.Join(layout.ReleasedDir, r.Path)
	err := c.home.MkdirAll(path.Dir(name), 0o750)
	if err == nil {
		err = atomicfile.Write(c.home, name, content, atomicfile.Options{Mode: 0o640})
	}
	if err != nil {
		c.removeLocked(r.Path)
		c.unsaved.Fail(c.log, slog.LevelWarn, "Can't save the last good version of a file; if the file breaks, new workers won't get it.", slog.Any("error", err))
		return
	}
	c.files[r.Path] = r
	delete(c.inherited, r.Path)
}

// paths returns the files that have a copy.
func (c *copies) paths() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Keys(c.files))
}

// prune deletes the copy of each listed file for which needed returns false.
func (c *copies) prune(files []string, needed func(file string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, file := range files {
		if _, saved := c.files[file]; saved && !needed(file) {
			c.removeLocked(file)
		}
	}
}

// forgetIfDeleted forgets all copies if their directory has been deleted, and reports whether it did.
func (c *copies) forgetIfDeleted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, err := c.home.Stat(layout.ReleasedDir); err == nil || len(c.files) == len(c.inherited) {
		return false
	}
	maps.DeleteFunc(c.files, func(file string, _ released) bool { return !c.inherited[file] })
	return true
}

// removeLocked deletes a copy and the directories that become empty.
func (c *copies) removeLocked(file string) {
	delete(c.files, file)
	delete(c.inherited, file)
	for file != "." && c.home.Remove(path.Join(layout.ReleasedDir, file)) == nil {
		file = path.Dir(file)
	}
}

// ForgetReleased deletes what a node saved while it was the master: the last good
// copies of files and the last manifest approved for the workers. A node calls it when
// it runs as a worker, because that data would be out of date if the node became the
// master again.
func ForgetReleased(home confine.Dir) error {
	return errors.Join(
		home.RemoveAll(layout.ReleasedDir),
		home.RemoveAll(layout.AcceptedFiles),
		home.RemoveAll(layout.AcceptedFiles+changesSuffix),
		home.RemoveAll(layout.KeysLostMark),
	)
}
