package findmaster

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// Invitation asks a worker to become a master-eligible node.
type Invitation struct {
	Address string   // where the other masters will reach the worker, as given to Invite
	Masters []Master // the nodes that the worker can contact in order to join
}

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Home    confine.Dir // layout.KnownMasters is relative to it; if nil, the list isn't saved
	Cluster string      // the cluster's name
	Name    string      // this node's name; the worker doesn't probe itself
	Seeds   []Master    // nodes to probe in addition to the list

	// Invited handles an invitation; if it is nil, all invitations are refused. Its error
	// is sent to the master over the session, so Invited must not wait for the session to
	// end.
	Invited func(ctx context.Context, invitation Invitation) error

	Dial masterport.DialFunc // nil means the real network
	Log  *slog.Logger
}

// Worker is the worker's end of the exchange. Give it to member.NewWorker twice: as an
// exchange, and as WorkerConfig.Finder. It can serve several member.Workers, one after
// the other.
type Worker struct {
	cfg WorkerConfig

	saving   sync.Mutex // serialises Set
	unsaved  bool       // the file differs from list; guarded by saving
	failures logging.Recurring

	loss      atomic.Pointer[Loss] // nil while full-sized packets pass
	lossLines logging.Recurring

	rejected atomic.Pointer[member.Route] // see Reject; usually nil

	mu      sync.Mutex
	list    []Master
	session *session.Session // nil between sessions
	fixed   bool             // the session's master has no failover
	changed wakeup.Broadcast // signals a change of the three fields above
	failed  failedProbes     // since the session began

	// Only Find and Watch use the following fields, and they never run at the same time.
	configured  string        // the master's address in the node's configuration
	better      *member.Route // a better route, found by Watch for the next Find
	searchBegan time.Time     // when Find began searching without finding a master
	turn        int           // rotates the attempts among nodes that might be the master
}

// NewWorker returns a Worker with the saved list. It logs and ignores a damaged file.
func NewWorker(cfg WorkerConfig) *Worker {
	if cfg.Dial == nil {
		cfg.Dial = member.Dial
	}
	cfg.Log = logging.OrDiscard(cfg.Log)
	w := &Worker{cfg: cfg}
	if cfg.Home == nil {
		return w
	}
	var err error
	if w.list, err = load(cfg.Home); err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.unsaved = true
		cfg.Log.Warn("Ignoring the saved list of masters; the master will send it again", "file", layout.KnownMasters, "error", err)
	}
	return w
}

func load(home confine.Dir) ([]Master, error) {
	f, err := home.Open(layout.KnownMasters)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	data, err := io.ReadAll(io.LimitReader(f, maxMessage+1))
	if err != nil {
		return nil, err
	}
	m, err := parseMessage(data)
	if err != nil {
		return nil, err
	}
	return m.Masters, nil
}

// Masters returns the list that was last received, set or loaded, without the seeds.
func (w *Worker) Masters() []Master {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.list)
}

// Set replaces and saves the list, as if the master had sent it. An empty list deletes the
// saved one. Set logs a failure to save, and uses the list all the same.
func (w *Worker) Set(list []Master) {
	w.saving.Lock()
	defer w.saving.Unlock()
	if !slices.Equal(list, w.Masters()) {
		w.update(func() { w.list = slices.Clone(list) })
		w.unsaved = true
	}
	if !w.unsaved || w.cfg.Home == nil {
		return
	}
	if err := save(w.cfg.Home, list); err != nil {
		w.failures.Fail(w.cfg.Log, slog.LevelWarn, "Can't save the list of masters; after a restart this node may not find the master",
			slog.String("file", layout.KnownMasters), slog.Any("error", err))
		return
	}
	w.unsaved = false
	w.failures.Recovered(w.cfg.Log, "The list of masters is saved again.")
}

func save(home confine.Dir, list []Master) error {
	if len(list) > 0 {
		options := atomicfile.Options{Mode: 0o640, Sync: true}
		return atomicfile.Write(home, layout.KnownMasters, append(message{Masters: list}.encode(), '\n'), options)
	}
	if err := home.Remove(layout.KnownMasters); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// update runs change under w.mu, and wakes Find or Watch.
func (w *Worker) update(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
	w.changed.Notify()
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(commandList, oneAtATime(func(_ context.Context, m message) []byte {
		w.Set(m.Masters)
		w.update(func() { w.fixed = len(m.Masters) == 0 })
		return []byte("Thanks")
	}))
	mux.HandleLate(commandInvite, oneAtATime(w.answerInvitation))
	return func(ctx context.Context) {
		w.update(func() {
			w.session = s
			w.fixed = !s.PeerHas(feature)
			w.failed = failedProbes{}
		})
		defer w.update(func() { w.session, w.fixed = nil, false })
		var lossyTerm []byte
		if loss := w.Loss(); loss.Relay != "" {
			lossyTerm = strconv.AppendUint(nil, loss.Term, 10)
		}
		for s.PeerHas(feature) && ctx.Err() == nil {
			if _, err := s.Request(ctx, commandFollow, lossyTerm); err == nil {
				break
			}
			lifecycle.Sleep(ctx, resendTime)
		}
		<-ctx.Done()
	}
}

// answerInvitation returns the worker's reason for refusing, or an empty answer if it
// accepts.
func (w *Worker) answerInvitation(ctx context.Context, m message) []byte {
	if w.cfg.Invited == nil {
		return []byte("it accepts no invitations")
	}
	if err := w.cfg.Invited(ctx, Invitation{Address: m.Address, Masters: m.Masters}); err != nil {
		return []byte(err.Error())
	}
	return nil
}

// oneAtATime returns a handler that runs handle as a task of the session, so that a slow
// disk delays no other request. It refuses a request while the previous one is running.
func oneAtATime(handle func(context.Context, message) []byte) session.LateHandler {
	var busy atomic.Bool
	return func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		m, err := parseMessage(payload)
		if err == nil && !busy.CompareAndSwap(false, true) {
			err = errors.New("the previous request is still running")
		}
		if err != nil {
			respond(session.Reply{}, session.PlainError(err.Error()))
			return
		}
		s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
			reply := handle(ctx, m)
			busy.Store(false)
			return session.OK(reply), nil
		})
	}
}
