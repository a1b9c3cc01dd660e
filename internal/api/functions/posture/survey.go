package posture

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// state says how well a host is seen. A higher one is worse.
type state uint32

const (
	seen state = iota
	unknown
	blind
	silent
	disconnected
)

// host is an agent or a device in a survey.
type host struct {
	hostKey
	state  state
	reason string // for the state

	cves   []string
	failed int
	lacks  uint32 // unscanned and unchecked
}

type hostKey struct {
	id   agent.ID
	name string
}

// survey is the work on one Summary.
type survey struct {
	Summary
	call   *dapi.Call
	agents map[agent.ID]*agentapi.Record // all, whatever the user may read
	hosts  map[hostKey]*host             // those that the user may read

	mayLackInventory map[string]bool // by group
}

func (s *Service) survey(ctx context.Context, c *dapi.Call) (*survey, error) {
	records, err := s.cfg.Agents(ctx, agentapi.Range{})
	if err != nil {
		return nil, err
	}
	report, err := s.cfg.Coverage(ctx, c.Permissions, coverage.Query{})
	if err != nil {
		return nil, err
	}
	sources, err := s.cfg.Sources(ctx, c.Permissions)
	if err != nil {
		return nil, err
	}

	v := &survey{call: c, agents: map[agent.ID]*agentapi.Record{}, hosts: map[hostKey]*host{}, mayLackInventory: map[string]bool{}}
	for i := range records {
		v.agents[records[i].ID] = &records[i]
	}
	v.addCoverage(report)
	v.addSources(sources)
	v.sumSight()
	v.addExploited(ctx, s.cfg.Fleet)
	v.addChecks(ctx, s.cfg.Fleet)
	return v, ctx.Err()
}

func (v *survey) host(id agent.ID, name string) *host {
	key := hostKey{id, name}
	if v.hosts[key] == nil {
		v.hosts[key] = &host{hostKey: key}
	}
	return v.hosts[key]
}

// worsen sets the state, unless the host has a worse one already.
func (h *host) worsen(s state, reason string) {
	if s > h.state {
		h.state = s
		h.reason = reason
	}
}

// hasLeft reports whether an agent is ephemeral and not active, which is no problem.
func hasLeft(a *agentapi.Record) bool { return a.IsEphemeral && !a.IsActive }

func (v *survey) addCoverage(r *coverage.Report) {
	for _, gap := range r.Gaps {
		v.Sight.Gaps = append(v.Sight.Gaps, "The events that "+gap.Node+" has received may be missing: "+gap.Reason+".")
	}
	for _, a := range r.Acceptances {
		if a.Kind == eventtype.Inventories {
			v.mayLackInventory[a.Group] = true
		}
	}
	for i := range r.Hosts {
		covered := &r.Hosts[i]
		id, _ := agent.ParseID(covered.ID) // the report has formatted it
		record := v.agents[id]
		if record == nil || hasLeft(record) {
			continue
		}
		h := v.host(id, record.Name)
		switch lacking := covered.BlindKinds(); {
		case record.Version == "" && !record.IsActive:
			h.worsen(disconnected, "never connected")
		case !record.IsActive:
			h.worsen(disconnected, "disconnected")
		case covered.Unknown != "":
			h.worsen(unknown, "unknown")
		case len(lacking) > 0:
			h.worsen(blind, describeKinds(lacking))
		}
	}
}

func describeKinds(lacking []coverage.Sight) string {
	nouns := make([]string, len(lacking))
	for i, s := range lacking {
		nouns[i] = s.Kind.Noun()
	}
	return "lacks " + strings.Join(nouns, ", ")
}

func (v *survey) addSources(list source.List) {
	for _, gap := range list.Gaps {
		v.Sight.Gaps = append(v.Sight.Gaps, "Sources of "+gap.Node+" may be missing: "+gap.Reason+".")
	}
	for _, item := range list.Sources {
		switch h := v.hostOf(item.Source); {
		case h == nil:
		case item.State == source.NotUnderstood:
			h.worsen(blind, "a log isn't understood")
		case item.State == source.Silent && item.Kind == source.Device:
			h.worsen(silent, "silent")
		case item.State == source.Silent:
			h.worsen(blind, "a log has stopped")
		}
	}
}

// hostOf returns the host that sends a source, or nil for an agent that has left or was removed.
func (v *survey) hostOf(s source.Source) *host {
	switch {
	case s.HasAgent():
		return v.hosts[hostKey{s.Agent(), s.AgentName}]
	case s.Kind == source.Device || s.Kind == source.HTTP:
		return v.host(agent.Manager, s.Name)
	}
	return v.host(agent.Manager, s.LocalTo)
}

