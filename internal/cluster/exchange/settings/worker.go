package settings

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	askEvery  = 30 * time.Second // in case an announcement is lost
	offerWait = 5 * time.Second  // how long a master that has just started may take to make its first offer
)

var (
	errNoOffer    = errors.New("the master has no settings to offer")
	errNotApplied = errors.New("the settings are installed, but not applied")
)

// condUnusable means that this node can't use the master's settings
// (docs/reference/configuration.md#on-a-follower).
var condUnusable = status.Declaration{
	Name:     "settings-unusable",
	Severity: status.Warning,
	Title:    "The master's settings can't be used",
	Shared:   true,
}

// Worker is the worker's end of the exchange. It does nothing unless the node follows.
type Worker struct {
	*Keeper
	health    *status.Board
	ask       chan struct{} // asks the master for its offer
	session   atomic.Pointer[session.Session]
	master    atomic.Pointer[string]  // the master's name, safe for the log
	appliedID atomic.Pointer[digests] // the edition that was last installed and applied
	hasTried  atomic.Bool

	// Guarded by Keeper.mu.
	offered    *edition // the master's offer; nil without a connection
	watch      watch
	follows    bool   // the last result of Follows
	problem    string // why the offer isn't in force
	problemLog logging.Recurring

	masterWaits retentiondelay.Waits // of the offer
}

// NewWorker returns the Worker of one role.
func NewWorker(k *Keeper, health *status.Board) *Worker {
	return &Worker{Keeper: k, health: health, ask: make(chan struct{}, 1)}
}

func (w *Worker) masterName() string {
	if name := w.master.Load(); name != nil {
		return *name
	}
	return "which 'testudo ctl nodes' names"
}

// FollowState reports whether the node follows, and identifies the edition that it has last
// applied, for Master.Behind.
func (w *Worker) FollowState() (follows bool, applied string) {
	if id := w.appliedID.Load(); id != nil {
		applied = id.String()
	}
	return w.Follows(), applied
}

// HasTried reports whether the node has applied a master's settings, has reported why it can't, or
// has none to take.
func (w *Worker) HasTried() bool { return w.hasTried.Load() }

// Run watches the files until ctx ends. It applies edits of own values, and undoes edits of shared
// values.
func (w *Worker) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		pause := idlePoll
		w.mu.Lock()
		if follows := w.Follows(); follows != w.follows {
			w.follows, w.offered = follows, nil
			w.reportProblem(nil)
			wakeup.Notify(w.ask)
		}
		if w.follows {
			if w.watch.isDue(w.Keeper, idleScan) {
				w.sync(ctx)
			}
			pause = w.watch.pause(idlePoll)
		}
		w.mu.Unlock()
		wakeup.WaitUntil(ctx, nil, nextPoll(pause))
	}
	return nil
}

// sync installs the master's offer and applies the node's files. Without an offer it undoes
// nothing, because this node may be the next master.
func (w *Worker) sync(ctx context.Context) {
	var local Set
	var err error
	if w.offered == nil {
		if local, err = w.read(secretFiles(w.installedFiles())); err == nil {
			_, err = w.check(local, w.lastGood)
			err = cmp.Or(w.checkEmptied(local), err)
		}
	} else if err = w.install(w.offered, w.masterName(), w.mustWait); err == nil {
		local = w.lastGood
	}
	w.watch.credentials = secretFiles(w.installedFiles())
	if err == nil {
		if err = w.apply(ctx, local); err != nil {
			err = fmt.Errorf("%w: %w", errNotApplied, err)
		}
	}
	w.watch.scheduleRetry(err)
	if ctx.Err() == nil {
		w.reportProblem(err)
	}
	if w.offered != nil && err == nil {
		w.appliedID.Store(&w.offered.id)
	}
}

