package alertcoverage

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	roundTime = 2 * time.Second        // between rounds, and the longest wait for a node
	briefWait = 500 * time.Millisecond // how long a search or a stop waits for fresh reports
	maxRounds = 8                      // the most rounds that run at once

	// introductionTime is how long a new worker usually takes to name its features.
	introductionTime = 100 * time.Millisecond
)

// MasterConfig configures a Master.
type MasterConfig struct {
	Catalogue *Catalogue // the master's own
	Home      confine.Dir
	Tables    *ledger.Tables
	Cluster   *fanout.Cluster
	Members   func() []member.Member
	Absent    func() []member.Departure
	Bucket    *alertsearch.Bucket // may be nil
	Outages   Outages
	Health    *status.Board
	Log       *slog.Logger
}

// Outages is the master's record of the periods in which no node analysed events; see outage.Master.
type Outages interface {
	Outages(context.Context) ([]alertsearch.Outage, alertsearch.Caveat)
	Accept(context.Context) error
	Remark() string
}

// Master keeps the records of all nodes. It is safe for concurrent use.
type Master struct {
	cfg      MasterConfig
	store    *ledger.Store
	searches chan struct{} // has an element for each round that a search waits for
	due      chan struct{} // starts the next round early

	inherited   []string // see Inherited
	predecessor string   // see Predecessor
	verdicts    verdicts

	saving   sync.Mutex // guards the next two fields; lock it before mu
	isLoaded bool       // saved has the stored records
	saved    records

	mu      sync.Mutex
	records records
	digests map[string]*lastDigest // by node
}

// OpenMaster reads the stored records. A damaged table doesn't stop the master; the nodes report again.
func OpenMaster(ctx context.Context, cfg MasterConfig) *Master {
	m := &Master{
		cfg: cfg, store: cfg.Tables.Store(Table), records: records{}, digests: map[string]*lastDigest{},
		searches: make(chan struct{}, maxRounds/2), due: make(chan struct{}, 1),
		verdicts: verdicts{due: make(chan struct{}, 1), byLoss: map[lossIn]verdict{}},
	}
	m.load(ctx)
	if err := m.inherit(ctx); err != nil {
		cfg.Log.Warn("Can't take over the previous master's list of nodes; absent nodes and lost alerts may go unmentioned.",
			"error", err)
	}
	return m
}

// load takes over the stored records, once. While the table is unreadable, the master works from memory.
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
	m.saved = decodeRecords(stored)
	m.publish(m.saved)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.records = maps.Clone(m.saved)
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	handle(mux, cmdAskMe, 1, func(ctx context.Context, _ []byte) (report, error) {
		return report{}, m.check(ctx, s.Name(), askerOf(s))
	})
	protocol := fanout.Protocol{Feature: feature, Command: Command.Name}
	protocol.Serve(mux, operator.Handle(Command, m.Handle))
	return func(ctx context.Context) {
		first := time.AfterFunc(introductionTime, func() { wakeup.Notify(m.due) })
		defer first.Stop()
		<-ctx.Done()
	}
}

// Run compares and stores the nodes' reports until ctx ends.
func (m *Master) Run(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { m.watchBucket(ctx) })
	for ctx.Err() == nil {
		m.load(ctx)
		m.round(ctx, roundTime)
		_ = m.save(ctx) // the store raises a condition, and the next round tries again
		wakeup.WaitUntil(ctx, m.due, lifecycle.Tick(roundTime))
	}
	return nil
}

// Flush stores the latest alerts of all nodes, before the master stops. It waits only briefly for them.
func (m *Master) Flush(ctx context.Context) {
	m.round(ctx, briefWait)
	ctx, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	_ = m.save(ctx) // the next master has the last record
}

