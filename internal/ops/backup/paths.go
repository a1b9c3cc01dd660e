package backup

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/ops/daymerge"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// classOf returns the class of a path in the home of this kind of node.
func (k Kind) classOf(name string) layout.Class {
	isLedger := k == Witness && !isBelow(name, "etc", "logs")
	if isLedger || isBelow(name, manifestName, ledgerName, sumsName) || isScratch(path.Base(name)) {
		return layout.LeftOut
	}
	row, _ := layout.Find(name)
	return row.Class
}

// isScratch reports whether a file in any directory is temporary, or belongs to the file system.
// Kubernetes keeps its versions of a ConfigMap in directories that begin with two dots.
func isScratch(base string) bool {
	return base == "lost+found" || strings.HasPrefix(base, "..") || strings.HasPrefix(base, ".#") ||
		strings.HasPrefix(base, TempPrefix) || strings.HasPrefix(base, daymerge.TempPrefix) || atomicfile.IsTemporary(base)
}

// isContent reports whether an archive of this kind may hold a path.
func (k Kind) isContent(name string) bool {
	return k.classOf(name) != layout.LeftOut && !isJournal(name)
}

// isJournal reports whether a file is a database's journal. The database's snapshot includes it, so
// a restore deletes it.
func isJournal(name string) bool {
	database, suffix, _ := strings.Cut(name, ".db-")
	return slices.Contains(journalSuffixes, "-"+suffix) && isDatabase(database+".db")
}

var journalSuffixes = []string{"-wal", "-shm", "-journal"}

// isDatabase reports whether a node may write a file with SQLite.
func isDatabase(name string) bool {
	dirs := []string{layout.DatabaseDir, "queue/tasks", layout.SecurityDir}
	return strings.HasSuffix(name, ".db") && slices.Contains(dirs, path.Dir(name))
}

func isAlertFile(name string) bool {
	return isBelow(name, layout.AlertsDir, layout.ArchivesDir, layout.FirewallDir)
}

// isBelow reports whether name or one of its directories matches one of the patterns.
func isBelow(name string, patterns ...string) bool {
	for ; name != "." && name != "/"; name = path.Dir(name) {
		for _, pattern := range patterns {
			if matches, _ := path.Match(pattern, name); matches {
				return true
			}
		}
	}
	return false
}

// walker visits the files and directories of a home. It follows the links that a node follows
// (docs/reference/home.md#directories-on-another-disk), and skips sockets, pipes and backups.
type walker struct {
	root  confine.Dir
	wants func(name string) bool
	visit func(name string, info fs.FileInfo) error // info has fs.ModeSymlink for a link that isn't followed
}

// walk visits everything below dir, directories before their content.
func (w walker) walk(dir string) error {
	seen := map[string]bool{}
	for again := true; again; {
		again = false
		names, err := w.list(dir)
		if err != nil {
			return err
		}
		for _, base := range names {
			name := path.Join(dir, base)
			if seen[base] || !w.wants(name) {
				continue
			}
			err := w.enter(name)
			if err == nil {
				seen[base] = true
				continue
			}
			if _, statErr := w.root.Lstat(name); !errors.Is(statErr, fs.ErrNotExist) {
				return err
			}
			again = true // a running node has deleted the file, and may have replaced it with a compressed one
		}
	}
	return nil
}

// list returns the sorted names in a directory.
func (w walker) list(dir string) ([]string, error) {
	f, err := w.root.Open(dir)
	if err != nil {
		return nil, err
	}
	names, err := f.Readdirnames(0)
	sort.Strings(names)
	return names, errors.Join(err, f.Close())
}

// enter visits a file, or a directory and its content.
func (w walker) enter(name string) error {
	info, err := w.root.Lstat(name)
	if err == nil && info.Mode().Type() == fs.ModeSymlink {
		target, statErr := os.Stat(filepath.Join(w.root.Name(), name))
		if statErr == nil && target.IsDir() && strings.Count(name, "/") > 1 {
			return w.visit(name, info)
		}
		info, err = w.root.Stat(name)
	}
	if err != nil {
		return err
	}
	isPlain := info.IsDir() || info.Mode().IsRegular()
	if !isPlain || isBackup(w.root, name, info) {
		return nil
	}
	if err := w.visit(name, info); err != nil || !info.IsDir() {
		return err
	}
	return w.walk(name)
}
