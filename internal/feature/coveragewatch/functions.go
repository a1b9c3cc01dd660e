package coveragewatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"path"
	"slices"
	"strconv"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
)

var (
	readAgents  = dapi.Permission{Action: "agent:read", Resource: "agent:id"}
	readRules   = dapi.Permission{Action: "rules:read", Resource: "rule:file"}
	changeGroup = dapi.Permission{Action: "group:update_config", Resource: "group:id"}
)

// Functions implements functions.Part.
func (m *Master) Functions() []dapi.Function {
	describe := func(name string, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: coverage.Module, Name: name, Type: dapi.LocalMaster, Needs: needs}
	}
	return []dapi.Function{
		dapi.Typed(describe("get_coverage", readAgents), m.getCoverage),
		dapi.Typed(describe("get_rules", readAgents, readRules), m.getRules),
		dapi.Typed(describe("get_acceptances", readAgents), m.getAcceptances),
		dapi.Typed(describe("accept", readAgents, changeGroup), m.acceptKind),
		dapi.Typed(describe("revoke", readAgents, changeGroup), m.revokeKind),
	}
}

func require(p rbac.Permissions, need dapi.Permission) error {
	if !p.AllowsAny(need.Action) || p.DeniesAll(need.Action, need.Resource) {
		return rbac.Denied(need.Resource)
	}
	return nil
}

// groupTest returns a function that reports whether a user may read whoever joins a group.
func groupTest(p rbac.Permissions) func(group string) bool {
	newcomer := strconv.Itoa(math.MaxInt32)
	known := map[string]bool{}
	return func(group string) bool {
		if _, ok := known[group]; !ok {
			known[group] = p.AllowsAgent(readAgents.Action, newcomer, []string{group}, false)
		}
		return known[group]
	}
}

func invalid(err error) error { return errcode.New(errcode.InvalidCoverage, err.Error()) }

// Report returns the coverage of the agents that a user may read.
func (m *Master) Report(ctx context.Context, p rbac.Permissions, q coverage.Query) (*coverage.Report, error) {
	if q.Lacks != "" {
		if err := coverage.CheckKind(q.Lacks); err != nil {
			return nil, invalid(err)
		}
	}
	f, err := m.facts(ctx, p, q.Group, q.Agent)
	if err != nil {
		return nil, err
	}
	f.Acceptances, err = m.acceptances(ctx)
	if errors.Is(err, ledger.ErrUnreadable) {
		f.Gaps = append(f.Gaps, coverage.Gap{Node: m.Cluster.Self, Reason: "it can't read the acceptances"})
	} else if err != nil {
		return nil, err
	}
	return coverage.Assess(f, q), nil
}

// facts returns the facts about a user's agents, limited to a group or to an agent's id or name.
func (m *Master) facts(ctx context.Context, p rbac.Permissions, group, word string) (coverage.Facts, error) {
	if err := require(p, readAgents); err != nil {
		return coverage.Facts{}, err
	}
	seesGroup := groupTest(p)
	if group != "" {
		if !seesGroup(group) {
			return coverage.Facts{}, rbac.Denied("agent:group", group)
		}
		if err := m.checkGroup(group); err != nil {
			return coverage.Facts{}, err
		}
	}
	visible, err := m.Agents.Visible(ctx, p, group)
	if err != nil {
		return coverage.Facts{}, err
	}
	f, err := m.current(ctx)
	if err != nil {
		return coverage.Facts{}, err
	}
	f.SeesGroup = seesGroup
	if visible != nil {
		f.Agents = slices.DeleteFunc(f.Agents, func(a coverage.Agent) bool { return !visible(a.ID) })
	}
	if word != "" {
		f.Agents, err = find(f.Agents, word)
	}
	return f, err
}

// find returns the agent with an id, or else with a name. A hidden agent fails like an absent one.
func find(agents []coverage.Agent, word string) ([]coverage.Agent, error) {
	id, err := agent.ParseID(word)
	i := slices.IndexFunc(agents, func(a coverage.Agent) bool { return err == nil && a.ID == id })
	if i < 0 {
		i = slices.IndexFunc(agents, func(a coverage.Agent) bool { return a.Name == word })
	}
	if i < 0 {
		return nil, errcode.New(errcode.UnknownAgent, nil)
	}
	return agents[i : i+1], nil
}

type coverageArgs struct {
	query.Page
	Group string         `json:"group"`
	Agent string         `json:"agent"`
	Lacks eventtype.Kind `json:"lacks"`
}

