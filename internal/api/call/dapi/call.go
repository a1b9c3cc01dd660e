package dapi

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// This file follows one API call from request to answer, in reading order. A request
// from a local program enters at Handle or Forward. A request from another node enters
// at link.serve, and one from the HTTP API at Call (own.go).

// Handle answers a request from a local program (the `dapi` command,
// docs/internals/dapi.md#routing). It passes the answer to the send callback, in one or
// more pieces; the answer counts against Config.AnswerBytes until send returns. Handle
// returns send's error, the context's cause, or an *errcode.Error if the request is
// malformed or the node is busy.
func (m *Master) Handle(ctx context.Context, client string, request []byte, send func(answer ...[]byte) error) error {
	return m.answerLocal(ctx, client, request, send)
}

func (e *engine) answerLocal(ctx context.Context, client string, request []byte, send func(answer ...[]byte) error) error {
	leave, err := e.admit(local, len(request))
	if err != nil {
		return err
	}
	defer leave()
	answer, err := e.answer(ctx, client, local, Via{}, request)
	if err != nil {
		return err
	}
	defer answer.done()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return send(answer.raw...)
}

// Forward is like Handle, but passes the request to the named worker (the `dapi_fwd`
// command). It returns error 3022 if that worker isn't connected or disconnects before
// it answers.
func (m *Master) Forward(ctx context.Context, client, node string, request []byte, send func(answer ...[]byte) error) error {
	err := m.relay(ctx, client, node, request, send)
	if errors.Is(err, errGone) {
		return errcode.New(errcode.UnknownNode, nil)
	}
	return err
}

// Handle is like Master.Handle, but passes the request to the master, unless StandsIn is true. It returns
// error 3023 if the master isn't connected or disconnects before it answers.
func (w *Worker) Handle(ctx context.Context, client string, request []byte, send func(answer ...[]byte) error) error {
	if w.StandsIn(request) {
		return w.answerLocal(ctx, client, request, send)
	}
	err := w.relay(ctx, client, masterName, request, send)
	if errors.Is(err, errGone) {
		return errcode.New(errcode.NotConnected, nil)
	}
	return err
}

// relay forwards a request to another node and passes that node's answer to the send
// callback. It doesn't decode the answer, and changes the request only if the node's release
// needs that.
func (e *engine) relay(ctx context.Context, client, node string, request []byte, send func(...[]byte) error) error {
	l := e.link(node)
	if l == nil {
		return errGone
	}
	ctx, cancel := context.WithTimeoutCause(ctx, e.cfg.Timeout, errcode.New(errcode.APITimeout, nil))
	defer cancel()
	record := &Record{ID: client, From: e.cfg.Node, Began: time.Now(), Hops: []Hop{{Node: node}}}
	var answer reply
	r, err := DecodeRequest(request, e.cfg.RequestBytes)
	if err == nil {
		answer, err = l.call(ctx, local, r, request, &record.Hops[0].ID)
	} else { // we can't decode it, so pass it on unchanged: the peer runs it or reports the error
		answer, err = l.ask(ctx, local, request, &record.Hops[0].ID)
	}
	e.recordRelayed(record, answer, err)
	if err != nil {
		return err
	}
	defer answer.done()
	return send(answer.raw...)
}

// job is a decoded request that this node is answering.
type job struct {
	*Request
	asker  string  // name of the node that sent the request; "" for a program on this node
	via    Via     // set if that node is a restricted worker
	record *Record // the request's entry in Status.Last

	isRecorded  bool   // see Answer.IsRecorded
	unreachable bool   // see Call.Unreachable
	isWithheld  bool   // see Call.Withheld
	whyAlone    string // see Call.WhyAlone
}

// reply is the answer of one node. It holds the decoded form (outcome), the encoded
// form (raw), or both.
type reply struct {
	outcome result.Outcome
	raw     session.Pieces
	release func() // stops counting the reply against Config.AnswerBytes; may be nil
}

// size returns the size of the reply in bytes.
func (r reply) size() int {
	if r.raw != nil {
		return r.raw.Len()
	}
	return r.outcome.Size()
}

// done stops counting the reply against Config.AnswerBytes. It must be called for every
// reply.
func (r reply) done() {
	if r.release != nil {
		r.release()
	}
}

