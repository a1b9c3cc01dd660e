package registrar

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// settleTime is the time allowed for delivering a new key to its agent and confirming
// the delivery. A request that conflicts with an unconfirmed registration waits until
// this time has passed. If issuing the key took longer than maxAnswerAge, the time
// starts again before the key is delivered.
const settleTime = 5 * time.Second

// Keys is the master's key store. *keystore.Store implements it.
type Keys interface {
	Add(ctx context.Context, a keystore.Addition) (keystore.Entry, error)
	Remove(ctx context.Context, id string, purge bool) (keystore.Entry, error)
	ByID(id string) (keystore.Entry, bool)
	ByName(name string) (keystore.Entry, bool)
	ByBareAddress(bare string) (keystore.Entry, bool)
	Len() int
	Each(f func(keystore.Entry) bool)
	Unclean() (modified time.Time, unclean bool)
	Replicated() bool
	Confirm(ctx context.Context) error
	TookOver() (at time.Time, ok bool)
	Inherited(id string) bool
	Undelivered() []keystore.Entry
	Delivered(e keystore.Entry, delay time.Duration)
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Keys          Keys
	Agents        Agents
	Home          confine.Dir               // the installation directory, which contains etc/shared
	HostName      string                    // the master's host name; only an agent on this machine may use it as its name
	Settings      func() enrolment.Settings // rules for replacing existing agents; also returned by "getconfig auth"
	Release       *wazuhversion.Current     // the Wazuh release that the node presents itself as
	InCluster     bool                      // clustering is enabled in the configuration
	MaxQueued     int                       // maximum number of changes queued for the database; default 10,000
	Confirmations *Confirmations            // shared with the node's other roles; may be nil
	Clock         *trustedtime.Clock        // may be nil
	Log           *slog.Logger
	Metrics       *status.Registry
	Health        *status.Board

	// IsEphemeral reports whether an agent may fall silent without an alert. It may be nil.
	IsEphemeral func(agent.ID) bool

	// IsOpenAt reports whether a worker enrols agents without a credential. It is for workers whose
	// requests don't say so. It may be nil if there are none.
	IsOpenAt func(ctx context.Context, worker string) (bool, error)
	// SawOpenAt is called if a worker's request says that its agent had no credential. It may be nil.
	SawOpenAt func(worker string)

	// Changed gets the changes that arrive through the port or a worker. The clients of the local
	// socket, which are the API and the commands, know their users and make their own records. It may be nil.
	Changed func(Change)
}

// Master decides which agents get a key. It is safe for concurrent use.
type Master struct {
	cfg           MasterConfig
	log           *slog.Logger
	locks         namedLocks
	holds         *holdSet
	rows          *rowWriter
	refusals      logging.Refusals
	keyFailures   logging.Recurring // logs failures to write client.keys
	stateFailures logging.Recurring // logs failures to read an agent's state from the database
}

// NewMaster returns a Master. Run must be running while it is in use.
func NewMaster(cfg MasterConfig) *Master {
	cfg.MaxQueued = cmp.Or(cfg.MaxQueued, 10_000)
	cfg.Log = logging.OrDiscard(cfg.Log)
	cfg.Confirmations = cmp.Or(cfg.Confirmations, NewConfirmations())
	cfg.Log = cfg.Log.With(logging.Task("Enrolment"))
	m := &Master{cfg: cfg, log: cfg.Log, holds: newHoldSet(maxHolds)}
	m.holds.onEnd = func(e keystore.Entry) { cfg.Keys.Delivered(e, 0) }
	m.rows = newRowWriter(cfg)
	if at, tookOver := cfg.Keys.TookOver(); tookOver {
		m.discardSaved()
		m.holdUndelivered(at)
	} else {
		m.loadJournal()
		m.loadHolds()
		m.holdAfterCrash()
	}
	for _, id := range cfg.Confirmations.list() { // apply queued confirmations now, before a request can replace these delivered keys
		m.holds.end(id)
	}
	m.updateGauges()
	return m
}

// Run retries failed database changes, commits confirmations and updates the gauges until
// ctx ends. It then saves the pending changes and the unconfirmed registrations for the
// next start, so no requests may be made after that.
func (m *Master) Run(ctx context.Context) error {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() { m.cfg.Confirmations.run(ctx, m.recordDelivered, noNextMaster) })
	tasks.Go(func() {
		for lifecycle.Sleep(ctx, lifecycle.Aligned(gaugeInterval)) {
			m.updateGauges()
		}
	})
	m.rows.run(ctx)
	m.saveJournal()
	m.saveHolds()
	return nil
}

// gaugeInterval is the time between periodic updates of the gauges.
const gaugeInterval = 10 * time.Second

func (m *Master) updateGauges() {
	m.cfg.Metrics.Set(keyCount, float64(m.cfg.Keys.Len()))
	m.cfg.Metrics.Set(registrationsHeld, float64(m.holds.len()))
}

// Register gives an agent a key if the rules allow it
// (docs/internals/enrolment-messages.md#order-of-checks). from names the client in the
// log. A refused request returns a *enrolment.Refusal; other errors mean that ctx has
// ended or that r.Address is invalid.
func (m *Master) Register(ctx context.Context, r enrolment.Request, from string) (*Registration, error) {
	address, err := enrolment.ParseAddress(r.Address)
	if err != nil {
		return nil, err
	}
	w := candidate{
		name:     r.Name,
		address:  address,
		groups:   r.Groups,
		hash:     r.KeyHash,
		force:    m.cfg.Settings().Force,
		held:     true,
		fromPort: true,
		from:     from,
		client:   from,
		origin:   r.Origin.OrNew(),
	}
	if r.IsAnonymous && !m.cfg.Settings().OpenConfirmed {
		w.restrict()
	}
	ctx, cancel := context.WithDeadline(ctx, w.origin.Deadline())
	defer cancel()
	for {
		asked := time.Now()
		entry, denied := m.admit(ctx, w)
		if denied != nil {
			return nil, denied.port
		}
		if time.Since(asked) > maxAnswerAge {
			kept, err := m.renewHold(ctx, entry)
			if err != nil {
				return nil, err
			}
			if !kept {
				continue // the entry was replaced or removed meanwhile, so decide again
			}
		}
		return &Registration{
			Entry: entry, Address: address.Requested,
			delivered: func() {
				m.holds.end(entry.ID)
				if m.cfg.Keys.Replicated() { // also queue a confirmation, in case this master is deposed before its next commit
					m.cfg.Confirmations.enqueue(entry.ID)
				}
			},
			lost: func(ctx context.Context) { m.revoke(ctx, entry) },
		}, nil
	}
}
