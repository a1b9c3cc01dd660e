// Package deletemark records that synchronised files are deleted on purpose. The master
// then lets the deletion reach the workers. Without such a note, it may suspect an
// accident and keep the files on the workers.
//
// Each note is stored as a file, because the commands that delete files run in other
// processes, sometimes while no node is running.
package deletemark

import (
	"crypto/rand"
	"io/fs"
	"path"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

const (
	// header is the first line of a note's file. The deleted path follows it.
	header = "testudo removal 1\n"
)

// Note records that one file or directory is being deleted on purpose.
type Note struct {
	Path string // what is deleted, relative to the installation; "" if the note is damaged
	Time time.Time
	file string
}

// Announce records that the caller is about to delete or empty a file, or to delete a
// group's directory. It ignores errors, because the deletion must work even on a full
// disk. If the note is missing, the worst outcome is that the master asks the operator
// to confirm the deletion.
func Announce(home confine.Dir, name string) {
	_ = home.Mkdir(layout.Removals, 0o770)
	file := path.Join(layout.Removals, rand.Text())
	if home.WriteFile(file, []byte(header+name), 0o644) == nil {
		_ = home.Chmod(file, 0o644) // override the umask: the node's user must be able to read the note
	}
}

// Notes returns the readable notes in the installation directory home.
func Notes(home confine.Dir) (notes []Note) {
	entries, _ := fs.ReadDir(home.FS(), layout.Removals) // ignore the error: the directory usually doesn't exist
	for _, entry := range entries {
		note := Note{file: path.Join(layout.Removals, entry.Name())}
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
