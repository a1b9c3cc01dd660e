package inbox

import (
	"cmp"
	"context"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Module holds the functions of the distributed API. Searches call the two that are named here.
const (
	Module           = "testudo.inbox"
	StatusFunction   = "get_status"
	DescribeFunction = "get_standings"
)

// feature tells workers that their master has an inbox.
const feature = "inbox"

// Functions implements functions.Part. A worker has a nil Store, whose functions say why the master
// can't answer.
func (s *Store) Functions() []dapi.Function {
	return []dapi.Function{
		define(s, StatusFunction, s.status),
		define(s, DescribeFunction, s.describe, readAction),
		define(s, "get_history", s.history, readAction),
		define(s, "act", s.act, readAction, TriageAction),
	}
}

func define[A, R any](s *Store, name string, run func(context.Context, *dapi.Call, A) (R, error), actions ...string) dapi.Function {
	f := dapi.Function{Module: Module, Name: name, Type: dapi.LocalMaster, Feature: feature}
	for _, action := range actions {
		f.Needs = append(f.Needs, dapi.Permission{Action: action, Resource: agentResource})
	}
	return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args A) (result.Result, error) {
		if s == nil {
			why := cmp.Or(c.WhyAlone, "the request isn't for the master")
			return nil, errcode.New(errcode.NoInbox, "this node can't ask the master, because "+why)
		}
		if err := s.ready(ctx); err != nil {
			return nil, err
		}
		data, err := run(ctx, c, args)
		if err != nil {
			return nil, err
		}
		return result.Data(data)
	})
}
