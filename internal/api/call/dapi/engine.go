package dapi

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/runners"
	"testudo/internal/platform/status"
)

// Config configures a Master or a Worker.
type Config struct {
	Node     string    // name of this node
	Ready    Readiness // tells whether the daemons that API functions need are running
	Fallback Fallback  // runs functions that aren't in the registry; may be nil
	Guard    Guard     // checks the requests of restricted workers on a master; nil refuses them all
	Single   bool      // run every request on this node (distributed_api.enabled is false)
	Alone    bool      // the cluster is disabled
	// Settle waits until the master's files are replicated to the standbys. It fails if one
	// of the given paths can't be replicated. The master calls it before it answers a
	// request that can change replicated state. It is nil in a cluster without elections.
	Settle func(ctx context.Context, paths ...string) error
	// MayHaveWritten is called before Settle if a function may have changed files without naming
	// them. It may be nil.
	MayHaveWritten func()
	// Writing is called before a function that can change files, and done with the paths that
	// the function has written, before the answer. done returns their entry in the history, or 0.
	// Writing may be nil.
	Writing func(user string) (done func(ctx context.Context, paths []string) (entry int))

	Queue        QueueConfig
	Timeout      time.Duration // maximum wait for an answer (timeout_dapi_request); 0 means 200 s
	RequestBytes int           // maximum size of a request; 0 means 32 MiB
	AnswerBytes  int64         // maximum total size of the answers in memory; 0 means 100 MiB
	Owed         int           // maximum number of unanswered requests per peer; 0 means 1,024

	Log     *slog.Logger
	Metrics *status.Registry
}

func (c Config) withDefaults() Config {
	c.Queue = c.Queue.withDefaults()
	c.Timeout = cmp.Or(c.Timeout, 200*time.Second)
	c.RequestBytes = cmp.Or(c.RequestBytes, 32<<20)
	c.AnswerBytes = cmp.Or(c.AnswerBytes, 100<<20)
	c.Owed = cmp.Or(c.Owed, 1024)
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Log = c.Log.With(logging.Task("D API"))
	return c
}

// Master is the master's end of the distributed API.
type Master struct{ *engine }

// NewMaster returns a Master that runs the functions in r. The nodes callback must
// return the names of the connected nodes: the master first, then the workers in the
// order in which they connected.
func NewMaster(cfg Config, r *Registry, agents Agents, nodes func() []string) *Master {
	e := newEngine(cfg, r)
	e.master, e.planner = true, planner{own: cfg.Node, agents: agents, nodes: nodes}
	return &Master{e}
}

// Worker is a worker's end of the distributed API.
type Worker struct{ *engine }

// NewWorker returns a Worker that runs the functions of r.
func NewWorker(cfg Config, r *Registry) *Worker { return &Worker{newEngine(cfg, r)} }

// Special names for the sender of a request (the "asker"). Other senders go by their
// node name.
const (
	local      = ""       // the sender is a program on this node
	masterName = "master" // a worker's name for the master, whatever its real node name
)

// engine holds the state of a Master or a Worker.
type engine struct {
	cfg      Config
	master   bool
	planner  planner // used only on the master
	registry *Registry
	ready    readiness

	gate    gate
	slots   *admit.Slots[turn]
	answers answers

	recent   ring
	refusals logging.Refusals

	life    context.Context // cancelled by Close
	end     context.CancelFunc
	running *runners.Pool // running functions, including those past their deadline

	mu    sync.Mutex
	links map[string]*link // indexed by peer name; on a worker the only key is masterName
}

// maxIdle is the number of idle goroutines that are kept for running functions. Reusing
// them avoids growing a new stack for each call, which would make BenchmarkMaster_Ask
// 10% slower.
const maxIdle = 16

func newEngine(cfg Config, r *Registry) *engine {
	cfg = cfg.withDefaults()
	e := &engine{
		cfg: cfg, registry: r,
		ready:   readiness{Readiness: cfg.Ready},
		gate:    gate{cfg: cfg.Queue},
		slots:   newSlots(cfg.Queue, cfg.Metrics),
		answers: answers{limit: cfg.AnswerBytes},
		links:   make(map[string]*link),
	}
	e.life, e.end = context.WithCancel(context.Background())
	e.running = runners.New(e.life, maxIdle)
	return e
}

// Close fails all requests that are waiting for a running function, and then waits for
// those functions to return. Call it once no more requests can arrive.
func (e *engine) Close() {
	e.end()
	e.running.Wait()
}

// Offer implements member.Exchange. Requests can be sent to the peer for as long as the
// returned function runs.
func (e *engine) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	l := newLink(e, s, mux)
	return func(ctx context.Context) {
		name := l.peer()
		e.mu.Lock()
		e.links[name] = l
		e.mu.Unlock()
		<-ctx.Done()
		e.mu.Lock()
		defer e.mu.Unlock()
		if e.links[name] == l { // otherwise the peer has reconnected, and its new link must stay
			delete(e.links, name)
		}
	}
}

// link returns the link to a connected node, or nil.
func (e *engine) link(node string) *link {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.links[node]
}

// limits returns the limits for decoding an answer.
func (e *engine) limits() result.Limits { return result.Limits{Bytes: int(e.cfg.AnswerBytes)} }

// origin returns the identity under which this node appears in errors for r. It
// includes whether the user has permission to see the node's name.
func (e *engine) origin(r *Request) result.Origin {
	return result.Origin{Node: e.cfg.Node, Readable: r.Permissions.Allows("cluster:read", "node:id:"+e.cfg.Node)}
}

// failed returns the outcome for an error on this node. It logs an error that has no
// Wazuh error number, because the answer hides the text of such an error.
func (e *engine) failed(r *Request, err error) result.Outcome {
	if e.elected() && errors.Is(err, context.Canceled) { // report a lost mastership; after any other cancellation, nobody reads the answer
		err = ledger.ErrDeposed
	}
	if _, numbered := errcode.As(err); !numbered && !errors.Is(err, context.Canceled) && !errors.Is(err, errAskerGone) {
		e.refusals.Log(e.cfg.Log, slog.LevelError, "Error in distributed API: "+logging.Quote(err.Error()),
			slog.String("function", logging.Cut(r.Function.Key())))
	}
	return result.Outcome{Err: e.origin(r).Blame(err)}
}

// logBadAnswer logs that the answer from another node, or from Config.Fallback,
// couldn't be used.
func (e *engine) logBadAnswer(j *job, what string, err error) {
	e.refusals.Log(e.cfg.Log, slog.LevelError, "Error in distributed API: "+what+": "+logging.Quote(err.Error()),
		slog.String("function", logging.Cut(j.Function.Key())))
}
