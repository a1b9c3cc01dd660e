package filetree

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/atomicfile"
)

// Values of Problem.Class: the three lists of a manifest.Difference.
const (
	ClassMissing = "missing"
	ClassExtra   = "extra"
	ClassShared  = "shared"
)

// fewFiles is the largest number of files that are synced one by one. For more files
// Apply syncs the whole file system, which also flushes the writes of other programs.
const fewFiles = 4

// Applied is the result of Apply.
type Applied struct {
	Created, Updated, Removed int
	// Problems lists the files that could not be written or removed.
	Problems []Problem
}

// Apply changes the synchronised directories as d describes, using the staged files. It
// creates the files in d.Missing, then deletes those in d.Extra, and then replaces
// those in d.Shared (docs/internals/integrity-exchange.md#applying-a-bundle).
//
// Apply first checks each entry against Options.Items and each staged file against its
// digest. It then flushes the staged files to disk and renames them into place. After a
// crash each file is either the complete old version or the complete new one.
//
// A file that fails becomes a Problem, and Apply continues. Apply returns an error only
// if the flush fails or ctx ends before the first change. After the first change it
// ignores ctx, because rules and decoders must be replaced together.
//
// A file that is a link or a mount is written where it really is; see writeElsewhere.
//
// Something else may occupy the path of a new file or directory. Apply removes it if it
// is a file in d.Extra, a link, a special file, or a directory that contains only files
// in d.Extra.
//
// If a synchronised directory has the option RemoveEmpty, Apply also removes the
// subdirectories that it has emptied. A directory with only excluded files counts as
// empty.
func (s *Stage) Apply(ctx context.Context, d manifest.Difference) (Applied, error) {
	a := &applier{
		Tree: s.tree, stage: s, ctx: ctx, difference: d, extra: d.Extra, handled: make([]bool, len(d.Extra)),
		itemDirs: map[string]*os.Root{}, emptied: map[string]manifest.Item{},
	}
	defer a.close()
	defer s.tree.Invalidate(slices.Collect(maps.Keys(d.Edits()))...) // Watch would notice the changes only later
	if err := a.run(d); err != nil {
		return a.done, fmt.Errorf("applying a difference: %w", err)
	}
	return a.done, nil
}

// applier holds the state of one call of Apply.
type applier struct {
	*Tree
	stage *Stage
	ctx   context.Context
	done  Applied

	extra   []manifest.Entry
	handled []bool         // handled[i] is set once extra[i] has been removed or refused
	extraAt map[string]int // maps a path to its index in extra; built on first use

	itemDirs   map[string]*os.Root // handles of the synchronised directories, keyed by path (Item.Key)
	parent     *dirHandle          // the most recently used parent directory, kept open; or nil
	parentPath string
	emptied    map[string]manifest.Item // directories from which files were removed

	difference manifest.Difference
	contested  map[string]bool // see isContested; built on first use
}

// placement is a staged file and its destination.
type placement struct {
	entry  *manifest.Entry
	class  string
	item   manifest.Item
	member *member
	// temporary is the name of a temporary copy in the destination directory, or ""
	// while the file is still in the stage. stamp is the metadata (inode, size, times)
	// of that copy or of the staged file.
	temporary string
	stamp     stamp
}

func (a *applier) run(d manifest.Difference) error {
	missing := a.verify(ClassMissing, d.Missing)
	shared := a.verify(ClassShared, d.Shared)
	a.verifyExtra()
	if err := a.syncStage(missing, shared); err != nil {
		return fmt.Errorf("syncing the staged files: %w", err)
	}
	if err := a.stopped(); err != nil {
		return err
	}
	a.applying.Add(1)
	defer a.applying.Add(-1)
	if err := a.place(missing); err != nil {
		return err
	}
	for i := range a.extra {
		a.removeExtra(i)
	}
	if err := a.place(shared); err != nil {
		return err
	}
	a.prune()
	return nil
}

// stopped returns ctx.Err(), but only until the first file has been changed. After that
// it returns nil, so that cancellation can't leave the update half done.
func (a *applier) stopped() error {
	if a.done.Created+a.done.Updated+a.done.Removed > 0 {
		return nil
	}
	return a.ctx.Err()
}

func (a *applier) problem(class, path string, err error) {
	a.done.Problems = append(a.done.Problems, Problem{Path: path, Class: class, Err: atomicfile.Explain(a.root, path, err)})
}

