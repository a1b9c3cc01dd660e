package backup

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/ops/daymerge"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sorted"
)

const (
	// senderCounter numbers the node's messages. An agent that verifies counters drops a message
	// whose number it has seen, so a restore skips counterMargin steps of 9,997 messages each.
	senderCounter = layout.CountersDir + "/sender_counter"
	counterMargin = 1_000_000

	// unfinishedMark exists from a restore's first change until all its changes are on disk.
	unfinishedMark = layout.DatabaseBackupDir + "/restore-unfinished"
)

// ErrPartial is wrapped in the error of a restore that has begun to change the home.
var ErrPartial = errors.New("the home is only partly restored, so its node won't start; repeat 'testudo restore'")

// CheckFinished returns an error that wraps ErrPartial if a restore into dir has begun and not ended.
func CheckFinished(dir string) error {
	mark := filepath.Join(dir, unfinishedMark)
	if _, err := os.Lstat(mark); err == nil {
		return fmt.Errorf("%w, or delete %s to use the home as it is", ErrPartial, mark)
	}
	return nil
}

// Target is a directory to restore into. No node may be running there.
type Target struct {
	Dir   string
	Keep  []string          // files that stay as they are, if the home has them
	Extra map[string][]byte // files to write first, in place of the archive's
	Drop  []string          // files to delete, even if the archive has them

	IsSameDisk bool // the home has run on since the backup
	IsMove     bool // the home is new, and the node has been stopped since the backup
}

// Result says what a restore has done. Paths are relative to the home.
type Result struct {
	Written  int      `json:"written"`
	Deleted  int      `json:"deleted"`
	KeptIn   string   `json:"kept_in,omitempty"`   // has copies of the replaced and deleted files
	ReadOnly []string `json:"read_only,omitempty"` // files that differ, but are on a read-only mount
	daymerge.Outcome
}

type restorer struct {
	Target
	Result
	archive  *Contents
	root     confine.Dir
	forRoot  confine.Dir // views of root
	forNode  confine.Dir
	owner    fileowner.Owner // of the home
	days     *daymerge.Merge
	pending  map[string]bool // the archive's files that are still to write
	replaced []string
	surplus  []string // directories before their content
}