// Coverage returns the outages, and the periods whose alerts no node has, even if the bucket has them.
// It first asks the nodes, but waits only briefly.
func (m *Master) Coverage(ctx context.Context) alertsearch.Coverage {
	select {
	case m.searches <- struct{}{}:
		m.round(ctx, m.searchWait())
		<-m.searches
	default: // the other rounds keep the records fresh
	}
	all := m.current()
	outages, caveat := m.cfg.Outages.Outages(ctx)
	return alertsearch.Coverage{
		Losses:         all.periods(),
		Outages:        outages,
		Spells:         all.spells(),
		Caveat:         m.caveat(ctx).And(caveat),
		ArchivesCaveat: all.archivesCaveat(),
	}
}

// searchWait returns how long a search waits for the reports. A worker that has just connected gets longer,
// because it may have come back without its files.
func (m *Master) searchWait() time.Duration {
	isNew := func(w member.Member) bool { return time.Since(w.Connected) < 2*roundTime }
	if slices.ContainsFunc(m.cfg.Members(), isNew) {
		return roundTime
	}
	return briefWait
}

func (m *Master) caveat(ctx context.Context) alertsearch.Caveat {
	return caveatOf(wakeup.IsClosed(m.store.Opened()), m.store.Gaps(ctx))
}

func (m *Master) current() records {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.records)
}

func (m *Master) save(ctx context.Context) error {
	m.saving.Lock()
	defer m.saving.Unlock()
	all := m.current()
	m.publish(all)
	if err := all.commit(ctx, m.store, m.saved); err != nil {
		return fmt.Errorf("store the record of the nodes' alerts: %w", err)
	}
	m.saved = all
	return nil
}

// asker sends a question to one node.
type asker func(context.Context, question) (report, error)

func askerOf(s *session.Session) asker {
	return func(ctx context.Context, q question) (report, error) {
		text, _ := json.Marshal(q) // it has only numbers and texts
		reply, err := s.Request(ctx, cmdReport, text)
		if err != nil {
			return report{}, err
		}
		r, err := decode[report](reply)
		if r.Failure != "" {
			err = errors.New(logging.Quote(r.Failure))
		}
		return r, err
	}
}

// round brings the records up to date. It returns the nodes that haven't reported; they keep their records.
func (m *Master) round(ctx context.Context, limit time.Duration) []fanout.Gap {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	m.followRoster()

	o := m.current().snapshot(m.cfg.Catalogue.node)
	o.Restored = m.cfg.Catalogue.restoredAt
	digest := sync.OnceValue(o.digest) // only workers need it
	m.cfg.Bucket.NoteNodes(o.nodes())

	_, gaps := fanout.Ask(ctx, m.cfg.Cluster, fanout.Question[struct{}]{
		Feature: feature,
		Timeout: limit,
		Own: func(ctx context.Context) (struct{}, error) {
			return struct{}{}, m.check(ctx, o.Master, m.cfg.Catalogue.answer)
		},
		Worker: func(ctx context.Context, s *session.Session) (struct{}, error) {
			return struct{}{}, m.check(ctx, s.Name(), m.withSnapshot(askerOf(s), o, digest()))
		},
	})
	for _, gap := range gaps {
		if gap.Reason != fanout.Absent && !gap.IsUnsupported() { // a search names such a node itself
			m.cfg.Log.Debug("A node hasn't reported its files of alerts.", "node", gap.Node, "error", gap.Detail)
		}
	}
	return gaps
}

