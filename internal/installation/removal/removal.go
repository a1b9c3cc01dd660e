// Package removal records that synchronised files are deleted on purpose. The master
// then lets the deletion reach the workers, instead of holding it back as an accident.
//
// Each note is a file, because commands run in other processes, and also while no node
// runs.
package removal

import (
	"crypto/rand"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"testudo/internal/platform/confine"
)

const (
	dir = "queue/db/testudo-removals"
	// header begins each note; the path follows it.
	header = "testudo removal 1\n"
)

// Note announces one deletion.
type Note struct {
	Path string // a file or a group's directory, relative to the home; "" in a damaged note
	Time time.Time
	file string
}

// Announce notes that the caller is about to delete or empty a file, or to delete a
// group's directory. It reports no failure: the deletion must work on a full disk too, and
// without a note the master at worst asks the operator.
func Announce(home confine.Dir, name string) {
	if home.Mkdir(dir, 0o770) == nil && os.Geteuid() == 0 {
		giveToNode(home)
	}
	file := path.Join(dir, rand.Text())
	if home.WriteFile(file, []byte(header+name), 0o644) == nil {
		_ = home.Chmod(file, 0o644) // whatever the umask, the node's user must read it
	}
}

// giveToNode gives the directory of notes the owner of its parent.
func giveToNode(home confine.Dir) {
	parent, err := home.Stat(path.Dir(dir))
	if err != nil {
		return
	}
	if owner, ok := parent.Sys().(*syscall.Stat_t); ok {
		_ = home.Lchown(dir, int(owner.Uid), int(owner.Gid))
	}
}

// Notes returns the readable notes of a home.
func Notes(home confine.Dir) (notes []Note) {
	entries, _ := fs.ReadDir(home.FS(), dir) // the directory usually doesn't exist
	for _, entry := range entries {
		note := Note{file: path.Join(dir, entry.Name())}
		info, err := home.Lstat(note.file)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		note.Time = info.ModTime()
		text, err := home.ReadFile(note.file)
		if name, ok := strings.CutPrefix(string(text), header); ok && err == nil {
			note.Path = name
		}
		notes = append(notes, note)
	}
	return notes
}

// Discard deletes the note.
func (n Note) Discard(home confine.Dir) error { return home.Remove(n.file) }
