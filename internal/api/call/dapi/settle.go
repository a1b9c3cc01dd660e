package dapi

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// actionAddAgent is the RBAC action required to enrol an agent.
const actionAddAgent = "agent:create"

// changingActions are the permissions of the functions that can change replicated state.
var changingActions = []string{
	actionAddAgent, "agent:delete", "agent:modify_group",
	"group:create", "group:delete", "group:update_config", "group:modify_assignments",
	"rules:update", "rules:delete", "decoders:update", "decoders:delete", "lists:update", "lists:delete", "address:trust",
	"security:create", "security:create_user", "security:update", "security:update_config", "security:delete",
	"security:edit_run_as", "security:revoke",
}

// Replicates reports whether f can change state that master-eligible nodes replicate.
func (f Function) Replicates() bool { return f.needsAny(changingActions...) }

func (f Function) needsAny(actions ...string) bool {
	return slices.ContainsFunc(f.Needs, func(p Permission) bool { return slices.Contains(actions, p.Action) })
}

// Wrote records that the function has written or deleted a synchronised file or
// directory. An elected master then acknowledges the request only if the change is
// replicated. path is relative to the home.
func (c *Call) Wrote(path string) { c.written = append(c.written, path) }

// fileActions are the permissions of the functions that call Wrote.
var fileActions = []string{
	"group:create", "group:delete", "group:update_config", "manager:update_config", "cluster:update_config",
	"rules:update", "rules:delete", "decoders:update", "decoders:delete", "lists:update", "lists:delete", "address:trust",
}

// callWriting is like call, and tells Config.Writing who changes which files.
func (e *engine) callWriting(ctx context.Context, j *job, f *Function, c *Call) result.Outcome {
	mayWrite := f.Writes || f.needsAny(fileActions...)
	if e.cfg.Writing == nil || !mayWrite {
		return e.call(ctx, j, f, c)
	}
	done := e.cfg.Writing(c.User)
	o := e.call(ctx, j, f, c)
	entry := done(ctx, c.written)
	isOwn := strings.HasPrefix(f.Module, ownModules) // the answers of Wazuh's functions keep their form
	if plain, ok := o.Result.(*result.Plain); ok && isOwn && entry > 0 {
		body, _ := result.SplitObject(plain.Body) // a Plain holds an object
		_ = body.Set(HistoryMember, entry)        // encoding a number can't fail
		plain.Body = body.JSON()
	}
	return o
}

// HistoryMember is the member of an answer that holds the change's entry in the history. The node
// that has asked puts it into the record.
const HistoryMember = "history"

// elected reports whether this node is an elected master, as opposed to a configured one.
func (e *engine) elected() bool { return e.master && e.cfg.Settle != nil }

// mustSettle reports whether the answer of f must wait for replication (see Config.Settle).
// A successful enrolment needn't wait: it is already committed, and scanning the files
// after each enrolment would be too slow.
func (e *engine) mustSettle(f *Function, o result.Outcome) bool {
	return e.elected() && f.Replicates() && (o.Err != nil || !f.needsAny(actionAddAgent))
}

// settle waits for replication and then returns o, or an error outcome if replication
// fails. written lists the paths that the function has changed.
func (e *engine) settle(ctx context.Context, j *job, o result.Outcome, written []string) result.Outcome {
	err := e.cfg.Settle(ctx, written...)
	if err == nil || len(written) == 0 && errcode.Has(err, errcode.NotReplicated) { // a failed replication only fails a request that wrote a file
		return o
	}
	return e.failed(j.Request, causeOf(ctx, err))
}
