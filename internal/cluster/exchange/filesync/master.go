package filesync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/bundle"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// MasterConfig configures a Master. Durations and sizes come from cluster.json
// (docs/reference/settings.md#clusterjson).
type MasterConfig struct {
	Node           string
	Release        *wazuhversion.Current // shown in the master's own state
	Items          manifest.Items
	Recalculate    time.Duration
	MaxLocked      time.Duration // after this time, a worker's unfinished check stops blocking its next one
	ReceiveTimeout time.Duration
	MaxZip, MinZip int64
	Tolerance      float64
	Limits         manifest.Limits // limits on the file list that a worker sends
	Watch          bool

	HoldShrink  bool
	ShrinkRatio float64
	Decision    func(ctx context.Context) (accepted bool, err error) // reports, only once, that the operator has accepted the held-back changes
	Held        func(ctx context.Context, h *filestate.Held) error   // records the change held back from workers, or that there is none if h is nil; may be nil
	KeysRemoved func() bool                                          // reports whether all agents were removed on purpose; may be nil
	Members     func(hash string) []string                           // returns the groups that a multigroup combines (nil if unknown); may be nil

	Checker Checker // finds broken files to hold back; may be nil

	// Keys, if not nil, sends client.keys to the workers that have package keysync. The Master
	// releases each version that another program has written, unless it holds that back.
	Keys *keysync.Master

	// Ledger, if not nil, receives each generation before the workers do. With a Ledger,
	// call Master.Adopt before Master.Run.
	Ledger ledger.Lease
	// Epoch starts at 0, and must change whenever the ledger may have lost acknowledged
	// changes. Workers then back up the files that this master removes.
	Epoch uint64
	// KeysChanged commits manual edits of client.keys. If Ledger is set, it is called
	// before a new version of that file is sent to the workers. It may be nil.
	KeysChanged func(ctx context.Context) error
	// HasKeys reports whether the Ledger holds any agent keys. If it does, the key store
	// restores an empty or missing client.keys, so workers never receive an empty file or a
	// deletion. HasKeys may be nil.
	HasKeys func() bool

	Home    confine.Dir
	States  States
	Health  *status.Board
	Metrics *status.Registry
	Log     *slog.Logger
}

// Master is the master's side of file synchronisation.
type Master struct {
	cfg   MasterConfig
	local *localTree
	pack  packer
	// history identifies the ledger's history. Adopt sets it; it is empty if there is no
	// ledger.
	history string

	mu      sync.Mutex
	workers map[string]*masterSession // connected workers by name
}

// NewMaster returns a Master for the tree. All workers share the compressed files in
// spool.
func NewMaster(cfg MasterConfig, tree Tree, spool *bundle.Spool) *Master {
	log := cfg.Log.With(logging.Task(taskLocal))
	l := &localTree{
		cfg: cfg, tree: tree, log: log, started: time.Now(), absent: absentWorkers{states: cfg.States},
		scanNow: make(chan chan<- scanned), waiting: make(map[chan<- struct{}]struct{}), stopped: make(chan struct{}),
	}
	l.obstacles.health, l.obstacles.byWork = cfg.Health, make(map[*masterSession]obstacle)
	if cfg.Ledger != nil {
		l.committer = newCommitter(l)
	}
	l.gate = newGate(&l.cfg, tree, log)
	if cfg.Keys != nil {
		l.keys = &masterKeys{local: l, table: cfg.Keys.Table(), sync: cfg.Keys}
		l.keys.skip(true)
	}
	return &Master{cfg: cfg, local: l, pack: packer{tree: releasedTree{tree, l}, spool: spool}, workers: make(map[string]*masterSession)}
}

// Run scans the master's files periodically and on changes until ctx ends.
func (m *Master) Run(ctx context.Context) error { return m.local.run(ctx) }

// Ready reports whether the first scan has finished. Until then, the master refuses
// workers' requests for an integrity check.
func (m *Master) Ready() bool { return m.local.latest() != nil }

// Released returns the last version of a file that the master approved for its workers.
// ok is false for files that the Checker doesn't validate.
func (m *Master) Released(path string) (content []byte, ok bool) {
	return m.local.gate.copies.read(path)
}