// CheckEmpty returns an error if a directory that isn't a home holds anything foreign to one.
func (c *Contents) CheckEmpty(dir string) error {
	if CheckFinished(dir) != nil {
		return nil //nolint:nilerr // an earlier restore has checked the directory, and has added to it
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if _, known := c.entries[e.Name()]; !known && Master.classOf(e.Name()) == layout.Archived {
			return fmt.Errorf("%s is neither a home nor empty: it holds %s; give another --home", dir, e.Name())
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Restore writes the archive that c describes into a home. Before it changes a file, it has
// copied all that it will replace or delete. An interrupted restore can be repeated.
func (c *Contents) Restore(ctx context.Context, archive io.ReadSeeker, t Target) (Result, error) {
	r, err := c.newRestorer(t)
	if err != nil {
		return Result{}, err
	}
	defer r.root.Close()
	if err := r.prepare(ctx, archive); err != nil {
		return Result{}, fmt.Errorf("%w; no file was replaced", errors.Join(err, r.discard()))
	}
	if err := r.commit(ctx, archive); err != nil {
		return r.Result, fmt.Errorf("%w; %w", err, ErrPartial)
	}
	return r.Result, nil
}

func (c *Contents) newRestorer(t Target) (*restorer, error) {
	root, err := home.Open(t.Dir)
	if err != nil {
		return nil, err
	}
	return &restorer{
		Target: t, archive: c, owner: home.Owner(t.Dir), pending: map[string]bool{},
		root: root, forRoot: home.ForRoot(root), forNode: home.ForNode(root),
	}, nil
}

// prepare takes all steps that leave the home usable if they fail.
func (r *restorer) prepare(ctx context.Context, archive io.ReadSeeker) error {
	if err := daymerge.Finish(r.root); err != nil {
		return err
	}
	if err := r.plan(); err != nil {
		return err
	}
	if err := r.checkLinks(); err != nil {
		return err
	}
	if err := r.checkSpace(r.days.Needed); err != nil {
		return err
	}
	if err := r.receiveDays(ctx, archive); err != nil {
		return err
	}
	if err := r.stageDays(ctx); err != nil {
		return err
	}
	return r.mark()
}

// commit changes the home, and removes unfinishedMark once the changes are on disk.
func (r *restorer) commit(ctx context.Context, archive io.Reader) error {
	applyErr := r.apply(ctx, archive)
	if err := errors.Join(applyErr, r.sync()); err != nil {
		return err
	}
	if r.archive.Kind != Witness {
		if err := retentiondelay.AddAll(r.Dir); err != nil {
			return err
		}
	}
	if err := r.root.Remove(unfinishedMark); err != nil {
		return err
	}
	return openfile.Sync(r.root.OpenFile, layout.DatabaseBackupDir)
}

// Preview returns the home's files that Restore would replace and delete, sorted. It fails if the
// space is too little. It changes nothing, so the node may be running.
func (c *Contents) Preview(t Target) (replaced, deleted []string, err error) {
	if _, err := os.Stat(t.Dir); errors.Is(err, fs.ErrNotExist) {
		r := &restorer{Target: t, archive: c, pending: map[string]bool{}}
		for name := range c.entries {
			r.pending[name] = true
		}
		return nil, nil, r.checkSpace(nil)
	}
	r, err := c.newRestorer(t)
	if err != nil {
		return nil, nil, err
	}
	defer r.root.Close()
	if err := r.plan(); err != nil {
		return nil, nil, err
	}
	err = r.checkSpace(r.days.Needed)
	files := func(names []string) []string {
		sort.Strings(names)
		return slices.DeleteFunc(names, func(name string) bool { return !r.isReported(name) })
	}
	return files(r.replaced), files(r.surplus), err
}

// isReported reports whether the home has name, and it is neither a directory nor a database's journal.
func (r *restorer) isReported(name string) bool {
	info, err := r.root.Stat(name)
	return err == nil && !info.IsDir() && !isJournal(name)
}

// mark creates unfinishedMark.
func (r *restorer) mark() error {
	if err := atomicfile.MakeDirs(r.forNode, layout.DatabaseBackupDir, 0o750); err != nil {
		return err
	}
	return atomicfile.Write(r.root, unfinishedMark, nil, atomicfile.Options{Mode: 0o640, Sync: true})
}

// checkLinks keeps root from changing files through a linked directory that the node's account has
// made. Such a link could lead to the programs that root runs.
func (r *restorer) checkLinks() error {
	if r.owner.IsRoot() || os.Geteuid() != 0 {
		return nil
	}
	checked := map[string]bool{".": true}
	pending := slices.Collect(maps.Keys(r.pending))
	for _, name := range slices.Concat(pending, r.days.Paths(), r.replaced, r.surplus, []string{unfinishedMark}) {
		for dir := path.Dir(name); !checked[dir]; dir = path.Dir(dir) {
			checked[dir] = true
			if link := filepath.Join(r.Dir, dir); isUsersLink(link) {
				return fmt.Errorf("the link %s doesn't belong to root; "+
					"remove it, or check where it leads and run chown -h root on it", link)
			}
		}
	}
	return nil
}

// isUsersLink reports whether a file is a symbolic link that doesn't belong to root.
func isUsersLink(file string) bool {
	info, err := os.Lstat(file) //nolint:gosec // it only looks at the file
	return err == nil && info.Mode().Type() == fs.ModeSymlink && !fileowner.Of(info).IsRoot()
}

func (r *restorer) exists(name string) bool {
	_, err := r.root.Lstat(name)
	return err == nil
}

// isReadOnly reports whether name is on a read-only mount, or would be if it existed.
func (r *restorer) isReadOnly(name string) bool {
	err := unix.Access(filepath.Join(r.Dir, name), unix.W_OK)
	if errors.Is(err, fs.ErrNotExist) && name != "." {
		return r.isReadOnly(path.Dir(name))
	}
	return errors.Is(err, unix.EROFS)
}

// beginsWith reports whether a file of the home begins with the content of e.
func (r *restorer) beginsWith(name string, e entry) bool {
	f, err := r.root.Open(name)
	if err != nil {
		return false
	}
	defer f.Close()
	hash := sha256.New()
	_, err = io.CopyN(hash, f, e.size)
	return err == nil && bytes.Equal(hash.Sum(nil), e.sum[:])
}

// keepOld copies the files that will be replaced or deleted to a new directory.
func (r *restorer) keepOld(ctx context.Context) error {
	dir := layout.DatabaseBackupDir + "/before-restore-" + time.Now().Format("20060102-150405.000")
	for _, name := range slices.Concat(r.replaced, r.surplus) {
		if info, err := r.root.Stat(name); errors.Is(err, fs.ErrNotExist) || err == nil && info.IsDir() {
			continue
		}
		old, err := r.root.Open(name)
		if err != nil {
			return err
		}
		r.KeptIn = dir
		err = r.writeCopy(path.Join(dir, name), lifecycle.Reader(ctx, old))
		if err = errors.Join(err, old.Close()); err != nil {
			return fmt.Errorf("keep a copy of %s: %w", name, err)
		}
	}
	return r.sync()
}

func (r *restorer) writeCopy(name string, content io.Reader) error {
	if err := r.forRoot.MkdirAll(path.Dir(name), 0o700); err != nil {
		return err
	}
	_, err := atomicfile.WriteFrom(r.forRoot, name, content, atomicfile.Options{Mode: 0o600})
	return err
}

func (r *restorer) apply(ctx context.Context, archive io.Reader) error {
	if err := r.days.Commit(); err != nil {
		return err
	}
	if err := r.deleteSurplus(); err != nil {
		return err
	}
	for _, name := range sorted.Keys(r.Extra) {
		if r.isReadOnly(name) {
			r.ReadOnly = append(r.ReadOnly, name)
			continue
		}
		h := &tar.Header{Mode: cmp.Or(r.archive.entries[name].mode, 0o640), Uid: -1}
		if err := r.writeText(name, h, r.Extra[name]); err != nil {
			return err
		}
	}
	return r.writePending(ctx, archive)
}

func (r *restorer) deleteSurplus() error {
	for _, name := range slices.Backward(r.surplus) {
		isCounted := r.isReported(name)
		switch err := r.root.Remove(name); {
		case errors.Is(err, unix.EROFS), errors.Is(err, unix.EBUSY): // EBUSY: the file is mounted on its own
			r.ReadOnly = append(r.ReadOnly, name)
		case errors.Is(err, unix.ENOTEMPTY): // it holds a file that stays
		case err != nil:
			return err
		case isCounted:
			r.Deleted++
		}
	}
	return nil
}

// writePending creates the archive's directories, and writes the files in r.pending.
func (r *restorer) writePending(ctx context.Context, archive io.Reader) error {
	err := eachMember(ctx, archive, func(name string, h *tar.Header, data io.Reader) error {
		wanted := r.pending[name]
		delete(r.pending, name)
		isWantedDir := h.Typeflag == tar.TypeDir && r.archive.Kind.classOf(name) != layout.LeftOut
		switch {
		case isWantedDir && !r.exists(name) && !r.isReadOnly(name):
			return atomicfile.MakeDirs(r.viewFor(name, h), name, fs.FileMode(h.Mode).Perm())
		case name == senderCounter && wanted:
			counter := r.nextCounter(data)
			return r.writeText(name, h, []byte(counter.String()))
		case wanted:
			return r.write(name, h, data, r.archive.entries[name])
		}
		return nil
	})
	if err == nil && len(r.pending) > 0 {
		return errors.New("the archive has changed since it was verified")
	}
	return err
}

// nextCounter returns a counter that no agent has got from this node.
func (r *restorer) nextCounter(archived io.Reader) envelope.Counter {
	old, _ := io.ReadAll(io.LimitReader(archived, 64)) // like the node, take an unreadable counter as zero
	own, _ := r.root.ReadFile(senderCounter)
	a, _ := envelope.ParseCounter(string(old))
	b, _ := envelope.ParseCounter(string(own))
	return envelope.Counter{Global: max(a.Global+counterMargin, b.Global+1)}
}

// viewFor returns the view of the home that gives a restored file its owner. Programs and shipped
// rules belong to root, and so does a file that root had kept from the node's account. A file that
// this account could write never goes to root, because root runs only programs of its own.
func (r *restorer) viewFor(name string, h *tar.Header) confine.Dir {
	isState := isBelow(name, "api/configuration/*", "etc", "logs", "queue", "stats", "var")
	wasKept := h.Uid == 0 && r.archive.UID != 0
	if h.Uid != r.owner.UID && (wasKept || !isState) {
		return r.forRoot
	}
	return r.forNode
}

func (r *restorer) writeText(name string, h *tar.Header, text []byte) error {
	return r.write(name, h, bytes.NewReader(text), entry{size: int64(len(text)), sum: sha256.Sum256(text)})
}

// write writes one file, reads it back, and compares it with want.
func (r *restorer) write(name string, h *tar.Header, data io.Reader, want entry) error {
	if isDatabase(name) {
		if err := r.moveLinkedJournals(name); err != nil {
			return err
		}
	}
	o := atomicfile.Options{Mode: fs.FileMode(h.Mode).Perm()}
	if size, err := atomicfile.WriteFrom(r.viewFor(name, h), name, data, o); err != nil {
		return err
	} else if size != want.size || !r.beginsWith(name, want) {
		return fmt.Errorf("%s differs from the verified archive; check the disk and the archive", name)
	}
	r.Written++
	if !isAlertFile(name) { // other files keep the present time, so that every cache sees the change
		return nil
	}
	f, _, err := openfile.Regular(r.root.OpenFile, name)
	if err != nil {
		return err
	}
	t := unix.NsecToTimeval(h.ModTime.UnixNano())
	return errors.Join(unix.Futimes(int(f.Fd()), []unix.Timeval{t, t}), f.Close())
}

// moveLinkedJournals renames the journals beside a linked database's target, which SQLite would
// apply to the new file.
func (r *restorer) moveLinkedJournals(name string) error {
	at, err := confine.Locate(r.root, name)
	if err != nil || !at.IsLink {
		return err
	}
	defer at.Close()
	for _, suffix := range journalSuffixes {
		if err := at.Dir.Rename(at.Name+suffix, at.Name+suffix+".before-restore"); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// sync writes the home's file systems to their disks. That is much faster than syncing each file.
func (r *restorer) sync() error {
	synced := map[uint64]bool{}
	for _, d := range home.Directories() {
		var stat unix.Stat_t
		f, err := r.root.Open(d.Path)
		if err != nil {
			continue // a witness lacks most of them
		}
		if err = unix.Fstat(int(f.Fd()), &stat); err == nil && !synced[stat.Dev] {
			synced[stat.Dev] = true
			err = unix.Syncfs(int(f.Fd()))
		}
		if err = errors.Join(err, f.Close()); err != nil {
			return fmt.Errorf("sync %s: %w", d.Path, err)
		}
	}
	return nil
}
