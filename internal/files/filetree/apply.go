package filetree

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// The classes of a difference, as they stand in Problem.Class.
const (
	ClassMissing = "missing"
	ClassExtra   = "extra"
	ClassShared  = "shared"
)

// fewFiles is up to how many files are made durable one by one. More are by one
// sync of the file system, which may have to write what others left unwritten.
const fewFiles = 4

// Applied says what Apply did.
type Applied struct {
	Created, Updated, Removed int
	// Problems are the files of the difference that are not as they should be.
	Problems []Problem
}

// Apply makes the synchronised directories equal to what the difference says,
// from the staged contents, in the order missing, extra, shared
// (docs/integrity.md §6).
//
// First each entry is checked against Options.Items and each content against its
// entry's digest; then all contents are made durable at once; then each file is
// renamed into its place. Whenever it is interrupted, each file is wholly the old
// one or wholly the new one. A file that fails is a Problem and the rest goes on;
// an error is returned when nothing more could be done: the sync failed, or ctx
// ended before the first file was placed or removed. From then on the whole
// difference is applied, whatever becomes of ctx: rules and decoders belong together.
//
// What stands in the way of a file or directory is removed when it is extra
// itself, a link or something else that is never synchronised, or a directory
// that is empty without its extra files. Directories emptied by a removal go too
// where the item says so, upwards to the item's own directory, which stays. A
// directory that holds excluded file names only counts as empty.
func (s *Stage) Apply(ctx context.Context, d manifest.Difference) (Applied, error) {
	a := &application{
		Tree: s.tree, stage: s, ctx: ctx, extra: d.Extra, handled: make([]bool, len(d.Extra)),
		itemDirs: map[string]*os.Root{}, emptied: map[string]manifest.Item{},
	}
	defer a.close()
	defer s.tree.hear() // the watch tells of it only later
	if err := a.run(d); err != nil {
		return a.done, fmt.Errorf("applying a difference: %w", err)
	}
	return a.done, nil
}

// application is one run of Apply.
type application struct {
	*Tree
	stage *Stage
	ctx   context.Context
	done  Applied

	extra   []manifest.Entry
	handled []bool         // extra entries that are dealt with
	extraAt map[string]int // index by path, made when first needed

	itemDirs   map[string]*os.Root // by item key
	parent     *dirHandle          // the directory used last, or nil
	parentPath string
	emptied    map[string]manifest.Item // directories that files were removed from
}

// placing is one file that is to get its staged content.
type placing struct {
	entry  *manifest.Entry
	class  string
	item   manifest.Item
	member *member
	// temporary is the name of a copy beside the destination, or "" while the file is in
	// the stage. stamp is the stamp of that copy or of the staged file.
	temporary string
	stamp     stamp
}

func (a *application) run(d manifest.Difference) error {
	missing := a.verify(ClassMissing, d.Missing)
	shared := a.verify(ClassShared, d.Shared)
	a.verifyExtra()
	if err := a.syncStage(missing, shared); err != nil {
		return fmt.Errorf("making it durable: %w", err)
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

// stopped returns the error of ctx, as long as nothing has been placed or removed.
func (a *application) stopped() error {
	if a.done.Created+a.done.Updated+a.done.Removed > 0 {
		return nil
	}
	return a.ctx.Err()
}

func (a *application) problem(class, path string, err error) {
	a.done.Problems = append(a.done.Problems, Problem{Path: path, Class: class, Err: err})
}

// verify returns the entries that may be written and whose content is there.
func (a *application) verify(class string, entries []manifest.Entry) []placing {
	list := make([]placing, 0, len(entries))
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
			list = append(list, placing{entry: e, class: class, item: item, member: m, stamp: m.stamp})
		}
	}
	return list
}

// verifyExtra takes out the extra entries that must not be removed.
func (a *application) verifyExtra() {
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

// syncStage makes the contents durable, so that no rename can come to disk
// before the content it shows.
func (a *application) syncStage(missing, shared []placing) error {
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

// place puts each file into its place. The error is one that ends all.
func (a *application) place(list []placing) error {
	var across []placing
	for _, p := range list {
		err := a.install(p)
		switch {
		case isKind(err, unix.EXDEV):
			across = append(across, p)
		case err != nil:
			a.problem(p.class, p.entry.Path, err)
		}
	}
	return a.placeAcross(across)
}

// install renames a durable file to its destination.
func (a *application) install(p placing) error {
	err := a.rename(p)
	if isKind(err, unix.EISDIR, unix.ENOTEMPTY, unix.EEXIST) {
		if err = a.clearDirectory(p.item, p.entry.Path); err == nil {
			err = a.rename(p)
		}
	}
	if err != nil {
		return err
	}
	if p.class == ClassMissing {
		a.done.Created++
	} else {
		a.done.Updated++
	}
	// Renaming changes the ctime only: if nothing else changed, the content is
	// the one that was hashed, and the next scan need not read it.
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

// rename moves the staged file or its copy to the destination, and leaves that directory
// open as a.parent. os.Root can't rename from one root into another.
func (a *application) rename(p placing) error {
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

func (a *application) close() {
	a.closeParent()
	for _, dir := range a.itemDirs {
		if dir != nil {
			dir.Close()
		}
	}
}