// OfferedSize returns the size in bytes of the version of a file that workers get, or 0.
func (m *Master) OfferedSize(path string) int64 {
	g := m.local.latest()
	if g == nil {
		return 0
	}
	e, _ := g.manifest.Lookup(path)
	return e.Size
}

// Files returns the number of files that the master currently offers to its workers.
func (m *Master) Files() int {
	if g := m.local.latest(); g != nil {
		return g.manifest.Len()
	}
	return 0
}

// masterSession is the master's state for one connected worker.
type masterSession struct {
	m        *Master
	s        *session.Session
	limit    sizeLimit
	arrival  sync.Once                  // calls c.arrived at the start of run or of the first check, whichever comes first
	changed  chan struct{}              // signalled when the master's files change
	syncs    chan func(context.Context) // the sync that a fingerprint has started, which run carries out
	failing  logging.Recurring          // logs failed integrity checks without repeating itself
	unsent   logging.Recurring          // logs packages that couldn't be sent, without repeating itself
	leftOut  logging.Recurring          // files that are too large or unreadable
	unsteady atomic.Int32               // number of consecutive packages from which files had to be left out

	historyTold sync.Once

	needsWholeKeys atomic.Bool   // the worker doesn't have package keysync
	hasWholeKeys   chan struct{} // closed when a scan has read client.keys for this worker

	mu         sync.Mutex
	status     Status
	faults     status.Tracker     // failures since the worker was last in step
	behind     time.Time          // when the worker was found to be out of sync; zero while in sync
	busy       time.Time          // start of the running check; zero if there is none
	inStepWith *manifest.Manifest // the master's file list while the worker matches it; otherwise nil
	reached    uint64             // number of the latest generation with which the worker has been in step
	node       filestate.NodeState
	recorded   snapshotID        // identifies the file states last passed to States.Set; zero if out of sync
	failed     map[string]string // files that the worker refused or couldn't apply: the reason, by path
	// theirs is the worker's manifest at its last check, and sent are the changes that it got since.
	// theirs is nil if it is unknown, or if the worker sends no fingerprints.
	theirs  *manifest.Manifest
	sent    manifest.Difference
	pending *pendingSync // how the worker's files differ from the master's; nil while in step
}

// snapshotID identifies a set of file states that was passed to States.Set, so that the
// same set isn't passed again. generation is the version number of the master's files.
// epoch is States.Epoch, which changes if the stored states are lost.
type snapshotID struct{ generation, epoch uint64 }

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := &masterSession{m: m, s: s, changed: make(chan struct{}, 1), syncs: make(chan func(context.Context), 1), hasWholeKeys: make(chan struct{})}
	c.limit = sizeLimit{current: m.cfg.MaxZip, min: m.cfg.MinZip, max: m.cfg.MaxZip, tolerance: m.cfg.Tolerance, timeout: m.cfg.ReceiveTimeout}
	mux.Handle(cmdPermission, c.permission)
	mux.HandleDelivery(cmdCheck, c.check)
	mux.Handle(cmdFingerprint, c.fingerprint)
	mux.Handle(cmdFailed, c.report)
	return c.run
}

// run registers the worker. If the worker supports it, run also notifies it whenever
// the master's files change.
func (c *masterSession) run(ctx context.Context) {
	defer c.m.register(c)()
	defer c.left()
	defer c.m.local.obstacles.note(c, obstacle{})
	c.arrival.Do(c.arrived)
	defer c.m.local.subscribe(c.changed)()
	c.tellHistory(ctx)
	for {
		select {
		case <-c.changed:
			if g := c.m.local.latest(); c.s.PeerHas(session.FeaturePush) && g != nil {
				if _, err := c.s.Request(ctx, cmdChanged, nil); err != nil {
					c.s.Log().Debug("change not announced", "error", err)
				}
			}
		case send := <-c.syncs:
			send(ctx)
		case <-ctx.Done():
			return
		}
	}
}

// permission tells a worker whether it may start an integrity check. The answer is yes
// if the master has scanned its own files and no other check of this worker is running.
func (c *masterSession) permission(context.Context, *session.Session, []byte) (session.Reply, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.freeLocked() || !c.m.Ready() {
		return session.OK("False"), nil
	}
	return session.OK("True"), nil
}

