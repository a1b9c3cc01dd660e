package node

import (
	"context"
	"fmt"

	"testudo/internal/agents/upgrade"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
)

// This file holds the calls that listeners and services make to the current role. If the
// role has changed since a call was routed, and the new role can't answer it, the call
// fails with errRoleChanged.

// Call implements dapi.Caller.
func (s *roleSwitch) Call(ctx context.Context, request *dapi.Request) (answer dapi.Answer) {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		answer.Err = errcode.From(err)
		return answer
	}
	defer call.done()
	if answer = call.requests.Call(ctx, request); answer.Err != nil && call.hasEnded() {
		answer.Err = errRoleChanged()
	}
	return answer
}

// sendAnswer sends the answer of the distributed API to a local program.
type sendAnswer = func(answer ...[]byte) error

// handle implements localsock.Commands.DAPI.
func (s *roleSwitch) handle(ctx context.Context, client string, request []byte, send sendAnswer) error {
	return s.answer(ctx, send, func(ctx context.Context, r *role, send sendAnswer) error {
		return r.commands.DAPI(ctx, client, request, send)
	})
}

// forward implements localsock.Commands.Forward.
func (s *roleSwitch) forward(ctx context.Context, client, node string, request []byte, send sendAnswer) error {
	return s.answer(ctx, send, func(ctx context.Context, r *role, send sendAnswer) error {
		if r.master == nil {
			return errRoleChanged()
		}
		return r.commands.Forward(ctx, client, node, request, send)
	})
}

// answer is like withRole, but releases the role (see roleCall.leave) before it sends the
// answer, so that a slow client can't delay a change of role.
func (s *roleSwitch) answer(ctx context.Context, send sendAnswer, f func(context.Context, *role, sendAnswer) error) error {
	ctx, call, err := s.enter(ctx)
	if err != nil {
		return err
	}
	defer call.done()
	err = f(ctx, call.role, func(answer ...[]byte) error {
		call.leave()
		return send(answer...)
	})
	if err != nil && !call.left && call.hasEnded() {
		return errRoleChanged()
	}
	return err
}

// handler returns a handler that passes each request of an operator's command to the current role.
func (s *roleSwitch) handler(name string) operator.Handler {
	return func(ctx context.Context, payload []byte) ([]byte, error) {
		return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) {
			return r.commands.Operator.Answer(ctx, name, payload)
		})
	}
}

// getNodes implements localsock.Commands.Nodes.
func (s *roleSwitch) getNodes(ctx context.Context, filter []byte) ([]byte, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) { return r.commands.Nodes(ctx, filter) })
}

// getHealth implements localsock.Commands.Health.
func (s *roleSwitch) getHealth(ctx context.Context, filter []byte) ([]byte, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) {
		return r.commands.Health(ctx, filter)
	})
}

// hash implements localsock.Commands.Hash.
func (s *roleSwitch) hash(ctx context.Context) ([]byte, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) { return r.commands.Hash(ctx) })
}

// askMaster sends a worker's request to a daemon on the master.
func (s *roleSwitch) askMaster(ctx context.Context, client string, request []byte) ([]byte, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) {
		if r.worker == nil {
			return nil, errRoleChanged()
		}
		return r.worker.daemons.Ask(ctx, client, request)
	})
}

// askTaskManager sends a message to the master's manager of upgrade tasks.
func (s *roleSwitch) askTaskManager(ctx context.Context, message []byte) ([]byte, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]byte, error) {
		if r.master != nil {
			return r.master.tasks.Answer(ctx, message), nil
		}
		return r.worker.daemons.Ask(ctx, "upgrades", fmt.Appendf(nil, `{"daemon_name":%q,"message":%s}`, upgrade.TaskDaemon, message))
	})
}

// nodeNames returns the names of the master and the connected workers.
func (s *roleSwitch) nodeNames(ctx context.Context) ([]string, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]string, error) { return r.nodeNames(ctx) })
}

// masterIsTestudo reports whether this node is a worker that is connected to a Testudo
// master.
func (s *roleSwitch) masterIsTestudo() bool {
	w := s.latest().worker
	return w != nil && w.requests.MasterIsTestudo()
}

// masterIsWazuh reports whether this node is a worker that is connected to a Wazuh master.
func (s *roleSwitch) masterIsWazuh() bool {
	w := s.latest().worker
	return w != nil && w.isConnected() && !w.requests.MasterIsTestudo()
}

// connectedWorkers returns the connected workers, or nil if this node isn't the master.
func (s *roleSwitch) connectedWorkers() []member.Member {
	if m := s.master(); m != nil {
		return m.members()
	}
	return nil
}

// Cluster implements webui.ClusterView.
func (s *roleSwitch) Cluster(ctx context.Context) (*clusterview.Cluster, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) (*clusterview.Cluster, error) { return r.view.Cluster(ctx) })
}

// Files implements webui.ClusterView.
func (s *roleSwitch) Files(ctx context.Context, q clusterview.FileQuery, basic bool) (clusterview.Files, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) (clusterview.Files, error) { return r.view.Files(ctx, q, basic) })
}

// Log implements webui.ClusterView.
func (s *roleSwitch) Log(ctx context.Context, node, about string) ([]string, error) {
	return withRole(ctx, s, func(ctx context.Context, r *role) ([]string, error) { return r.view.Log(ctx, node, about) })
}
