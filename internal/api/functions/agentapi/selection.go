package agentapi

import (
	"context"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// Selection holds the agents of a request on which the user may perform an action. It
// is for functions in other packages.
type Selection struct {
	IDs   []string // as written in the request; they may be unknown or malformed
	Named bool     // the user named the agents, and didn't ask for all of them

	scope *scope
	keyed keyed
}

// Select applies the user's permissions to the named agents, or to all agents if named
// is nil. It fails with error 4000 if the user named agents and all of them are denied.
func (x *Changes) Select(ctx context.Context, c *dapi.Call, action string, named []string) (*Selection, error) {
	s, err := x.resolveScope(ctx, c, action, agentID, nameList{given: named != nil, names: named})
	if err != nil {
		return nil, err
	}
	keyed, err := x.keyed()
	if err != nil {
		return nil, err
	}
	return &Selection{IDs: s.ids, Named: s.named, scope: s, keyed: keyed}, nil
}

// Enrolled returns the selected agents that have a key, including the manager. It
// records the others in r as failed items.
func (s *Selection) Enrolled(r *result.Affected) (ids []agent.ID) {
	for _, text := range s.IDs {
		if id, ok := lookupID(s.keyed, text); ok {
			ids = append(ids, id)
		} else {
			fail(r, errcode.UnknownAgent, text)
		}
	}
	return ids
}

// Finish adds the denied agents to r as failed items if the user named them. Otherwise
// it removes the failures whose code is listed in hidden.
func (s *Selection) Finish(r *result.Affected, hidden ...errcode.Code) { s.scope.finish(r, hidden...) }
