package fleetapi

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"
	"unique"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/platform/dotted"
)

// group counts the agents of one row. Several facts can give the same row.
type group[R comparable] struct {
	tally
	row R
}

// groups sorts interned facts of type F into rows, with one map lookup for each fact.
type groups[F, R comparable] struct {
	selects func(F) bool
	rowOf   func(F) R

	byFact map[unique.Handle[F]]*group[R] // nil for a fact that isn't selected
	byRow  map[R]*group[R]
	latest []*group[R] // the groups of the agent that was added last
}

func newGroups[F, R comparable](selects func(F) bool, rowOf func(F) R) *groups[F, R] {
	return &groups[F, R]{selects: selects, rowOf: rowOf, byFact: map[unique.Handle[F]]*group[R]{}, byRow: map[R]*group[R]{}}
}

func (gs *groups[F, R]) add(h *host, facts []unique.Handle[F]) {
	gs.latest = gs.latest[:0]
	for _, fact := range facts {
		g, isKnown := gs.byFact[fact]
		if !isKnown {
			g = gs.groupOf(fact.Value())
			gs.byFact[fact] = g
		}
		if g != nil && g.add(h) {
			gs.latest = append(gs.latest, g)
		}
	}
}

func (gs *groups[F, R]) groupOf(fact F) *group[R] {
	if !gs.selects(fact) {
		return nil
	}
	row := gs.rowOf(fact)
	g := valueOf(gs.byRow, row)
	g.row = row
	return g
}

// agentsOf returns the number of agents that have a row.
func (gs *groups[F, R]) agentsOf(row R) int { return valueOf(gs.byRow, row).agents }

// rowsOf adds an agent, and returns its rows as pageByAgent needs them. agentOf locates a row's Agent.
func (gs *groups[F, R]) rowsOf(h *host, facts []unique.Handle[F], agentOf func(*R) *Agent) (int, func() []R) {
	gs.add(h, facts)
	return len(gs.latest), func() []R {
		rows := make([]R, len(gs.latest))
		for i, g := range gs.latest {
			rows[i] = g.row
			*agentOf(&rows[i]) = h.Agent
		}
		return rows
	}
}

func whyNoPackages(h *hostfacts.Host) string {
	if len(h.Packages) == 0 {
		return "it hasn't reported any packages"
	}
	return ""
}

// noteHeldPackages adds a note if an agent leaves out the packages that "apt-mark hold" has pinned.
func (in *inquiry) noteHeldPackages(h *host) {
	version, isKnown := dotted.Version(h.record.Version)
	if isKnown && version.Compare(dotted.Number{4, 9}) < 0 && finding.UsesDeb(&h.Host.System) {
		in.coverage.note("Some agents are older than 4.9, and so don't report deb packages that are on hold.")
	}
}

func (f *filter) selectsPackage(p hostfacts.Package) bool {
	return f.acceptsPackage(&p) && f.mentions(p.Name)
}

func listPackages(ctx context.Context, in *inquiry) (*Answer[Package], error) {
	packages := newGroups(in.selectsPackage, func(p hostfacts.Package) Package {
		return Package{Name: p.Name, Version: p.Version, Format: p.Format}
	})
	err := in.eachCovered(ctx, func(h *host) {
		in.noteHeldPackages(h)
		packages.add(h, h.Host.Packages)
	})
	rows := make([]Package, 0, len(packages.byRow))
	for row, g := range packages.byRow {
		row.Agents = g.agents
		rows = append(rows, row)
	}
	return pageOf(in, rows), err
}

func listPackageAgents(ctx context.Context, in *inquiry) (*Answer[AgentPackage], error) {
	packages := newGroups(in.selectsPackage, func(p hostfacts.Package) AgentPackage {
		return AgentPackage{Package: p.Name, Version: p.Version, Architecture: p.Architecture, Format: p.Format, Vendor: p.Vendor}
	})
	return pageByAgent(ctx, in, func(h *host) (int, func() []AgentPackage) {
		in.noteHeldPackages(h)
		return packages.rowsOf(h, h.Host.Packages, func(r *AgentPackage) *Agent { return &r.Agent })
	})
}

func (f *filter) selectsPort(p hostfacts.Port) bool {
	number := int(p.Number)
	isNamed := (f.Port == 0 || f.Port == number) && accepts(f.Protocol, p.Protocol) && accepts(f.Process, p.Process)
	return isNamed && f.mentions(p.Process, strconv.Itoa(number))
}

func isLoopback(address string) bool {
	parsed, err := netip.ParseAddr(address)
	return err == nil && parsed.IsLoopback()
}