// freeLocked reports whether no check is running. Every check clears c.busy when it
// ends. As an extra safeguard, as in Wazuh, a check older than MaxLocked is treated as
// ended.
func (c *masterSession) freeLocked() bool {
	if c.busy.IsZero() {
		return true
	}
	if time.Since(c.busy) <= c.m.cfg.MaxLocked {
		return false
	}
	c.s.Log().Warn(fmt.Sprintf("Automatically releasing Integrity check permissions flag (%s) after being locked out for more than %.0fs.", c.s.Name(), c.m.cfg.MaxLocked.Seconds()))
	c.busy = time.Time{}
	return true
}

// lock marks a check as running. The returned function clears the mark, unless a later
// check has set it since.
func (c *masterSession) lock() (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	taken := time.Now()
	c.busy = taken
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.busy.Equal(taken) {
			c.busy = time.Time{}
		}
	}
}

// check receives a worker's metadata, compares it with the master's and sends the
// difference.
func (c *masterSession) check(ctx context.Context, d *session.Delivery) {
	c.arrival.Do(c.arrived)
	defer c.lock()()
	log := c.s.Log().With(logging.Task(taskCheck))
	log.Info("Starting.")
	began := time.Now()
	upload, err := d.Wait(ctx, c.m.cfg.ReceiveTimeout)
	if err != nil {
		c.checkFailed(ctx, log, fmt.Errorf("receive metadata: %w", err))
		return
	}
	defer upload.Close()
	c.tellHistory(ctx)
	g := c.awaitLatest(ctx)
	if g == nil {
		log.Debug("The master hasn't scanned its files yet.")
		return
	}
	theirs, err := c.readManifest(ctx, upload)
	if err != nil {
		c.checkFailed(ctx, log, fmt.Errorf("compare metadata: %w", err))
		return
	}
	if diff := c.compare(log, g, theirs, began); !diff.Empty() {
		c.sync(ctx, g, theirs, diff)
		return
	}
	if _, err := c.s.Request(ctx, cmdInStep, nil); err != nil && ctx.Err() == nil {
		log.Error("Error in synchronization process: " + logging.Quote(err.Error()))
	}
}

// compare returns how a worker's files differ from the master's files in g. It logs and records
// the outcome of the check.
func (c *masterSession) compare(log *slog.Logger, g *generation, theirs *manifest.Manifest, began time.Time) manifest.Difference {
	diff := g.spare(manifest.Compare(g.manifest, theirs).SpareItems(c.m.cfg.Items))
	c.remember(theirs, manifest.Difference{})
	c.checked(began)
	c.failing.Recovered(log, "Checks of this worker work again.")
	verdict, outcome := "Sync required.", "required"
	if diff.Empty() {
		verdict, outcome = "Sync not required.", "in_step"
		c.inStep(g)
	}
	log.Info(fmt.Sprintf("Finished in %.3fs. Received metadata of %d files. %s", time.Since(began).Seconds(), theirs.Len(), verdict))
	recordRound(c.m.cfg.Metrics, outcome, time.Since(began))
	return diff
}

func (c *masterSession) checkFailed(ctx context.Context, log *slog.Logger, err error) {
	if ctx.Err() != nil || errors.Is(err, session.ErrSuperseded) {
		log.Debug("Check ended", "reason", err)
		return
	}
	recordRound(c.m.cfg.Metrics, "failed", 0)
	c.m.local.obstacles.note(c, uploadObstacle(c.s.UploadFailure()))
	if g := c.latest(); g != nil && !c.wasInStep(g) {
		c.differs(g)
	}
	c.faults.Record(err)
	c.failing.Fail(log, slog.LevelError, "Error in synchronization process: "+logging.Quote(err.Error()))
}

// readManifest reads and validates a worker's file list.
func (c *masterSession) readManifest(ctx context.Context, u *session.Upload) (*manifest.Manifest, error) {
	theirs, err := readMetadata(ctx, u, c.m.cfg.Limits)
	if err != nil {
		return nil, err
	}
	for _, e := range theirs.Entries() {
		if err := c.m.cfg.Items.Check(e); err != nil && !isOddlyNamed(c.m.cfg.Items, e) {
			return nil, err
		}
	}
	return theirs, nil
}

