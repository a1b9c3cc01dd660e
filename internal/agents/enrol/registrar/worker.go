package registrar

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const (
	// askClient is the client name that the worker sends with its enrolment requests.
	// The master addresses its answers to this name.
	askClient = "enrolment"

	// maxAnswerAge is the longest time that may pass between asking the master for a
	// key and starting to deliver it to the agent. If more has passed, the worker first
	// asks the master to renew the registration.
	//
	// The reason is that the master lets another agent replace a registration that is
	// still unconfirmed after settleTime. The remaining time, settleTime minus
	// maxAnswerAge, must be enough to deliver the key and confirm the delivery.
	maxAnswerAge = 2 * time.Second
)

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	// Ask sends a request to the master's enrolment service and waits for the answer
	// (docs/internals/local-socket.md#daemons-of-the-master).
	Ask func(ctx context.Context, client string, request []byte) ([]byte, error)
	// MasterHolds reports whether the connected master keeps a new registration
	// provisional until the worker confirms that the agent got its key, and accepts a
	// request's id and age. These are Testudo's extensions (docs/internals/enrolment-messages.md).
	// A nil function counts as false.
	MasterHolds func() bool
	// MasterRestricts reports whether the connected master restricts agents that have no credential.
	// If not, the worker does: it looks for conflicts in Keys, and reports each such agent to
	// Changed. A nil function counts as false.
	MasterRestricts func() bool
	Keys            *keystore.Local
	Changed         func(Change)
	// Confirmations is shared with the node's other roles. It may be nil.
	Confirmations *Confirmations
	// NextMaster returns a channel that is closed when the worker next connects to a
	// master. The worker then retries at once instead of pausing. It may be nil.
	NextMaster func() <-chan struct{}
	// Learn installs a new key on this node before client.keys is synchronised. It may
	// be nil.
	Learn    func(keystore.Entry) error
	Settings func() enrolment.Settings // reported in the reply to the "getconfig auth" command
	Attempts int                       // maximum number of attempts to reach the master; default 10
	Pause    time.Duration             // delay between attempts; default 1 s
	Log      *slog.Logger
	Metrics  *status.Registry
}

// Worker forwards enrolment requests to its master. It is safe for concurrent use.
type Worker struct {
	cfg            WorkerConfig
	log            *slog.Logger
	masterFailures logging.Recurring
	learnFailures  logging.Recurring
}

// NewWorker returns a Worker. Run must be running while it is in use.
func NewWorker(cfg WorkerConfig) *Worker {
	cfg.Attempts, cfg.Pause = cmp.Or(cfg.Attempts, 10), cmp.Or(cfg.Pause, time.Second)
	cfg.Log = logging.OrDiscard(cfg.Log)
	if cfg.MasterHolds == nil {
		cfg.MasterHolds = func() bool { return false }
	}
	if cfg.NextMaster == nil {
		cfg.NextMaster = noNextMaster
	}
	cfg.Confirmations = cmp.Or(cfg.Confirmations, NewConfirmations())
	return &Worker{cfg: cfg, log: cfg.Log.With(logging.Task("Enrolment"))}
}

// Run confirms delivered keys to the master until ctx ends.
func (w *Worker) Run(ctx context.Context) error {
	w.cfg.Confirmations.run(ctx, w.sendConfirmation, w.cfg.NextMaster)
	return nil
}

// Answer returns the reply to a message on the local socket. A worker refuses all JSON
// requests (docs/internals/enrolment-messages.md#the-enrolment-socket).
func (w *Worker) Answer(_ context.Context, message []byte) []byte {
	if len(message) == 0 || message[0] != '{' {
		return w.cfg.Settings().Answer(string(message))
	}
	return refused(enrolment.CodeWorker).JSON()
}

// Register asks the master for a key for an agent
// (docs/internals/enrolment-messages.md#from-a-worker-to-the-master). from names the
// client in the log. The error is a *enrolment.Refusal.
func (w *Worker) Register(ctx context.Context, r enrolment.Request, from string) (*Registration, error) {
	start := time.Now()
	reg, err := w.register(ctx, r, from)
	outcome := "ok"
	switch {
	case errors.Is(err, errNoMaster):
		outcome, err = "no master", enrolment.NoMaster()
	case err != nil:
		outcome = "refused by the master"
	}
	recordRegistration(w.cfg.Metrics, outcome, start)
	if err != nil {
		return nil, err // the enrolment port logs the refusal
	}
	e := reg.Entry
	w.log.Info("New agent.", slog.String("agent", e.ID), slog.String("name", e.Name), slog.String("address", e.Address), slog.String("from", from))
	return reg, nil
}

// errNoMaster means that no attempt got an answer from the master.
var errNoMaster = errors.New("the master does not answer")

// attempts returns an iterator that yields once per attempt, WorkerConfig.Attempts times,
// with pauses in between. It stops early if ctx ends. Each time the worker connects to a
// master, it yields an extra attempt at once.
func (w *Worker) attempts(ctx context.Context) func(yield func() bool) {
	return func(yield func() bool) {
		var pause <-chan time.Time
		for left := w.cfg.Attempts; ; {
			connected := w.cfg.NextMaster()
			if !yield() || left == 1 {
				return
			}
			if pause == nil {
				pause = time.After(w.cfg.Pause)
			}
			select {
			case <-connected:
			case <-pause:
				pause = nil
				left--
			case <-ctx.Done():
				return
			}
		}
	}
}

