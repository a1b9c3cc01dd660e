package fleetapi

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/agents/vulnerability/finding"
)

// The limits of a sum of uncovered packages. An agent can invent any number of origins, names and versions.
const (
	maxExamples    = 4   // the packages that an Uncovered names
	maxExampleText = 40  // the characters of an example's name or origin
	maxOriginText  = 100 // the characters of an origin in a row, so that a filter can name it
	maxVersions    = 10  // of an UncoveredPackage
	maxAgentNames  = 5   // of an UncoveredPackage
)

// census counts the agents of uncovered packages, with one map lookup for each package of a host.
type census struct {
	selects func(*finding.Uncovered) bool

	byValue map[*finding.Uncovered]*packageCount // nil for a package that isn't selected
	byName  map[uncoveredName]*packageCount
	origins map[string]*tally
	agents  tally
}

// uncoveredName identifies an uncovered package without its version and architecture.
type uncoveredName struct {
	origin, name         string
	isKernel, isLeftover bool
}

// packageCount holds the agents and versions of one uncovered package.
type packageCount struct {
	uncoveredName
	tally
	ofOrigin   *tally   // the agents with any package of the origin
	versions   []string // unsorted, with repetitions
	agentNames []string // the first ones
}

func newCensus(selects func(*finding.Uncovered) bool) *census {
	return &census{
		selects: selects,
		byValue: map[*finding.Uncovered]*packageCount{},
		byName:  map[uncoveredName]*packageCount{},
		origins: map[string]*tally{},
	}
}

// add counts a host's uncovered packages, and returns the number of the selected ones.
func (c *census) add(h *host) (packages int) {
	for _, u := range h.uncovered {
		p, isKnown := c.byValue[u]
		if !isKnown {
			p = c.countOf(u)
			c.byValue[u] = p
		}
		if p == nil || !p.add(h) {
			continue
		}
		packages++
		p.ofOrigin.add(h)
		c.agents.add(h)
		if len(p.agentNames) < maxAgentNames {
			p.agentNames = append(p.agentNames, h.Name)
		}
	}
	return packages
}

func (c *census) countOf(u *finding.Uncovered) *packageCount {
	if !c.selects(u) {
		return nil
	}
	name := uncoveredName{originOf(u), u.Package.Name, u.IsKernel, u.IsLeftover}
	p := valueOf(c.byName, name)
	p.uncoveredName = name
	p.ofOrigin = valueOf(c.origins, name.origin)
	p.versions = append(p.versions, u.Package.Version)
	return p
}

// rows returns one row for each package, in no order.
func (c *census) rows() []UncoveredPackage {
	rows := make([]UncoveredPackage, 0, len(c.byName))
	for _, p := range c.byName {
		versions := distinct(p.versions)
		slices.SortFunc(versions, compareVersions)
		rows = append(rows, UncoveredPackage{
			Origin:       p.origin,
			Name:         p.name,
			Versions:     versions[:min(len(versions), maxVersions)],
			VersionCount: len(versions),
			Agents:       p.agents,
			AgentNames:   p.agentNames,
			OriginAgents: p.ofOrigin.agents,
			IsKernel:     p.isKernel,
			IsLeftover:   p.isLeftover,
			Advice:       adviceFor(p.origin, p.isKernel, p.isLeftover),
		})
	}
	return rows
}

// summary counts all packages and their agents. Its examples come from as many origins as possible.
func (c *census) summary() *Uncovered {
	u := &Uncovered{Packages: len(c.byName), Agents: c.agents.agents, Examples: []Example{}}
	var firsts, others []*packageCount
	hasExample := map[string]bool{}
	for _, p := range slices.SortedFunc(maps.Values(c.byName), compareExamples) {
		if hasExample[p.origin] {
			others = append(others, p)
			continue
		}
		hasExample[p.origin] = true
		firsts = append(firsts, p)
	}
	for _, p := range slices.Concat(firsts, others)[:min(u.Packages, maxExamples)] {
		u.Examples = append(u.Examples, Example{Origin: shorten(p.origin, maxExampleText), Package: shorten(p.name, maxExampleText)})
	}
	return u
}

// compareExamples puts kernels first, and then common packages, so that one agent can't displace
// those of all others. A short name is usually a product's main package.
func compareExamples(a, b *packageCount) int {
	return cmp.Or(
		oneIf(b.isKernel)-oneIf(a.isKernel),
		b.agents-a.agents,
		len(a.name)-len(b.name),
		strings.Compare(a.name, b.name),
		strings.Compare(a.origin, b.origin),
	)
}

func originOf(u *finding.Uncovered) string { return shorten(u.Origin, maxOriginText) }

// shorten cuts a text to at most limit characters.
func shorten(text string, limit int) string {
	if utf8.RuneCountInString(text) <= limit {
		return text
	}
	return string([]rune(text)[:limit-1]) + "…"
}
