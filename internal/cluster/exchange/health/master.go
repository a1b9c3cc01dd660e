package health

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/status"
)

// Registry lists the connected, absent and rejected peers of a master. member.Master
// implements it.
type Registry interface {
	Members() []member.Member
	Absent() []member.Departure
	Refusals() []member.Refusal
	Strangers() []member.Stranger
	Undecryptable() []member.Stranger
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Cluster     *fanout.Cluster
	Registry    func() Registry // returns the master's peers; called only once the node is running
	Snapshot    func(member.Member) nodeinfo.Snapshot
	LeftOut     func(worker string) (files []filesync.LeftOut, total int) // files that can't be sent to a worker; see filesync.Master.LeftOut
	Health      *status.Board
	Recheck     func()        // brings Health up to date before an operator gets a report; may be nil
	TakesAgents func() bool   // reports whether other nodes may send their agents to this one; nil means always
	Silence     time.Duration // how long a worker may be silent before it is disconnected
	Started     time.Time
	Identity    *identity.Holder // the master's own; may be nil
	Components  *status.Registry // components whose status implements Explainer add findings; may be nil
	// Revoke withdraws a node's identity and ends its session. It returns the node's role, or ""
	// if it has no identity. It may be nil.
	Revoke func(ctx context.Context, name string) (identity.Role, error)
	// Forget deletes everything that the master has stored about another node.
	Forget func(ctx context.Context, name string) (Outcome, error)
	// GoneWith returns the periods of the alerts that a forgotten node has taken along. It may be nil.
	GoneWith func(name string) []Period
	// Ephemeral returns the ephemeral workers, each with the reason why it can't leave, or "". It may be nil.
	Ephemeral func() map[string]string
	// Remark returns Report.Remark. It may be nil.
	Remark func() string

	Clock *trustedtime.Clock // Round sets its lead over the other nodes' clocks; may be nil
}

// Master answers Command and ForgetCommand on the master node.
type Master struct {
	cfg    MasterConfig
	name   string
	clocks clocks
	unfit  []string // the workers that couldn't have reported the master's loss in the last Round

	takers atomic.Pointer[[]string] // the workers that took agents in the last Round

	// The stores behind MasterConfig.Remark, Snapshot and LeftOut may wait for the master's disk.
	remarkGuard, progressGuard, leadGuard diskwatch.Guard
}

// NewMaster returns a Master that reports from the sources in cfg.
func NewMaster(cfg MasterConfig) *Master {
	if cfg.Recheck == nil {
		cfg.Recheck = func() {}
	}
	if cfg.TakesAgents == nil {
		cfg.TakesAgents = func() bool { return true }
	}
	m := &Master{cfg: cfg, name: cfg.Cluster.Self}
	m.takers.Store(new([]string))
	return m
}

// Offer implements [member.Exchange]. It answers Command,
// which workers forward on behalf of their local clients.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(roundsFeature)
	protocol.Serve(mux, func(ctx context.Context, payload []byte) ([]byte, error) {
		return m.answer(ctx, payload, s.Name())
	})
	return nil
}

// Ask handles a Command request. It returns the report on the named node, or on all nodes
// if the name is empty.
func (m *Master) Ask(ctx context.Context, payload []byte) ([]byte, error) {
	return m.answer(ctx, payload, m.name)
}

func (m *Master) answer(ctx context.Context, payload []byte, asker string) ([]byte, error) {
	name, err := parseName(payload)
	if err != nil {
		return nil, err
	}
	return encode(m.reports(ctx, name, asker))
}

// Reports returns the reports on all nodes, with the workers' own problems.
func (m *Master) Reports(ctx context.Context) []Report { return m.reports(ctx, "", m.name) }

func (m *Master) reports(ctx context.Context, name, asker string) (reports []Report) {
	m.cfg.Recheck()
	if name == "" {
		reports = m.All()
	} else {
		reports = []Report{m.Report(name)}
	}
	m.addWorkersConditions(ctx, reports, asker, nil)
	return finishReports(m.name, reports)
}

// All returns a report on every known node: first absent and refused nodes, then the
// master, then the workers in the order in which they connected.
func (m *Master) All() (reports []Report) {
	r := m.cfg.Registry()
	members := r.Members()
	verdict := m.judgeClocks(members)
	present := append(make([]Report, 0, 1+len(members)), m.reportSelf(r, verdict))
	seen := map[string]bool{m.name: true}
	for _, w := range members {
		seen[w.Name] = true
		present = append(present, m.reportConnected(r, w, verdict))
	}
	for _, d := range r.Absent() {
		if !seen[d.Name] {
			seen[d.Name] = true
			reports = append(reports, m.reportDeparted(r, d))
		}
	}
	for _, refusal := range r.Refusals() {
		if !seen[refusal.Name] {
			reports = append(reports, m.reportRefused(refusal))
		}
	}
	return m.withEphemeral(append(reports, present...))
}

// Report returns the report on the named node.
func (m *Master) Report(name string) Report {
	reports := []Report{m.reportOn(name)}
	return m.withEphemeral(reports)[0]
}

func (m *Master) reportOn(name string) Report {
	r := m.cfg.Registry()
	verdict := m.judgeClocks(r.Members())
	if name == m.name {
		return m.reportSelf(r, verdict)
	}
	for _, w := range r.Members() {
		if w.Name == name {
			return m.reportConnected(r, w, verdict)
		}
	}
	for _, d := range r.Absent() {
		if d.Name == name {
			return m.reportDeparted(r, d)
		}
	}
	for _, refusal := range r.Refusals() {
		if refusal.Name == name {
			return m.reportRefused(refusal)
		}
	}
	return m.reportUnknown(r, name)
}

// reportSelf reports on the master itself. Findings about absent or rejected nodes come
// first.
func (m *Master) reportSelf(registry Registry, verdict clockVerdict) Report {
	r := Report{
		Node:    m.name,
		ToldBy:  m.name,
		State:   Well,
		Since:   optionalTime(m.cfg.Started),
		Auth:    AuthOf(m.cfg.Identity.Has()),
		Checked: true,
	}
	if m.cfg.Remark != nil { // while the disk hangs, the report goes without a remark
		r.Remark, _ = diskwatch.Call(m.cfg.Cluster.Disks, &m.remarkGuard, diskwatch.Moment, m.cfg.Remark)
	}
	r.addConditions(m.cfg.Health.All(), onThisNode)
	if e := r.addComponents(m.cfg.Components); e != nil {
		r.Witnesses = e.witnesses
	}
	r.addClock(verdict)
	r.Summary = fmt.Sprintf("%s is the master and is running.", m.name)
	if r.State != Well {
		r.Summary = fmt.Sprintf("%s is the master and is running, but has problems.", m.name)
	}
	r = r.sorted()
	lost := LostNodes(registry)
	if len(lost.Findings) == 0 {
		return r
	}
	r.Findings = append(lost.Findings, r.Findings...)
	r.Summary = fmt.Sprintf("%s is the master and is running, but %s.", m.name, lost.summary)
	if r.State == Well {
		r.State, r.Since = Behind, lost.Findings[0].Since
	} else {
		r.Summary += " The master has problems too."
	}
	return r
}
