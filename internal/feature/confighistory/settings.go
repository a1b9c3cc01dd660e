package confighistory

import (
	"bytes"
	"context"
	"io"
	"io/fs"

	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/files/manifest"
)

// Settings is the Source of the master's settings, in their shared form.
type Settings struct {
	*settings.Master
	reviewed *settings.Review
	snapshot *Snapshot // cached; made from reviewed
}

// Snapshot implements Source.
func (s *Settings) Snapshot() *Snapshot {
	r := s.Review()
	switch r {
	case nil:
		return nil
	case s.reviewed:
		return s.snapshot
	}
	s.reviewed, s.snapshot = r, &Snapshot{
		Held: map[string]string{},
		Open: func(_ context.Context, e manifest.Entry) (io.ReadCloser, error) {
			return io.NopCloser(bytes.NewReader(r.Accepted[e.Path])), nil
		},
		Edited: func(path string) ([]byte, error) {
			if path == r.Unread {
				return nil, r.Held
			} else if r.Edited[path] == nil {
				return nil, fs.ErrNotExist
			}
			return r.Edited[path], nil
		},
	}
	s.snapshot.Files = manifestOf(r.Accepted)
	for path := range r.Edited {
		s.snapshot.Held[path] = r.Held.Error()
	}
	if r.Unread != "" {
		s.snapshot.Held[r.Unread] = r.Held.Error()
	}
	return s.snapshot
}

func manifestOf(contents map[string][]byte) *manifest.Manifest {
	files := manifest.Edits{}
	for path, content := range contents {
		files[path] = &manifest.Entry{Path: path, Digest: manifest.DigestOf(content), Size: int64(len(content))}
	}
	return manifest.Empty().With(files)
}

// Rescan implements Source. It always reads all settings, which are few files.
func (s *Settings) Rescan(ctx context.Context, _ ...string) { s.Master.Rescan(ctx) }

// Check implements Source.
func (s *Settings) Check(ctx context.Context, edits Edits) error {
	return s.Restore(ctx, settings.Set(edits), true)
}

// Install implements Source.
func (s *Settings) Install(ctx context.Context, edits Edits) error {
	return s.Restore(ctx, settings.Set(edits), false)
}
