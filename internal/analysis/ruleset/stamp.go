package ruleset

import (
	"io/fs"
	"os"
	"reflect"
	"slices"
	"syscall"
)

// Stamp is the state of the files that belong to a ruleset: two stamps are equal
// while settings and files stay as they are.
type Stamp struct {
	settings Settings
	files    []FileStamp
}

// FileStamp is the state of one file. The zero value is that of a missing file
// without a name.
type FileStamp struct {
	name string
	info fs.FileInfo // nil for a missing file
}

// NewStamp looks at the files that Load would read. It doesn't open them.
func NewStamp(home string, s Settings) Stamp {
	decoders, _ := s.decoders().files(home) // Load reports what can't be read
	rules, _ := s.rules().files(home)
	stamp := Stamp{settings: s}
	for _, name := range slices.Concat(decoders, rules, s.lists()) {
		stamp.files = append(stamp.files, NewFileStamp(inHome(home, name)))
	}
	return stamp
}

// NewFileStamp looks at a file.
func NewFileStamp(path string) FileStamp {
	info, err := os.Stat(path)
	if err != nil {
		info = nil
	}
	return FileStamp{path, info}
}

// Equal returns whether neither settings nor files have changed between two stamps.
func (s Stamp) Equal(other Stamp) bool {
	return slices.EqualFunc(s.files, other.files, FileStamp.Equal) && reflect.DeepEqual(s.settings, other.settings)
}

// HasWritesSince returns whether a file has changed in place, so that its writer may
// not be done. Files that are renamed into place are whole.
func (s Stamp) HasWritesSince(before Stamp) bool {
	old := make(map[string]FileStamp, len(before.files))
	for _, f := range before.files {
		old[f.name] = f
	}
	return slices.ContainsFunc(s.files, func(f FileStamp) bool {
		return os.SameFile(f.info, old[f.name].info) && !f.Equal(old[f.name])
	})
}

// Equal returns whether the file has not changed between two stamps.
func (f FileStamp) Equal(other FileStamp) bool {
	if f.info == nil || other.info == nil {
		return f.name == other.name && f.info == other.info
	}
	return f.name == other.name && f.info.Size() == other.info.Size() && f.info.Mode() == other.info.Mode() &&
		f.info.ModTime().Equal(other.info.ModTime()) && os.SameFile(f.info, other.info) && ownerOf(f.info) == ownerOf(other.info)
}

// ownerOf returns the user and group of a file: who may read it changes with them.
func ownerOf(info fs.FileInfo) (owner [2]uint32) {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		owner = [2]uint32{stat.Uid, stat.Gid}
	}
	return owner
}
