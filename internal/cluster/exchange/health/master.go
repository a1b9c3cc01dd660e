package health

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/logging"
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
	// Ephemeral returns the ephemeral workers, each with what has kept it from leaving, or "". It may be nil.
	Ephemeral func() map[string]string
	// Remark returns Report.Remark. It may be nil.
	Remark func() string

	Clock *trustedtime.Clock // learns whether it differs from the other nodes; may be nil
}

// Master answers Command and ForgetCommand on the master node.
type Master struct {
	cfg    MasterConfig
	name   string
	clocks clocks
	unfit  []string // the workers that couldn't have reported the master's loss in the last Round

	takers atomic.Pointer[[]string] // the workers that took agents in the last Round

	// The stores behind MasterConfig.Remark, Snapshot and LeftOut may wait for the master's disk.
	remarkGuard, progressGuard diskwatch.Guard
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
func (m *Master) Report(name string) Report { return m.withEphemeral([]Report{m.reportOn(name)})[0] }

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
	if e := FindElection(m.cfg.Components); e != nil {
		r.Witnesses = e.witnesses
	}
	if m.cfg.Remark != nil {
		r.Remark, _ = diskwatch.Call(m.cfg.Cluster.Disks, &m.remarkGuard, diskwatch.Moment, m.cfg.Remark)
	}
	r.addConditions(m.cfg.Health.All(), onThisNode)
	r.addComponents(m.cfg.Components)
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

// reportDeparted reports on a worker that has disconnected.
func (m *Master) reportDeparted(registry Registry, d member.Departure) Report {
	r := Report{Node: d.Name, ToldBy: m.name, State: Gone, Since: optionalTime(d.Ended)}
	r.Summary = fmt.Sprintf("%s is no longer connected.", d.Name)
	code, advice := codeAndAdvice(d.Numbered)
	f := Declared(NodeDown.As(Critical), Finding{
		Since:  optionalTime(d.Ended),
		Code:   code,
		Remedy: advice,
		Text:   fmt.Sprintf("Its session from %s, started at %s, ended: %s.", d.Address, formatTime(d.Connected), d.Reason),
		Waits:  "the node, which retries automatically while it is running",
	})
	if d.Ended.IsZero() {
		f.Text = fmt.Sprintf("It belongs to the cluster, but has been absent at least since %s, when %s took over or started as the master.",
			formatTime(m.cfg.Started), m.name)
		f.Since = optionalTime(m.cfg.Started)
	} else if d.BeforeStart {
		f.Text = fmt.Sprintf("It hasn't connected since this master started. Its last recorded contact, from %s, was at %s.", d.Address, formatTime(d.Ended))
	}
	if f.Remedy == "" {
		f.Remedy = "Check that the node is running and can reach the master; run 'testudo doctor' on that node."
	}
	f.Remedy += " " + forgetHint(d.Name)
	r.add(f.after(d.Parting))
	m.addRefusals(&r, registry, d.Name)
	m.addStrangers(&r, registry, d.Address)
	return r.sorted()
}

// addRefusals adds a finding for each peer that was refused under this node name.
func (m *Master) addRefusals(r *Report, registry Registry, name string) {
	for _, refusal := range registry.Refusals() {
		if refusal.Name == name {
			r.add(refusalFinding(refusal))
		}
	}
}

func refusalFinding(refusal member.Refusal) Finding {
	code, advice := refusalAdvice(refusal)
	return Declared(NodeRefused.As(Critical), Finding{
		Since:  optionalTime(refusal.Since),
		Code:   code,
		Remedy: advice,
		Text: fmt.Sprintf("A node of this name, at %s, was refused %s, last at %s: %s. It presents cluster %s and version %s.",
			refusal.Address, formatTimes(refusal.Times), formatTime(refusal.Last), refusalText(refusal),
			logging.Quote(refusal.Cluster), logging.Quote(refusal.Version)),
	})
}

// reportRefused reports on a node whose connection attempts have all been rejected.
func (m *Master) reportRefused(refusal member.Refusal) Report {
	r := Report{Node: refusal.Name, ToldBy: m.name, State: Refused, Since: optionalTime(refusal.Since)}
	r.Summary = fmt.Sprintf("%s tries to connect but is refused.", logging.Quote(refusal.Name))
	r.add(refusalFinding(refusal))
	return r.sorted()
}

// maxStrangers is the maximum number of unidentified peers listed in one report.
const maxStrangers = 5

// addStrangers adds findings about peers that connected but didn't identify themselves
// with a valid hello message. If address isn't empty, it includes only peers with that
// address.
func (m *Master) addStrangers(r *Report, registry Registry, address string) {
	n := 0
	for _, s := range slices.Concat(registry.Undecryptable(), registry.Strangers()) {
		if address != "" && s.Address != address {
			continue
		}
		n++
		if n > maxStrangers {
			return
		}
		code, advice := codeAndAdvice(s.Numbered)
		r.add(Finding{
			Severity: Warning, Since: optionalTime(s.Since), Code: code, Remedy: advice,
			Text: fmt.Sprintf("A peer at %s connects without a valid hello (%s, last at %s): %s. It may be this node.",
				s.Address, formatTimes(s.Times), formatTime(s.Last), s.Reason),
		})
	}
}

// reportUnknown reports on a node name that the master has never seen.
func (m *Master) reportUnknown(registry Registry, name string) Report {
	name = logging.Quote(name)
	r := Report{Node: name, ToldBy: m.name, State: Unknown}
	r.Summary = fmt.Sprintf("No node called %s is known to %s.", name, m.name)
	r.add(Finding{
		Severity: Critical, Since: optionalTime(m.cfg.Started), Text: "No node with this name has contacted this master.",
		Remedy: "Check that the name matches the node's <node_name> and that the node is running; run 'testudo doctor' on that node.",
	})
	m.addStrangers(&r, registry, "")
	r.Known = []string{m.name}
	for _, w := range registry.Members() {
		r.Known = append(r.Known, w.Name)
	}
	for _, d := range registry.Absent() {
		r.Known = append(r.Known, d.Name)
	}
	return r.sorted()
}

// reportConnected reports on a connected worker.
func (m *Master) reportConnected(registry Registry, w member.Member, verdict clockVerdict) Report {
	r := Report{Node: w.Name, ToldBy: m.name, State: Well, Since: optionalTime(w.Connected), Auth: AuthOf(w.Identity != nil)}
	r.add(Finding{Severity: Note, Text: fmt.Sprintf("It is connected from %s.", w.Address), Since: optionalTime(w.Connected)})
	r.addClock(verdict)
	progress, ok := diskwatch.Call(m.cfg.Cluster.Disks, &m.progressGuard, diskwatch.Moment, func() []Finding { return m.progressOf(w) })
	if !ok {
		r.add(Finding{Severity: Note, Text: "Whether it is in sync is unknown while the master's disk doesn't answer."})
	}
	for _, f := range progress {
		r.add(f)
	}
	m.addRefusals(&r, registry, w.Name)
	conditions := m.cfg.Health.All()
	wrong := make([]string, len(conditions))
	for i, c := range conditions {
		wrong[i] = c.Name
	}
	if len(wrong) > 0 {
		r.Findings = append(r.Findings, Finding{
			Severity: Note, Text: fmt.Sprintf("The master has conditions that may affect it: %s.", strings.Join(wrong, ", ")),
			Remedy: fmt.Sprintf("See 'testudo doctor %s'.", m.name),
		})
	}
	return r.summarisedAsConnected()
}

// progressOf returns the findings about the exchanges with a connected worker.
func (m *Master) progressOf(w member.Member) []Finding {
	var r Report
	s := m.cfg.Snapshot(w)
	m.addSilence(&r, &s)
	m.addFiles(&r, w, &s.Files)
	r.addTransferProblem(statesFailing, s.Info.Problem, "Storing the states of its agents in this master's database")
	r.addTransferProblem(groupsFailing, s.Groups.Problem, "Storing the groups of agents in its database")
	return r.Findings
}

// summarisedAsConnected returns r, sorted and with the summary for a connected worker.
func (r Report) summarisedAsConnected() Report {
	r.Summary = fmt.Sprintf("%s is connected and in sync.", r.Node)
	if r.State != Well {
		r.Summary = fmt.Sprintf("%s is connected, but has problems.", r.Node)
	}
	return r.sorted()
}

// addSilence adds a warning if the worker has been silent for more than three quarters
// of the time after which the master disconnects it.
func (m *Master) addSilence(r *Report, w *nodeinfo.Snapshot) {
	last := w.LastHeard()
	if quiet := time.Since(last); quiet > m.cfg.Silence*3/4 {
		r.add(Declared(keepAliveLate, Finding{
			Since:  optionalTime(last),
			Code:   errcode.RequestTimeout,
			Text:   "Its keep-alive is overdue.",
			Waits:  fmt.Sprintf("its next message; after %s of silence the master disconnects it", m.cfg.Silence),
			Remedy: "Check the node's load and the network between it and the master.",
		}))
	}
}

// addFiles adds findings about the synchronisation of the worker's files.
func (m *Master) addFiles(r *Report, worker member.Member, t *filesync.Status) {
	switch {
	case !t.Ready:
		r.add(Declared(FilesBehind, Finding{
			Since: optionalTime(worker.Connected),
			Text:  "Its files have not been compared: this master has not read its own yet.",
			Waits: "the master's first scan of its files",
		}))
		return
	case t.InStepSince.IsZero() && t.BehindSince.IsZero() && !t.Problem.Exists():
		r.add(Declared(FilesBehind, Finding{
			Since: optionalTime(worker.Connected),
			Text:  "Its files have not been compared since it connected.",
			Waits: "its next check, which the worker begins (sync_integrity)",
		}))
	case !t.BehindSince.IsZero():
		f := Declared(FilesBehind, Finding{
			Since: optionalTime(t.BehindSince),
			Text: fmt.Sprintf("Its files differ from the master's: %d to create, %d to update and %d to delete.",
				t.Missing, t.Shared, t.Extra),
			Waits: "its next check, which will show whether it has caught up",
		})
		if !t.Compared {
			f.Text = "Its files differ from the master's; the differences aren't known yet."
		}
		if !t.Busy.IsZero() {
			f.Waits = "the end of the synchronisation that began at " + t.Busy.UTC().Format(time.TimeOnly+" MST")
		}
		r.add(f)
	case !t.InStepSince.IsZero():
		r.add(Finding{Severity: Note, Since: optionalTime(t.InStepSince), Text: "Its files match the master's."})
	}
	if left, total := m.cfg.LeftOut(worker.Name); total > 0 {
		f := Declared(filesLeftOut, Finding{
			Text: fmt.Sprintf("%d of the files do not reach it: %s.", total, formatLeftOut(left)),
			Remedy: fmt.Sprintf("See 'testudo files --node %s --state failed' on the master; "+
				"make the files smaller or readable, or free disk space on the worker.", worker.Name),
		})
		if total == 1 && len(left) == 1 && left[0].Path == layout.Keys { // keys travel separately, so they get SettleTime
			f.Since = optionalTime(cmp.Or(t.BehindSince, worker.Connected))
		}
		r.add(f)
	}
	if p := t.Problem; p.Exists() {
		code, advice := codeAndAdvice(asNumbered(p.Err))
		r.add(Declared(filesFailing, Finding{
			Since:  optionalTime(p.Last),
			Code:   code,
			Remedy: advice,
			Waits:  "the next check, which tries again",
			Text:   fmt.Sprintf("Synchronising its files failed %s: %s.", formatTimes(p.Failures), logging.Quote(p.Text)),
		}))
	}
}

// formatLeftOut lists the first three of the files that can't be synchronised, each
// with the reason.
func formatLeftOut(files []filesync.LeftOut) string {
	var b strings.Builder
	for i, f := range files {
		if i > 0 {
			b.WriteString("; ")
		}
		if i == 3 {
			b.WriteString("and others")
			break
		}
		fmt.Fprintf(&b, "%s (%s)", logging.Quote(f.Path), logging.Quote(f.Reason))
	}
	return b.String()
}

// addTransferProblem adds a warning if transfers of agent data are failing.
func (r *Report) addTransferProblem(d status.Declaration, p status.Problem, what string) {
	if p.Exists() {
		r.add(Declared(d, Finding{
			Since:  optionalTime(p.Since),
			Waits:  "the next synchronisation, which sends them again",
			Text:   fmt.Sprintf("%s failed %s, last with %s.", what, formatTimes(p.Failures), logging.Quote(p.Text)),
			Remedy: "Check the log of the node with that database, and run 'testudo doctor' there.",
		}))
	}
}
