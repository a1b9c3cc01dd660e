package ctl

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/terminal"
)

// Balance returns the nodes' counts of agents, after doing what request asks for.
func (c *Client) Balance(ctx context.Context, request balance.Request) (balance.Report, error) {
	return Send(ctx, c, balance.Command, request)
}

// Mover drains and rebalances nodes, and reports the progress.
type Mover struct {
	Client   *Client
	Timeout  time.Duration // for the whole command
	Progress func(line string)
	Grace    time.Duration // the time to interrupt the command after a warning

	Report     balance.Report // the latest
	IsAccepted bool           // the cluster has accepted the request, even if the wait then fails

	round       int // the last round that Progress has announced
	lastPrinted time.Time
	lastWait    string
}

// Drain makes a node turn its agents away, and waits until all have left and the bucket has their alerts.
func (m *Mover) Drain(ctx context.Context, name string, force bool) error {
	m.warnOfDrops(ctx, name)
	if ctx.Err() != nil {
		return errNotBegun
	}
	if err := m.setDrained(ctx, balance.Request{Node: name, Drained: true, Force: force}); err != nil {
		return fmt.Errorf("can't drain %s: %w", name, err)
	}
	m.Progress(name + " takes no new agents, and asks its agents to leave.")
	err := m.await(ctx, func() string {
		switch s, connected := m.Report.Find(name); {
		case !connected || s.Unknown != "":
			return name + " doesn't report its agents"
		case !s.Drained:
			return name + " isn't drained any more"
		case s.Agents+s.Leaving > 0:
			return fmt.Sprintf("%s still has %s", name, terminal.Plural(s.Agents+s.Leaving, "agent"))
		case s.Uploading != "":
			return fmt.Sprintf("%s has yet to upload %s", name, s.Uploading)
		}
		return ""
	})
	if err != nil {
		return fmt.Errorf("%w; the drain goes on until 'testudo ctl undrain %s'", err, name)
	}
	m.Progress(fmt.Sprintf("%s is drained, until 'testudo ctl undrain %[1]s'. Agents so far: %s.", name, m.counts()))
	m.Progress("Agents that list several servers reach the next in about a minute, " +
		"or in 5 s with the settings of 'testudo agents setup'. Those that know no other node wait for this one.")
	return nil
}

var errNotBegun = errors.New("interrupted; no agent was moved")

// surveyTimeout bounds how long a node that hangs delays a move.
const surveyTimeout = 5 * time.Second

// warnOfDrops names the agents of a node, or of all nodes for "", that a move could make drop log lines.
func (m *Mover) warnOfDrops(ctx context.Context, node string) {
	asking, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()
	survey, err := Send(asking, m.Client, agentdrops.Command, agentdrops.Request{Node: node})
	if err != nil {
		m.Progress(fmt.Sprintf("Can't tell whether agents will drop log lines while they move: %s.", err))
		return
	}
	if coverage := survey.Coverage(); coverage != "" {
		m.Progress(coverage)
	}
	if survey.Warning() == "" {
		return
	}
	m.Progress("Warning: " + survey.Warning())
	m.Progress(agentdrops.Remedy)
	if m.Grace > 0 {
		m.Progress(fmt.Sprintf("Going on in %s. Until then, Ctrl-C leaves all agents where they are.", m.Grace))
		lifecycle.Sleep(ctx, m.Grace)
	}
}

// Undrain lets a node take agents again, and waits until it has got them back.
func (m *Mover) Undrain(ctx context.Context, name string) error {
	if err := m.setDrained(ctx, balance.Request{Node: name}); err != nil {
		return fmt.Errorf("can't undrain %s: %w", name, err)
	}
	if s, _ := m.Report.Find(name); s.Closed != "" {
		return fmt.Errorf("%s isn't drained any more, but takes no agents, because %s; see 'testudo doctor %[1]s'",
			name, s.Closed)
	}
	m.Progress(name + " takes agents again.")
	return m.AwaitReturn(ctx)
}

func (m *Mover) setDrained(ctx context.Context, request balance.Request) (err error) {
	if m.Report, err = m.Client.Balance(ctx, request); err != nil {
		return err
	}
	m.IsAccepted = true
	if s, _ := m.Report.Find(request.Node); s.Unsaved != "" {
		m.Progress(fmt.Sprintf("%s can't save this yet, so a restart may undo it: %s.", s.Node, s.Unsaved))
	}
	return nil
}

// AwaitReturn waits while the master brings agents back to the nodes that have lost them. If they
// don't come, it says so, but doesn't fail: the nodes work, and the cluster has its agents.
func (m *Mover) AwaitReturn(ctx context.Context) (err error) {
	awaitsAgents := func(s balance.State) bool { return s.IsOpen() && s.Had > 0 }
	m.Report, err = m.Client.Balance(ctx, balance.Request{})
	if errors.Is(err, ErrTooOld) {
		return nil
	}
	if err != nil {
		m.Progress("Can't tell whether agents are returning: " + err.Error() + ".")
		return ctx.Err()
	}
	if !slices.ContainsFunc(m.Report.Nodes, awaitsAgents) {
		return nil
	}
	if m.Report.NoRecall != "" {
		m.Progress("This command doesn't bring agents back, because " + m.Report.NoRecall + ".")
		return nil
	}

	m.Progress("Waiting for agents to return. Ctrl-C ends only the wait.")
	before := m.Report.Nodes
	err = m.await(ctx, func() string {
		for _, s := range before { // after a failover, the new master's first reports lack nodes
			if now, connected := m.Report.Find(s.Node); awaitsAgents(s) && (!connected || now.Unknown != "") {
				return s.Node + " doesn't report its agents"
			}
		}
		if m.Report.Progress.Running || slices.ContainsFunc(m.Report.Nodes, awaitsAgents) {
			return "agents are still returning: " + m.counts()
		}
		return ""
	})
	switch problem := m.Report.Progress.Problem; {
	case err != nil:
		m.Progress(fmt.Sprintf("Stopped waiting (%s). The master goes on.", err))
		return nil
	case problem != "" && m.round > 0:
		m.Progress("Not all agents have returned: " + problem + ".")
	}
	m.Progress("Agents now: " + m.counts() + ".")
	return nil
}

