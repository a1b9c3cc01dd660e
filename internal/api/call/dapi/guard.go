package dapi

import (
	"context"
	"log/slog"
	"net/netip"

	"testudo/internal/api/call/result"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// This file handles the requests of restricted workers, which can't state permissions
// (docs/internals/dapi.md#requests-of-joined-workers).

// Via identifies the restricted worker that has sent a request. It is the zero value for
// every other request.
type Via struct {
	Node    string
	Address netip.Addr
}

// Guard decides whether the master runs a request of a restricted worker. r has no user and
// no permissions until the Guard sets them. The Guard must check or replace the function,
// the type and the arguments. Unless done is nil, the master calls it with the request's outcome, even
// after a refusal.
type Guard func(ctx context.Context, via Via, r *Request) (done func(result.Outcome), err error)

type tokenKey struct{}

// WithToken returns a context for the calls that a node makes for the user with this token.
// A restricted worker sends the token to its master; no other node sends it anywhere.
func WithToken(ctx context.Context, token string) context.Context {
	return context.WithValue(ctx, tokenKey{}, token)
}

func tokenOf(ctx context.Context) string {
	token, _ := ctx.Value(tokenKey{}).(string)
	return token
}

type clientKey struct{}

// WithClient is like WithToken, for the address of the user's client.
func WithClient(ctx context.Context, client netip.Addr) context.Context {
	return context.WithValue(ctx, clientKey{}, client)
}

// MasterRecords reports whether this node is a restricted worker whose master records its users'
// logins and changes as events.
func (e *engine) MasterRecords() bool {
	l := e.link(masterName)
	return !e.master && l != nil && l.s.PeerHas(session.FeatureRecords)
}

// viaOf returns the sender of the requests that arrive on s.
func (e *engine) viaOf(s *session.Session) Via {
	if !e.master || !s.PeerIsRestricted() {
		return Via{}
	}
	address, _ := netip.ParseAddrPort(s.RemoteAddr().String()) // the zero address if it isn't a TCP connection
	return Via{Node: s.Name(), Address: address.Addr().Unmap()}
}

// resolveGuarded is like resolve, for a request that may be a restricted worker's.
func (e *engine) resolveGuarded(ctx context.Context, j *job) (answer reply) {
	if j.via.Node == "" {
		return e.resolve(ctx, j)
	}
	done, err := e.guard(ctx, j)
	if err != nil {
		answer.outcome = e.failed(j.Request, err)
	} else {
		answer = e.resolve(ctx, j)
	}
	if done == nil {
		return answer
	}
	if answer.raw != nil {
		answer = e.decode(j, answer)
	}
	done(answer.outcome)
	return answer
}

// guard strips a restricted worker's request of all that the worker has claimed, and passes
// it to Config.Guard. Afterwards the request has no token.
func (e *engine) guard(ctx context.Context, j *job) (done func(result.Outcome), err error) {
	defer func() { j.Token = "" }()
	*j.Request = Request{
		Function: Callable(j.Function.Module, j.Function.Qualname), Args: j.Args, Type: j.Type,
		Wait: j.Wait, Timeout: j.Timeout, Services: j.Services, Token: j.Token, Client: j.Client,
	}
	_, err = checkArgs(j.Args, e.cfg.RequestBytes)
	switch {
	case err != nil:
	case e.cfg.Guard == nil:
		err = errcode.RunOnMaster(e.cfg.Node)
	default:
		done, err = e.cfg.Guard(ctx, j.via, j.Request)
	}
	if errcode.Has(err, errcode.NotForWorkers) {
		e.refusals.Log(e.cfg.Log, slog.LevelWarn, "Refused a worker's request that needs a user's login, or that the API doesn't offer. "+
			"If nobody has run a command there, check that node.", slog.String("worker", j.via.Node), slog.String("function", logging.Cut(j.Function.Key())))
	}
	return done, err
}

// encode returns r as it is sent to the peer.
func (l *link) encode(r *Request) []byte {
	return r.encode(!l.e.master && l.s.PeerHas(session.FeatureGuarded), !l.e.master && l.s.PeerIsTestudo())
}
