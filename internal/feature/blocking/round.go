package blocking

import (
	"context"
	"net/netip"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/dotted"
)

const (
	// nodeTimeout is how long a node has for a question. Its guard may have to resolve names first.
	nodeTimeout = 5 * time.Second
	// clockSlack is how far the clocks of two masters may differ.
	clockSlack = 5 * time.Minute
	// An agent's outcome of an ended block is kept for keepDeleted, or for keepUnconfirmed beyond the agent's timer
	// while it hasn't confirmed the end.
	keepDeleted     = time.Hour
	keepUnconfirmed = 7 * 24 * time.Hour
)

// oldestAgent is the first version whose programs log their input and their end.
var oldestAgent = dotted.Number{4, 2, 0}

// fleet holds the agents and their connections at one time.
type fleet struct {
	hosts    []agentapi.Host
	byID     map[agent.ID]*agentapi.Host
	watched  map[string][]agent.ID // by node
	sessions map[agent.ID]string   // of the watched agents that are connected
	gaps     map[string]fanout.Gap // by node
	portless map[string]bool       // the nodes whose agents connect to another program

	commandFile string // the block.CommandFile for agents that get commands
}

// whyUnable returns why an agent can't get a block of the address, or "".
func (f *fleet) whyUnable(h *agentapi.Host, ip netip.Addr) string {
	version, isKnown := dotted.Version(h.Version)
	gap, hasGap := f.gaps[h.Node]
	switch {
	case isKnown && version.Compare(oldestAgent) < 0:
		return "It is older than 4.2; upgrade it"
	case ip.Is6() && h.Platform == "windows":
		return "A Windows agent would block the whole /32 network of an IPv6 address"
	case h.IsActive && hasGap && gap.IsUnsupported():
		return "Its node " + h.Node + " can't pass blocks on, because " + gap.Detail
	case h.IsActive && f.portless[h.Node]:
		return "Its node " + h.Node + " leaves its agents to another program"
	}
	return ""
}

// round compares the blocks with the agents' answers, and sends the commands that are due. It saves each command
// before it sends it, so that any later master knows what to lift. The caller holds m.lock.
func (m *Master) round(ctx context.Context) error {
	began := time.Now()
	hosts, err := m.Agents.Hosts(ctx)
	if err != nil {
		return err
	}
	commandFile, err := m.ReadCommands()
	if err != nil {
		return err
	}
	f := &fleet{commandFile: block.WithCommands(commandFile), hosts: hosts, byID: make(map[agent.ID]*agentapi.Host, len(hosts))}
	for i := range hosts {
		f.byID[hosts[i].ID] = &hosts[i]
	}
	m.endBlocks(ctx)
	wanted := m.state.wanted(hosts)
	f.watched = m.state.watched(f, wanted)
	answers, gaps := m.ask(ctx, f, nil)
	if err := ctx.Err(); err != nil { // the nodes would all count as absent
		return err
	}
	now := wallTime()
	f.take(answers, gaps)
	for node, a := range answers {
		m.state.apply(f, node, a.Reports, now)
	}
	commands := m.state.plan(f, wanted, now)
	if err := m.save(ctx); err != nil {
		return err
	}
	for node, a := range answers {
		m.saved[node] = a.End
	}
	m.fleet = f
	m.began = began
	if len(commands) > 0 {
		_, gaps = m.ask(context.WithoutCancel(ctx), f, commands)
		for _, gap := range gaps {
			m.Log.Debug("A node hasn't taken the commands for blocks; the master repeats them.", "node", gap.Node, "reason", gap.Detail)
		}
	}
	return nil
}

// wallTime returns the time as the table stores it, so that a comparison is the same before and after a failover.
func wallTime() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// ask sends commands to their nodes. Without commands, it asks each node that has watched agents.
func (m *Master) ask(ctx context.Context, f *fleet, commands map[string][]command) (map[string]answer, []fanout.Gap) {
	questions := map[string]question{}
	for node, ids := range f.watched {
		switch {
		case commands == nil:
			questions[node] = question{Agents: ids, Saved: m.saved[node]}
		case commands[node] != nil:
			questions[node] = question{Agents: ids, Commands: commands[node], CommandFile: f.commandFile, Saved: m.saved[node]}
		}
	}
	own := questions[m.Cluster.Self]
	return fanout.Ask(ctx, m.Cluster, fanout.Question[answer]{
		Feature: Feature,
		Timeout: nodeTimeout,
		Only:    func(node string) bool { return questions[node].Agents != nil },
		Own:     func(ctx context.Context) (answer, error) { return m.Node.answer(ctx, own) },
		Worker: func(ctx context.Context, s *session.Session) (answer, error) {
			a, err := fanout.Call(ctx, s, nodeCommand, questions[s.Name()], maxMessageBytes)
			if len(a.Reports) > maxReports {
				return answer{}, fanout.ErrTooLong
			}
			return a, err
		},
	})
}

// maxSession limits the bytes of a session's text.
const maxSession = 64