// isOddlyNamed reports whether an entry is inside a synchronised directory and invalid
// only because of its name, such as one with a control character. A Wazuh 4.7.5 worker
// lists such files. The master tells it to delete them instead of failing the whole
// check.
func isOddlyNamed(items manifest.Items, e manifest.Entry) bool {
	item, known := items.Lookup(e.ItemKey)
	return known && item.Recursive && strings.HasPrefix(e.Path, item.Key) && path.Clean(e.Path) == e.Path &&
		manifest.CheckPath(e.Path) != nil
}

// sync sends a worker its missing and changed files and the list of files to delete.
func (c *masterSession) sync(ctx context.Context, g *generation, theirs *manifest.Manifest, diff manifest.Difference) {
	log := c.s.Log().With(logging.Task(taskSync))
	log.Info("Starting.")
	began := time.Now()
	log.Info(fmt.Sprintf("Files to create in worker: %d | Files to update in worker: %d | Files to delete in worker: %d",
		len(diff.Missing), len(diff.Shared), len(diff.Extra)))
	source := c.m.pack
	source.committed = g.committed
	p, err := source.pack(ctx, diff, c.room())
	if err != nil {
		c.syncFailed(ctx, log, err)
		return
	}
	defer p.release()
	known := len(p.leftOut)
	c.syncing(diff)
	c.outOfStep(g, diff, maps.Clone(p.leftOut))
	log.Debug(fmt.Sprintf("Compressing files and 'files_metadata.json' of %d files.", diff.Len()-known))
	sent, err := c.send(ctx, p)
	if ctx.Err() == nil {
		c.m.local.obstacles.note(c, packageObstacle(p, err))
	}
	if len(p.leftOut) > known {
		c.recordLeftOut(p.leftOut)
		c.m.local.tree.Invalidate(slices.Collect(maps.Keys(p.leftOut))...) // in case the watch has missed their change
	}
	if err == nil || len(p.leftOut) > 0 {
		c.warn(log, p)
	}
	var cancelled *session.CancelledError
	if c.limit.after(sent.Bytes, sent.Took, errors.As(err, &cancelled)) {
		log.Debug(fmt.Sprintf("Sync size limit is now %d MB.", c.limit.current>>20))
	}
	if err != nil {
		c.refused(err, p)
		c.syncFailed(ctx, log, err)
	} else {
		c.remember(theirs, p.sent())
		c.synced(began)
	}
	log.Info(fmt.Sprintf("Finished in %.3fs.", time.Since(began).Seconds()))
}

// room returns the size limits of the next package for this worker.
func (c *masterSession) room() packageRoom {
	room := packageRoom{packed: c.limit.current, large: c.s.PeerHas(session.FeatureLarge)}
	if !c.s.PeerIsTestudo() && c.s.Release().LimitsInflation() {
		room.inflated = c.m.cfg.MaxZip
	}
	return room
}

func (c *masterSession) syncFailed(ctx context.Context, log *slog.Logger, err error) {
	err = refusal(err)
	if ctx.Err() == nil {
		c.faults.Record(err)
		c.unsent.Fail(log, slog.LevelError, "Error sending zip file: "+logging.Quote(err.Error()))
	}
}

// refusal returns the worker's own error if it refused a package, and otherwise err.
// This drops the name of the file being sent, so that repeated failures look alike.
func refusal(err error) error {
	var cancelled *session.CancelledError
	if remote, ok := errors.AsType[*session.RemoteError](err); ok && !errors.As(err, &cancelled) {
		return remote
	}
	return err
}

// maxUnsteady is the number of consecutive packages that may leave out a changing file
// before the master warns.
const maxUnsteady = 10

// warn logs a warning if files had to be left out of the package p for a worker. It
// doesn't repeat the warning for every package.
func (c *masterSession) warn(log *slog.Logger, p *outgoing) {
	if len(p.leftOut) == 0 {
		c.unsteady.Store(0)
		c.leftOut.Recovered(log, "All files can be sent again.")
		return
	}
	paths := slices.Collect(maps.Keys(p.leftOut))
	if c.unsteady.Add(1) <= maxUnsteady {
		paths = slices.DeleteFunc(paths, func(path string) bool { return p.leftOut[path] == reasonChanged })
	}
	if len(paths) == 0 {
		return
	}
	first := slices.Min(paths)
	c.leftOut.Fail(log, slog.LevelWarn, fmt.Sprintf("{'%s': ['%s']}", logging.Quote(first), logging.Quote(p.leftOut[first])),
		slog.Int("left_out", len(p.leftOut)))
}