func (v *survey) sumSight() {
	s := &v.Sight
	counts := map[state]int{}
	for _, h := range v.hosts {
		counts[h.state]++
	}
	v.Watched = len(v.hosts)
	s.Value = len(v.hosts) - counts[seen]
	s.Disconnected = counts[disconnected]
	s.Silent = counts[silent]
	s.Blind = counts[blind]
	s.Unknown = counts[unknown]
	s.First = []Host{}
	for _, h := range v.worst(func(h *host) int { return int(h.state) }) {
		s.First = append(s.First, Host{ID: h.id.String(), Name: h.name, Reason: h.reason})
	}
}

// worst returns the first hosts by a measure, without those for which it is 0.
func (v *survey) worst(measure func(*host) int) (hosts []*host) {
	for _, h := range v.hosts {
		if measure(h) > 0 {
			hosts = append(hosts, h)
		}
	}
	slices.SortFunc(hosts, func(a, b *host) int {
		return cmp.Or(measure(b)-measure(a), cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id))
	})
	return hosts[:min(len(hosts), maxNamed)]
}

// withMost is like worst, and names the hosts with their counts.
func (v *survey) withMost(count func(*host) int) []Host {
	named := make([]Host, 0, maxNamed)
	for _, h := range v.worst(count) {
		named = append(named, Host{ID: h.id.String(), Name: h.name, Count: count(h)})
	}
	return named
}

func (v *survey) isAccepted(a *agentapi.Record) bool {
	return slices.ContainsFunc(a.Groups, func(group string) bool { return v.mayLackInventory[group] })
}

func (v *survey) addExploited(ctx context.Context, fleet Fleet) {
	e := &v.Exploited
	cves := map[string]bool{}
	updates := map[string]int{}
	covered, err := fleet.TallyExploited(ctx, v.call, func(t fleetapi.Tally) {
		h := v.host(t.ID, t.Name)
		h.cves = t.CVEs
		for _, cve := range t.CVEs {
			cves[cve] = true
		}
		for _, update := range t.Updates {
			updates[update]++
		}
		e.Hosts += min(len(t.CVEs), 1)
		switch {
		case t.IsWhole || v.isAccepted(t.Record):
		case t.IsKnown:
			e.PartlyScanned++
		default:
			e.Unscanned++
			h.lacks |= unscanned
		}
	})
	e.Value = len(cves)
	e.Gaps = covered.Faults()
	e.First = v.withMost(func(h *host) int { return len(h.cves) })
	e.Updates = mostNeeded(updates)
	if err == nil {
		return
	}
	e.fail(err, readFindings)
	if !e.IsDenied {
		e.Unscanned = v.countUnaccepted()
	}
}

// countUnaccepted counts the user's agents that are expected to have an inventory.
func (v *survey) countUnaccepted() (n int) {
	for key := range v.hosts {
		if key.id != agent.Manager && v.agents[key.id] != nil && !v.isAccepted(v.agents[key.id]) {
			n++
		}
	}
	return n
}

func mostNeeded(hosts map[string]int) []Update {
	names := slices.SortedFunc(maps.Keys(hosts), func(a, b string) int { return cmp.Or(hosts[b]-hosts[a], cmp.Compare(a, b)) })
	updates := make([]Update, 0, maxNamed)
	for _, name := range names[:min(len(names), maxNamed)] {
		updates = append(updates, Update{name, hosts[name]})
	}
	return updates
}

func (v *survey) addChecks(ctx context.Context, fleet Fleet) {
	c := &v.Checks
	covered, err := fleet.TallyChecks(ctx, v.call, func(t fleetapi.Tally) {
		h := v.host(t.ID, t.Name)
		h.failed = t.Failed
		c.Value += t.Failed
		c.Passed += t.Passed
		c.Hosts += min(t.Failed, 1)
		if t.Failed+t.Passed == 0 {
			c.Unchecked++
			h.lacks |= unchecked
		}
	})
	c.Gaps = covered.Faults()
	c.First = v.withMost(func(h *host) int { return h.failed })
	if err != nil {
		c.fail(err, readChecks)
	} else if c.Value+c.Passed == 0 {
		c.Failure = "No host has reported a policy scan."
	}
}

// fail records why a figure is unknown. action is the permission that it needs.
func (f *Figure) fail(err error, action string) {
	known := errcode.From(err)
	f.Value = 0
	f.IsDenied = known.Code == errcode.PermissionDenied
	f.Failure = strings.TrimSuffix(known.Message(), ".") + "."
	if f.IsDenied {
		f.Failure = "This needs the permission " + action + "."
	}
}
