// Package revertededit keeps notices of the edits that a node has saved in backup/undone, until an
// operator has dealt with them (docs/files.md#get-an-undone-edit-back).
package revertededit

import (
	"bytes"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

const (
	noticeName = ".notice.json"
	// lifetime ends a notice on a machine where nobody can delete the copies.
	lifetime = 7 * 24 * time.Hour
	// maxNamed is the number of files that Describe names.
	maxNamed = 5
	// maxCompared is the size in bytes up to which a file is compared with its copy.
	maxCompared = 4 << 20
)

// Notice is about one directory of copies, in which each file has its path in the home.
type Notice struct {
	Version int      `json:"version"`
	Dir     string   `json:"-"`
	Files   []string `json:"files"`
	// Fault says why the files were broken. It is empty if they were edited on the wrong node.
	Fault string `json:"fault,omitempty"`
}

func fileIn(dir string) statefile.File[Notice] {
	return statefile.File[Notice]{Name: path.Join(dir, noticeName), Mode: 0o640, Version: 1}
}

// Post saves the notice in its directory, unless it is about no copy.
func (n Notice) Post(home confine.Dir) error {
	if n.Dir == "" || len(n.Files) == 0 {
		return nil
	}
	file := fileIn(n.Dir)
	n.Version = file.Version
	return statefile.Save(home, file, n)
}

// Pending returns the notices with the files that still need an operator, the latest first. It
// deletes the other notices, but no copy.
func Pending(home confine.Dir) (pending []Notice) {
	names, _ := fs.Glob(home.FS(), path.Join(layout.UndoneDir, "*", noticeName)) // the pattern is valid
	for _, name := range slices.Backward(names) {
		info, statErr := home.Stat(name)
		n, err := statefile.Load(home, fileIn(path.Dir(name)))
		if statErr != nil || err != nil {
			continue
		}
		n.Dir = path.Dir(name)
		n.Files = slices.DeleteFunc(n.Files, func(file string) bool { return n.isSettled(home, file, info.ModTime()) })
		if len(n.Files) == 0 || time.Since(info.ModTime()) > lifetime {
			_ = home.Remove(name) // the next call tries again
			continue
		}
		pending = append(pending, n)
	}
	return pending
}

// isSettled reports whether the copy of a file is deleted, or the edit was made again.
func (n Notice) isSettled(home confine.Dir, file string, posted time.Time) bool {
	copyName := path.Join(n.Dir, file)
	saved, err := home.Stat(copyName)
	if err != nil {
		return true
	}
	present, err := home.Stat(file)
	switch {
	case err != nil:
		return false
	case n.Fault != "":
		return present.ModTime().After(posted)
	case present.Size() != saved.Size() || saved.Size() > maxCompared:
		return false
	}
	edit, copyErr := home.ReadFile(copyName)
	content, err := home.ReadFile(file)
	return copyErr == nil && err == nil && bytes.Equal(edit, content)
}

// Describe names the first files of the notices, each with its copy.
func Describe(notices []Notice) string {
	var parts []string
	for _, n := range notices {
		for _, file := range n.Files {
			parts = append(parts, file+" is saved as "+path.Join(n.Dir, file))
		}
	}
	if len(parts) > maxNamed {
		parts = append(parts[:maxNamed], fmt.Sprintf("%d more are in %s", len(parts)-maxNamed, layout.UndoneDir))
	}
	return logging.Printable(strings.Join(parts, "; "))
}