func (m *Master) getCoverage(ctx context.Context, c *dapi.Call, a coverageArgs) (result.Result, error) {
	page, err := (&query.Args{Page: a.Page}).Request(0)
	if err != nil {
		return nil, err
	}
	q := coverage.Query{Group: a.Group, Agent: a.Agent, Lacks: a.Lacks, Offset: page.Offset, Limit: page.Limit}
	report, err := m.Report(ctx, c.Permissions, q)
	if err != nil {
		return nil, err
	}
	return result.Data(report)
}

type ruleArgs struct {
	Kind     eventtype.Kind     `json:"kind"`
	Platform eventtype.Platform `json:"platform"`
	Agent    string             `json:"agent"`
}

func (a ruleArgs) check() error {
	if a.Platform != "" && !slices.Contains(eventtype.Platforms, a.Platform) {
		return fmt.Errorf("%.40q is no platform; use one of %v", a.Platform, eventtype.Platforms)
	}
	if a.Kind == "" {
		return nil
	}
	return coverage.CheckKind(a.Kind)
}

func (m *Master) getRules(ctx context.Context, c *dapi.Call, a ruleArgs) (result.Result, error) {
	if err := require(c.Permissions, readRules); err != nil {
		return nil, err
	}
	if err := a.check(); err != nil {
		return nil, invalid(err)
	}
	f, err := m.facts(ctx, c.Permissions, "", a.Agent)
	if err != nil {
		return nil, err
	}
	list := coverage.RuleList{Gaps: []coverage.Gap{}}
	var host *coverage.Agent
	if a.Agent != "" {
		host = &f.Agents[0]
	}
	if host != nil || f.Rules == nil { // otherwise the other nodes don't matter
		list.Gaps = append(list.Gaps, f.Gaps...)
	}
	list.Complete = len(list.Gaps) == 0
	list.Rules = slices.DeleteFunc(coverage.ListRules(f.Rules, coverage.RuleQuery(a), host), func(r coverage.Rule) bool {
		return !c.Permissions.Allows(readRules.Action, readRules.Resource+":"+path.Base(r.File))
	})
	return result.Data(list)
}

func (m *Master) getAcceptances(ctx context.Context, c *dapi.Call, _ struct{}) (result.Result, error) {
	if err := require(c.Permissions, readAgents); err != nil {
		return nil, err
	}
	all, err := m.acceptances(ctx)
	if err != nil {
		return nil, withoutContent(err)
	}
	seesGroup := groupTest(c.Permissions)
	return result.Data(slices.DeleteFunc(all, func(a coverage.Acceptance) bool { return !seesGroup(a.Group) }))
}

// withoutContent hides why the table is unreadable, because the reason may quote another user's acceptance.
func withoutContent(err error) error {
	if errors.Is(err, ledger.ErrUnreadable) {
		return errcode.Wrap(errcode.FileUnreadable, AcceptedTable.Path()+"; 'testudo status' on the master says what to do", err)
	}
	return err
}

func checkChange(p rbac.Permissions, group string) error {
	if !p.Allows(changeGroup.Action, changeGroup.Resource+":"+group) {
		return rbac.Denied(changeGroup.Resource, group)
	}
	if !groupTest(p)(group) {
		return rbac.Denied("agent:group", group)
	}
	return nil
}

type acceptArgs struct {
	Group  string         `json:"group" required:"true"`
	Kind   eventtype.Kind `json:"kind" required:"true"`
	Reason string         `json:"reason"`
	Author string         `json:"author"` // counts only for a local program
}

func (m *Master) acceptKind(ctx context.Context, c *dapi.Call, args acceptArgs) (result.Result, error) {
	if err := checkChange(c.Permissions, args.Group); err != nil {
		return nil, err
	}
	a := coverage.Acceptance{
		Group:   args.Group,
		Kind:    args.Kind,
		Reason:  args.Reason,
		Author:  cmp.Or(c.User, args.Author, "(local)"),
		Created: time.Now().UTC().Truncate(time.Second),
	}
	if err := a.Check(); err != nil {
		return nil, invalid(err)
	}
	if err := m.accept(ctx, a); err != nil {
		return nil, withoutContent(err)
	}
	return result.Data(a)
}

type revokeArgs struct {
	Group string         `json:"group" required:"true"`
	Kind  eventtype.Kind `json:"kind" required:"true"`
}

func (m *Master) revokeKind(ctx context.Context, c *dapi.Call, args revokeArgs) (result.Result, error) {
	if err := checkChange(c.Permissions, args.Group); err != nil {
		return nil, err
	}
	m.accepting.Lock()
	defer m.accepting.Unlock()
	gone, err := m.forget(ctx, func(a coverage.Acceptance) bool { return a.Group == args.Group && a.Kind == args.Kind })
	if err != nil {
		return nil, withoutContent(err)
	}
	if len(gone) == 0 {
		return nil, errcode.New(errcode.NotAccepted, nil)
	}
	return result.Data(gone[0])
}
