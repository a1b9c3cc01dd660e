package filetree

import (
	"io"
	"io/fs"

	"testudo/internal/files/manifest"
)

// Digest returns the digest of the content staged for a path, and whether there is any.
func (s *Stage) Digest(path string) (manifest.Digest, bool) {
	m := s.members[path]
	if m == nil {
		return manifest.Digest{}, false
	}
	return m.digest, true
}

// Size returns the length of the content that is staged for a path, 0 if there is none.
func (s *Stage) Size(path string) int64 {
	if m := s.members[path]; m != nil {
		return m.stamp.size
	}
	return 0
}

// Open returns the content that is staged for a path, or fs.ErrNotExist.
func (s *Stage) Open(path string) (io.ReadCloser, error) {
	m := s.members[path]
	if m == nil {
		return nil, fs.ErrNotExist
	}
	return s.dir.Open(m.name)
}
