// Package fleetapi answers questions about all agents at once: their vulnerabilities, packages, ports,
// systems and policy results. The web UI, the commands and the API share its answers.
package fleetapi

import (
	"context"
	"time"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/installation/agent"
)

// Module is the functions' module in the distributed API.
const Module = "testudo.fleet"

// Question is the name of a function whose arguments are a Query, and whose result is {"data": Answer[R]}.
type Question[R Row] string

// The questions.
const (
	Updates  Question[Update]   = "get_updates"  // GET /vulnerabilities/updates
	CVEs     Question[CVE]      = "get_cves"     // GET /vulnerabilities/cves
	Exposed  Question[Exposure] = "get_exposure" // GET /vulnerabilities/agents
	Findings Question[Finding]  = "get_findings" // GET /vulnerabilities/findings

	UncoveredPackages Question[UncoveredPackage] = "get_uncovered"        // GET /vulnerabilities/uncovered
	UncoveredAgents   Question[AgentUncovered]   = "get_uncovered_agents" // GET /vulnerabilities/uncovered/agents

	Packages Question[Package] = "get_packages" // GET /fleet/packages
	Ports    Question[Port]    = "get_ports"    // GET /fleet/ports
	Systems  Question[System]  = "get_systems"  // GET /fleet/systems
	Checks   Question[Check]   = "get_checks"   // GET /fleet/checks

	PackageAgents Question[AgentPackage] = "get_package_agents" // GET /fleet/packages/agents
	PortAgents    Question[AgentPort]    = "get_port_agents"    // GET /fleet/ports/agents
	SystemAgents  Question[AgentSystem]  = "get_system_agents"  // GET /fleet/systems/agents
	CheckAgents   Question[AgentCheck]   = "get_check_agents"   // GET /fleet/checks/agents
)

// Status sorts findings into classes. Each finding is in one.
type Status string

// The classes. Accepted goes before Unimportant, and that before the others. A known exploited finding
// is never Unimportant.
const (
	Fixable     Status = "fixable"
	Unfixed     Status = "unfixed"
	Unimportant Status = "unimportant"
	Accepted    Status = "accepted"

	AnyStatus Status = "all" // only in a Query
)

// NoOrigin as Query.Origin selects the builds of the host's own release, whose rows have no origin.
const NoOrigin = "none"

// Query narrows a question. An empty field matches anything. A field that doesn't fit the question is an error.
type Query struct {
	Agents []string `json:"agent_list,omitempty"`
	Group  string   `json:"group,omitempty"`
	Match  string   `json:"match,omitempty"`  // a part of a row's name, in any case
	System string   `json:"system,omitempty"` // as in the rows

	Status      Status `json:"status,omitempty"` // the default is Fixable
	CVE         string `json:"cve,omitempty"`
	Update      string `json:"update,omitempty"`
	Severity    string `json:"severity,omitempty"` // the lowest
	IsExploited bool   `json:"exploited,omitempty"`
	Origin      string `json:"origin,omitempty"` // as in the rows, or NoOrigin

	Package  string `json:"package,omitempty"` // a whole name, in any case; * matches any text
	Version  string `json:"version,omitempty"`
	Port     int    `json:"port,omitempty"`
	Protocol string `json:"protocol,omitempty"`
	Process  string `json:"process,omitempty"`
	Policy   string `json:"policy,omitempty"`
	Check    int    `json:"check,omitempty"`

	Offset int    `json:"offset,omitempty"`
	Limit  int    `json:"limit,omitempty"` // 500 by default, and at most MaxRows
	After  string `json:"after,omitempty"` // Answer.Next of the previous page
	// IsUnranked sorts a ranked list by name, so that rows keep their places while the fleet changes.
	IsUnranked bool `json:"unranked,omitempty"`
	// NamesAll lists up to 50,000 more agents in the lacks, beyond the first 20 of each.
	NamesAll bool `json:"name_all,omitempty"`
}

// Answer is one page of rows, and a description of their limits.
type Answer[R Row] struct {
	Items []R `json:"items"`
	Total int `json:"total"`
	// Next continues the list without losing or repeating rows, even if the fleet changes. It is empty on the last page.
	// A ranked list can't promise that, and has a note if rows have moved. In a list by agent, the
	// Coverage of a later page describes only the agents that the page has passed.
	Next string `json:"next,omitempty"`
	Coverage
}

// Coverage says which agents an answer covers, and how old its feeds are.
type Coverage struct {
	Agents  int      `json:"agents"`  // that the query selects and the user may see
	Covered int      `json:"covered"` // whose facts are in the answer
	Lacks   []Lack   `json:"lacks"`
	Notes   []string `json:"notes,omitempty"` // sentences about the whole answer
	// IsPending means that nodes are still reading agents' facts, so a later answer will lack fewer.
	IsPending bool `json:"pending,omitempty"`
	// IsImpaired means that some lacks come from a fault: an absent node or an unreadable database.
	IsImpaired bool `json:"impaired,omitempty"`

	Feeds  []Feed  `json:"feeds,omitempty"`
	Counts *Counts `json:"counts,omitempty"` // the findings that the query selects, of any status
	// Uncovered sums up the covered agents' packages that no feed covers, whatever else the query selects.
	// It is nil if the question isn't about vulnerabilities, or if a master of 0.4 answers.
	Uncovered *Uncovered `json:"uncovered,omitempty"`
	// UncoveredMatches sums up those of them that a query about findings names. It is nil if there are none.
	UncoveredMatches *Uncovered `json:"uncovered_matches,omitempty"`
}

// Lack names agents that an answer lacks for one reason.
type Lack struct {
	Reason string `json:"reason"`
	// IsPartial means that the agents are in the answer, but with incomplete or outdated facts.
	IsPartial bool    `json:"partial"`
	Count     int     `json:"count"`
	Agents    []Agent `json:"agents"`
}

// Feed is a feed that an answer rests on.
type Feed struct {
	Name      feed.Name `json:"name"`
	Published time.Time `json:"published"`
	AgeDays   int       `json:"age_days"`
	IsOld     bool      `json:"old"`

	isHeldBack bool // see feed.Hold; clients read that in the answer's notes
}

// FeedAt describes a feed at the time now.
func FeedAt(now time.Time, info *feed.Info, isOld bool) Feed {
	age := max(0, now.Sub(info.Published))
	return Feed{
		Name:       info.Name,
		Published:  info.Published,
		AgeDays:    int(age / day),
		IsOld:      isOld,
		isHeldBack: len(info.Held) > 0,
	}
}

// Hosts supplies the facts of the agents of all nodes.
type Hosts interface {
	// Entries returns one entry for each agent, in the same order. nodes has each agent's node.
	Entries(ctx context.Context, topic hostfacts.Topics, ids []agent.ID, nodes []string) []hostfacts.Entry
}
