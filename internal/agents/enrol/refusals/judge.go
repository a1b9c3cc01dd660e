package refusals

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// The thresholds follow from how agents retry (docs/reference/agents.md#when-a-machine-is-listed).
const (
	// A machine is listed after manyTries, or after fewTries that span more than longSpan. A removed
	// agent is refused up to six times within 45 s before it enrols again. Over UDP it notices its
	// removal only after minutes, and is listed until then.
	manyTries = 8
	fewTries  = 3
	longSpan  = time.Minute
	// burstSpan is the span below which attempts are one burst. A machine with only a burst is listed burstSpan
	// after its first attempt, unless it is part of a crowd.
	burstSpan = 5 * time.Second
	// minQuiet is the shortest silence after which a machine has stopped trying. An agent without a
	// key pauses for up to a minute.
	minQuiet = 2 * time.Minute
	// forceGrace is how long <force> may keep a reinstalled machine waiting without a finding.
	forceGrace = 2 * time.Minute
	// crowdSize is how many machines make a crowd, if none of them tries often enough to be listed.
	crowdSize = 20
	// ageSlack allows for the delay between the reports of two nodes.
	ageSlack = 2 * time.Second
	// maxTries keeps sums of attempts from overflowing.
	maxTries = 1 << 24
)

// Connection describes an agent's open connection.
type Connection struct {
	Place
	Age time.Duration
}

// Judge decides which refused machines are findings. Call Update and then Conditions in each round.
// It isn't safe for concurrent use.
type Judge struct {
	Keys    *keytable.Table
	Release *wazuhversion.Current
	// Replaceable reports whether <force> lets a newcomer replace an agent within some time.
	Replaceable func(ctx context.Context, id agent.ID, isConnected bool, within time.Duration) bool
	Log         *slog.Logger

	cases      map[Machine]*refused
	rest       []Entry
	enrolments []Enrolment
	updated    time.Time
}

// refused is a machine, as all nodes together see it.
type refused struct {
	Entry
	isListed     bool
	isSettled    bool          // the machine seems to have got in since its last attempt
	settledIdle  time.Duration // the age of that attempt
	hasNeighbour bool          // other machines enrol from its address
}

// Update merges the reports of the nodes that have answered, keyed by node name. A listed machine stays listed
// even if its node has restarted or is away.
func (j *Judge) Update(now time.Time, reports map[string]Report) {
	entries := j.sumUp(reports)
	cases := make(map[Machine]*refused, len(entries))
	for m, e := range entries {
		cases[m] = &refused{Entry: *e}
	}

	elapsed := now.Sub(j.updated)
	kept := map[Reason]int{} // counts the machines that stay although no node reports them
	for m, old := range j.cases {
		old.Age += elapsed
		old.Idle += elapsed
		old.settledIdle += elapsed
		switch e := entries[m]; {
		case e != nil && old.isListed:
			if e.Idle < old.Idle-ageSlack { // a node that has restarted counts from zero
				old.Tries++
			}
			old.merge(*e, max(old.Tries, e.Tries))
		case e != nil:
			old.Entry = *e
		case !old.isListed && !old.isSettled, old.Idle > memory, kept[m.Reason] >= maxMachines:
			continue
		default:
			kept[m.Reason]++
		}
		cases[m] = old
	}
	j.cases = cases
	j.updated = now
}

// sumUp returns each machine's attempts at all nodes. It replaces j.rest and j.enrolments.
func (j *Judge) sumUp(reports map[string]Report) map[Machine]*Entry {
	entries := map[Machine]*Entry{}
	j.rest, j.enrolments = nil, nil
	for node, report := range reports {
		for _, e := range report.validEntries(node) {
			switch sum := entries[e.Machine]; {
			case e.IsRest:
				j.rest = append(j.rest, e)
			case sum == nil:
				entries[e.Machine] = &e
			default:
				sum.merge(e, sum.Tries+e.Tries)
			}
		}
		j.enrolments = append(j.enrolments, report.Enrolments[:min(len(report.Enrolments), maxEnrolments)]...)
	}
	return entries
}

// Reset forgets all machines.
func (j *Judge) Reset() { j.cases = nil }