// take notes the nodes' answers. A node speaks only for the agents that the database has at it.
func (f *fleet) take(answers map[string]answer, gaps []fanout.Gap) {
	f.sessions = map[agent.ID]string{}
	f.gaps = map[string]fanout.Gap{}
	f.portless = map[string]bool{}
	for _, gap := range gaps {
		f.gaps[gap.Node] = gap
	}
	for node, a := range answers {
		f.portless[node] = a.HasNoPort
		for _, id := range f.watched[node] {
			if text := a.Sessions[id]; text != "" && len(text) <= maxSession {
				f.sessions[id] = text
			}
		}
	}
}

// endBlocks ends the blocks whose time is over or whose address has become protected, and forgets the oldest.
func (m *Master) endBlocks(ctx context.Context) {
	active, ended := m.state.sortedBlocks()
	for _, r := range active {
		why := m.Node.guard.WhyLift(ctx, r.IP.String())
		switch now := wallTime(); {
		case !now.Before(r.Until):
			r.State = block.Expired
		case why != "":
			r.State = block.Lifted
			r.Until = now
			r.LiftedBecause = why
			m.Log.Info("Lifted the block of " + r.IP.String() + ", because " + why + ".")
		case r.Created.After(now.Add(clockSlack)): // the clock has gone back, which must not add its error to the block
			length := r.Until.Sub(r.Created)
			r.Created = now
			r.Until = now.Add(length)
		default:
			continue
		}
		m.state.putBlock(r)
	}
	for _, r := range ended[min(len(ended), maxEnded):] {
		m.state.deleteBlock(r.ID)
	}
}

// wanted returns until when each agent must block each address.
func (s *state) wanted(hosts []agentapi.Host) map[agentAddress]time.Time {
	wanted := map[agentAddress]time.Time{}
	for _, r := range s.blocks {
		if r.State != block.Active {
			continue
		}
		for i := range hosts {
			if p := (agentAddress{hosts[i].ID, r.IP}); r.covers(&hosts[i]) && r.Until.After(wanted[p]) {
				wanted[p] = r.Until
			}
		}
	}
	return wanted
}

// watched returns the agents of each node that have or need a block.
func (s *state) watched(f *fleet, wanted map[agentAddress]time.Time) map[string][]agent.ID {
	isWatched := map[agent.ID]bool{}
	for p := range wanted {
		isWatched[p.agent] = true
	}
	for p, h := range s.agentBlocks {
		isWatched[p.agent] = isWatched[p.agent] || !h.Timer.IsZero()
	}
	byNode := map[string][]agent.ID{}
	for i := range f.hosts {
		if h := &f.hosts[i]; isWatched[h.ID] {
			byNode[h.Node] = append(byNode[h.Node], h.ID)
		}
	}
	return byNode
}

// apply takes a node's reports about the agents that are at it, or that got their command through it.
func (s *state) apply(f *fleet, node string, reports []report, now time.Time) {
	for _, r := range reports {
		h, exists := s.agentBlocks[agentAddress{r.Agent, r.IP}]
		host := f.byID[r.Agent]
		if exists && host != nil && (host.Node == node || h.Order.Node == node) {
			r.Detail = block.Shorten(r.Detail)
			h.apply(r.Report, now)
			s.putAgentBlock(h)
		}
	}
}

// plan notes the commands that are due, and returns them by node. Those beyond the bounds wait for the next round.
func (s *state) plan(f *fleet, wanted map[agentAddress]time.Time, now time.Time) map[string][]command {
	s.forget(f, wanted, now)
	for p := range wanted {
		host := f.byID[p.agent]
		_, exists := s.agentBlocks[p]
		if exists || len(s.agentBlocks) >= maxAgentBlocks {
			continue
		}
		if f.sessions[p.agent] != "" && f.whyUnable(host, p.ip) == "" {
			s.putAgentBlock(agentBlock{Agent: p.agent, Name: host.Name, IP: p.ip})
		}
	}
	commands := map[string][]command{}
	counts := map[agent.ID]int{}
	for p, h := range s.agentBlocks {
		host := f.byID[p.agent]
		session := f.sessions[p.agent]
		h.followClock(now)
		if session == "" { // it isn't connected
			s.putAgentBlock(h)
			continue
		}
		timeout := h.toLift(now, session)
		if until, isWanted := wanted[p]; isWanted && f.whyUnable(host, p.ip) == "" {
			timeout = h.toBlock(until, now, session)
		}
		hasRoom := len(commands[host.Node]) < maxCommands && counts[p.agent] < maxAgentCommands
		if timeout != 0 && hasRoom {
			commands[host.Node] = append(commands[host.Node], command{p.agent, h.send(timeout, now, host.Node, session)})
			counts[p.agent]++
		}
		s.putAgentBlock(h)
	}
	return commands
}

// forget deletes the blocks of removed agents, and the blocks that agents have ended long ago.
func (s *state) forget(f *fleet, wanted map[agentAddress]time.Time, now time.Time) {
	for p, h := range s.agentBlocks {
		host := f.byID[p.agent]
		_, isWanted := wanted[p]
		keepUntil := h.Deleted.Add(keepDeleted)
		if !h.Timer.IsZero() {
			keepUntil = h.Timer.Add(keepUnconfirmed)
		} else if h.Leftover != "" {
			keepUntil = h.Deleted.Add(keepUnconfirmed)
		}
		isRemoved := host == nil || host.Name != h.Name
		if isRemoved || !isWanted && now.After(keepUntil) {
			s.deleteAgentBlock(p)
		}
	}
}
