package blocking

import (
	"math"
	"slices"
	"strconv"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
)

const (
	readAction    = "agent:read"
	agentResource = "agent:id"
)

// user decides what one user may do with the agents of a fleet.
type user struct {
	read, block rbac.Permissions
	readsAll    bool
	blocksAll   bool // and reads all
}

func newUser(p rbac.Permissions) user {
	u := user{read: p, block: p.ForBlocks(), readsAll: p.AllowsAll(readAction, agentResource)}
	u.blocksAll = u.readsAll && u.block.AllowsAll(rbac.Block, agentResource)
	return u
}

func (u user) sees(h *agentapi.Host) bool {
	return u.readsAll || u.read.AllowsAgent(readAction, h.ID.String(), h.Groups, false)
}

func (u user) mayBlock(h *agentapi.Host) bool {
	return u.blocksAll || u.sees(h) && u.block.AllowsAgent(rbac.Block, h.ID.String(), h.Groups, false)
}

// newcomer stands for any agent that enrols later into a group, or into none for "".
func newcomer(group string) *agentapi.Host {
	h := &agentapi.Host{ID: math.MaxInt32}
	if group != "" {
		h.Groups = []string{group}
	}
	return h
}

// viewer shows blocks to one user.
type viewer struct {
	user
	state  *state
	fleet  *fleet
	active []record
	now    time.Time

	isSeen, isAllowed []bool // for each host
}

// viewer returns a viewer for the last round. The caller holds m.lock.
func (m *Master) viewer(p rbac.Permissions) *viewer {
	v := &viewer{user: newUser(p), state: m.state, fleet: m.fleet, now: wallTime()}
	v.active, _ = m.state.sortedBlocks()
	for i := range v.fleet.hosts {
		v.isSeen = append(v.isSeen, v.sees(&v.fleet.hosts[i]))
		v.isAllowed = append(v.isAllowed, v.mayBlock(&v.fleet.hosts[i]))
	}
	return v
}

// scope returns the user's agents that a block is for. isWhole is false if the block also has others, or may get them.
func (v *viewer) scope(r *record) (hosts []*agentapi.Host, isWhole, mayLift bool) {
	isWhole = true
	mayLift = true
	if r.Agents == nil {
		isWhole = v.sees(newcomer(r.Group))
		mayLift = v.mayBlock(newcomer(r.Group))
	}
	for i := range v.fleet.hosts {
		h := &v.fleet.hosts[i]
		if !r.covers(h) {
			continue
		}
		if v.isSeen[i] {
			hosts = append(hosts, h)
		}
		isWhole = isWhole && v.isSeen[i]
		mayLift = mayLift && v.isAllowed[i]
	}
	if len(hosts) < len(r.Agents) { // nobody knows the groups of a removed agent
		isWhole = isWhole && v.readsAll
	}
	return hosts, isWhole, mayLift
}

// isVisible reports whether the user may know of a block.
func (v *viewer) isVisible(r *record) bool {
	if v.readsAll {
		return true
	}
	hosts, isWhole, _ := v.scope(r)
	return len(hosts) > 0 || isWhole
}

// show returns a visible block with the user's agents, those that need attention first.
func (v *viewer) show(r *record) block.Block {
	hosts, isWhole, mayLift := v.scope(r)
	b := block.Block{
		ID:            r.ID,
		IP:            r.IP,
		State:         r.State,
		All:           r.All,
		Author:        r.Author,
		Created:       r.Created,
		Until:         r.Until,
		LiftedBy:      r.LiftedBy,
		LiftedBecause: r.LiftedBecause,
		MayLift:       mayLift && r.State == block.Active,
		Total:         len(hosts),
		Counts:        map[block.Outcome]int{},
	}
	if isWhole { // the reason may name other agents
		b.Group = r.Group
		b.Reason = r.Reason
	}
	rivals := slices.DeleteFunc(slices.Clone(v.active), func(other record) bool { return other.IP != r.IP })
	for _, h := range hosts {
		a := block.Agent{ID: h.ID.String(), Name: h.Name}
		switch {
		case r.State == block.Active:
			v.whileActive(&a, r, h)
		case slices.ContainsFunc(rivals, func(other record) bool { return other.covers(h) }):
			a.Outcome = block.OtherBlock
		case !v.afterEnd(&a, r, h):
			continue
		}
		b.Counts[a.Outcome]++
		b.Agents = append(b.Agents, a)
	}
	slices.SortStableFunc(b.Agents, func(x, y block.Agent) int {
		return slices.Index(block.Outcomes, x.Outcome) - slices.Index(block.Outcomes, y.Outcome)
	})
	return b
}

// whileActive sets an agent's outcome of an active block.
func (v *viewer) whileActive(a *block.Agent, r *record, h *agentapi.Host) {
	held, exists := v.state.agentBlocks[agentAddress{h.ID, r.IP}]
	session := v.fleet.sessions[h.ID]
	gap, hasGap := v.fleet.gaps[h.Node]
	switch why := v.fleet.whyUnable(h, r.IP); {
	case why != "":
		a.Outcome = block.Skipped
		a.Detail = why
	case session == "" && hasGap && h.IsActive:
		a.Outcome = block.Disconnected
		a.Detail = "Its node " + h.Node + " gives no answer: " + gap.Detail
	case session == "" && held.Proof != proof{}:
		a.Outcome = block.Disconnected
		a.Detail = "It had confirmed, but a restart ends its blocks. It gets the block again when it connects"
	case session == "":
		a.Outcome = block.Disconnected
		a.Detail = "It gets the block when it connects"
	case !exists && len(v.state.agentBlocks) >= maxAgentBlocks:
		a.Outcome = block.Skipped
		a.Detail = "The agents have " + strconv.Itoa(maxAgentBlocks) + " blocks in total; lift some"
	default:
		a.Outcome, a.Detail = held.whileActive(v.now, session)
	}
	if a.Outcome == block.Confirmed {
		a.Since = held.Proof.Since
	}
}

// afterEnd sets an agent's outcome of an ended block. It returns false if the agent never got the block, or
// has long ended it.
func (v *viewer) afterEnd(a *block.Agent, r *record, h *agentapi.Host) bool {
	held := v.state.agentBlocks[agentAddress{h.ID, r.IP}]
	if held.Timer.IsZero() && held.Deleted.IsZero() {
		return false
	}
	a.Outcome, a.Detail = held.afterEnd(v.now, v.fleet.sessions[h.ID] != "")
	if a.Outcome == block.Removed {
		a.Since = held.Deleted
	}
	return true
}
