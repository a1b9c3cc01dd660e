package outage

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/timeorder"
	"testudo/internal/platform/wakeup"
)

const (
	roundTime = 2 * time.Second        // between rounds, and the longest wait for a worker or the analysis
	briefWait = 500 * time.Millisecond // how long a search waits for workers

	// correctionTime is how long an outage must have ended in the future before its record is corrected.
	// Answers are corrected at once.
	correctionTime = 2 * time.Minute

	remarkTime = 7 * 24 * time.Hour // how long "status" mentions an open outage

	clockWasAhead = "The master's clock was ahead."
)

// MasterConfig configures a Master.
type MasterConfig struct {
	Uptime  *Uptime // the master's own
	Tables  *ledger.Tables
	Cluster *fanout.Cluster
	Clock   *trustedtime.Clock // may be nil
	// Predecessor returns a fixed master that this node has just replaced, or "". Cluster doesn't expect it.
	Predecessor func() string
	Submit      func(ctx context.Context, message []byte) error // passes an event to the analysis
	Log         *slog.Logger
}

// Master keeps the cluster's outages. It is safe for concurrent use.
type Master struct {
	cfg   MasterConfig
	store *ledger.Store

	saving   sync.Mutex // guards isLoaded; lock it before mu
	isLoaded bool

	mu          sync.Mutex
	records     records
	adopted     []span         // the master's downtimes that are in records, but not stored yet
	adoptedAt   time.Time      // when the last of them was added, or the master began
	plausibleAt time.Time      // when last no record ended in the future
	corrections []event.Health // alerts about corrected outages that wait to be submitted
}

// OpenMaster reads the stored outages. While the table is unreadable, the master works from memory.
func OpenMaster(ctx context.Context, cfg MasterConfig) *Master {
	m := &Master{cfg: cfg, store: cfg.Tables.Store(Table), adoptedAt: time.Now(), plausibleAt: time.Now()}
	m.load(ctx)
	return m
}

func (m *Master) load(ctx context.Context) {
	m.saving.Lock()
	defer m.saving.Unlock()
	if m.isLoaded {
		return
	}
	stored, err := m.store.Load(ctx)
	if err != nil { // the store raises a condition
		return
	}
	m.isLoaded = true
	m.mu.Lock()
	defer m.mu.Unlock()
	found := m.records
	m.records = decodeRecords(stored)
	for _, r := range found {
		m.records = m.records.with(r, m.cfg.Uptime.report())
	}
}

// Run finds, stores and announces outages until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	var failures logging.Recurring
	for isRunning := true; isRunning; isRunning = lifecycle.WaitTick(ctx, roundTime) {
		m.load(ctx)
		m.refresh(ctx, roundTime)
		m.correctFuture()
		if err := m.announce(ctx); err != nil && ctx.Err() == nil {
			failures.Fail(m.cfg.Log, slog.LevelWarn, "Can't raise the alert about an outage; retrying.", slog.Any("error", err))
		}
		_ = m.save(ctx) // the store raises a condition, and the next round tries again
	}
	return nil
}

// Outages returns the outages, the oldest first, and why there may be more. It first asks the workers
// that haven't reported yet, but waits only briefly.
func (m *Master) Outages(ctx context.Context) ([]alertsearch.Outage, alertsearch.Caveat) {
	m.refresh(ctx, briefWait)
	return m.past().outages(), caveatOf(wakeup.IsClosed(m.store.Opened()), m.store.Gaps(ctx))
}

func (m *Master) past() records {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.records) == 0 {
		return nil
	}
	return m.records.asOf(m.cfg.Uptime.report())
}

// Remark returns a sentence about the latest open outage, or "". It is no problem, because it is over.
func (m *Master) Remark() string {
	for _, r := range slices.Backward(m.past()) {
		if o := r.outage(); o.IsOpen() && time.Since(o.Until) < remarkTime {
			return o.String() + " See 'testudo alerts gaps'."
		}
	}
	return ""
}

// Accept lets searches of the present outages count as complete.
func (m *Master) Accept(ctx context.Context) error {
	m.refresh(ctx, briefWait)
	own := m.cfg.Uptime.report()
	m.mu.Lock()
	for i, r := range m.records {
		if r, exists := r.asOf(own); exists && r.outage().IsOpen() {
			m.records[i].IsAccepted = true
			m.cfg.Log.Info("An operator has accepted the outage " + r.outage().Period() + ".")
		}
	}
	m.mu.Unlock()
	return m.save(ctx)
}

// refresh adds the master's new downtimes, and cuts out the uptime of the workers that answer.
func (m *Master) refresh(ctx context.Context, limit time.Duration) {
	unheard := m.adopt()
	if len(unheard) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, gaps := fanout.Ask(ctx, m.cfg.Cluster, fanout.Question[struct{}]{
		Feature: feature,
		Timeout: limit,
		Only:    func(node string) bool { return unheard[node] },
		Own: func(context.Context) (struct{}, error) { // an earlier master hasn't heard this node
			m.apply(m.cfg.Cluster.Self, m.cfg.Uptime.report())
			return struct{}{}, nil
		},
		Worker: func(ctx context.Context, s *session.Session) (struct{}, error) { return struct{}{}, m.ask(ctx, s) },
	})
	for _, gap := range gaps { // the outage names these nodes
		if gap.Reason != fanout.Absent && !gap.IsUnsupported() {
			m.cfg.Log.Debug("A node hasn't reported its uptime.", "node", gap.Node, "error", gap.Detail)
		}
	}
}