// followRoster notes which nodes have joined, stopped or left, and ends the losses that have expired.
func (m *Master) followRoster() {
	m.mu.Lock()
	defer m.mu.Unlock()
	expected := map[string]bool{}
	expect := func(node string) *record {
		expected[node] = true
		m.records[node] = cmp.Or(m.records[node], &record{})
		return m.records[node]
	}
	expect(m.cfg.Catalogue.node)
	for _, d := range m.cfg.Absent() { // twice, or a worker that connects or leaves meanwhile would be missed
		expect(d.Name)
	}
	for _, w := range m.cfg.Members() {
		r := expect(w.Name)
		s := m.cfg.Cluster.Session(w.Name)
		if s != nil && !s.PeerHas(feature) && time.Since(w.Connected) > roundTime { // it runs Wazuh
			m.records[w.Name] = r.returned(func(loss) bool { return true })
		}
	}
	for _, d := range m.cfg.Absent() {
		r := expect(d.Name)
		if d.Parting == member.Announced && r.Stopped != d.Ended.UnixMilli() {
			stopped := r.clone()
			stopped.Stopped = d.Ended.UnixMilli()
			m.records[d.Name] = stopped
		}
	}

	for node, r := range m.records {
		if !expected[node] && !r.HasLeft {
			m.keepSpells(node, r.Spells)
			r = r.left(time.Now().UnixMilli())
		}
		keepDays := r.KeepDays
		if r.HasLeft {
			keepDays = m.cfg.Catalogue.keepDays()
		}
		m.records[node] = r.retained(m.cfg.Catalogue.horizon(keepDays), func(l loss) bool { return m.mayExpire(node, l) })
	}
	m.dropUploaded()
	m.limitFormer(expected)
	maps.DeleteFunc(m.digests, func(node string, _ *lastDigest) bool { return !expected[node] })
}

// check updates the record of one node, and ends the losses whose files this node has.
func (m *Master) check(ctx context.Context, node string, ask asker) error {
	all := m.current()
	known := all[node]
	if known == nil { // it has just been forgotten
		return nil
	}
	found, err := all.examine(ctx, known, m.digestOf(node), ask)
	if err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	current := m.records[node]
	isOvertaken := current == nil || current.Seen != known.Seen || !slices.Equal(current.Files, known.Files)
	if isOvertaken { // another round was faster
		return nil
	}
	m.records[node] = current.updated(found)
	for name, r := range m.records {
		m.records[name] = r.without(found.regains)
	}
	return nil
}

func (m *Master) digestOf(node string) *lastDigest {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.digests[node] == nil {
		m.digests[node] = new(lastDigest)
	}
	return m.digests[node]
}

// examine asks a node for its files, and then whether the changed files have only grown.
func (all records) examine(ctx context.Context, known *record, digest *lastDigest, ask asker) (*findings, error) {
	older, _ := split(known.Files)
	r, err := ask(ctx, question{Known: digest.of(older)})
	if err != nil {
		return nil, err
	}
	if r.IsKnown {
		r.Files = slices.Concat(older, r.Files)
	}
	if len(r.Files) > maxFiles || slices.ContainsFunc(r.Files, func(f file) bool { return f.Key == 0 }) {
		return nil, fmt.Errorf("%w: its list of files is invalid", fanout.ErrMalformed)
	}

	found := &findings{report: r, byKey: make(map[uint64]file, len(r.Files)), kept: map[file]int64{}}
	for _, f := range r.Files {
		found.byKey[f.Key] = f
	}

	doubtful := all.needingProof(known, found)
	if len(doubtful) == 0 {
		return found, nil
	}
	proof, err := ask(ctx, question{Verify: doubtful})
	if err != nil {
		return nil, err
	}
	if len(proof.Kept) != len(doubtful) {
		return nil, fmt.Errorf("%w: it hasn't verified all files", fanout.ErrMalformed)
	}
	for i, f := range doubtful {
		found.kept[f] = proof.Kept[i]
	}
	return found, nil
}

// needingProof returns the known and the lost files whose ends differ in a node's report.
func (all records) needingProof(known *record, found *findings) []file {
	files := slices.Clone(known.Files)
	for _, r := range all {
		for _, l := range r.Losses {
			files = append(files, l.File)
		}
	}
	files = slices.DeleteFunc(files, func(f file) bool { return !found.needsProof(f) })
	return files[:min(len(files), 2*maxFiles)]
}

// HasDay reports whether a node has reported alerts in the files of a day, as in dayfile.ID.
func (m *Master) HasDay(node string, day int) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	r := m.records[node]
	return r != nil && slices.ContainsFunc(r.Files, func(f file) bool { return f.Day == day })
}
