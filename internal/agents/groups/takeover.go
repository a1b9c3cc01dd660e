package groups

import (
	"fmt"
	"io/fs"
	"path"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// RemoveRemnants deletes the leftover directories of deleted groups on a worker. They would
// become groups again if the worker were elected master. Synchronisation leaves such a
// directory if it holds an excluded file, such as an editor's backup.
//
// A directory is a remnant if exists is false for its name and excluded is true for the
// names of all its files.
func RemoveRemnants(home confine.Dir, exists, excluded func(name string) bool) error {
	names, err := List(home)
	if err != nil {
		return err
	}
	for _, name := range names {
		dir := path.Join(layout.SharedDir, name)
		if name == agent.DefaultGroup || exists(name) || !hasOnly(home, dir, excluded) {
			continue
		}
		if err := home.RemoveAll(dir); err != nil {
			return fmt.Errorf("remove the directory of a deleted group: %w", err)
		}
	}
	return nil
}

// hasOnly reports whether dir is readable and the names of all files below it match.
func hasOnly(home confine.Dir, dir string, match func(name string) bool) bool {
	entries, err := fs.ReadDir(home.FS(), dir)
	for _, e := range entries {
		if e.IsDir() && !hasOnly(home, path.Join(dir, e.Name()), match) || !e.IsDir() && !match(e.Name()) {
			return false
		}
	}
	return err == nil
}