// validEntries returns the plausible entries of a node's report, cut to the bounds of a Table.
func (r Report) validEntries(node string) (valid []Entry) {
	counts := map[Reason]int{}
	for _, e := range r.Entries {
		_, isKnown := kinds[e.Machine.Reason] // a later release may have further reasons
		isPossible := e.Tries > 0 && e.Tries <= maxTries && e.Idle >= 0 && e.Age >= e.Idle && len(e.Addresses) > 0
		if !isKnown || !isPossible || counts[e.Machine.Reason] > maxMachines {
			continue
		}
		counts[e.Machine.Reason]++
		e.Machine.Name = clip(e.Machine.Name)
		e.Detail = clip(e.Detail)
		e.FormerName = clip(e.FormerName)
		e.Addresses = joinAddresses(e.Addresses, nil)
		e.Holder = Place{Node: clip(e.Holder.Node), Address: e.Holder.Address.WithZone("")}
		if e.Holder.Node == "" {
			e.Holder.Node = node
		}
		e.nodes = []string{node}
		valid = append(valid, e)
	}
	return valid
}

// merge adds another view of the same machine to e, and sets the number of attempts.
func (e *Entry) merge(other Entry, tries int) {
	if other.Idle < e.Idle {
		e.Idle, e.Obstacle = other.Idle, other.Obstacle
		e.Addresses = joinAddresses(other.Addresses, e.Addresses)
	} else {
		e.Addresses = joinAddresses(e.Addresses, other.Addresses)
	}
	e.FormerName = cmp.Or(e.FormerName, other.FormerName)
	e.Age = max(e.Age, other.Age)
	e.Tries = tries
	for _, node := range other.nodes {
		if !slices.Contains(e.nodes, node) {
			e.nodes = append(e.nodes, node)
		}
	}
	e.nodes = e.nodes[max(0, len(e.nodes)-maxMachines):] // workers may come and go for as long as a machine tries
}

// Agents returns the agents whose connections Conditions needs.
func (j *Judge) Agents() []agent.ID {
	keys := j.Keys.Text()
	ids := map[agent.ID]bool{}
	for m, c := range j.cases {
		for _, id := range []agent.ID{m.Agent, c.Owner} {
			if id != 0 && c.isTrying() && nameOf(keys, id) != "" {
				ids[id] = true
			}
		}
	}
	return slices.Collect(maps.Keys(ids))
}

// SharedKeys returns the agents whose key a second machine is trying to use, with that machine's addresses.
func (j *Judge) SharedKeys() map[agent.ID][]netip.Addr {
	shared := map[agent.ID][]netip.Addr{}
	for m, c := range j.cases {
		if m.Reason == KeyInUse && c.isTrying() {
			shared[m.Agent] = c.Addresses
		}
	}
	return shared
}

// Conditions returns the findings. connections holds the connections of Agents, as far as they are known.
func (j *Judge) Conditions(ctx context.Context, connections map[agent.ID][]Connection) status.Conditions {
	var listed, others []*refused
	for _, c := range j.cases {
		j.settle(c, connections)
		switch {
		case !c.isTrying() || c.hasGotIn() || j.isOutdated(c):
			c.isListed = false
		case c.isListed:
			listed = append(listed, c)
		case j.isAboutToGetIn(ctx, c, connections):
		case c.isPersistent():
			listed = append(listed, c)
		default:
			others = append(others, c)
		}
	}

	crowd := crowdOf(others, j.rest)
	for _, c := range others {
		isDueBurst := c.Tries >= manyTries && c.Age >= burstSpan && kinds[c.Machine.Reason].patience == 0
		if crowd == nil && isDueBurst {
			listed = append(listed, c)
		}
	}
	for _, c := range listed {
		if owners := connections[c.Owner]; len(owners) > 0 {
			c.Holder = owners[0].Place
		} else if c.Owner != 0 {
			c.Holder = Place{}
		}
		j.list(c)
	}
	return append(conditionsOf(listed, j.Release.Get()), crowdConditions(crowd)...)
}

// list marks a machine as listed. It also logs the machine once, because a condition names only a few machines.
func (j *Judge) list(c *refused) {
	if !c.isListed && c.Machine.Reason != TooNew { // the table logs that reason
		logging.OrDiscard(j.Log).Warn("A machine is refused, so nobody watches it; 'testudo doctor' has the remedy.",
			slog.String("machine", c.describe(j.Release.Get())))
	}
	c.isListed = true
}

// isTrying reports whether the machine's next attempt may still come.
func (e *Entry) isTrying() bool {
	if e.Machine.Reason == TooNew {
		return e.Idle < memory
	}
	return e.Idle < min(max(4*e.pause(), minQuiet), memory)
}

