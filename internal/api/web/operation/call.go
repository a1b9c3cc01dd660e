package operation

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
)

// prepare returns the distributed request for a call. first is the value for an argument
// that comes from the operation's first call.
//
// The request always carries the user's name and permissions, even where Wazuh sends none.
func (r *Runner) prepare(ctx context.Context, q *request, call *contract.Call, first json.RawMessage) (*dapi.Request, error) {
	nodes, err := r.nodesFor(ctx, call)
	if err != nil {
		return nil, err
	}
	b := binder{request: q, home: r.cfg.Home, nodes: nodes, first: first}
	args, err := b.bind(call)
	if err != nil {
		return nil, err
	}
	request := newRequest(call, args, q.who, nodes)
	request.Wait = call.TimeLimit == contract.LimitNever || call.TimeLimit == contract.LimitUnlessWaiting && q.params.flag("wait_for_complete")
	request.Timeout = r.cfg.Timeout
	if !r.cfg.Cluster {
		request.Type = dapi.LocalAny
		if call.Broadcast == contract.BroadcastCluster {
			request.Broadcasting = false
			set(&request.Args, "node_list", nil)
		}
	}
	return request, nil
}

func newRequest(call *contract.Call, args result.Object, who auth.Identity, nodes []string) *dapi.Request {
	return &dapi.Request{
		Function: dapi.Callable(call.Module, call.Function), Args: args,
		Type: dapi.RequestType(call.RequestType), Async: call.IsAsync, ClientArg: call.ClusterClient,
		Permissions: who.Permissions, User: who.User,
		Nodes: nodes, RemoveDenied: call.DeniedNodesRemoved,
		Broadcasting: string(args.Get(broadcastLists[call.Broadcast])) == everything,
	}
}

// nodesFor returns the list of node names to send with a call, or nil if it needs none. A
// Wazuh node uses the list to expand "node:id:*" in permissions. It returns error 3013 if
// the call needs a cluster and the cluster is disabled.
func (r *Runner) nodesFor(ctx context.Context, call *contract.Call) ([]string, error) {
	switch kind := dapi.RequestType(call.RequestType); {
	case !call.NodeList:
		return nil, nil
	case !r.cfg.Cluster:
		if call.StandaloneType != "" || slices.ContainsFunc(call.Arguments, func(a contract.Argument) bool { return a.ClusterOnly }) {
			return nil, nil
		}
		return nil, errcode.New(errcode.NotRunningAPI, nil)
	case kind == dapi.LocalAny:
		return []string{r.cfg.Node}, nil
	case kind == dapi.LocalMaster && r.isWorker() && r.cfg.TestudoMaster():
		return nil, nil
	}
	return r.cfg.Nodes(ctx)
}

// isWorker reports whether this node is a worker at the moment.
func (r *Runner) isWorker() bool {
	return r.cfg.TestudoMaster != nil && (r.cfg.IsMaster == nil || !r.cfg.IsMaster())
}

// reply is the outcome of a call. Unless it has an error, it must be passed to
// [Runner.answer], or its Done method must be called.
type reply struct {
	dapi.Answer
	err error
}

// call prepares and sends a call.
func (r *Runner) call(ctx context.Context, q *request, call *contract.Call, first json.RawMessage) reply {
	request, err := r.prepare(ctx, q, call, first)
	if err != nil {
		return reply{err: err}
	}
	return r.send(ctx, request)
}

func (r *Runner) send(ctx context.Context, request *dapi.Request) reply {
	answer := r.cfg.Calls.Call(ctx, request)
	noteCall(ctx, request, answer)
	if answer.Err != nil {
		answer.Done()
		return reply{err: answer.Err}
	}
	return reply{Answer: answer}
}

// answer builds the HTTP answer from the reply to an operation's last call.
func (r *Runner) answer(q *request, last reply) (a *Answer, err error) {
	if last.err != nil {
		return nil, last.err
	}
	if file, ok := last.Result.(*result.Plain); ok && q.op.RawType != "" {
		contentType := q.op.RawType
		if name := q.params.text("filename"); strings.HasSuffix(name, ".yml") || strings.HasSuffix(name, ".yaml") {
			contentType = "text/plain"
		}
		a, err = renderFile(contentType, file)
	} else {
		a, err = r.render(last.Result, q.params.flag("pretty"))
	}
	if err != nil {
		last.Done()
		return nil, err
	}
	a.release = last.Done
	return a, nil
}

// renderFile returns the answer for a result that holds the text of a file.
func renderFile(contentType string, file *result.Plain) (*Answer, error) {
	members, err := result.SplitObject(file.Body)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{"message", "data"} {
		if v := members.Get(name); v != nil && typeOf(v) == contract.String {
			return textAnswer(contentType, unquote(v)), nil
		}
	}
	return nil, errors.New("the function returned no text")
}