func (w *Worker) register(ctx context.Context, r enrolment.Request, from string) (*Registration, error) {
	r.Origin = r.Origin.OrNew()
	r.Origin.Client = from
	retrying, cancel := context.WithDeadline(ctx, r.Origin.Deadline())
	defer cancel()
	for range w.attempts(retrying) {
		if r.Origin.Abandoned() {
			break
		}
		reg, err := w.attempt(ctx, r)
		if reg != nil || errors.As(err, new(*enrolment.Refusal)) {
			w.masterFailures.Recovered(w.log, "Forwarding registrations to the master works again.")
			return reg, err
		}
		if ctx.Err() == nil {
			w.masterFailures.Fail(w.log, slog.LevelError, "Forwarding a registration to the master failed.", slog.Any("err", err))
		}
	}
	return nil, errNoMaster
}

// attempt asks the master once. Any error but a *enrolment.Refusal may be retried.
func (w *Worker) attempt(ctx context.Context, r enrolment.Request) (*Registration, error) {
	message := r.Addition()
	isRestricted, err := w.restrict(r, &message.Arguments)
	if err != nil {
		return nil, err
	}
	message.Arguments.Held = w.cfg.MasterHolds()
	if message.Arguments.Held {
		// Set a timeout only if the master tracks unconfirmed registrations. Any other
		// master might add the key after the timeout, and the agent couldn't replace it.
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadlineCause(ctx, r.Origin.Deadline(), errNoMaster)
		defer cancel()
	}
	asked := time.Now()
	data, err := w.askForKey(ctx, message, r.Origin)
	if err != nil {
		return nil, err
	}
	answer, err := enrolment.ParseAdded(data)
	if err != nil {
		return nil, err
	}
	// Take the name and the address from the request, because the answer may omit them
	// (docs/internals/enrolment-messages.md#from-a-worker-to-the-master).
	entry := keystore.Entry{ID: answer.ID, Name: r.Name, Address: r.Address, Secret: answer.Key, Added: time.Now()}
	if address, err := enrolment.ParseAddress(r.Address); err == nil {
		entry.Address = address.Stored
	}
	held := message.Arguments.Held
	if held {
		if err := w.renewIfLate(ctx, entry.ID, asked); err != nil {
			return nil, err
		}
	}
	w.learn(entry)
	if isRestricted {
		w.reportRestricted(r, entry)
	}
	return &Registration{
		Entry: entry, Address: r.Address,
		delivered: func() {
			if held {
				w.cfg.Confirmations.enqueue(entry.ID)
			}
		},
		lost: func(ctx context.Context) { w.revoke(ctx, entry) },
	}, nil
}

// renewIfLate makes sure that an agent's key may still be delivered; asked is when the
// key was requested. If more than maxAnswerAge has passed, it asks the master for more
// time, and asks again if that request was too slow as well. Errors have the same
// meaning as in [Worker.attempt].
func (w *Worker) renewIfLate(ctx context.Context, id string, asked time.Time) error {
	for range w.cfg.Attempts {
		if time.Since(asked) <= maxAnswerAge {
			return nil
		}
		asked = time.Now()
		if err := w.renew(ctx, id); err != nil {
			return err
		}
	}
	return enrolment.NoMaster() // refuse the agent: the master is too slow for a retry to help
}

// ask sends a message to the master. If the master answers that it has been deposed, ask
// returns ledger.ErrDeposed, so that the caller tries again with the next master.
func (w *Worker) ask(ctx context.Context, m enrolment.Message) ([]byte, error) {
	data, err := w.cfg.Ask(ctx, askClient, m.Envelope())
	if err == nil && isMasterChanged(data) {
		return nil, ledger.ErrDeposed
	}
	return data, err
}

var errNoFeature = errors.New("the master is unreachable or doesn't support held registrations")

// askTestudo sends a message that only a Testudo master understands. With any other
// master it returns errNoFeature.
func (w *Worker) askTestudo(ctx context.Context, m enrolment.Message) ([]byte, error) {
	if !w.cfg.MasterHolds() {
		return nil, errNoFeature
	}
	return w.ask(ctx, m)
}

// learn installs the key on this node. If that fails, the key arrives with the next
// file synchronisation from the master.
func (w *Worker) learn(e keystore.Entry) {
	if w.cfg.Learn == nil {
		return
	}
	if err := w.cfg.Learn(e); err != nil {
		w.learnFailures.Fail(w.log, slog.LevelWarn, "Can't add a new key to this worker's client.keys; it will arrive with the next integrity check.",
			slog.String("agent", e.ID), slog.Any("err", err))
		return
	}
	w.learnFailures.Recovered(w.log, "Adding new keys to this worker's client.keys works again.")
}

// revoke asks the master to remove an agent whose key couldn't be delivered.
func (w *Worker) revoke(ctx context.Context, e keystore.Entry) {
	m := enrolment.Message{Function: enrolment.FunctionRemove, Arguments: enrolment.Arguments{ID: e.ID, Purge: true}}
	var last error
	for range w.attempts(ctx) {
		data, err := w.ask(ctx, m)
		if err != nil {
			last = err
			continue
		}
		answer, err := enrolment.ParseAnswer(data)
		switch {
		case err != nil:
			last = err
		case answer.Refusal != nil && answer.Refusal.Code != enrolment.CodeUnknownID:
			last = answer.Refusal
		default:
			return // the enrolment port has already logged the failed delivery
		}
		break
	}
	w.log.Warn("Can't remove an agent whose key wasn't delivered.", slog.String("agent", e.ID),
		slog.String("name", e.Name), slog.Any("err", last))
}
