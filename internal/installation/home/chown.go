package home

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
)

// ChownToNode gives the home's Owner the files that the node must write, but that belong to root;
// layout.Rows lists them. It does nothing unless the process is root and the Owner isn't.
func ChownToNode(cfg *config.Config) error {
	to := Owner(cfg.Home)
	if to.IsRoot() || os.Geteuid() != 0 {
		return nil
	}
	root, err := Open(cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	if cfg.CanEnrol() {
		if err := makeTimestamps(root); err != nil {
			return fmt.Errorf("create %s: %w", layout.AgentTimestamps, err)
		}
	}
	makeReserve(root)
	if cfg.Follows() || cfg.Installed == (wazuhversion.Release{}) { // a node may start to follow while it runs
		openRuleset(cfg.Home, to.GID)
	}
	c := chowner{root: root, to: to}
	top, err := root.Stat(".")
	isUsersHome := err == nil && isOrdinary(to) && fileowner.Of(top).UID == to.UID
	if isUsersHome {
		c.giveLeftovers()
	}
	if err := c.giveRows(cfg.CanEnrol()); err != nil {
		return fmt.Errorf("change the owner of files to %s: %w", UserName(to.UID), err)
	}
	return nil
}

// makeTimestamps creates the timestamps file if it is missing. A worker needs it too,
// because it can become master-eligible while it runs.
func makeTimestamps(root confine.Dir) error {
	file, err := root.OpenFile(layout.AgentTimestamps, os.O_WRONLY|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	return file.Close()
}

// makeReserve creates the empty reserve of disk space, because the node doesn't own its directory.
// It ignores errors, which the node reports.
func makeReserve(root confine.Dir) {
	if file, err := root.OpenFile(layout.Reserve, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o640); err == nil {
		file.Close()
	}
}

// openRuleset lets the node's group write to ruleset/ and its directories, so that they can follow
// the master. It ignores errors, which the node reports once it has something to write.
func openRuleset(dir string, gid int) {
	root, err := os.OpenRoot(path.Join(dir, path.Dir(layout.ShippedRulesDir)))
	if err != nil {
		return
	}
	defer root.Close()
	names, _ := fs.Glob(root.FS(), "*")
	for _, name := range append(names, ".") {
		if info, err := root.Lstat(name); err == nil && info.IsDir() && fileowner.Of(info).GID == gid {
			_ = root.Chmod(name, info.Mode()|0o020)
		}
	}
}

// chowner changes the owner of files in one home.
type chowner struct {
	root     confine.Dir
	to       fileowner.Owner
	alsoFrom int             // a user whose files are given away like root's
	skip     map[string]bool // has the absolute paths at which a walk stops
}

func (c chowner) giveRows(enrols bool) error {
	var failed []error
	for _, row := range layout.Rows() {
		switch {
		case row.Chown == layout.TreeToNode:
			failed = append(failed, c.giveTree(row.Pattern))
		case row.Chown == layout.ToNode, row.Chown == layout.ToEnrolment && enrols:
			failed = append(failed, c.giveFiles(row.Pattern))
		}
	}
	return errors.Join(failed...)
}

// giveLeftovers repairs an ordinary user's home, in which Testudo before 0.4 gave files to root or to
// Account. It skips mounts, and ignores errors, which the node reports if it needs the file.
func (c chowner) giveLeftovers() {
	c.alsoFrom = account().UID
	c.skip = confine.Mounts()
	trees := []string{
		layout.APIConfigDir, "etc", "logs", "queue", "ruleset", "stats", layout.MultigroupsDir, layout.RunDir,
	}
	for _, tree := range trees {
		_ = c.giveTree(tree)
	}
}

func (c chowner) giveFiles(pattern string) error {
	names, err := fs.Glob(c.root.FS(), pattern)
	for _, name := range names {
		if info, statErr := c.root.Lstat(name); statErr == nil && !info.IsDir() {
			err = errors.Join(err, c.give(c.root, name))
		}
	}
	return err
}

// giveTree changes the owner of a directory and its content, if it exists. It confines all access
// to the parent directory, so that a symbolic link in the tree can't reach the home's executables.
func (c chowner) giveTree(tree string) error {
	if info, err := c.root.Lstat(tree); err != nil || !info.IsDir() {
		return nil // the node creates the directory itself
	}
	parent, err := c.root.OpenRoot(path.Dir(tree))
	if err != nil {
		return err
	}
	defer parent.Close()
	above := filepath.Dir(confine.Place{Dir: c.root, Name: tree}.Path())
	return fs.WalkDir(parent.FS(), path.Base(tree), func(name string, entry fs.DirEntry, err error) error {
		_, isSkipped := c.skip[filepath.Join(above, name)]
		switch {
		case err != nil:
		case !isSkipped:
			err = c.give(parent, name)
		case entry.IsDir():
			return fs.SkipDir
		}
		if errors.Is(err, fs.ErrNotExist) { // a running node has just removed the file
			return nil
		}
		return err
	})
}

// give changes the owner of a directory or regular file of root. It leaves a file with several
// hard links alone, because one of them may be outside the home.
func (c chowner) give(dir confine.Dir, name string) error {
	info, err := dir.Lstat(name)
	if err != nil {
		return err
	}
	from := fileowner.Of(info).UID
	if from != 0 && from != c.alsoFrom {
		return nil
	}
	if info.IsDir() || info.Mode().IsRegular() && hasAllLinks(dir, name, info) {
		return dir.Lchown(name, c.to.UID, c.to.GID)
	}
	return nil
}

// hasAllLinks reports whether a file has one name, or is a dated log whose only other name is the
// link to the current day, such as logs/alerts/alerts.json.
func hasAllLinks(dir confine.Dir, name string, info fs.FileInfo) bool {
	links := info.Sys().(*syscall.Stat_t).Nlink //nolint:forcetypeassert // always so on Unix
	if isDated, _ := path.Match("logs/*/*/*/*", name); !isDated || links != 2 {
		return links == 1
	}
	kind := strings.Split(name, "/")[1]
	current, err := dir.Lstat(path.Join("logs", kind, kind+path.Ext(name)))
	return err == nil && os.SameFile(current, info)
}