// adopt takes the master's new downtimes for outages. It returns the nodes that any outage waits for.
func (m *Master) adopt() (unheard map[string]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, s := range m.cfg.Uptime.downtimes() {
		if slices.Contains(m.adopted, s) {
			continue
		}
		r := record{From: s.From, Until: s.Until, IsPlanned: s.IsPlanned, Unheard: m.cfg.Cluster.Names()[1:]}
		if s.IsUnsure {
			r.Unknown = []string{m.cfg.Cluster.Self}
		}
		if name := m.cfg.Predecessor(); name != "" {
			r.Unheard = distinct.Append(r.Unheard, name)
		}
		m.replace(clockWasAhead, func(old record) records { return m.endedBy(s.From, old) })
		m.records = m.records.with(r, m.cfg.Uptime.report())
		m.adopted = append(m.adopted, s)
		m.adoptedAt = time.Now()
	}
	unheard = map[string]bool{}
	for _, r := range m.records {
		for _, node := range r.Unheard {
			unheard[node] = true
		}
	}
	return unheard
}

func (m *Master) ask(ctx context.Context, s *session.Session) error {
	r, err := fanout.Call(ctx, s, uptimeCommand, nil, fanout.MaxState)
	if err != nil {
		return err
	}
	if len(r.Uptimes) > maxSpans+1 {
		return fmt.Errorf("%w: it has too many uptimes", fanout.ErrMalformed)
	}
	m.apply(s.Name(), r)
	return nil
}

// apply cuts a node's uptime out of the outages that wait for it.
func (m *Master) apply(node string, from report) {
	now := m.cfg.Uptime.report().Now
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replace(node+" has analysed events meanwhile.", func(r record) records { return r.afterReport(node, from, now) })
}

// correctFuture shortens the records that have ended in the future for correctionTime.
func (m *Master) correctFuture() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.ContainsFunc(m.records, m.isPostdated) {
		m.plausibleAt = time.Now()
	}
	if time.Since(m.plausibleAt) < correctionTime {
		return
	}
	m.replace(clockWasAhead, func(r record) records {
		if !m.isPostdated(r) {
			return records{r}
		}
		return records{r}.asOf(m.cfg.Uptime.report())
	})
}

// isPostdated reports whether r ends in the future, even if the clock is behind as far as it may be.
func (m *Master) isPostdated(r record) bool {
	now := m.cfg.Uptime.report().Now
	lag := time.Until(m.cfg.Clock.Latest())
	return r.endsInFuture(now) && r.endsInFuture(now.Add(lag))
}

// endedBy shortens a postdated record to the start of a later downtime, which it would otherwise hide.
func (m *Master) endedBy(start time.Time, r record) records {
	if !m.isPostdated(r) || !r.From.Before(start) {
		return records{r}
	}
	own := m.cfg.Uptime.report()
	own.Now = timeorder.Earlier(own.Now, start)
	return records{r}.asOf(own)
}

// replace puts the parts that are left of each record in its place. cause says why an alert was wrong.
// The caller holds m.mu.
func (m *Master) replace(cause string, partsOf func(record) records) {
	next := make(records, 0, len(m.records))
	for _, r := range m.records {
		parts := partsOf(r)
		if e, isDue := r.correction(parts, cause); isDue && len(m.corrections) < maxOutages {
			m.corrections = append(m.corrections, e)
		}
		next = append(next, parts...)
	}
	m.records = next.tidied()
}

// announce submits the alerts that are due. After an error, the next round submits the rest.
func (m *Master) announce(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, roundTime)
	defer cancel()
	for ctx.Err() == nil {
		e, done := m.nextAlert()
		if done == nil {
			break
		}
		// A deposed master, as after a pause, couldn't record the alert, so its successor would repeat it.
		if err := m.store.Confirm(ctx); err != nil {
			return err
		}
		if err := m.cfg.Submit(ctx, e.Message()); err != nil {
			return err
		}
		m.mu.Lock()
		done()
		m.mu.Unlock()
	}
	return nil
}

// nextAlert returns an alert that is due, and a function that marks it as submitted. The function
// needs m.mu, and is nil if no alert is due.
func (m *Master) nextAlert() (_ event.Health, done func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.corrections) > 0 {
		return m.corrections[0], func() { m.corrections = m.corrections[1:] }
	}
	for _, r := range m.records {
		if r.IsAnnounced || time.Since(m.adoptedAt) < r.delay() {
			continue
		}
		if r.Until.Sub(m.cfg.Uptime.report().Now) <= tolerance { // otherwise a clock is wrong
			return r.alert(), func() { m.markAnnounced(r) }
		}
	}
	return event.Health{}, nil
}

// markAnnounced marks the parts that are left of a record, unless one has become critical meanwhile. The
// caller holds m.mu.
func (m *Master) markAnnounced(whole record) {
	for i, r := range m.records {
		isPart := !r.From.Before(whole.From) && !r.Until.After(whole.Until)
		isWorse := r.isCritical() && !whole.isCritical()
		if isPart && !isWorse {
			m.records[i].IsAnnounced = true
		}
	}
}

// save stores the records. The node's own history keeps a downtime until then.
func (m *Master) save(ctx context.Context) error {
	m.saving.Lock()
	defer m.saving.Unlock()
	m.mu.Lock()
	text, err := m.records.encode()
	adopted := slices.Clone(m.adopted)
	m.mu.Unlock()
	if err == nil && (!m.isLoaded || !bytes.Equal(text, m.store.Get(listKey))) {
		err = m.store.Commit(ctx, ledger.Records{listKey: text})
	}
	if err != nil {
		return fmt.Errorf("store the record of outages: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cfg.Uptime.forget(adopted)
	m.adopted = m.adopted[len(adopted):]
	return nil
}