// hasGotIn reports whether the machine is no longer refused. A listed machine must also have missed its next
// attempt, because the connection or enrolment that settled it may be another machine's.
func (c *refused) hasGotIn() bool { return c.isSettled && (!c.isListed || c.Idle > 2*c.pause()) }

// isPersistent reports whether the machine has tried often and long enough to be listed.
func (e *Entry) isPersistent() bool {
	k := kinds[e.Machine.Reason]
	isFrequent := e.Tries >= manyTries && e.span() >= max(burstSpan, k.patience)
	isLasting := e.Tries >= fewTries && e.span() > longSpan
	return k.isCertain || isFrequent || isLasting
}

// isOutdated reports whether the machine has got a key, or the cause of its refusals is gone.
func (j *Judge) isOutdated(c *refused) bool {
	m, keys := c.Machine, j.Keys.Text()
	switch {
	case m.Reason == TooNew && !enrolment.IsTooNew(c.Detail, j.Release.Get()):
		return true
	case m.Name == "":
		return false
	case !m.Enrols:
		return clip(nameOf(keys, m.Agent)) != m.Name
	}
	_, id := keyWith(keys, keytable.Name, m.Name)
	return id != m.Agent
}

// settle notes if the machine seems to have got in since its last attempt: it has connected, or it
// has enrolled again. A further attempt undoes that.
func (j *Judge) settle(c *refused, connections map[agent.ID][]Connection) {
	c.isSettled = c.isSettled && c.Idle > c.settledIdle-ageSlack
	isOwn := func(a netip.Addr) bool { return slices.Contains(c.Addresses, a) }
	hasConnected := slices.ContainsFunc(connections[c.Machine.Agent], func(k Connection) bool {
		return k.Age < c.Idle && isOwn(k.Address)
	})
	if hasConnected && !c.Machine.Enrols {
		c.isSettled, c.settledIdle = true, c.Idle
	}

	// Behind a load balancer or NAT, an enrolment from the same address says nothing.
	c.hasNeighbour = c.hasNeighbour || isOwn(c.Holder.Address)
	hasEnrolled := slices.ContainsFunc(j.enrolments, func(e Enrolment) bool {
		return e.Age < c.Idle+ageSlack && isOwn(e.Address)
	})
	if hasEnrolled && kinds[c.Machine.Reason].needsNewIdentity && !c.hasNeighbour {
		c.isSettled, c.settledIdle = true, c.Idle
		c.hasNeighbour = c.isListed || c.isPersistent() // if it tries again, the enrolment was another machine's
	}
}

// isAboutToGetIn reports whether the machine only has to wait a little.
func (j *Judge) isAboutToGetIn(ctx context.Context, c *refused, connections map[agent.ID][]Connection) bool {
	switch {
	case c.Machine.Reason == UnknownAgent && c.Machine.Agent != 0: // its key may be on the way to a worker
		return c.span() <= longSpan && nameOf(j.Keys.Text(), c.Machine.Agent) != ""
	case c.Owner != 0 && c.span() < forceGrace+minQuiet:
		return j.Replaceable(ctx, c.Owner, len(connections[c.Owner]) > 0, max(forceGrace-c.Age, 0))
	}
	return false
}

// crowdOf returns the entries that make up a crowd, or nil if there is no crowd. If a reason can affect a whole
// fleet for a moment, its entries count only once the refusals have gone on for longSpan.
func crowdOf(others []*refused, rest []Entry) []Entry {
	all := slices.Clone(rest)
	for _, c := range others {
		all = append(all, c.Entry)
	}
	all = slices.DeleteFunc(all, func(e Entry) bool { return e.Idle >= minQuiet })

	periods := map[Reason]Entry{}
	for _, e := range all {
		p, exists := periods[e.Machine.Reason]
		if !exists {
			p = e
		}
		periods[e.Machine.Reason] = Entry{Age: max(p.Age, e.Age), Idle: min(p.Idle, e.Idle)}
	}
	all = slices.DeleteFunc(all, func(e Entry) bool {
		period := periods[e.Machine.Reason]
		return kinds[e.Machine.Reason].comesInWaves && period.span() <= longSpan
	})

	overflows := slices.ContainsFunc(all, func(e Entry) bool { return e.IsRest && e.Tries >= crowdSize })
	if len(all) < crowdSize && !overflows {
		return nil
	}
	return all
}
