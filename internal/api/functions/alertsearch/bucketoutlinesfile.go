package alertsearch

import (
	"path"
	"slices"

	"testudo/internal/analysis/notify/bucketout"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// savedOutlines is the content of outlinesFile. It is only a cache, so it may be lost or replaced.
type savedOutlines struct {
	Version int            `json:"version"`
	Target  string         `json:"target"` // see bucketout.Catalogue.Target
	Disk    uint64         `json:"disk"`   // a copy from another disk is ignored, because it may have missed any node
	Watched int64          `json:"watched"`
	Nodes   []*nodeOutline `json:"nodes"`
}

var outlinesFile = statefile.File[savedOutlines]{Name: layout.BucketStates + "/outlines.json", Mode: 0o640, Version: 1}

func (b *openBucket) target() string { return bucketout.CatalogueOf(b.settings, false).Target() }

// loadOutlines reads the file, once.
func (b *openBucket) loadOutlines() {
	b.loading.Do(func() {
		file, err := statefile.LoadFrom(b.settings.Dir, outlinesFile)
		isUsable := err == nil && file.Target == b.target() && file.Disk == bucketout.DiskOf(b.settings.Dir)
		if !isUsable || slices.Contains(file.Nodes, nil) {
			file = savedOutlines{Watched: b.now().UnixMilli()}
		}

		all := &b.outlines
		all.mu.Lock()
		defer all.mu.Unlock()
		all.byNode = map[string]*nodeOutline{}
		all.watched = file.Watched
		for _, n := range file.Nodes {
			all.set(n)
		}
	})
}

// saveOutlines writes the file if the outlines have changed.
func (b *openBucket) saveOutlines(home confine.Dir) error {
	all := &b.outlines
	all.mu.Lock()
	isChanged := all.isChanged
	watched := all.watched
	all.isChanged = false
	if isChanged {
		all.saved = watched
	}
	all.mu.Unlock()
	if !isChanged {
		return nil
	}

	if err := atomicfile.MakeDirs(home, path.Dir(outlinesFile.Name), 0o750); err != nil {
		return err
	}
	return statefile.Save(home, outlinesFile, savedOutlines{
		Version: outlinesFile.Version,
		Target:  b.target(),
		Disk:    bucketout.DiskOf(b.settings.Dir),
		Watched: watched,
		Nodes:   all.list(),
	})
}
