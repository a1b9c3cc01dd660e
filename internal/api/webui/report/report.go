// Package report collects the facts of the printable report (docs/reference/page.md#the-report).
// The web UI and "testudo report" differ only in their Cluster. Package webui renders the result.
package report

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/input/source"
	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/platform/distinct"
)

const (
	defaultPeriod = 7 * 24 * time.Hour

	// maxRows bounds a table, so that the report stays printable.
	maxRows = 50
)

// ErrNoMembers is the error for both an absent group and a hidden one.
var ErrNoMembers = errors.New("the group doesn't exist, or has no agent that you may read")

// Cluster answers questions with one user's permissions.
type Cluster struct {
	Alerts  func(context.Context, searchapi.Request) (*searchapi.Answer, error)
	History func(context.Context, inbox.HistoryQuery) (*inbox.History, error)
	// Blocks returns all blocks of addresses that the master lists.
	Blocks  func(context.Context) (*block.List, error)
	Sources func(ctx context.Context, match string) (source.List, error)
	// Coverage returns the kinds of events that the agents send.
	Coverage func(context.Context, coverage.Query) (*coverage.Report, error)
	// Agents returns the AgentFields of the first agents, by ID, that match the API's parameter q.
	Agents func(ctx context.Context, q string, limit int) ([]Agent, error)
	// Groups returns the groups that the user may read.
	Groups func(context.Context) ([]Group, error)
	Fleet  fleetapi.Caller

	Explain  func(error) string // turns an error of these functions into sentences
	Progress func(done float64) // called about once a second during a slow search, with 0 to 1
}

// Scope says what a report is about.
type Scope struct {
	Group        string    // group of agents; empty for all
	Since, Until time.Time // Since is zero for all time
	Made         time.Time
}

// NewScope reads a period in the forms of alertquery.Period. It fixes both ends, so that all
// sections count the same alerts. The default is the week before until.
func NewScope(group, since, until string) (Scope, error) {
	now := time.Now().UTC().Truncate(time.Millisecond)
	from, to, err := alertquery.Period(since, until, now)
	if err != nil {
		return Scope{}, err
	}
	if to.IsZero() || to.After(now) {
		to = now
	}
	if since == "" {
		from = time.UnixMilli(max(to.Add(-defaultPeriod).UnixMilli(), 0)).UTC()
	}
	if !from.Before(to) {
		return Scope{}, fmt.Errorf("the period from %s hasn't begun yet; choose an earlier start", since)
	}
	return Scope{group, from, to, now}, nil
}

// Limits says what a section lacks. Its texts are sentences.
type Limits struct {
	Failure string   // why the section has no facts
	Gaps    []string // what its facts lack
	Notes   []string // remarks that leave its facts complete
}

// Table is a section with rows.
type Table[R any] struct {
	Limits
	Rows  []R
	IsCut bool // further rows exist
	Total int  // the number of all rows; 0 if unknown
}

func (t *Table[R]) keep(rows []R, limit int) {
	t.Rows = rows[:min(len(rows), limit)]
	t.IsCut = len(rows) > limit
	t.Total = len(rows)
}

// Report holds all sections.
type Report struct {
	Scope
	Agents int // that the report covers; 0 if unknown

	// These describe the period.
	Alerts     Alerts
	Compliance Table[Standard]
	Notable    Rows // open and closed alike
	Incidents  Table[Incident]
	Actions    Actions
	Blocks     Table[*block.Block]
	Silences   Table[searchapi.Item]
	Losses     Table[searchapi.Item]
	Outages    Table[searchapi.Group]

	// These describe the present.
	Open         Rows
	Exploited    Exploited
	Updates      Facts[fleetapi.Update]
	Uncovered    Facts[fleetapi.UncoveredPackage] // asked for only if Updates has some
	Checks       Facts[fleetapi.Check]
	FailedChecks int // a check counts once for each agent
	Silent       Table[source.Item]
	Absent       Table[Agent]

	Coverage Coverage // of the last week
}

// Lack is a failure or a gap, with the sections that have it.
type Lack struct {
	Sections []string
	Text     string
}

// Lacks returns the failures and gaps of all sections, each text once.
func (r *Report) Lacks() (lacks []Lack) {
	add := func(section string, l Limits) {
		texts := l.Gaps
		if l.Failure != "" {
			texts = []string{l.Failure}
		}
		for _, text := range texts {
			i := slices.IndexFunc(lacks, func(known Lack) bool { return known.Text == text })
			if i < 0 {
				lacks = append(lacks, Lack{[]string{section}, text})
			} else {
				lacks[i].Sections = distinct.Append(lacks[i].Sections, section)
			}
		}
	}
	add("Still open", r.Open.Limits)
	add("Incidents", r.Incidents.Limits)
	add("Alerts", r.Alerts.Limits)
	add("Compliance tags", r.Compliance.Limits)
	add("Actions", r.Actions.Limits)
	add("Actions", r.Blocks.Limits)
	if !r.Updates.IsOff {
		add("What to patch", r.Updates.Limits)
	}
	add("What to patch", r.Exploited.Limits)
	add("What to patch", r.Uncovered.Limits)
	add("Failing checks", r.Checks.Limits)
	add("Coverage", r.Coverage.Limits)
	add("Silent sources", r.Silent.Limits)
	add("Silent sources", r.Silences.Limits)
	add("Outages and lost events", r.Losses.Limits)
	add("Agents", r.Outages.Limits)
	add("Agents", r.Absent.Limits)
	return lacks
}

// collector fills in a Report.
type collector struct {
	*Report
	ask Cluster

	members    map[string]bool // by ID; nil if the agents are unknown
	hidesNodes bool            // the user may not read agent 000

	hasAllAlerts bool // the search of the section Alerts was complete
}

// lacksMembers reports whether the scope surely has no agent. Removed agents count by their alerts, so
// only a complete search rules them out.
func (c *collector) lacksMembers() bool {
	return c.members != nil && c.Agents == 0 && c.hasAllAlerts && c.Alerts.All == 0
}

// Collect waits for all answers. A question that fails becomes the Failure of its section, so the
// error is ErrNoMembers or that of ctx.
func Collect(ctx context.Context, cluster Cluster, scope Scope) (*Report, error) {
	c := &collector{Report: &Report{Scope: scope}, ask: cluster}
	c.addAgents(ctx)
	c.addAlerts(ctx)
	if c.Group != "" && c.lacksMembers() {
		return nil, cmp.Or(ctx.Err(), ErrNoMembers)
	}
	c.addCompliance(ctx)
	c.addActions(ctx)
	c.addBlocks(ctx)
	c.addIncidents(ctx)
	c.addOpen(ctx)
	c.addLosses(ctx)
	c.addVulnerabilities(ctx)
	c.addChecks(ctx)
	c.addCoverage(ctx)
	c.addSilentSources(ctx)
	return c.Report, ctx.Err()
}
