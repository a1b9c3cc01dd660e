package health

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Link describes a worker's connection to its master. member.Worker implements it.
type Link interface {
	Connected() time.Time
	MasterAddress() string
	Through() string // the node that relays the connection, if any
	Problem() status.Problem
	MasterParting() member.Parting
}

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Name        string
	Link        func() Link                                        // called only while the node runs
	InStep      func() bool                                        // reports whether the files have matched the master's at least once
	NodeHealth  func(ctx context.Context) (nodeinfo.Health, error) // asks the master for the health of all nodes
	Health      *status.Board
	Recheck     func()      // see MasterConfig
	TakesAgents func() bool // see MasterConfig
	Started     time.Time
	// Enrolment is nil if agents can't enrol at this node.
	Enrolment  Enrolment
	IsPortOpen func() bool      // reports whether the settings open the enrolment port now; nil means always
	Components *status.Registry // components whose status implements Explainer add findings; may be nil

	Clock *trustedtime.Clock // see MasterConfig
}

// Worker answers the commands "t_why" ([Command]) and "t_forget" ([ForgetCommand]) on a
// worker node.
type Worker struct {
	cfg   WorkerConfig
	calls fanout.Worker

	// From the master's latest round.
	rank      atomic.Int64 // see Duty.Rank
	mute      atomic.Pointer[muteness]
	elsewhere atomic.Pointer[elsewhere]
}

// NewWorker returns a Worker. It has no master until Offer gives it a session.
func NewWorker(cfg WorkerConfig) *Worker {
	if cfg.Recheck == nil {
		cfg.Recheck = func() {}
	}
	if cfg.TakesAgents == nil {
		cfg.TakesAgents = func() bool { return true }
	}
	return &Worker{cfg: cfg}
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(protocol.Feature)
	// The request overtakes the others, whose handlers may be stuck behind the worker's disk.
	mux.HandleLateControl(protocol.NodeCommand, session.InBackground(maxOpenRequests, fanout.MaxRequest, w.conditions))
	return w.calls.Track(s)
}

// Ask answers the "t_why" command, which requests reports on one node or all nodes. If
// this worker is among them, its own report comes first, followed by the master's
// reports.
func (w *Worker) Ask(ctx context.Context, payload []byte) ([]byte, error) {
	name, err := parseName(payload)
	if err != nil {
		return nil, err
	}
	return encode(w.reports(ctx, name))
}

// Reports returns this worker's own report, and then the master's reports on all nodes.
func (w *Worker) Reports(ctx context.Context) []Report { return w.reports(ctx, "") }

// masterTime is how long a worker waits for the master's reports.
const masterTime = 4 * time.Second

func (w *Worker) reports(ctx context.Context, name string) (reports []Report) {
	ctx, cancel := context.WithTimeout(ctx, masterTime)
	defer cancel()
	if name == "" || name == w.cfg.Name {
		w.cfg.Recheck()
		reports = append(reports, w.Report())
	}
	reports = append(reports, w.fromMaster(ctx, name)...)
	return finishReports(w.cfg.Name, reports)
}

// fromMaster returns the master's reports. If the request fails, it returns a report
// that explains the failure.
func (w *Worker) fromMaster(ctx context.Context, name string) []Report {
	s := w.calls.Master()
	if s == nil {
		if name == "" || name == w.cfg.Name {
			return nil // the worker's own report explains why it has no master
		}
		return []Report{w.reportWithoutMaster(name, nil)}
	}
	if !s.PeerIsTestudo() {
		return w.fromHealth(ctx, name)
	}
	text, err := s.Request(ctx, Command.Name, []byte(name))
	if err != nil {
		return []Report{w.reportWithoutMaster(name, err)}
	}
	reports, err := Parse(text)
	if err != nil {
		return []Report{w.reportWithoutMaster(name, err)}
	}
	return reports
}

// IsUnknownCommand reports whether err means that the peer doesn't know the command, as is
// the case with a Wazuh 4.7.5 node.
func IsUnknownCommand(err error) bool {
	f, ok := errors.AsType[*errcode.Error](err)
	return ok && f.Code == errcode.RemoteText && strings.Contains(f.Error(), "unknown command")
}

// fromHealth builds reports from the master's answer to "get_health". It is the
// fallback for a master that doesn't know the "t_why" command.
func (w *Worker) fromHealth(ctx context.Context, name string) []Report {
	h, err := w.cfg.NodeHealth(ctx)
	if err != nil {
		return []Report{w.reportWithoutMaster(name, err)}
	}
	return FromHealth(name, h, time.Now())
}

