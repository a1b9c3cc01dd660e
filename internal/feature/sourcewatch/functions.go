package sourcewatch

import (
	"context"

	"testudo/internal/analysis/input/source"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

var (
	readAgents  = dapi.Permission{Action: "agent:read", Resource: "agent:id"}
	changeNodes = dapi.Permission{Action: "cluster:update_config", Resource: "node:id"}
)

// Functions implements functions.Part.
func (m *Master) Functions() []dapi.Function {
	const module = "testudo.sources"
	return []dapi.Function{
		dapi.Typed(dapi.Function{
			Module: module,
			Name:   "get_sources",
			Type:   dapi.LocalMaster,
			Needs:  []dapi.Permission{readAgents},
		}, m.getSources),
		dapi.Typed(dapi.Function{
			Module: module,
			Name:   "accept",
			Type:   dapi.LocalMaster,
			Needs:  []dapi.Permission{readAgents, changeNodes},
		}, m.acceptSource),
	}
}

// viewerOf returns the view of a user. Samples are whole lines that have raised no alert, so they
// are only for users who work on the ruleset.
func (m *Master) viewerOf(ctx context.Context, p rbac.Permissions) (viewer, error) {
	if !p.AllowsAny(readAgents.Action) || p.DeniesAll(readAgents.Action, readAgents.Resource) {
		return viewer{}, rbac.Denied(readAgents.Resource)
	}
	visible, err := m.Agents.Visible(ctx, p, "")
	sees := func(s source.Source) bool {
		switch {
		case visible == nil: // the user sees all agents
			return true
		case !visible(s.Agent()):
			return false
		}
		return s.AgentName == "" || !m.IsFormer(s.Agent(), agent.HashName(s.AgentName))
	}
	return viewer{sees: sees, seesSamples: p.Allows("logtest:run", "*:*:*")}, err
}

type listArgs struct {
	query.Page
	Match string `json:"match"`
}

func (m *Master) getSources(ctx context.Context, c *dapi.Call, a listArgs) (result.Result, error) {
	page, err := (&query.Args{Page: a.Page}).Request(0)
	if err != nil {
		return nil, err
	}
	q := Query{Search: a.Match, Offset: page.Offset, Limit: page.Limit}
	v, err := m.viewerOf(ctx, c.Permissions)
	if err != nil {
		return nil, err
	}
	return result.NewPlain(map[string]source.List{"data": m.list(ctx, q, v)})
}

// All returns the sources that a user may see. It leaves out their shapes, which cost a question to each node.
func (m *Master) All(ctx context.Context, p rbac.Permissions) (source.List, error) {
	v, err := m.viewerOf(ctx, p)
	if err != nil {
		return source.List{}, err
	}
	v.skipsShapes = true
	return m.list(ctx, Query{}, v), nil
}

func (m *Master) acceptSource(ctx context.Context, c *dapi.Call, a Acceptance) (result.Result, error) {
	if !c.Permissions.AllowsAll(changeNodes.Action, changeNodes.Resource) {
		return nil, rbac.Denied(changeNodes.Resource)
	}
	v, err := m.viewerOf(ctx, c.Permissions)
	if err != nil {
		return nil, err
	}
	out := &result.Affected{AllMsg: "The sources were changed", NoneMsg: "No source was changed"}
	items, err := m.accept(ctx, m.snapshot(ctx), a, v)
	switch {
	case errcode.Has(err, errcode.UnknownSource):
		out.Fail(errcode.From(err), result.TextID(a.Source))
	case err != nil:
		return nil, err
	}
	for _, item := range items {
		if err := out.Add(item); err != nil {
			return nil, err
		}
	}
	return out, nil
}
