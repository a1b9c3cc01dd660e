package report

import (
	"context"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/lifecycle"
)

const (
	// AgentFields is the API's parameter "select" for an Agent.
	AgentFields   = "id,name,status,group,lastKeepAlive"
	agentsPerCall = 5000

	// stallTime is how long a report waits for the nodes to read the facts of further agents.
	stallTime = 30 * time.Second
)

// Agent is an agent as the API lists it.
type Agent struct {
	ID, Name, Status string
	Groups           []string  `json:"group"`
	Seen             time.Time `json:"lastKeepAlive"`
}

// Group is a group of agents as the API lists it.
type Group struct{ Name, Ephemeral string }

// Facts is a section about the agents' present state.
type Facts[R fleetapi.Row] struct {
	Table[R]
	Coverage fleetapi.Coverage
	IsOff    bool // Failure says that the cluster doesn't collect these facts, so the report lacks nothing
}

func (c *collector) listAgents(ctx context.Context) (all []Agent, _ error) {
	q := "id>000,id=000"
	for {
		page, err := c.ask.Agents(ctx, q, agentsPerCall)
		all = append(all, page...)
		if err != nil || len(page) < agentsPerCall {
			return all, err
		}
		q = "id>" + page[len(page)-1].ID
	}
}

// addAgents finds the report's agents, and lists the inactive agents that aren't ephemeral.
func (c *collector) addAgents(ctx context.Context) {
	all, err := c.listAgents(ctx)
	if err != nil {
		c.Absent.Failure = c.ask.Explain(err)
		return
	}
	isEphemeral := c.ephemeralTest(ctx)
	c.members = map[string]bool{}
	c.hidesNodes = true
	var absent []Agent
	for _, a := range all {
		switch {
		case a.ID == agent.Manager.String():
			c.hidesNodes = false
		case c.Group == "" || slices.Contains(a.Groups, c.Group):
			c.members[a.ID] = true
			if a.Status != "active" && !isEphemeral(a) {
				absent = append(absent, a)
			}
		}
	}
	c.Agents = len(c.members)
	slices.SortStableFunc(absent, func(a, b Agent) int { return b.Seen.Compare(a.Seen) })
	c.Absent.keep(absent, maxRows)
}

// ephemeralTest returns a test for the agents that are only in ephemeral groups.
func (c *collector) ephemeralTest(ctx context.Context) func(Agent) bool {
	groups, _ := c.ask.Groups(ctx) // a group that the user can't read counts as ordinary, so the report hides no agent
	isEphemeral := map[string]bool{}
	for _, g := range groups {
		isEphemeral[g.Name] = g.Ephemeral != ""
	}
	return func(a Agent) bool {
		return len(a.Groups) > 0 && !slices.ContainsFunc(a.Groups, func(name string) bool { return !isEphemeral[name] })
	}
}

// Exploited holds the known exploited CVEs that nobody has accepted, with or without a fix.
type Exploited struct {
	Limits
	CVEs    []string
	Updates []string // the names of their packages
}

func (c *collector) addVulnerabilities(ctx context.Context) {
	const permission = "vulnerability:read"
	c.Updates = askFleet(ctx, c, fleetapi.Updates, maxRows, permission)
	if c.Updates.Failure != "" {
		return
	}
	if c.Updates.Coverage.HasUncovered() {
		c.Uncovered = askFleet(ctx, c, fleetapi.UncoveredPackages, maxRows, permission)
	}
	s := &c.Exploited
	for _, status := range []fleetapi.Status{fleetapi.Fixable, fleetapi.Unfixed} {
		query := fleetapi.Query{Group: c.Group, Status: status, IsExploited: true}
		_, err := fleetapi.Each(ctx, c.ask.Fleet, fleetapi.CVEs, query, func(cve fleetapi.CVE) error {
			s.CVEs = distinct.Append(s.CVEs, cve.ID)
			s.Updates = distinct.Append(s.Updates, cve.Updates...)
			return nil
		})
		if err != nil {
			s.Failure = c.explainFleet(err, permission)
		}
	}
}

func (c *collector) addChecks(ctx context.Context) {
	s := &c.Checks
	*s = askFleet(ctx, c, fleetapi.Checks, fleetapi.MaxRows, "sca:read")
	for _, check := range s.Rows {
		c.FailedChecks += check.Failed
	}
	if s.IsCut {
		s.Gaps = append(s.Gaps, "More checks fail than the report can count.")
	}
	s.Rows = s.Rows[:min(len(s.Rows), maxRows)]
	s.IsCut = s.Total > len(s.Rows)
}

func askFleet[R fleetapi.Row](ctx context.Context, c *collector, q fleetapi.Question[R], limit int, permission string) (f Facts[R]) {
	a, err := awaitFleet(ctx, c, q, limit)
	if err != nil {
		f.Failure = c.explainFleet(err, permission)
		f.IsOff = fleetapi.IsScanningOff(err)
		return f
	}
	f.Rows = a.Items
	f.Total = a.Total
	f.IsCut = a.Total > len(a.Items)
	f.Coverage = a.Coverage
	lacking := a.Coverage
	lacking.Notes, f.Notes = c.splitNotes(a.OtherNotes()) // uncovered packages have a section
	lacking.Feeds = slices.DeleteFunc(slices.Clone(a.Feeds), func(feed fleetapi.Feed) bool { return !feed.IsOld })
	f.Gaps = lacking.Sentences()
	return f
}

// explainFleet is like Cluster.Explain, but names a missing permission or setting.
func (c *collector) explainFleet(err error, permission string) string {
	switch f, ok := errcode.As(err); {
	case ok && f.Code == errcode.PermissionDenied:
		return "This section needs the permission " + permission + "."
	case ok && f.Code == errcode.NoScanner && f.Extra == nil:
		return f.Message() + ". " + f.Code.Advice()
	case ok && f.Code == errcode.NoScanner: // the reason has its own remedy
		return strings.TrimSuffix(f.Message(), ".") + "."
	}
	return c.ask.Explain(err)
}

// awaitFleet repeats a question while the nodes make progress in reading their agents' facts.
func awaitFleet[R fleetapi.Row](ctx context.Context, c *collector, q fleetapi.Question[R], limit int) (*fleetapi.Answer[R], error) {
	covered := 0
	grown := time.Now()
	for {
		a, err := fleetapi.Ask(ctx, c.ask.Fleet, q, fleetapi.Query{Group: c.Group, Limit: limit})
		if err != nil || !a.IsPending {
			return a, err
		}
		if a.Covered > covered {
			covered = a.Covered
			grown = time.Now()
		}
		c.ask.Progress(float64(a.Covered) / float64(max(a.Agents, 1)))
		if time.Since(grown) > stallTime || !lifecycle.Sleep(ctx, time.Second) {
			return a, nil
		}
	}
}

func (c *collector) addSilentSources(ctx context.Context) {
	t := &c.Silent
	if c.Group != "" && c.members == nil {
		t.Failure = c.Absent.Failure
		return
	}
	list, err := c.ask.Sources(ctx, string(source.Silent))
	if err != nil {
		t.Failure = c.ask.Explain(err)
		return
	}
	for _, gap := range list.Gaps {
		t.Gaps = append(t.Gaps, "Sources of "+gap.Node+" may be missing: "+gap.Reason+".")
	}
	silent := slices.DeleteFunc(list.Sources, func(s source.Item) bool {
		return s.State != source.Silent || c.Group != "" && !c.members[s.AgentID] // the word also matches names
	})
	t.keep(silent, maxRows)
}