// verify returns the entries that may be installed: their path is synchronised and
// their staged content has the right digest. It records a problem for each other entry.
func (a *applier) verify(class string, entries []manifest.Entry) []placement {
	list := make([]placement, 0, len(entries))
	for i := range entries {
		e := &entries[i]
		if err := a.opts.Items.Check(*e); err != nil {
			a.problem(class, printable(e.Path), err)
			continue
		}
		item, _ := a.opts.Items.Lookup(e.ItemKey)
		m := a.stage.members[e.Path]
		switch {
		case m == nil:
			a.problem(class, e.Path, ErrNotStaged)
		case m.digest != e.Digest:
			a.problem(class, e.Path, ErrDigest)
		case m.claimed:
			a.problem(class, e.Path, manifest.ErrDuplicatePath)
		default:
			m.claimed = true
			list = append(list, placement{entry: e, class: class, item: item, member: m, stamp: m.stamp})
		}
	}
	return list
}

// verifyExtra checks the files that are to be deleted. It refuses to delete a file that
// is outside the synchronised directories, or that this same update also writes.
func (a *applier) verifyExtra() {
	for i := range a.extra {
		e := &a.extra[i]
		err := a.opts.Items.Check(*e)
		if m := a.stage.members[e.Path]; err == nil && m != nil && m.claimed {
			err = manifest.ErrDuplicatePath
		}
		if err != nil {
			a.handled[i] = true
			a.problem(ClassExtra, printable(e.Path), err)
		}
	}
}

// syncStage makes the staged files durable, so that a rename can't reach the disk
// before the file's content.
func (a *applier) syncStage(missing, shared []placement) error {
	count := len(missing) + len(shared)
	if count == 0 {
		return nil
	}
	if count > fewFiles {
		return syncFileSystem(a.stage.dir.fd())
	}
	for _, p := range slices.Concat(missing, shared) {
		f, err := a.stage.dir.Open(p.member.name)
		if err == nil {
			err = cmp.Or(f.Sync(), f.Close())
		}
		if err != nil {
			return withoutPath(err)
		}
	}
	return nil
}

// place moves staged files to their destinations. An error ends the whole Apply.
func (a *applier) place(list []placement) error {
	var across []placement
	for _, p := range list {
		if a.writeElsewhere(p) {
			continue
		}
		err := a.install(p)
		switch {
		case isErrno(err, unix.EXDEV):
			across = append(across, p)
		case err != nil:
			a.problem(p.class, p.entry.Path, err)
		}
	}
	return a.placeAcross(across)
}

// install renames a file that is already synced to disk to its destination.
func (a *applier) install(p placement) error {
	err := a.rename(p)
	if isErrno(err, unix.EISDIR, unix.ENOTEMPTY, unix.EEXIST) {
		if err = a.clearDirectory(p.item, p.entry.Path); err == nil {
			err = a.rename(p)
		}
	}
	if err != nil {
		return err
	}
	a.count(p)
	// Remember the digest, so that the next scan need not read the file. That is safe
	// if its metadata is unchanged apart from the ctime, which the rename has altered.
	var st unix.Stat_t
	if fstatat(a.parent.fd(), lastName(p.entry.Path), &st, unix.AT_SYMLINK_NOFOLLOW) == nil {
		is := stampOf(&st)
		p.stamp.ctime = is.ctime
		if is == p.stamp {
			a.remember(is, p.entry.Digest)
		}
	}
	return nil
}

func (a *applier) count(p placement) {
	if p.class == ClassMissing {
		a.done.Created++
	} else {
		a.done.Updated++
	}
}

// rename moves the staged file or its temporary copy to the destination, and leaves the
// destination directory open as a.parent. It calls renameat directly, because os.Root
// can't rename from one root into another.
func (a *applier) rename(p placement) error {
	parent, err := a.openParent(p.item, p.entry.Path, true)
	if err != nil {
		return err
	}
	from, name := a.stage.dir, p.member.name
	if p.temporary != "" {
		from, name = parent, p.temporary
	}
	return unix.Renameat(from.fd(), name, parent.fd(), lastName(p.entry.Path))
}

func (a *applier) close() {
	a.closeParent()
	for _, dir := range a.itemDirs {
		if dir != nil {
			dir.Close()
		}
	}
}
