// Package drain carries out the orders of package balance at one node. It remembers across
// restarts whether the node is drained, and how many agents it had.
package drain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/status"
)

const (
	stateVersion = 1

	reason = "it is drained"

	countInterval = time.Second
	// writeTime is how long events can wait for their analysis before Config.Backlog shows it.
	writeTime = 3 * time.Second
	// returnTime is how long agents take to come back by themselves. They retry every 10 s, and a
	// load balancer's health checks need less.
	returnTime = 12 * time.Second
	// forgetTime is how long a node waits for a master to bring its agents back.
	forgetTime = 30 * time.Minute
)

// condition means that the node takes no agents, because an operator has drained it
// (docs/operating.md#drain-a-node).
var condition = status.Declaration{
	Name:     "drained",
	Severity: status.Warning,
	Title:    "The node is drained",
	Planned:  true,
}

// saved is the content of layout.Drain.
type saved struct {
	Version int  `json:"version"`
	Drained bool `json:"drained"`
	Agents  int  `json:"agents"` // roughly, when the node last had all its agents
}

var stateFile = statefile.File[saved]{Name: layout.Drain, Mode: 0o640, Version: stateVersion}

// Port is the agents' port; see listener.Listener.
type Port interface {
	TurnAway(reason string)
	TakeBack(reason string)
	Shed(agents int, refuse, spareBusy bool)
	Count() (staying, leaving int)
}

// Config configures a Keeper.
type Config struct {
	Name      string
	Home      confine.Dir
	Port      Port
	WhyClosed func() string // returns why the node takes no agents, or ""
	Health    *status.Board
	Log       *slog.Logger

	Backlog func() time.Duration                   // returns how far the analysis is behind
	Upload  func(until time.Time) (lacking string) // see forward.Pool.Hurry; may be nil
}

// Keeper drains the node and counts its agents.
type Keeper struct {
	cfg Config

	mu      sync.Mutex
	state   saved
	unsaved error     // why the file differs from state
	isOwed  bool      // the node has stopped taking agents, and hasn't got them back
	opened  time.Time // with isOwed: when it began to take agents again
	emptied time.Time // when the last agent had left the drained node; zero before
	written time.Time // with emptied: when the agents' last alerts will be in the files
}

// New returns the Keeper of a node that doesn't serve its port yet. It resumes a drain.
func New(cfg Config) *Keeper {
	k := &Keeper{cfg: cfg, state: saved{Version: stateVersion}, isOwed: true}
	old, err := statefile.Load(cfg.Home, stateFile)
	if err == nil {
		k.state = old
	} else if !errors.Is(err, fs.ErrNotExist) {
		cfg.Log.Warn("Can't read "+layout.Drain+", so the node takes agents. If it was drained, drain it again.", "error", err)
		k.saveLocked()
	}
	k.enforceLocked()
	return k
}

func (k *Keeper) enforceLocked() {
	if !k.state.Drained {
		k.cfg.Port.TakeBack(reason)
		k.cfg.Health.Clear(condition)
		return
	}
	k.cfg.Port.TurnAway(reason)
	k.cfg.Health.Raise(condition, "The node is drained: it takes no agents, even after a restart.",
		fmt.Sprintf("Run 'testudo ctl undrain %s' when the work on it is done.", k.cfg.Name))
}

func (k *Keeper) saveLocked() {
	err := statefile.Save(k.cfg.Home, stateFile, k.state)
	if err != nil && k.unsaved == nil {
		k.cfg.Log.Warn("Can't save whether the node is drained, and how many agents it has; retrying every second.", "error", err)
	}
	k.unsaved = err
}

// Apply is a balance.Node.
func (k *Keeper) Apply(o balance.Order) balance.State {
	k.mu.Lock()
	defer k.mu.Unlock()
	if o.Drained != nil && *o.Drained != k.state.Drained {
		k.observeLocked()
		k.state.Drained = *o.Drained
		k.enforceLocked()
		k.saveLocked()
	}
	if o.Shed > 0 {
		k.cfg.Port.Shed(o.Shed, o.Refuse, o.Spare)
	}
	// Ignore Settled if the node has closed again since the master's survey.
	if o.Settled && !k.opened.IsZero() && time.Since(k.opened) >= returnTime {
		k.isOwed = false
	}
	return k.observeLocked()
}

// observeLocked counts the agents. Unless the node is waiting for its agents to return, it saves a
// count that has changed by more than 5 %.
func (k *Keeper) observeLocked() balance.State {
	s := balance.State{Drained: k.state.Drained}
	s.Agents, s.Leaving = k.cfg.Port.Count() // first, because the count falls only after the node has closed
	had := float64(k.state.Agents)
	if s.Closed = k.cfg.WhyClosed(); s.Closed != "" {
		k.isOwed, k.opened = true, time.Time{}
	} else if k.isOwed {
		k.opened = cmp.Or(k.opened, time.Now())
		k.isOwed = float64(s.Agents) < had*(1-balance.Tolerance) && time.Since(k.opened) < forgetTime
	}
	if k.isOwed {
		s.Had, s.Early = k.state.Agents, k.state.Agents > 0 && time.Since(k.opened) < returnTime
	} else if off := float64(s.Agents) - had; s.Leaving == 0 && math.Abs(off) > had*balance.Tolerance/2 {
		k.state.Agents = s.Agents
		k.saveLocked()
	}
	if k.unsaved != nil {
		s.Unsaved = k.unsaved.Error()
	}
	s.Uploading = k.uploadLocked(s)
	return s
}

// uploadLocked has a drained node upload its agents' last alerts, and returns State.Uploading.
func (k *Keeper) uploadLocked(s balance.State) string {
	if !s.Drained || s.Agents+s.Leaving > 0 || k.cfg.Upload == nil {
		k.emptied = time.Time{}
		return ""
	}
	now := time.Now()
	k.emptied = cmp.Or(k.emptied, now)
	if k.cfg.Backlog() >= now.Sub(k.emptied) { // some of their events may still wait
		k.written = now.Add(writeTime)
	}
	return k.cfg.Upload(k.written)
}

// Run keeps the saved count current until ctx ends.
func (k *Keeper) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, countInterval) {
		k.mu.Lock()
		if k.unsaved != nil {
			k.saveLocked()
		}
		k.observeLocked()
		k.mu.Unlock()
	}
	return nil
}