// answer decodes a request, routes it, runs it and merges the results. It returns an
// error only for a malformed request; every later failure is part of the reply.
func (e *engine) answer(ctx context.Context, id, asker string, via Via, request []byte) (reply, error) {
	r, err := DecodeRequest(request, e.cfg.RequestBytes)
	if err == nil && r.Token != "" && via.Node == "" { // it would run with all permissions, which its sender doesn't expect
		err = badRequest("only a joined worker's request can have a token")
	}
	if err != nil {
		e.refusals.Log(e.cfg.Log, slog.LevelError, "Error in DAPI request: "+logging.Quote(err.Error()))
		return reply{}, err
	}
	j := &job{Request: r, asker: asker, via: via, record: e.recordReceived(id, asker, r), whyAlone: e.whyAlone(r, "")}
	ctx, cancel := context.WithTimeoutCause(ctx, e.cfg.Timeout, errcode.New(errcode.APITimeout, nil))
	defer cancel()

	answer := e.resolveGuarded(ctx, j)
	answer = e.refuseCode(j, answer)
	answer = e.encode(j, answer)
	e.recordAnswered(ctx, j, answer)
	return answer, nil
}

// resolve decides which nodes run a request. It then runs it here, or sends it to those
// nodes and merges their answers.
func (e *engine) resolve(ctx context.Context, j *job) reply {
	if j.whyAlone != "" {
		return reply{outcome: e.run(ctx, j)}
	}
	switch p, err := e.route(ctx, j.Request); {
	case err != nil:
		return reply{outcome: e.failed(j.Request, err)}
	case p.here:
		return reply{outcome: e.run(ctx, j)}
	default:
		p = e.withhold(ctx, j, p)
		return e.merge(j, p, e.fanOut(ctx, j, p))
	}
}

// route decides which nodes run a request (docs/internals/dapi.md#routing).
func (e *engine) route(ctx context.Context, r *Request) (plan, error) {
	switch {
	case e.cfg.Single,
		r.Type == LocalAny,
		r.Type == LocalMaster && e.master,
		r.Type == DistributedMaster && r.FromCluster:
		return plan{here: true}, nil
	case r.Type == DistributedMaster && e.master:
		return e.planner.plan(ctx, r)
	}
	return plan{}, fmt.Errorf("this node can't route a request of type %.64q", r.Type)
}

// fanOut runs a request on all nodes of the plan concurrently, each with its own agents
// (docs/internals/dapi.md#several-nodes). It returns their replies in the order of the plan.
func (e *engine) fanOut(ctx context.Context, j *job, p plan) []reply {
	replies := make([]reply, len(p.shares))
	j.record.Hops = make([]Hop, len(p.shares))
	silent := make([][]string, len(p.shares))
	var wg sync.WaitGroup
	for i, s := range p.shares {
		part := &job{Request: partOf(j.Request, s), asker: j.asker, isWithheld: s.isWithheld}
		hop := &j.record.Hops[i]
		hop.Node = s.node
		wg.Go(func() {
			began := time.Now()
			var err error
			if s.node == e.cfg.Node {
				replies[i].outcome = e.run(ctx, part)
			} else if replies[i], err = e.askNode(ctx, part, hop, p.passThrough()); err != nil {
				replies[i].outcome = e.nodeFailed(part.Request, hop, err, len(p.shares) > 1)
				silent[i] = s.agents
			}
			hop.Took = time.Since(began)
		})
	}
	wg.Wait()
	return e.nameUnreachable(ctx, j, replies, slices.Concat(silent...))
}

// nameUnreachable adds a reply that names the agents of nodes without an answer, if the function can.
// It replaces the error about a node that is the only one, and isn't connected.
func (e *engine) nameUnreachable(ctx context.Context, j *job, replies []reply, agents []string) []reply {
	if f := e.registry.find(j.Function); len(agents) == 0 || f == nil || !f.NamesUnreachable {
		return replies
	}
	if len(replies) == 1 {
		if replies[0].outcome.Err.Code != errcode.UnknownNode {
			return replies
		}
		replies = nil
	}
	part := &job{Request: partOf(j.Request, share{agents: agents}), asker: j.asker, unreachable: true}
	return append(replies, reply{outcome: e.run(context.WithoutCancel(ctx), part)}) // a silent node may have used up the time
}

// askNode sends hop.Node its part of a request and waits for the answer. It decodes the
// answer unless keepRaw is set.
func (e *engine) askNode(ctx context.Context, part *job, hop *Hop, keepRaw bool) (reply, error) {
	l := e.link(hop.Node)
	if l == nil {
		return reply{}, errGone
	}
	answer, err := l.call(ctx, part.asker, part.Request, nil, &hop.ID)
	if err != nil || keepRaw {
		return answer, err
	}
	o, err := result.Decode(answer.raw.Join(), e.limits())
	if err != nil {
		answer.done()
		e.logBadAnswer(part, "invalid answer from a node", err)
		return reply{}, err
	}
	if o.Err != nil {
		hop.Code = int(o.Err.Code)
	}
	return reply{outcome: o, release: answer.release}, nil
}

