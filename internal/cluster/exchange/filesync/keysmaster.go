package filesync

import (
	"context"
	"maps"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/wakeup"
)

// Workers with package keysync don't get client.keys as a file. In their manifests it is a
// placeholder, which a worker lists only while its keys are in step. The master reads the file only
// while a worker needs it whole, or while the gate has to judge another program's change.

// keysPlaceholder stands for a client.keys that travels through package keysync.
var keysPlaceholder = manifest.Entry{Path: layout.Keys, ItemKey: "etc/"}

const reasonKeysBehind = "the worker can't apply the master's keys; see its log"

// copyInterval returns how often the master renews its last good copy of a client.keys that it doesn't
// read. A copy costs as much as the file is large, so each MiB adds a minute, within limits.
func copyInterval(size int) time.Duration {
	return time.Duration(min(max(size>>20, 10), 60)) * time.Minute
}

// masterKeys decides when the master reads client.keys, and releases the versions that pass the gate.
// Only the scanning goroutine uses it, except for the atomic fields.
type masterKeys struct {
	local *localTree
	table *keytable.Table
	sync  *keysync.Master

	needWhole atomic.Int32 // number of workers that need the whole file
	copied    atomic.Pointer[keysCopy]
	judged    *keytable.Text // the table's text when the running scan began
}

// keysCopy describes the gate's last good version of client.keys.
type keysCopy struct {
	keytable.Summary
	at time.Time
}

// isReleased reports whether client.keys is readable, and its current version is released to the workers.
func (k *masterKeys) isReleased(state keytable.State) bool {
	return state.Text == k.sync.Released() && !state.Missing && state.Err == nil
}

// watch wakes the scanning goroutine when the keys need it, until ctx ends.
func (k *masterKeys) watch(ctx context.Context, wake chan<- struct{}) error {
	for first := true; ; first = false {
		state, changed := k.table.State()
		if !k.isReleased(state) || k.isCopyDue() {
			wakeup.Notify(wake)
		}
		if !first {
			k.local.absent.keysChanged(k.local.latest())
		}
		if !wakeup.Wait(ctx, changed) {
			return nil
		}
	}
}

// isCopyDue reports whether the last good copy is too old to show an accident after a crash. With a
// ledger no copy is needed.
func (k *masterKeys) isCopyDue() bool {
	text, last := k.sync.Released(), k.copied.Load()
	if text == nil || last == nil || k.local.committer != nil {
		return false
	}
	now := text.Summary()
	return now.Checksum != last.Checksum && (now.Size > 2*last.Size || now.Size < last.Size/2 || time.Since(last.at) >= copyInterval(now.Size))
}

// renewCopy makes the released keys the gate's last good version, unless the gate reads the file itself.
func (k *masterKeys) renewCopy() {
	text, last, g := k.sync.Released(), k.copied.Load(), k.local.gate
	if text == nil || !g.skipsKeys || last != nil && last.Checksum == text.Summary().Checksum {
		return
	}
	k.copied.Store(&keysCopy{text.Summary(), time.Now()})
	content, e := text.Bytes(), keysPlaceholder
	e.Digest, e.Size = manifest.DigestOf(content), int64(len(content))
	if g.cfg.Checker != nil {
		g.copies.save(released{e, e.Digest}, content)
	}
	g.guard.accepted = g.guard.accepted.With(manifest.Edits{layout.Keys: &e})
	g.guard.save()
}

// beforeScan tells the tree and the gate whether the next scan covers client.keys.
func (k *masterKeys) beforeScan() {
	state := k.table.Refresh()
	read := !k.isReleased(state) || k.needWhole.Load() > 0
	if read || k.isCopyDue() {
		k.renewCopy()
	}
	k.judged = state.Text
	k.skip(!read)
}

func (k *masterKeys) skip(skip bool) {
	k.local.gate.skipsKeys = skip
	k.local.tree.SetSkipped(layout.Keys, skip)
}

