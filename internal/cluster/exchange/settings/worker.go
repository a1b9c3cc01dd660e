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
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	condUnusable = "settings-unusable"
	askEvery     = 30 * time.Second // in case an announcement is lost
)

var (
	errNoOffer    = errors.New("the master has no settings to offer")
	errNotApplied = errors.New("they are installed, but not applied")
)

// Worker is the worker's end. It does nothing unless the node follows.
type Worker struct {
	*Keeper
	health   *status.Board
	ask      chan struct{} // asks the master for its offer
	session  atomic.Pointer[session.Session]
	master   atomic.Pointer[string]  // the master's name, safe for the log
	standing atomic.Pointer[digests] // the edition that was last installed and applied

	// Guarded by Keeper.mu.
	wanted  *edition // the master's offer; nil without a connection
	watch   watch
	follows bool
	problem string
	failing logging.Recurring
}

// NewWorker returns the worker's end for one role.
func NewWorker(k *Keeper, health *status.Board) *Worker {
	return &Worker{Keeper: k, health: health, ask: make(chan struct{}, 1)}
}

func (w *Worker) masterName() string {
	if name := w.master.Load(); name != nil {
		return *name
	}
	return "which 'testudo ctl nodes' names"
}

// Standing reports whether the node follows, and identifies the edition that it has last
// applied, for Master.Behind.
func (w *Worker) Standing() (follows bool, applied string) {
	if id := w.standing.Load(); id != nil {
		applied = id.String()
	}
	return w.Follows(), applied
}

// Run watches the files until ctx ends. It applies changes of own values, and undoes others.
func (w *Worker) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		pause := idlePoll
		w.mu.Lock()
		if follows := w.Follows(); follows != w.follows {
			w.follows, w.wanted = follows, nil
			w.report(nil)
			wakeup.Notify(w.ask)
		}
		if w.follows {
			if w.watch.isDue(&w.home) {
				w.sync(ctx)
			}
			pause = w.watch.pause(idlePoll)
		}
		w.mu.Unlock()
		lifecycle.Sleep(ctx, pause)
	}
	return nil
}

// sync installs the master's offer and applies the node's files. Without an offer it undoes
// nothing, because this node may be the next master.
func (w *Worker) sync(ctx context.Context) {
	var local Set
	var err error
	if w.wanted == nil {
		if local, err = w.read(secrets(w.installedFiles())); err == nil {
			_, err = w.check(local, w.good)
		}
	} else if err = w.take(w.wanted, w.masterName()); err == nil {
		local = w.good
	}
	if w.watch.credentials = secrets(w.installedFiles()); err == nil {
		if err = w.apply(ctx, local); err != nil {
			err = fmt.Errorf("%w: %w", errNotApplied, err)
		}
	}
	if w.watch.done(err); ctx.Err() == nil {
		w.report(err)
	}
	if w.wanted != nil && err == nil {
		w.standing.Store(&w.wanted.id)
	}
}

// report tells the operator and the master why the node doesn't follow, or that it does.
func (w *Worker) report(err error) {
	problem := ""
	if err != nil {
		problem = err.Error()
	}
	if problem = problem[:min(len(problem), maxProblem)]; problem == w.problem {
		return
	}
	w.problem = problem
	wakeup.Notify(w.ask)
	if err == nil || errors.Is(err, errNotApplied) { // the node reports that by itself
		w.failing.Recovered(w.log, "This node can use the master's settings again.")
		w.health.Clear(condUnusable)
		return
	}
	text := "This node keeps its last good settings, and can't use the master's: " + logging.Quote(problem) + "."
	remedy := "Correct this here or on the master, or upgrade the older of the two. The node retries by itself."
	w.failing.Fail(w.log, slog.LevelError, text+" "+remedy)
	w.health.Raise(condUnusable, status.Warning, text, remedy)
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
			if !w.follow(ctx, s) {
				pause = idlePoll
			}
			select {
			case <-w.ask:
			case <-time.After(pause):
			case <-ctx.Done():
			}
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.wanted = nil
	}
}

// follow reports to the master, and takes its offer. It returns false if it should try again soon.
func (w *Worker) follow(ctx context.Context, s *session.Session) (done bool) {
	w.mu.Lock()
	w.follows = w.Follows()
	r, known := report{w.follows, w.problem}, cmp.Or(w.wanted, w.installed)
	if !r.Follows {
		w.forget()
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
		w.wanted = nil
	case err != nil:
		w.wanted = nil
		w.report(err)
		return !s.PeerHas(feature)
	case e != w.wanted && w.follows:
		w.wanted = e
		w.sync(ctx)
	}
	return true
}

// fetch sends a report and returns the master's offer. It downloads only the packs that known
// lacks, which may be nil.
func (w *Worker) fetch(ctx context.Context, s *session.Session, r report, known *edition) (*edition, error) {
	if !s.PeerHas(feature) {
		return nil, errors.New("the master is a Wazuh node or an older release, which shares no settings")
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
	w.tolerated = o.Faults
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
