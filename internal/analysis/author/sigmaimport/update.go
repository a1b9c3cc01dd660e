package sigmaimport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/removal"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	fileMode = 0o660
	dirMode  = 0o770

	// stagingDir holds new files until all are written. Nodes load no hidden directory, and
	// synchronise no file whose name ends in .tmp.
	stagingDir = layout.SigmaDir + "/.importing"
)

// ErrUnrelated means that an update would remove every installed rule.
var ErrUnrelated = errors.New("the source has none of the installed rule files")

// Options says where a release is installed, and which of its rules.
type Options struct {
	Choice
	Home    confine.Dir
	Name    string // of the directory in layout.SigmaDir
	Replace bool   // go on despite ErrUnrelated
}

// Update is the difference between a release and the installed files.
type Update struct {
	Dir     string   `json:"directory"` // relative to the home
	Added   []string `json:"added"`     // relative to Dir
	Changed []string `json:"changed"`
	Removed []string `json:"removed"`

	home  confine.Dir
	links int
	*selection
}

// Plan compares the release with the installed files, and changes nothing. The installed version
// of a broken file stays, and so do hidden files and others that an import never writes.
func (r *Release) Plan(o Options) (*Update, error) {
	u := &Update{
		Dir: path.Join(layout.SigmaDir, o.Name), Added: []string{}, Changed: []string{}, Removed: []string{},
		home: o.Home, links: r.links, selection: r.choose(o.Choice),
	}
	switch n := u.notChosen; {
	case u.isUsable:
	case n != NotChosen{}:
		return nil, fmt.Errorf("none of the %d rules is chosen, so nothing was changed; lower --level or widen --status", n.Retired+n.Status+n.Level)
	case u.broken != nil:
		return nil, fmt.Errorf("no Sigma file is usable, so nothing was changed; %q, line %d: %s", u.broken[0].File, u.broken[0].Line, u.broken[0].Reason)
	default:
		return nil, errors.New("the source has no Sigma rules, so nothing was changed; give a release, or a directory with *.yml files")
	}
	installed, err := u.installed()
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", u.Dir, err)
	}
	if !o.Replace && r.isUnrelated(installed) {
		return nil, fmt.Errorf("%w in %s", ErrUnrelated, u.Dir)
	}
	for _, broken := range u.broken {
		if text, ok := installed[broken.File]; ok {
			u.files[broken.File] = text
		}
	}
	for _, name := range slices.Sorted(maps.Keys(u.files)) {
		if text, ok := installed[name]; !ok {
			u.Added = append(u.Added, name)
		} else if !bytes.Equal(text, u.files[name]) {
			u.Changed = append(u.Changed, name)
		}
		delete(installed, name)
	}
	u.Removed = slices.AppendSeq(u.Removed, maps.Keys(installed))
	slices.Sort(u.Removed)
	return u, nil
}

// installed returns the files in u.Dir that an import may have written.
func (u *Update) installed() (map[string][]byte, error) {
	dir, err := u.home.OpenRoot(u.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer dir.Close()
	old := newRelease()
	return old.files, old.readDir(dir.FS())
}

// isUnrelated reports whether rules are installed, and no file of r has the name of one.
func (r *Release) isUnrelated(installed map[string][]byte) bool {
	names := map[string]bool{}
	for name := range installed {
		if ruleset.IsSigma(name) {
			names[path.Base(name)] = true
		}
	}
	for name := range r.files {
		if names[path.Base(name)] {
			return false
		}
	}
	return len(names) > 0
}

// Apply writes all new files to disk, and only then moves them into place, so that a running node
// sees the whole change within a moment. They get the owner uid and gid; -1 keeps that of the
// process. Apply calls begin before it changes an installed file, and begin's result afterwards.
func (u *Update) Apply(ctx context.Context, uid, gid int, begin func(context.Context) (done func(paths ...string))) error {
	written := slices.Concat(u.Added, u.Changed)
	if len(written)+len(u.Removed) == 0 {
		return nil
	}
	if err := atomicfile.MakeDirs(u.home, layout.SigmaDir, dirMode, uid, gid); err != nil {
		return err
	}
	lock, err := u.home.Open(layout.SigmaDir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if errors.Is(unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return errors.New("another import is running; repeat this one after it")
	}
	defer func() { _ = u.home.RemoveAll(stagingDir) }() // on failure, the next import tries again
	if err := u.stage(ctx, written, uid, gid); err != nil {
		return err
	}
	if err := unix.Syncfs(int(lock.Fd())); err != nil {
		return err
	}
	for _, name := range u.Removed {
		removal.Announce(u.home, u.Dir+"/"+name)
	}
	defer begin(ctx)(u.Dir)
	if err := u.commit(written); err != nil {
		return fmt.Errorf("%w; the release is partly installed, so correct that and repeat the import", err)
	}
	return unix.Syncfs(int(lock.Fd()))
}

func stagedName(i int) string { return stagingDir + "/" + strconv.Itoa(i) + ".tmp" }

// stage writes the files to stagingDir, and creates the directories that they will be moved to.
func (u *Update) stage(ctx context.Context, names []string, uid, gid int) error {
	if err := errors.Join(u.home.RemoveAll(stagingDir), atomicfile.MakeDirs(u.home, stagingDir, dirMode, uid, gid)); err != nil {
		return err
	}
	dirs := map[string]bool{}
	for i, name := range names {
		file, err := u.home.OpenFile(stagedName(i), os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
		if err != nil {
			return err
		}
		_, err = file.Write(u.files[name])
		if err := errors.Join(err, file.Chown(uid, gid), file.Chmod(fileMode), file.Close(), ctx.Err()); err != nil {
			return err
		}
		dirs[path.Dir(u.Dir+"/"+name)] = true
	}
	for dir := range dirs {
		if err := atomicfile.MakeDirs(u.home, dir, dirMode, uid, gid); err != nil {
			return err
		}
	}
	return nil
}

// commit moves the staged files into place, and then removes the old ones. In this order, a rule
// that has moved to another directory is never missing.
func (u *Update) commit(written []string) error {
	for i, name := range written {
		if err := u.home.Rename(stagedName(i), u.Dir+"/"+name); err != nil {
			return err
		}
	}
	for _, name := range u.Removed {
		if err := u.home.Remove(u.Dir + "/" + name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for dir := path.Dir(name); dir != "." && u.home.Remove(u.Dir+"/"+dir) == nil; { // fails unless dir is empty
			dir = path.Dir(dir)
		}
	}
	return nil
}
