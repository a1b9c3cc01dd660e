package node

import (
	"context"
	"errors"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/link/control"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// This file holds the calls that services make to the current role on behalf of agents.

// enrolWait is how long an enrolment waits while the node has no role, for example while it
// takes over as the master. A worker tries for about as long to reach its master.
const enrolWait = 9 * time.Second

// openEnrolment returns the condition about unconfirmed open enrolment, if this node must report it.
func (s *roleSwitch) openEnrolment() status.Conditions {
	r := s.latest()
	if r == nil || r.openEnrolment == nil {
		return nil
	}
	return r.openEnrolment()
}

// Register implements enrolport.Registrar. If the role ends during a request, Register
// retries with the next role, unless the request has been abandoned. A retry is safe: it
// can replace the key from its own earlier attempt, but not a key from a later request.
func (s *roleSwitch) Register(ctx context.Context, request enrolment.Request, from string) (enrolport.Registration, error) {
	for began := time.Now(); ; {
		if request.Origin.Abandoned() {
			return nil, enrolment.NoMaster()
		}
		callCtx, call, err := s.enter(ctx)
		if err != nil && ctx.Err() == nil && time.Since(began) < enrolWait {
			continue
		}
		if err != nil {
			return nil, enrolment.NoMaster()
		}
		made, err := call.registrar.Register(callCtx, request, from)
		call.done()
		if err == nil {
			return registration{made, s, call.role}, nil
		}
		if refusal, ok := errors.AsType[*enrolment.Refusal](err); ok && refusal.Code == enrolment.CodeMasterChanged && call.master != nil {
			lifecycle.Sleep(call.life, roleWait) // this master has lost its lease; wait for its role to end, then retry
		}
		if !call.hasEnded() || ctx.Err() != nil {
			return nil, err
		}
	}
}

// registration is a new agent's registration, which may outlast the role that made it.
type registration struct {
	*registrar.Registration
	roles *roleSwitch
	role  *role
}

// Lost implements enrolport.Registration. It does nothing if the role has changed since the
// registration; the key then stays registered until the agent enrols again.
func (r registration) Lost(ctx context.Context) {
	ctx, call := r.roles.reenter(ctx, r.role)
	if call == nil {
		return
	}
	defer call.done()
	if call.worker != nil {
		call.worker.keys.Forget(r.Entry.ID) // also drop the key from the worker's own client.keys
	}
	r.Registration.Lost(ctx)
}

// answerEnrolment returns the reply to a message on the enrolment socket.
func (s *roleSwitch) answerEnrolment(ctx context.Context, message []byte) []byte {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		return enrolment.Answer{Refusal: enrolment.Refused(enrolment.CodeMasterChanged)}.JSON()
	}
	defer call.done()
	return call.registrar.Answer(ctx, message)
}

// firstGroups assigns an agent its first group by delegating to the node's current role,
// master or worker.
type firstGroups struct {
	roles  *roleSwitch
	own    *control.MasterGroups
	mayAsk bool // on a worker, ask the master; if false, fail with errors.ErrUnsupported
}

// Assign implements control.Groups and localcmd.Groups.
func (g firstGroups) Assign(ctx context.Context, id agent.ID, sum string) (string, error) {
	return withRole(ctx, g.roles, func(ctx context.Context, r *role) (string, error) {
		switch {
		case r.master != nil:
			return g.own.Assign(ctx, id, sum)
		case g.mayAsk:
			return r.worker.groups.Assign(ctx, id, sum)
		}
		return "", errors.ErrUnsupported
	})
}

// expectedAgents returns the agents that have just enrolled at this worker. Their keys may
// still be missing from the client.keys that the master sends. The caller passes false for
// isWorker once the node has begun to build a master's role; the result is then nil.
func (s *roleSwitch) expectedAgents(isWorker bool) map[agent.ID]bool {
	if w := s.latest().worker; w != nil && w.keys != nil && isWorker {
		return w.keys.Expected()
	}
	return nil
}

// keysArrived reports whether this node's client.keys is authoritative: the node is the
// master, or a worker that has received the master's files.
func (s *roleSwitch) keysArrived() bool {
	r := s.latest()
	return !r.hasEnded() && (r.master != nil || r.hasFiles())
}