// reportProblem tells the operator and the master why the master's settings aren't in force, or
// with nil that they are.
func (w *Worker) reportProblem(err error) {
	problem := ""
	if err != nil {
		problem = err.Error()
	}
	if problem = problem[:min(len(problem), maxProblem)]; problem == w.problem {
		return
	}
	w.problem = problem
	wakeup.Notify(w.ask)
	if err == nil || errors.Is(err, errNotApplied) { // Reload has raised its own condition
		w.problemLog.Recovered(w.log, "This node can use the master's settings again.")
		w.health.Clear(condUnusable)
		return
	}
	text := "This node keeps its last good settings, and can't use the master's: " + logging.Quote(problem) + "."
	remedy := "Correct this here or on the master, or upgrade the older of the two. The node retries by itself."
	if _, isEmptied := errors.AsType[emptiedError](err); isEmptied {
		remedy = "Put the file back, or run 'testudo files --accept' if that is intended."
	}
	w.problemLog.Fail(w.log, slog.LevelError, text+" "+remedy)
	w.health.Raise(condUnusable, text, remedy)
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle(changedCommand, func(context.Context, *session.Session, []byte) (session.Reply, error) {
		wakeup.Notify(w.ask)
		return session.OK(""), nil
	})
	return func(ctx context.Context) {
		w.session.Store(s)
		for ctx.Err() == nil {
			pause := askEvery
			if w.follow(ctx, s) {
				w.hasTried.Store(true)
			} else {
				pause = idlePoll
			}
			wakeup.WaitUntil(ctx, w.ask, time.After(pause))
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.offered = nil
	}
}

// follow sends a report to the master, and installs the master's offer. It returns false if the
// caller should retry soon.
func (w *Worker) follow(ctx context.Context, s *session.Session) (done bool) {
	w.mu.Lock()
	w.follows = w.Follows()
	r, known := report{w.follows, w.problem}, cmp.Or(w.offered, w.installed)
	if !r.Follows {
		w.deleteState()
	}
	w.mu.Unlock()
	if !r.Follows {
		if w.master.Swap(nil) != nil { // withdraw an earlier report
			_, _ = s.Request(ctx, followCommand, []byte("{}"))
		}
		return true
	}
	e, err := w.fetch(ctx, s, r, known)
	w.mu.Lock()
	defer w.mu.Unlock()
	switch _, isRemote := errors.AsType[*session.RemoteError](err); {
	case ctx.Err() != nil, errors.Is(err, session.ErrClosed), isRemote: // the offer may have changed meanwhile
		return false
	case errors.Is(err, errNoOffer): // the master reports why
		w.offered = nil
		return time.Since(s.Opened()) >= offerWait
	case err != nil:
		w.offered = nil
		w.reportProblem(err)
		w.hasTried.Store(true)
		return !s.PeerHas(feature)
	case e != w.offered && w.follows:
		w.offered = e
		w.sync(ctx)
	}
	return true
}

// fetch sends a report and returns the master's offer. It downloads only the packs that differ from
// known, which may be nil.
func (w *Worker) fetch(ctx context.Context, s *session.Session, r report, known *edition) (*edition, error) {
	if !s.PeerHas(feature) {
		return nil, errors.New("the master is a Wazuh node, which shares no settings")
	}
	text, _ := json.Marshal(r) // strings can always be encoded
	var o offer
	text, err := s.Request(ctx, followCommand, text)
	if err == nil {
		err = json.Unmarshal(text, &o)
	}
	if err != nil {
		return nil, fmt.Errorf("ask for the master's settings: %w", err)
	}
	w.master.Store(new(logging.Quote(o.Master[:min(len(o.Master), maxProblem)])))
	w.mu.Lock()
	w.masterFaults = o.Faults
	w.masterWaits = o.Waits
	w.mu.Unlock()
	switch {
	case o.Digests == digests{}:
		return nil, errNoOffer
	case known != nil && known.id == o.Digests:
		return known, nil
	}
	var p packs
	for i, digest := range o.Digests {
		if known != nil && known.id[i] == digest {
			p[i] = known.packs[i]
			continue
		}
		for more := true; more && len(p[i]) <= maxPackBytes; {
			piece, err := s.Request(ctx, getCommand, fmt.Appendf(nil, "%.64s %d", digest, len(p[i])))
			if err != nil {
				return nil, fmt.Errorf("fetch the master's settings: %w", err)
			}
			p[i], more = append(p[i], piece...), len(piece) == pieceBytes
		}
	}
	if newEdition(nil, p).id != o.Digests {
		return nil, errors.New("the master's settings are too large, or don't match their digest")
	}
	return unpack(p, known)
}