func listPorts(ctx context.Context, in *inquiry) (*Answer[Port], error) {
	rowOf := func(p hostfacts.Port) Port {
		return Port{Number: int(p.Number), Protocol: p.Protocol, Process: p.Process}
	}
	ports := newGroups(in.selectsPort, rowOf)
	exposed := newGroups(func(p hostfacts.Port) bool { return in.selectsPort(p) && !isLoopback(p.Address) }, rowOf)
	err := in.eachCovered(ctx, func(h *host) {
		ports.add(h, h.Host.Ports)
		exposed.add(h, h.Host.Ports)
	})
	rows := make([]Port, 0, len(ports.byRow))
	for row, g := range ports.byRow {
		row.Agents = g.agents
		row.Exposed = exposed.agentsOf(g.row)
		rows = append(rows, row)
	}
	return pageOf(in, rows), err
}

func listPortAgents(ctx context.Context, in *inquiry) (*Answer[AgentPort], error) {
	ports := newGroups(in.selectsPort, func(p hostfacts.Port) AgentPort {
		return AgentPort{Number: int(p.Number), Protocol: p.Protocol, Address: p.Address, Process: p.Process}
	})
	return pageByAgent(ctx, in, func(h *host) (int, func() []AgentPort) {
		return ports.rowsOf(h, h.Host.Ports, func(r *AgentPort) *Agent { return &r.Agent })
	})
}

func whyNoSystem(h *hostfacts.Host) string {
	if h.System.Title() == "" {
		return "it hasn't reported its operating system"
	}
	return ""
}

func listSystems(ctx context.Context, in *inquiry) (*Answer[System], error) {
	agents := map[string]int{}
	err := in.eachCovered(ctx, func(h *host) { agents[h.system]++ })
	var rows []System
	for name, n := range agents {
		if in.mentions(name) {
			rows = append(rows, System{name, n})
		}
	}
	return pageOf(in, rows), err
}

func listSystemAgents(ctx context.Context, in *inquiry) (*Answer[AgentSystem], error) {
	return pageByAgent(ctx, in, func(h *host) (int, func() []AgentSystem) {
		s := &h.Host.System
		return oneIf(in.mentions(h.system)), func() []AgentSystem {
			return []AgentSystem{{h.Agent, h.system, s.Version, s.Kernel, s.Architecture}}
		}
	})
}

func (f *filter) selectsCheck(c hostfacts.Check) bool {
	isNamed := (f.Check == 0 || f.Check == c.ID) && accepts(f.Policy, c.Policy)
	return isNamed && f.mentions(c.Title, c.Policy, strconv.Itoa(c.ID))
}

const unknownCheckNote = "No covered agent has passed or failed such a check: no policy has it, or it doesn't apply."

// IsCheckUnknown reports whether the query names a check or policy of which no covered agent has a result.
func (c *Coverage) IsCheckUnknown() bool { return slices.Contains(c.Notes, unknownCheckNote) }

// noteUnknownCheck keeps a check that the query names from looking passed. results is the number of
// selected checks that pass or fail somewhere.
func (in *inquiry) noteUnknownCheck(results int) {
	namesCheck := in.Check != 0 || in.Policy != "" || in.Match != ""
	isFirstPage := in.cursor == nil // a later one may not visit all agents
	if namesCheck && isFirstPage && results == 0 && in.coverage.Covered > 0 {
		in.coverage.note(unknownCheckNote)
	}
}

func listChecks(ctx context.Context, in *inquiry) (*Answer[Check], error) {
	titles := map[Check]string{} // versions of a policy can word a check differently
	rowOf := func(c hostfacts.Check) Check {
		row := Check{Policy: c.Policy, ID: c.ID}
		titles[row] = cmp.Or(titles[row], c.Title)
		return row
	}
	failed := newGroups(in.selectsCheck, rowOf)
	passed := newGroups(in.selectsCheck, rowOf)
	err := in.eachCovered(ctx, func(h *host) {
		failed.add(h, h.Host.Failed)
		passed.add(h, h.Host.Passed)
	})
	in.noteUnknownCheck(len(failed.byRow) + len(passed.byRow))
	rows := make([]Check, 0, len(failed.byRow))
	for row, g := range failed.byRow {
		rows = append(rows, Check{row.Policy, row.ID, titles[row], g.agents, passed.agentsOf(row)})
	}
	return pageOf(in, rows), err
}

func listCheckAgents(ctx context.Context, in *inquiry) (*Answer[AgentCheck], error) {
	rowOf := func(c hostfacts.Check) AgentCheck {
		return AgentCheck{Policy: c.Policy, Check: c.ID, Title: c.Title}
	}
	failed := newGroups(in.selectsCheck, rowOf)
	passed := newGroups(in.selectsCheck, rowOf)
	answer, err := pageByAgent(ctx, in, func(h *host) (int, func() []AgentCheck) {
		if len(passed.byRow) == 0 { // one result shows that the check exists
			passed.add(h, h.Host.Passed)
		}
		return failed.rowsOf(h, h.Host.Failed, func(r *AgentCheck) *Agent { return &r.Agent })
	})
	in.noteUnknownCheck(len(failed.byRow) + len(passed.byRow))
	return answer, err
}
