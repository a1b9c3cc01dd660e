package filesync

import (
	"context"
	"io"

	"testudo/internal/files/manifest"
)

// HeldBack begins the reason of a file whose change the gate holds back.
const HeldBack = "held back: "

// Accepted is one version of the files that the master offers its workers. Nobody may modify it.
type Accepted struct {
	Files    *manifest.Manifest
	Withheld map[string]string // files and directories that are unreadable or held back, with the reason
	// Open opens one of Files. The caller must verify the content, which may have changed.
	Open func(ctx context.Context, file manifest.Entry) (io.ReadCloser, error)
}

// Accepted returns the current files. ok is false before the first scan.
func (m *Master) Accepted() (_ Accepted, ok bool) {
	g := m.local.latest()
	if g == nil {
		return Accepted{}, false
	}
	return Accepted{g.manifest, g.withheld, func(ctx context.Context, e manifest.Entry) (io.ReadCloser, error) {
		if g.committed != nil {
			return g.committed.open(ctx, e)
		}
		return m.local.openReleased(g, e.Path)
	}}, true
}

// Subscribe signals wake whenever the result of Accepted changes, until cancel is called.
func (m *Master) Subscribe(wake chan<- struct{}) (cancel func()) { return m.local.subscribe(wake) }

// Rescan scans the given files and directories at once; no paths means all. It returns when
// Accepted shows the result or ctx ends.
func (m *Master) Rescan(ctx context.Context, paths ...string) {
	m.local.tree.Invalidate(paths...)
	if len(paths) == 0 {
		m.local.tree.InvalidateAll()
	}
	m.local.rescan(ctx)
}
