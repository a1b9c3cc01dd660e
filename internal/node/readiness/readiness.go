// Package readiness decides when a starting node has enough of its cluster's state to analyse events
// and serve agents. It remembers across restarts whether the node has ever had that state, and
// whether it was revoked (docs/monitoring.md#send-agents-only-to-ready-nodes).
package readiness

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
)

const (
	// masterWait is how long a node waits for a master, before it uses its last files.
	masterWait = 10 * time.Second
	// syncWait is how long events wait for a master that answers, but whose files don't arrive. One
	// file that can't be written must not silence a node for ever.
	syncWait = time.Minute

	pollInterval = 20 * time.Millisecond
	saveInterval = time.Second

	// Revoked is why a revoked node isn't ready, and sends its agents away.
	Revoked = "its identity was revoked"
)

// condRevoked means that the master has refused this node after 'testudo ctl forget'. The node
// takes no agents until it joins again.
var condRevoked = status.Declaration{
	Name:     "node-revoked",
	Severity: status.Critical,
	Title:    "The node was revoked",
}

// condWaiting means that a starting node has waited for the cluster's rules for more than 10 s. Its
// events wait in the spool.
var condWaiting = status.Declaration{
	Name:     "rules-awaited",
	Severity: status.Warning,
	Title:    "Events wait for the cluster's rules",
}

// saved is the content of layout.Readiness.
type saved struct {
	Version  int                  `json:"version"`
	Key      identity.Fingerprint `json:"key,omitempty"` // the identity to which the other fields apply
	HadFiles bool                 `json:"had_files"`
	Revoked  bool                 `json:"revoked"`
}

var stateFile = statefile.File[saved]{Name: layout.Readiness, Mode: 0o640, Version: 1}

// Progress lists the parts of the cluster's state that the node's current role has.
type Progress struct {
	HasMaster bool // the node is the master, or is connected to it
	HasFiles  bool // the cluster's keys, rules and settings are in the home
	HasGroups bool // the database has the groups of all agents
}

// Config configures a Gate.
type Config struct {
	Home     confine.Dir
	Key      func() identity.Fingerprint // returns "" while the node has no identity
	Progress func() Progress
	// WasInSync reports whether the home has had the cluster's files. It is called only if
	// layout.Readiness is unusable or missing, as after an upgrade or a restore.
	WasInSync func() bool
	// Analyse starts the analysis with the home's present files, and waits until they are loaded.
	// It may be called repeatedly.
	Analyse  func(context.Context)
	TurnAway func(isRevoked bool, reason string)
	Health   *status.Board
	Log      *slog.Logger
}

// Gate follows a node's start. Its results stay true across changes of role.
type Gate struct {
	cfg                            Config
	hasFiles, hasGroups, isRevoked atomic.Bool

	mu          sync.Mutex
	state, disk saved
	failures    logging.Recurring
}

// New returns the Gate of a node that doesn't serve its port yet.
func New(cfg Config) *Gate {
	g := &Gate{cfg: cfg, state: saved{Version: stateFile.Version}}
	var err error
	g.disk, err = statefile.Load(cfg.Home, stateFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Warn("Can't read whether this node was revoked; it learns that again from the master.", "error", err)
	}
	if err != nil {
		g.state.HadFiles = cfg.WasInSync()
	} else if g.disk.Key == cfg.Key() { // otherwise the node has joined again, perhaps another cluster
		g.state = g.disk
	}
	g.SetRevoked(g.state.Revoked)
	return g
}

// HasFiles reports whether the node works with the cluster's files, or with its last ones.
func (g *Gate) HasFiles() bool { return g.hasFiles.Load() }

// HasGroups is like HasFiles, for the groups of all agents.
func (g *Gate) HasGroups() bool { return g.hasGroups.Load() }

// IsRevoked reports whether the last master that answered has called the node's identity revoked.
func (g *Gate) IsRevoked() bool { return g.isRevoked.Load() }

// SetRevoked records whether the cluster has revoked the node's identity.
func (g *Gate) SetRevoked(isRevoked bool) {
	g.update(func(s *saved) { s.Revoked = isRevoked })
	g.isRevoked.Store(isRevoked)
	g.cfg.TurnAway(isRevoked, Revoked)
	if isRevoked {
		g.cfg.Health.Raise(condRevoked, "The node takes no agents, because "+Revoked+".",
			"To bring it back, "+identity.ComeBack+".")
	} else {
		g.cfg.Health.Clear(condRevoked)
	}
}

// update changes the state, and saves it if it differs from the file.
func (g *Gate) update(change func(*saved)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	change(&g.state)
	g.state.Key = g.cfg.Key()
	if g.state == g.disk {
		return
	}
	if err := statefile.Save(g.cfg.Home, stateFile, g.state); err != nil {
		g.failures.Fail(g.cfg.Log, slog.LevelWarn,
			"Can't save whether this node may start without a master; retrying.", slog.Any("error", err))
		return
	}
	g.disk = g.state
}

func (g *Gate) hadFiles() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.state.HadFiles
}

// Run follows the node's start, and then keeps the file current until ctx ends. A save may have
// failed, and a running node can gain an identity.
func (g *Gate) Run(ctx context.Context) error {
	g.awaitCluster(ctx)
	save := func() { g.update(func(*saved) {}) }
	for lifecycle.WaitTick(ctx, saveInterval) {
		save()
	}
	save()
	return nil
}

// awaitCluster returns once the node has its files and groups, or when ctx ends.
func (g *Gate) awaitCluster(ctx context.Context) {
	began := time.Now()
	lastContact := began
	warn := sync.OnceFunc(func() {
		g.cfg.Health.Raise(condWaiting, "The node hasn't got the cluster's rules yet, so its events wait in the spool.",
			"'testudo doctor' says why the master's files don't arrive.")
	})
	useLastRules := sync.OnceFunc(func() {
		g.cfg.Log.Warn("The master's files haven't arrived; analysing events with the last rules. See 'testudo doctor'.")
		g.analyse(ctx)
	})
	for {
		now := g.cfg.Progress()
		if now.HasMaster {
			lastContact = time.Now()
		}
		if g.hadFiles() && time.Since(lastContact) >= masterWait {
			g.cfg.Log.Info("The node has no master, so it works with its last rules and keys.")
			now.HasFiles, now.HasGroups = true, true
		}
		switch waited := time.Since(began); {
		case g.HasFiles():
		case now.HasFiles:
			g.update(func(s *saved) { s.HadFiles = true })
			g.analyse(ctx)
			g.hasFiles.Store(ctx.Err() == nil)
		case waited >= syncWait && g.hadFiles():
			useLastRules()
		case waited > masterWait:
			warn()
		}
		g.hasGroups.Store(g.HasFiles() && now.HasGroups)
		if g.HasGroups() || !lifecycle.Sleep(ctx, pollInterval) {
			return
		}
	}
}

func (g *Gate) analyse(ctx context.Context) {
	g.cfg.Health.Clear(condWaiting)
	g.cfg.Analyse(ctx)
}