// Rebalance has the master spread the agents evenly. If ctx ends or the time is up, the master
// begins no further round. It leaves out the nodes in Report.Gaps.
func (m *Mover) Rebalance(ctx context.Context) (err error) {
	m.warnOfDrops(ctx, "")
	if ctx.Err() != nil {
		return errNotBegun
	}
	if m.Report, err = m.Client.Balance(ctx, balance.Request{Rebalance: true}); err != nil {
		return fmt.Errorf("can't rebalance: %w", err)
	}
	m.IsAccepted = true
	m.Progress("Agents: " + m.counts() + ".")

	master := m.reporter() // another master's progress is that of its own rebalancing
	err = m.await(ctx, func() string {
		if m.Report.Progress.Running && m.reporter() == master {
			return "agents are still moving: " + m.counts()
		}
		return ""
	})
	if err != nil {
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), 5*time.Second)
		defer cancel()
		if _, failure := m.Client.Balance(last, balance.Request{Stop: true}); failure != nil {
			return fmt.Errorf("%w; the master may go on, because it can't be told to stop: %w", err, failure)
		}
		return fmt.Errorf("%w; the master begins no further round", err)
	}
	m.addAbsent(ctx)
	switch p := m.Report.Progress; {
	case !p.Ended || m.reporter() != master:
		return errors.New("the master has changed or restarted; run the command again")
	case p.Problem != "":
		return fmt.Errorf("the agents aren't spread evenly (%s): %s", m.counts(), p.Problem)
	case len(m.Report.Gaps()) > 0:
		m.Progress("Rebalanced only the nodes that report their agents: " + m.counts() + ".")
	default:
		m.Progress("The agents are spread evenly: " + m.counts() + ".")
	}
	return nil
}

// addAbsent completes the report of a master of release 0.4, which doesn't list the absent nodes.
func (m *Mover) addAbsent(ctx context.Context) {
	if len(m.Report.Missing) > 0 {
		return
	}
	reports, _ := m.Client.Why(ctx, "") // a later master has said all without them
	for _, r := range reports {
		if r.State == health.Gone {
			m.Report.Missing = append(m.Report.Missing, fanout.NewGap(r.Node, fanout.ErrAbsent))
		}
	}
}

// reporter returns the node that has made the latest report.
func (m *Mover) reporter() string {
	if len(m.Report.Nodes) == 0 {
		return ""
	}
	return m.Report.Nodes[0].Node
}

// await asks for reports until obstacle returns "", and prints the obstacle at intervals. It
// keeps trying while the node that it asks restarts or the master changes.
func (m *Mover) await(ctx context.Context, obstacle func() string) error {
	m.lastPrinted = time.Now()
	var failure error // of the last request
	for deadline := time.Now().Add(m.Timeout); ; {
		wait := obstacle()
		if failure != nil {
			wait = "the cluster doesn't report its agents: " + failure.Error()
		}
		switch {
		case wait == "":
			return nil
		case isDenied(failure):
			return failure
		case time.Now().After(deadline):
			return fmt.Errorf("after %s, %s", m.Timeout, wait)
		}
		m.printProgress(wait)
		if !m.Client.pause(ctx) {
			return errors.New("interrupted")
		}
		var report balance.Report
		if report, failure = m.Client.Balance(ctx, balance.Request{}); failure == nil {
			m.Report = report
		}
	}
}

const (
	progressInterval = 2 * time.Second  // between two lines about one wait
	repeatInterval   = 30 * time.Second // between equal lines
)

func (m *Mover) printProgress(wait string) {
	p := m.Report.Progress
	isNewRound := p.Round != m.round && p.Round > 0
	asked := terminal.Plural(p.Asked, "agent")
	switch {
	case isNewRound && p.Refusing:
		m.Progress(fmt.Sprintf("Round %d: refusing %s until they try their next server, which takes about a minute.",
			p.Round, asked))
	case isNewRound:
		m.Progress(fmt.Sprintf("Round %d: asking %s to reconnect.", p.Round, asked))
	case time.Since(m.lastPrinted) >= progressInterval && wait != m.lastWait, time.Since(m.lastPrinted) >= repeatInterval:
		m.lastWait = wait
		m.Progress("Waiting, because " + wait + ".")
	default:
		return
	}
	m.lastPrinted = time.Now()
	if p.Round > 0 {
		m.round = p.Round
	}
}

// counts returns a text such as "a 120, b 118, c 0 (it is drained)". It omits leaving agents,
// because each attempt of a refused agent counts as one for a moment.
func (m *Mover) counts() string {
	parts := make([]string, 0, len(m.Report.Nodes))
	for _, s := range m.Report.Nodes {
		text := s.Node + " " + strconv.Itoa(s.Agents)
		switch {
		case s.Unsupported+s.Unknown != "":
			text = s.Node + " unknown"
		case s.Closed != "":
			text += " (" + s.Closed + ")"
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, ", ")
}
