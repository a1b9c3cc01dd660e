package operation

import (
	"context"
	"encoding/json"
	"path"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
)

// runAndWait runs an operation that writes synchronised files, and then waits until the
// workers have them (docs/api.md#wait-until-all-nodes-have-a-change). The answer lists the nodes,
// and is a partial failure if one lacks the change.
func (r *Runner) runAndWait(ctx context.Context, q *request) (*Answer, error) {
	write := r.call(ctx, q, &q.op.Calls[0], nil)
	if write.err != nil {
		return nil, write.err
	}
	defer write.Done()
	paths := writtenPaths(q, write.Result)
	if len(paths) == 0 {
		return r.render(write.Result, q.params.flag("pretty"))
	}
	nodes := r.await(ctx, q, paths)
	list, ok := write.Result.(*result.Affected)
	if !ok {
		return renderMessageWithNodes(write.Result.(*result.Plain), nodes, q.params.flag("pretty"))
	}
	for _, node := range nodes {
		if node.Status != functions.Synchronised {
			list.Fail(errcode.New(errcode.NotSynchronised, nil), errcode.TextID(node.Name))
			list.SomeMsg = errcode.NotSynchronised.Text()
		}
	}
	if err := list.Extra.Set("nodes", nodes); err != nil {
		return nil, err
	}
	return r.render(list, q.params.flag("pretty"))
}

// writtenPaths returns the files and directories that an operation has changed.
func writtenPaths(q *request, res result.Result) (paths []string) {

	list, ok := res.(*result.Affected)
	switch {
	case !ok && q.members.Has("group_id"):
		return []string{path.Join(layout.SharedDir, unquote(q.members.Get("group_id")))}
	case !ok:
		return []string{path.Join(layout.SharedDir, q.params.text("group_id"), "agent.conf")}
	}
	for _, item := range list.Items {
		name := unquote(item)
		if q.op.Path == "/groups" {
			name = path.Join(layout.SharedDir, name)
		}
		paths = append(paths, name)
	}
	return paths
}

// await asks the master which nodes have received the given paths. If it can't find out, it
// reports a pending node rather than an error, because the write itself has already
// succeeded.
func (r *Runner) await(ctx context.Context, q *request, paths []string) []functions.Arrival {
	request := &dapi.Request{
		Function: dapi.Callable(functions.AwaitModule, functions.AwaitName), Type: dapi.LocalMaster,
		Permissions: q.who.Permissions, User: q.who.User, Wait: true,
	}
	unknown := func(reason string) []functions.Arrival {
		return []functions.Arrival{{Name: result.UnknownNode, Status: functions.Pending, Reason: "the master can't tell: " + reason}}
	}
	if r.isWorker() && !r.cfg.TestudoMaster() {
		return unknown("it isn't a Testudo node, or isn't connected")
	}
	_ = request.Args.Set("paths", paths) // encoding strings can't fail
	answer := r.send(ctx, request)
	if answer.err != nil {
		return unknown(r.paths.cut(message(errcode.From(answer.err))))
	}
	defer answer.Done()
	list, ok := answer.Result.(*result.Affected)
	if !ok {
		return unknown("it returned no list")
	}
	nodes := make([]functions.Arrival, len(list.Items))
	for i, item := range list.Items {
		if json.Unmarshal(item, &nodes[i]) != nil {
			return unknown("it returned a malformed list")
		}
	}
	return nodes
}

// renderMessageWithNodes renders a result that has only a message, and adds each node's
// synchronisation status to it.
func renderMessageWithNodes(res *result.Plain, nodes []functions.Arrival, pretty bool) (*Answer, error) {
	body, err := result.SplitObject(res.Body)
	if err != nil {
		return nil, err
	}
	code := noneFailed
	for _, node := range nodes {
		if node.Status != functions.Synchronised {
			code = someFailed
			set(&body, "message", quote(errcode.NotSynchronised.Text()))
		}
	}
	if err := body.Set("data", map[string]any{"nodes": nodes}); err != nil {
		return nil, err
	}
	return renderMembers(body, code, pretty), nil
}
