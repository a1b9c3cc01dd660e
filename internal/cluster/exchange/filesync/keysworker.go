package filesync

import (
	"context"
	"fmt"

	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// syncsKeys reports whether client.keys arrives through package keysync; see keysPlaceholder.
func (c *workerSession) syncsKeys() bool { return c.w.cfg.Keys != nil && c.s.PeerHas(keysync.Feature) }

// placeholderCache remembers the worker's last manifest with keysPlaceholder.
type placeholderCache struct{ without, with *manifest.Manifest }

// withPlaceholder adds keysPlaceholder to the worker's manifest if its keys are in step. On a new
// connection, it waits for the first attempt to make them so.
func (c *workerSession) withPlaceholder(ctx context.Context, own *manifest.Manifest) *manifest.Manifest {
	if !c.w.cfg.Keys.InStep(ctx) {
		return own
	}
	if c.placeholder.without != own {
		c.placeholder = placeholderCache{own, own.With(manifest.Edits{layout.Keys: &keysPlaceholder})}
	}
	return c.placeholder.with
}

// RescueKeys saves client.keys before package keysync replaces it, in the cases in which a package of
// files would save it. If it fails, the file must stay.
func (w *Worker) RescueKeys(ctx context.Context, s *session.Session, r keysync.Repair) error {
	if w.cfg.Home == nil {
		return nil
	}
	w.apply.Lock()
	defer w.apply.Unlock()
	log, keys := s.Log().With(logging.Task(taskSync)), keysPlaceholder
	keys.Digest = manifest.DigestOf(fmt.Append(nil, r.Checksum)) // only to recognise a retry
	if master, ok := w.standby(); ok && r.Edited && (w.ahead.Is == nil || !w.ahead.Is()) {
		u := undoer{home: w.cfg.Home, tree: w.tree, log: log}
		saved := u.save(localEdits{written: []manifest.Entry{keys}})
		u.report(saved, master)
	}
	c := w.session.Load()
	if r.Lost == 0 || c == nil {
		return nil
	}
	d := damage{files: manifest.Empty().With(manifest.Edits{layout.Keys: &keys}), keys: r.Lost, most: r.Lost > r.Keys/2}
	return c.archive(ctx, log, d, r.First && c.mayHaveLostData(), true)
}