// afterScan releases the keys if g, the result of the scan, offers them to the workers.
func (k *masterKeys) afterScan(g *generation) {
	state := k.table.Refresh()
	e, there := g.manifest.Lookup(layout.Keys)
	now := state.Text.Summary()
	switch {
	case k.local.gate.skipsKeys:
	case g.withheld[layout.Keys] != "" || state.Err != nil:
		k.sync.Hold(k.lastGood)
	case state.Stale || state.Text != k.judged || there == state.Missing || e.Size > int64(now.Size):
		k.local.tree.Invalidate(layout.Keys) // the file has changed again
	case state.Missing:
		if old := k.sync.Released(); old == nil || old.Summary().Size > 0 {
			k.sync.Release(keytable.Empty())
		}
	default:
		if e.Size != int64(now.Size) {
			now.Checksum = 0 // the gate's copy lacks the latest edits
		}
		k.copied.Store(&keysCopy{now, time.Now()})
		k.sync.Release(state.Text)
		if k.needWhole.Load() == 0 {
			k.skip(true) // the next enrolment needs no scan
		}
	}
}

// lastGood returns the gate's last good version of the keys, or nil if it has none with an agent.
func (k *masterKeys) lastGood() *keytable.Text {
	content, _ := k.local.gate.copies.read(layout.Keys)
	if text, _, err := keytable.Parse(content); err == nil && text.Summary().Live > 0 {
		return text
	}
	return nil
}

// withKeys returns a scan that has e as its client.keys, or none if e is nil.
func withKeys(scan *filetree.Scan, e *manifest.Entry) *filetree.Scan {
	changed := *scan
	changed.Manifest = scan.Manifest.With(manifest.Edits{layout.Keys: e})
	return &changed
}

// hasWholeKeys reports whether g is fit for workers that need the whole client.keys.
func (g *generation) hasWholeKeys() bool {
	e, there := g.manifest.Lookup(layout.Keys)
	return !there || e != keysPlaceholder
}

// withoutKeys returns g as it is for workers with package keysync.
func (g *generation) withoutKeys() *generation {
	view := *g
	view.streamed = nil
	view.manifest = g.manifest.With(manifest.Edits{layout.Keys: &keysPlaceholder})
	if g.withheld[layout.Keys] != "" {
		view.standIns = maps.Clone(g.standIns)
		view.standIns[layout.Keys] = &keysPlaceholder
	}
	return &view
}

// syncsKeys reports whether the worker gets its keys through package keysync.
func (c *masterSession) syncsKeys() bool {
	return c.m.local.keys != nil && c.s.PeerHas(keysync.Feature)
}

// latest returns the current generation as this worker must have it. It returns nil before the first
// scan, and until a scan has read client.keys for a worker that needs it whole. Call it only after the
// worker's introduction.
func (c *masterSession) latest() *generation {
	l := c.m.local
	if l.keys != nil && !c.syncsKeys() && c.needsWholeKeys.CompareAndSwap(false, true) {
		l.keys.needWhole.Add(1)
		if !c.s.Go(func(ctx context.Context) {
			defer l.keys.needWhole.Add(-1)
			l.rescan(ctx)
			close(c.hasWholeKeys)
			<-ctx.Done()
		}) {
			l.keys.needWhole.Add(-1)
		}
	}
	switch g := l.latest(); {
	case g == nil || l.keys == nil:
		return g
	case c.syncsKeys():
		return g.streamed
	}
	select {
	case <-c.hasWholeKeys:
		if g := l.latest(); g.hasWholeKeys() {
			return g
		}
	default:
	}
	return nil
}

// awaitLatest is like latest, but waits for the scan that reads client.keys.
func (c *masterSession) awaitLatest(ctx context.Context) *generation {
	if g := c.latest(); g != nil || !c.needsWholeKeys.Load() {
		return g
	}
	wakeup.Wait(ctx, c.hasWholeKeys)
	return c.latest()
}
