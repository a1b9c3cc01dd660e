package alertcoverage

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/filewatch"
)

// UseNotifier lets the Catalogue skip unchanged directories and files. Call it before the first use.
func (c *Catalogue) UseNotifier(n *filewatch.Notifier) { c.watch = n.Watch() }

// relist updates c.ids, and forgets the files that have gone. The caller holds c.mu.
func (c *Catalogue) relist() error {
	if !c.watch.IsDue() && !c.isFinal {
		return nil
	}
	listing, err := c.dir.List()
	if err != nil {
		c.watch.KeepPolling()
		return err
	}
	order, err := c.dir.Order()
	if err != nil {
		c.watch.KeepPolling()
		return err
	}
	present := make(map[dayfile.ID]cachedFile, len(listing.Files))
	for _, id := range listing.Files {
		present[id] = c.files[id]
	}
	c.ids = slices.SortedFunc(slices.Values(listing.Files), order.Compare)
	c.files = present
	c.listed = time.Now()
	if c.watch != nil {
		c.watch.Set(c.watchedPaths()...)
	}
	return nil
}

// watchedPaths covers the names of all years, months and files, and the contents of the older files.
func (c *Catalogue) watchedPaths() []string {
	root := filepath.Join(c.dir.Home, c.dir.String())
	patterns := []string{filepath.Join(root, "*")}
	for _, level := range []string{"[0-9]*", "[0-9]*/*"} {
		dirs, _ := fs.Glob(os.DirFS(root), level) // the pattern is valid
		for _, dir := range dirs {
			patterns = append(patterns, filepath.Join(root, dir, "*"))
		}
	}
	for _, id := range c.ids[:max(len(c.ids)-newestFiles, 0)] {
		path := filepath.Join(c.dir.Home, c.dir.Name(id))
		patterns = append(patterns, path, path+".gz")
	}
	return patterns
}
