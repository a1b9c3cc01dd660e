package agentapi

import (
	"context"
	"path/filepath"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

type deleteArgs struct {
	Agents  nameList      `json:"agent_list"`
	Purge   bool          `json:"purge"` // drop the line from client.keys instead of marking it as removed
	Filters query.Filters `json:"filters"`
	Q       string        `json:"q"`
}

// deleteAgents implements delete_agents: it asks the enrolment daemon to remove the
// agents that match the filters. The daemon removes their keys, and the database is
// then updated from the keys.
func (x *Changes) deleteAgents(ctx context.Context, c *dapi.Call, a deleteArgs) (result.Result, error) {
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	if err := query.CheckForChange(a.Q); err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected agents were deleted", SomeMsg: "Some agents were not deleted", NoneMsg: "No agents were deleted",
	}
	s, err := x.resolveScope(ctx, c, "agent:delete", agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	if len(s.ids) == 0 {
		s.finish(r)
		return r, nil
	}
	if err := x.probeEnrolment(ctx); err != nil {
		return nil, err
	}
	ids, err := x.enrolled(s.ids, r)
	if err != nil {
		return nil, err
	}
	if ids, err = x.matching(ctx, r, ids, a.Filters, a.Q); err != nil {
		return nil, err
	}
	gone, err := x.deleteEach(ctx, r, ids, a.Purge)
	if err != nil {
		return nil, err
	}
	if err := addAffected(r, gone); err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent, errcode.AgentFiltered)
	return r, nil
}

// probeEnrolment fails with error 1726 unless the enrolment daemon accepts connections.
func (x *Changes) probeEnrolment(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, x.cfg.SocketTimeout)
	defer cancel()
	if err := unixsock.Probe(ctx, filepath.Join(x.cfg.Dir, layout.EnrolSocket)); err != nil {
		return errcode.Wrap(errcode.RegistrarAbsent, nil, err)
	}
	return nil
}

// maxParallelDeletes limits the concurrent removal requests to the enrolment daemon.
// The daemon writes client.keys once for all requests that arrive together.
const maxParallelDeletes = 64

// deleteEach removes agents concurrently and returns the IDs of the removed ones. It
// waits for the first request to finish before it starts the others. Once the daemon
// has failed to reply to a request, no more are sent.
func (x *Changes) deleteEach(ctx context.Context, r *result.Affected, ids []agent.ID, purge bool) (gone []agent.ID, err error) {
	var silent atomic.Pointer[error]
	failures := make([]error, len(ids))
	remove := func(i int) {
		if before := silent.Load(); before != nil {
			failures[i] = *before
			return
		}
		failure, refused := x.deleteOne(ctx, ids[i], purge)
		failures[i] = failure
		if failure != nil && !refused {
			silent.CompareAndSwap(nil, &failure)
		}
	}
	var group errgroup.Group
	group.SetLimit(maxParallelDeletes)
	for i := range ids {
		if i == 0 {
			remove(i)
			continue
		}
		group.Go(func() error {
			remove(i)
			return nil
		})
	}
	_ = group.Wait() // the goroutines always return nil
	if ctx.Err() != nil && slices.ContainsFunc(failures, func(err error) bool { return err != nil }) {
		return nil, context.Cause(ctx)
	}
	for i, id := range ids {
		if failures[i] == nil {
			gone = append(gone, id)
		} else {
			r.Fail(errcode.From(failures[i]), errcode.TextID(id.String()))
		}
	}
	return gone, nil
}

// deleteOne removes one agent. refused is true if the daemon rejected the request, and
// false on success or a connection error.
func (x *Changes) deleteOne(ctx context.Context, id agent.ID, purge bool) (failure error, refused bool) {
	request := enrolment.Message{Function: enrolment.FunctionRemove, Arguments: enrolment.Arguments{ID: id.String(), Purge: purge}}
	_, failure = x.askEnrolment(ctx, request, func(r *enrolment.Refusal) error {
		refused = true
		if r.Code == enrolment.CodeUnknownID {
			return errcode.New(errcode.UnknownAgent, nil)
		}
		return errcode.New(errcode.RemoveFailed, r.Text)
	})
	return failure, refused
}

// matching returns the agents in ids that match the filters and the query. It records
// the others in r as failed items with error 1731.
func (x *Changes) matching(ctx context.Context, r *result.Affected, ids []agent.ID, f query.Filters, q string) ([]agent.ID, error) {
	if len(ids) == 0 || len(f) == 0 && q == "" {
		return ids, nil
	}
	a := x.cfg.Reader
	if a.cfg.Database == nil {
		return nil, errNoDatabase
	}
	table := a.agentTable()
	request := query.Request{Q: q}
	w, err := a.where(table, &permit{ids: ids}, f, &request, nil)
	if err != nil {
		return nil, err
	}
	fields, err := table.Selected([]string{"id"}, nil)
	if err != nil {
		return nil, err
	}
	statement, err := w.Rows(&request, fields)
	if err != nil {
		return nil, err
	}
	matched := make(map[agent.ID]bool, len(ids))
	err = a.cfg.Database.Rows(ctx, statement, func(row Row) error {
		matched[agent.ID(row.Int64(0))] = true
		return nil
	})
	if err != nil {
		return nil, dbError(err)
	}
	kept := ids[:0:0]
	for _, id := range ids {
		if matched[id] {
			kept = append(kept, id)
		} else {
			fail(r, errcode.AgentFiltered, id.String())
		}
	}
	return kept, nil
}
