package managerapi

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// statsDaemon is a daemon that reports statistics over a socket.
type statsDaemon struct{ name, socket string }

var statsDaemons = []statsDaemon{
	{"wazuh-remoted", layout.ListenerSocket},
	{"wazuh-analysisd", layout.AnalysisSocket},
	{"wazuh-db", layout.DatabaseSocket},
}

const maxDaemonsPerRequest = 64 // a limit is needed because a request may repeat a daemon's name

// selectDaemons picks the named daemons from the available ones, or returns all of them
// if names is empty. An unknown name results in a dapi.ArgumentError.
func selectDaemons(function string, names []string, available []statsDaemon) ([]statsDaemon, error) {
	if len(names) == 0 {
		return available, nil
	}
	if len(names) > maxDaemonsPerRequest {
		return nil, &dapi.ArgumentError{Function: moduleStats + "." + function, Reason: "too many daemons"}
	}
	var list []statsDaemon
	for _, name := range names {
		before := len(list)
		for _, t := range available {
			if t.name == name {
				list = append(list, t)
			}
		}
		if len(list) == before {
			return nil, &dapi.ArgumentError{Function: moduleStats + "." + function, Reason: "no such daemon"}
		}
	}
	return list, nil
}

type daemonStatsArgs struct {
	Daemons []string `json:"daemons_list"`
}

func (a *API) daemonStats(ctx context.Context, c *dapi.Call, args daemonStatsArgs) (result.Result, error) {
	daemons, err := selectDaemons("get_daemons_stats", args.Daemons, statsDaemons)
	if err != nil {
		return nil, err
	}
	r := newStatsResult("", "daemon")
	return a.runIfPermitted(c, "read", r, func() error {
		for _, daemon := range daemons {
			item, err := a.statsOf(ctx, daemon, "getstats", nil)
			if err := addStats(ctx, r, daemon, item, err); err != nil {
				return err
			}
		}
		return nil
	})
}

// addStats adds a daemon's statistics to r. If err is an API error, it records the
// daemon as a failed item instead; other errors are returned.
func addStats(ctx context.Context, r *result.Affected, daemon statsDaemon, item result.Object, err error) error {
	if err == nil {
		convertTimestamp(item, "timestamp")
		if !item.Has("agents") { // like Wazuh, leave "uptime" as a number in replies that list agents
			convertTimestamp(item, "uptime")
		}
		return r.Add(item)
	}
	if stop := cancelCause(ctx); stop != nil {
		return stop
	}
	var numbered *errcode.Error
	if !errors.As(err, &numbered) {
		return err
	}
	r.Fail(numbered, errcode.TextID(daemon.name))
	return nil
}

// statsOf asks a daemon for its statistics.
func (a *API) statsOf(ctx context.Context, daemon statsDaemon, command string, parameters map[string]any) (result.Object, error) {
	text, err := newMessage(command, parameters)
	if err != nil {
		return nil, err
	}
	answer, err := a.ask(ctx, daemon.socket, text)
	if errors.Is(err, errNoSocket) {
		return nil, &errcode.Error{Code: errcode.SocketRefused, Class: errcode.ClassInternal, Extra: a.path(daemon.socket)}
	} else if err != nil {
		return nil, err
	}
	v, err := parseJSONReply(answer)
	if err != nil {
		return nil, err
	}
	if *v.Error != 0 {
		return nil, &errcode.Error{Code: errcode.Code(*v.Error), Class: errcode.ClassException, Extra: v.Message}
	}
	return decodeObject(v.Data)
}

// convertTimestamp replaces the Unix time in the named field with a result.Time. It
// leaves a value that is not a plausible Unix time unchanged.
func convertTimestamp(o result.Object, name string) {
	var at float64
	raw := o.Get(name)
	if raw == nil || json.Unmarshal(raw, &at) != nil || string(raw) == "null" || math.Abs(at) > 2e11 {
		return
	}
	whole, part := math.Modf(at)
	moment := result.Time(time.Unix(int64(whole), int64(math.Round(part*1e6))*1000).UTC())
	if encoded, err := json.Marshal(moment); err == nil {
		replace(o, name, encoded)
	}
}

func replace(o result.Object, name string, value json.RawMessage) {
	for i := range o {
		if o[i].Name == name {
			o[i].Value = value
		}
	}
}

// convertUptimes decodes an array of agents and applies convertTimestamp to the uptime
// of each.
func convertUptimes(agents json.RawMessage) (list []json.RawMessage, err error) {
	if agents == nil {
		return nil, nil
	}
	if json.Unmarshal(agents, &list) != nil {
		return nil, errBadReply
	}
	for i, raw := range list {
		o, err := decodeObject(raw)
		if err != nil {
			return nil, err
		}
		convertTimestamp(o, "uptime")
		list[i] = o.JSON()
	}
	return list, nil
}

type agentStatsArgs struct {
	Daemons []string `json:"daemons_list"`
	Agents  []string `json:"agent_list"`
}

// agentsPerStatsRequest is the maximum number of agents in one request to a daemon.
const agentsPerStatsRequest = 74

// daemonStatsOfAgents implements get_daemons_stats_agents: it returns the daemons'
// per-agent statistics.
func (a *API) daemonStatsOfAgents(ctx context.Context, c *dapi.Call, args agentStatsArgs) (result.Result, error) {
	daemons, err := selectDaemons("get_daemons_stats_agents", args.Daemons, statsDaemons[:2])
	if err != nil {
		return nil, err
	}
	r := newStatsResult("", "daemon")
	r.SortCasting = []string{"str"}
	if len(args.Agents) == 1 && args.Agents[0] == "all" {
		args.Agents = nil
	}
	scope, err := a.resolveAgents(ctx, c, args.Agents)
	if err != nil {
		return nil, err
	}
	ids := activeAgents(r, scope, args.Agents != nil)
	if len(ids) == 0 {
		return r, nil
	}
	for _, daemon := range daemons {
		item, err := a.statsOfAgents(ctx, daemon, ids)
		if err := addStats(ctx, r, daemon, item, err); err != nil {
			return nil, err
		}
	}
	return r, nil
}

// statsOfAgents queries a daemon in batches of agents. It returns the first reply, with
// the agents of all replies merged into it.
func (a *API) statsOfAgents(ctx context.Context, daemon statsDaemon, ids []agent.ID) (first result.Object, err error) {
	var all []json.RawMessage
	for part := range slices.Chunk(ids, agentsPerStatsRequest) {
		item, err := a.statsOf(ctx, daemon, "getagentsstats", map[string]any{"agents": part})
		if err != nil {
			return nil, err
		}
		if first == nil {
			first = item
		}
		list, err := convertUptimes(item.Get("agents"))
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	return first, first.Set("agents", append([]json.RawMessage{}, all...))
}

// activeAgents returns the agents in s for which daemons keep statistics: all active
// agents except the manager (id 0). If the request listed agents explicitly (named is
// true), it adds the other agents to r as failed items.
func activeAgents(r *result.Affected, s scope, named bool) (ids []agent.ID) {
	if named {
		s.failUnknown(r)
		defer s.failDenied(r)
	}
	for _, target := range s.found {
		switch {
		case target.id != agent.Manager && target.status == "active":
			ids = append(ids, target.id)
		case !named:
		case target.id == agent.Manager:
			r.Fail(errcode.New(errcode.ManagerAgent, nil), errcode.TextID(target.id.String()))
		default:
			r.Fail(errcode.New(errcode.AgentInactive, nil), errcode.TextID(target.id.String()))
		}
	}
	return ids
}