// reportWithoutMaster returns the fallback report on the named node, used when the master
// is unreachable or doesn't answer.
func (w *Worker) reportWithoutMaster(name string, err error) Report {
	r := Report{Node: logging.Quote(name), ToldBy: w.cfg.Name, State: Unknown}
	r.Summary = fmt.Sprintf("%s can't report on other nodes: it has no answer from its master.", w.cfg.Name)
	if err != nil {
		code, advice := codeAndAdvice(errcode.From(err))
		text := "It is connected to its master, but gets no answer. " + sentence(logging.Quote(err.Error()))
		if errors.Is(err, session.ErrClosed) {
			text = "Its connection to the master has just ended."
		}
		if errors.Is(err, context.DeadlineExceeded) {
			advice = "Check that the master runs, and the firewalls and routes on the way to " + w.cfg.Link().MasterAddress() + "."
		}
		f := Declared(NoMaster, Finding{Code: code, Remedy: advice, Text: text})
		r.add(f.after(w.cfg.Link().MasterParting()))
		return r.sorted()
	}
	w.addLink(&r)
	return r.sorted()
}

// Report returns the worker's report on itself.
func (w *Worker) Report() Report {
	r := Report{
		Node:    w.cfg.Name,
		ToldBy:  w.cfg.Name,
		State:   Well,
		Since:   optionalTime(w.cfg.Link().Connected()),
		Checked: true,
	}
	if e := FindElection(w.cfg.Components); e.IsVacant() && r.Since == nil {
		// Only set the state. The election's finding already gives the reason, and says
		// that no agent can enrol.
		r.State, r.Since = Gone, optionalTime(e.Since)
	} else {
		w.addLink(&r)
		if r.State == Well && !w.cfg.InStep() {
			r.add(Declared(FilesBehind, Finding{
				Since: optionalTime(w.cfg.Started),
				Text:  "Its files have not matched the master's since it started.",
				Waits: "the check and synchronisation of files",
			}))
		}
		w.addEnrolment(&r)
		if s := w.calls.Master(); s != nil && !s.PeerIsTestudo() && s.Release().HasLongGroupHashes() {
			r.add(longHashesAt(fmt.Sprintf("the master (%s)", s.Release())))
		}
	}
	r.addConditions(w.cfg.Health.All(), onThisNode)
	r.addComponents(w.cfg.Components)
	for i, f := range r.Findings {
		if f.Name == NoMaster.Name {
			r.Findings[i] = f.after(w.cfg.Link().MasterParting())
		}
	}
	switch r.State {
	case Well:
		r.Summary = fmt.Sprintf("%s is running and connected to its master.", w.cfg.Name)
	case Gone:
		r.Summary = fmt.Sprintf("%s is running, but not connected to its master.", w.cfg.Name)
	default:
		r.Summary = fmt.Sprintf("%s is running and connected to its master, but has problems.", w.cfg.Name)
	}
	return r.sorted()
}

// addLink adds a finding about the connection to the master.
func (w *Worker) addLink(r *Report) {
	link := w.cfg.Link()
	if since := link.Connected(); !since.IsZero() {
		f := Finding{Severity: Note, Since: optionalTime(since), Text: "It is connected to its master."}
		if relay := link.Through(); relay != "" {
			f.Text = "It is connected through " + relay + ", because it can't reach its master directly."
			f.Remedy = "Check the network between this node and the master's address in 'testudo ctl masters'."
		}
		r.add(f)
		return
	}
	t := link.Problem()
	if r.State == Well {
		r.State, r.Since = Gone, optionalTime(t.Since)
	}
	if !t.Exists() {
		r.add(Declared(NoMaster.As(Warning), Finding{
			Since: optionalTime(w.cfg.Started),
			Text:  "It has not reached its master yet.",
			Waits: "the first connection attempt",
		}))
		return
	}
	code, advice := codeAndAdvice(asNumbered(t.Err))
	f := Declared(NoMaster, Finding{
		Since:  optionalTime(t.Since),
		Code:   code,
		Remedy: t.Remedy,
		Waits:  "the next connection attempt, in a few seconds",
		Text: fmt.Sprintf("It cannot reach its master at %s, tried %s, last at %s: %s.",
			link.MasterAddress(), formatTimes(t.Failures), formatTime(t.Last), logging.Quote(t.Text)),
	})
	if f.Remedy == "" {
		f.Remedy = advice
	}
	r.add(f)
}
