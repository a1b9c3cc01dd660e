package managerapi

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

const (
	agentComponent  = "agent"
	collectorSocket = socketDir + "logcollector"
)

type componentArgs struct {
	Agents    []string `json:"agent_list"`
	Component string   `json:"component" required:"true"`
}

// componentStats implements get_agents_component_stats_json: it asks each agent for the
// statistics of one component.
func (a *API) componentStats(ctx context.Context, c *dapi.Call, args componentArgs) (result.Result, error) {
	if args.Component != agentComponent && args.Component != "logcollector" {
		return nil, &dapi.ArgumentError{Function: moduleStats + ".get_agents_component_stats_json", Reason: "no such component"}
	}
	scope, err := a.resolveAgents(ctx, c, args.Agents)
	if err != nil {
		return nil, err
	}
	r := newStatsResult("", "agent")
	scope.failUnknown(r)
	defer scope.failDenied(r)
	for _, target := range scope.found {
		item, err := a.queryComponentStats(ctx, target, args.Component)
		if stop := cancelCause(ctx); stop != nil {
			return nil, stop
		}
		var numbered *errcode.Error
		switch {
		case err == nil:
			err = r.Add(item)
		case errors.As(err, &numbered):
			r.Fail(numbered, errcode.TextID(target.id.String()))
			err = nil
		}
		if err != nil {
			return nil, err
		}
	}
	return r, nil
}

// queryComponentStats asks one agent for the statistics of a component.
func (a *API) queryComponentStats(ctx context.Context, target agentState, component string) (result.Object, error) {
	internal := func(code errcode.Code, extra any) error {
		return &errcode.Error{Code: code, Class: errcode.ClassInternal, Extra: extra}
	}
	switch {
	case target.version == "":
		return nil, internal(errcode.NoAgentVersion, nil)
	case !target.atLeast(4, 2, 0):
		return nil, internal(errcode.AgentTooOld, "Minimum required version is 4.2.0")
	case target.id == agent.Manager && component == agentComponent:
		return nil, errcode.New(errcode.NotForManager, nil)
	}
	socket, text := layout.ListenerSocket, target.id.String()+" "+component+" getstate"
	if target.id == agent.Manager {
		socket, text = collectorSocket, "getstate"
	}
	answer, err := a.ask(ctx, socket, []byte(text))
	if errors.Is(err, errNoSocket) {
		return nil, internal(errcode.SocketRefused, nil)
	} else if err != nil {
		return nil, err
	}
	return parseComponentStats(answer)
}

// parseComponentStats parses an agent's reply, which is either JSON or a status word
// followed by an error message.
func parseComponentStats(answer []byte) (result.Object, error) {
	var v struct {
		Data json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(answer, &v); err != nil || v.Data == nil {
		_, why, err := splitTextReply(answer)
		if err != nil {
			return nil, err
		}
		return nil, &errcode.Error{Code: errcode.ComponentSilent, Class: errcode.ClassBadRequest, Extra: string(why)}
	}
	item, err := decodeObject(v.Data)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"last_keepalive", "last_ack"} {
		var text string
		if json.Unmarshal(item.Get(name), &text) != nil {
			continue
		}
		if at, err := time.Parse(time.DateTime, text); err == nil {
			if err := item.Set(name, at.Format("2006-01-02T15:04:05Z")); err != nil {
				return nil, err
			}
		}
	}
	return item, nil
}
