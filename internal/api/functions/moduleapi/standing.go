package moduleapi

import (
	"cmp"
	"context"
	"errors"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/datamove"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// This file adds to an answer how old its data is, and which agents it may lack
// (docs/internals/functions.md#age-and-stale-data).

// DataMoves knows how current this node's data of an agent is. datamove.Keeper implements it.
type DataMoves interface {
	WaitHandover(context.Context, agent.ID)
	Standing(context.Context, agent.ID, agenttable.Parts) datamove.Standing
}

// handoverWait limits how long one request waits for the data of agents that have just arrived.
const handoverWait = 2 * time.Second

const someStale = "The returned information may be incomplete or outdated"

// The reasons travel with the errors, because Wazuh nodes don't know their codes.
const (
	whyStale       = "the agent's data isn't synchronised yet"
	whyUnreachable = "the node that has the agent's data doesn't answer"
)

// runner is the implementation of a function with the arguments A.
type runner[A any] func(context.Context, *agentapi.Selection, A) (*result.Affected, error)

// reader is like function, for a function that reads parts of agents' data.
func reader[A arguments](a *API, module, name string, parts agenttable.Parts, run runner[A]) dapi.Function {
	f := function(a, module, name, "read", func(ctx context.Context, s *agentapi.Selection, args A) (*result.Affected, error) {
		stale, asOf := a.standings(ctx, s, args.narrow(parts))
		r, err := run(ctx, s, args)
		if len(stale) > 0 && len(s.IDs) == 1 && errors.Is(err, errNoDatabase) {
			r = &result.Affected{NoneMsg: "No information was returned"}
			err = nil
		}
		if err != nil {
			return nil, err
		}
		if len(stale) > 0 {
			r.Fail(errcode.New(errcode.DataStale, whyStale), stale...)
			r.SomeMsg = cmp.Or(r.SomeMsg, someStale)
		}
		if len(asOf) == 0 {
			return r, nil
		}
		return r, r.Extra.Set("as_of", asOf)
	})
	f.NamesUnreachable = true
	return f
}

// standings returns the selected agents whose data is stale, and when each agent's data was current.
func (a *API) standings(ctx context.Context, s *agentapi.Selection, parts agenttable.Parts) (stale []errcode.ID, asOf map[string]string) {
	if a.cfg.DataMoves == nil {
		return nil, nil
	}
	waiting, cancel := context.WithTimeout(ctx, handoverWait)
	defer cancel()
	asOf = map[string]string{}
	for _, id := range s.Enrolled(new(result.Affected)) {
		a.cfg.DataMoves.WaitHandover(waiting, id)
		standing := a.cfg.DataMoves.Standing(ctx, id, a.collected(ctx, id, parts))
		if standing.IsStale {
			stale = append(stale, errcode.TextID(id.String()))
		}
		if !standing.AsOf.IsZero() {
			asOf[id.String()] = standing.AsOf.UTC().Format(time.RFC3339)
		}
	}
	return stale, asOf
}

func (a *API) isStale(ctx context.Context, id agent.ID, parts agenttable.Parts) bool {
	return a.cfg.DataMoves != nil && a.cfg.DataMoves.Standing(ctx, id, parts).IsStale
}

// collected leaves out the registry for an agent that has none.
func (a *API) collected(ctx context.Context, id agent.ID, parts agenttable.Parts) agenttable.Parts {
	if parts != agenttable.Baselines {
		return parts
	}
	if info, err := a.info(ctx, id); err != nil || info.System == "" || info.isWindows() {
		return parts
	}
	return agenttable.Files
}

// unreachable returns the answer for agents whose node didn't reply.
func unreachable(s *agentapi.Selection) *result.Affected {
	r := new(result.Affected)
	err := errcode.New(errcode.DataUnreachable, whyUnreachable)
	for _, id := range s.Enrolled(r) {
		r.Fail(err, errcode.TextID(id.String()))
	}
	return r
}
