package alertcoverage

import (
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/filewatch"
)

// UseNotifier lets the Shelf skip unchanged directories and files. Call it before the first use.
func (s *Shelf) UseNotifier(n *filewatch.Notifier) { s.watch = n.Watch() }

// relist updates s.ids, and forgets the files that have gone. The caller holds s.mu.
func (s *Shelf) relist() error {
	if !s.watch.IsDue() {
		return nil
	}
	listing, err := s.dir.List()
	if err != nil {
		s.watch.KeepPolling()
		return err
	}
	present := make(map[dayfile.ID]shelved, len(listing.Files))
	for _, id := range listing.Files {
		present[id] = s.files[id]
	}
	s.ids = listing.Files
	s.files = present
	s.listed = time.Now()
	if s.watch != nil {
		s.watch.Set(s.watchedPaths()...)
	}
	return nil
}

// watchedPaths covers the names of all years, months and files, and the contents of the older files.
func (s *Shelf) watchedPaths() []string {
	root := filepath.Join(s.dir.Home, s.dir.String())
	patterns := []string{filepath.Join(root, "*")}
	for _, level := range []string{"[0-9]*", "[0-9]*/*"} {
		dirs, _ := fs.Glob(os.DirFS(root), level) // the pattern is valid
		for _, dir := range dirs {
			patterns = append(patterns, filepath.Join(root, dir, "*"))
		}
	}
	for _, id := range s.ids[:max(len(s.ids)-newestFiles, 0)] {
		path := filepath.Join(s.dir.Home, s.dir.Name(id))
		patterns = append(patterns, path, path+".gz")
	}
	return patterns
}