// nodeFailed returns the outcome for a node that gave no usable answer. The parameter
// "many" is true if several nodes were asked. In that case, or if the node has
// disconnected, the error has the node's name in its IDs field. engine.merge then
// reports the node as a failed item, and keeps the results of the other nodes.
func (e *engine) nodeFailed(r *Request, hop *Hop, err error, many bool) result.Outcome {
	var f *errcode.Error
	name := hop.Node
	switch {
	case errors.Is(err, errGone) && !r.Broadcasting && !r.Permissions.Allows("cluster:read", "node:id:"+hop.Node):
		f = errcode.New(errcode.UnknownNode, "the node that must answer isn't connected")
		name = result.UnknownNode
	case errors.Is(err, errGone):
		f = errcode.New(errcode.UnknownNode, hop.Node)
	case !errors.As(err, &f):
		return e.failed(r, err)
	case !many:
		hop.Code = int(f.Code)
		return e.failed(r, err)
	}
	hop.Code = int(f.Code)
	item := *f
	item.Title, item.Class = f.Class.Title(), errcode.ClassBadRequest
	item.IDs = errcode.TextIDs(name)
	return result.Outcome{Err: &item}
}

// merge combines the replies of the nodes, in the order of the plan
// (docs/internals/dapi.md#merging). It adds the nodes that the plan rejected as failed items.
func (e *engine) merge(j *job, p plan, replies []reply) reply {
	if p.passThrough() {
		return replies[0]
	}
	if len(replies) == 0 {
		return reply{outcome: result.Outcome{Result: emptyResult(p.failed)}}
	}
	ordered := replies[:1] // if the request names no nodes, return only the first answer, like Wazuh
	if p.named > 1 {
		ordered = inMergeOrder(replies)
	}
	merged := ordered[0].outcome
	for _, next := range ordered[1:] {
		bothOK := merged.Err == nil && next.outcome.Err == nil
		if merged = result.Merge(merged, next.outcome); bothOK && merged.Err != nil {
			e.logBadAnswer(j, "answers cannot be merged", merged.Err)
			// The error is deliberately not wrapped, so the client gets the generic
			// error 1000 without the details.
			merged = e.failed(j.Request, errors.New("merge answers: "+merged.Err.Error()))
			break
		}
	}
	if a, ok := merged.Result.(*result.Affected); ok {
		for _, f := range p.failed {
			a.Fail(f.Err, f.IDs...)
		}
	}
	return reply{outcome: merged, release: func() {
		for _, r := range replies {
			r.done()
		}
	}}
}

// inMergeOrder puts the first result first, and the errors that name no items last. Otherwise two errors
// could merge into one failed item, which would hide that one of them has cost a node's whole answer.
func inMergeOrder(replies []reply) []reply {
	first := slices.IndexFunc(replies, func(r reply) bool { return r.outcome.Err == nil })
	if first < 0 {
		return replies
	}
	ordered := []reply{replies[first]}
	var fatal []reply
	for i, r := range replies {
		switch {
		case i == first:
		case r.outcome.Err != nil && len(r.outcome.Err.IDs) == 0:
			fatal = append(fatal, r)
		default:
			ordered = append(ordered, r)
		}
	}
	return append(ordered, fatal...)
}

// emptyResult returns the answer for a request when no node is left to run it. Like
// Wazuh, it uses the messages of get_nodes_info.
func emptyResult(failed []result.Failure) *result.Affected {
	return &result.Affected{
		Failed:  failed,
		AllMsg:  "All selected nodes information was returned",
		SomeMsg: "Some nodes information was not returned",
		NoneMsg: "No information was returned",
	}
}

// refuseCode replaces a reply with an error if it contains a type marker, which a Wazuh
// node would run as code. Results can include JSON from agents and files, and a Wazuh
// worker sends them unchecked.
func (e *engine) refuseCode(j *job, r reply) reply {
	if !r.outcome.HasCode() && (r.raw == nil || !result.AnswerHasCode(r.raw.Join(), e.limits())) {
		return r
	}
	r.done()
	err := errcode.New(errcode.Unspecified, "the result has a field name that the cluster protocol reserves")
	e.logBadAnswer(j, "answer withheld", err)
	return reply{outcome: e.failed(j.Request, err)}
}

// encode fills in r.raw, unless the reply came from another node and is already
// encoded. If keeping the encoded reply in memory would exceed Config.AnswerBytes,
// encode returns a "busy" error as the reply instead.
func (e *engine) encode(j *job, r reply) reply {
	if r.raw != nil {
		return r
	}
	raw := session.Pieces(r.outcome.Pieces())
	r.done() // release the nodes' answers first: raw shares their bytes, so they would count twice
	release, err := e.answers.hold(j.asker, raw.Len())
	if err != nil {
		busy := e.failed(j.Request, err)
		return reply{outcome: busy, raw: busy.Pieces()}
	}
	return reply{outcome: r.outcome, raw: raw, release: release}
}
