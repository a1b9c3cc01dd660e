package dapi

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"strings"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// This file serves the node's own HTTP API. Its requests take the same steps as those in
// call.go, but are encoded only if they leave the node.

// ownID is the Record.ID of every request from the node's own HTTP API.
const ownID = "api"

// Caller runs requests of this node's own API. Master and Worker implement it.
type Caller interface {
	Call(ctx context.Context, r *Request) Answer
}

// Answer is the outcome of a Call.
type Answer struct {
	result.Outcome
	IsRecorded bool // if the request was a change, the master has recorded it; see MasterRecords
	release    func()
}

// Done stops counting the answer against Config.AnswerBytes. It must be called once for
// every Answer.
func (a Answer) Done() {
	if a.release != nil {
		a.release()
	}
}

// Callable returns the name of a function as it appears in a request. The name may have
// a class, as in "Agent.get_agents_overview".
func Callable(module, name string) result.Callable {
	return result.Callable{Name: name[strings.LastIndexByte(name, '.')+1:], Module: module, Qualname: name, Type: "function"}
}

// Call runs a request of this node's own API. A LocalAny request runs here; a worker passes
// the other types to the master. Unlike a request from a socket, a request without
// Permissions is denied every action. Every failure is reported in the answer's Err field.
func (e *engine) Call(ctx context.Context, request *Request) Answer {
	r := *request // copy it, because routing and running modify the request
	r.Timeout = cmp.Or(r.Timeout, minTimeout)
	r.Client, _ = ctx.Value(clientKey{}).(netip.Addr)
	size, err := checkArgs(r.Args, e.cfg.RequestBytes)
	if err != nil {
		return Answer{Outcome: e.failed(&r, err)}
	}
	asker := "API user " + r.User // the prefix keeps a user's name from colliding with a node's
	leave, err := e.admit(asker, size)
	if err != nil {
		return Answer{Outcome: e.failed(&r, err)}
	}
	defer leave()
	ctx, cancel := context.WithTimeoutCause(ctx, e.cfg.Timeout, errcode.New(errcode.APITimeout, nil))
	defer cancel()

	j := &job{Request: &r, asker: asker, record: &Record{ID: ownID, From: e.cfg.Node, Function: r.Function.Key(), Began: time.Now()}}
	j.whyAlone = e.whyAlone(&r, tokenOf(ctx))
	var answer reply
	if e.master || e.cfg.Single || r.Type == LocalAny || j.whyAlone != "" {
		answer = e.resolve(ctx, j)
	} else {
		answer = e.askMaster(ctx, j)
	}
	answer = e.decode(j, answer)
	e.recordAnswered(ctx, j, answer)
	return Answer{Outcome: answer.outcome, IsRecorded: j.isRecorded, release: answer.release}
}

// checkArgs returns the size of the arguments in bytes. It refuses arguments that a Wazuh
// node would run as code.
func checkArgs(args result.Object, limit int) (size int, err error) {
	for _, m := range args {
		if size += len(m.Value); size > limit {
			return 0, busy("arguments of more than %d bytes", limit)
		}
		if result.HasTypeMarker(m.Value) && !isDate(m) {
			err := errcode.New(errcode.Unspecified, "an argument has a field name that the cluster protocol reserves")
			err.Class = errcode.ClassBadRequest
			return 0, err
		}
	}
	return size, nil
}

// isDate reports whether m is the argument "date" and holds nothing but a timestamp.
func isDate(m result.Member) bool {
	var date result.Time
	members, err := result.SplitObject(m.Value)
	return m.Name == "date" && err == nil && len(members) == 1 && date.UnmarshalJSON(m.Value) == nil
}

// MasterIsTestudo reports whether the worker is connected to a Testudo master.
func (w *Worker) MasterIsTestudo() bool {
	l := w.link(masterName)
	return l != nil && l.s.PeerHas(session.FeatureCalls)
}

// askMaster sends a worker's own request to the master.
func (e *engine) askMaster(ctx context.Context, j *job) reply {
	j.record.Hops = []Hop{{Node: masterName}}
	hop := &j.record.Hops[0]
	j.Token = tokenOf(ctx)
	records := e.MasterRecords()
	answer, err := e.askNode(ctx, j, hop, false)
	hop.Took = time.Since(j.record.Began)
	if errors.Is(err, errGone) {
		err = errcode.New(errcode.NotConnected, nil)
	}
	if err != nil {
		return reply{outcome: e.failed(j.Request, err)}
	}
	isRefused := hop.Code == int(errcode.TokenRefused) || hop.Code == int(errcode.NotForWorkers)
	j.isRecorded = records && !isRefused
	return answer
}

// decode is the counterpart of encode: it fills in r.outcome, and makes sure that the
// reply counts against Config.AnswerBytes.
func (e *engine) decode(j *job, r reply) reply {
	if r.raw != nil {
		o, err := result.Decode(r.raw.Join(), e.limits())
		if err != nil {
			r.done()
			e.logBadAnswer(j, "invalid answer from a node", err)
			return reply{outcome: e.failed(j.Request, err)}
		}
		return reply{outcome: o, release: r.release}
	}
	r.done()
	release, err := e.answers.hold(j.asker, r.outcome.Size())
	if err != nil {
		return reply{outcome: e.failed(j.Request, err)}
	}
	return reply{outcome: r.outcome, release: release}
}
