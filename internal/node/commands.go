package node

import (
	"context"
	"maps"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/feature/alertprune"
	"testudo/internal/node/drain"
	"testudo/internal/node/failover"
	"testudo/internal/node/statusview"
)

// command is an operator's command in one role. A node takes it on its local socket, and through
// package remotectl. Each needs a decision in member/restrict.go and in remotectl/table.go.
type command struct {
	operator.Spec
	handle operator.Handler // nil if a worker relays or refuses the command, as its Spec says
}

// answered returns a command that the role answers.
func answered[R, A any](c operator.Command[R, A], answer func(context.Context, R) (A, error)) command {
	return command{c.Spec(), operator.Handle(c, answer)}
}

// leftToMaster returns a command that a worker relays or refuses.
func leftToMaster[R, A any](c operator.Command[R, A]) command { return command{Spec: c.Spec()} }

// masterHandlers returns the handlers of the master's commands, and the exchange in which they answer
// the commands that workers relay. That must be the last exchange, because it takes only the commands
// that the others leave.
func masterHandlers(commands []command) (operator.Handlers, fanout.Relayed) {
	all, relayed := operator.Handlers{}, fanout.Relayed{}
	for _, c := range commands {
		all[c.Name] = c.handle
		if c.OnWorker == operator.Relayed {
			relayed[c.Name] = c.handle
		}
	}
	return all, relayed
}

// workerHandlers returns the handlers of a worker's commands.
func workerHandlers(commands []command, relay *fanout.Relay, refuse operator.Handler) operator.Handlers {
	all := operator.Handlers{}
	for _, c := range commands {
		switch {
		case c.handle != nil:
			all[c.Name] = c.handle
		case c.OnWorker == operator.Relayed:
			all[c.Name] = relay.Handler(c.Name)
		default:
			all[c.Name] = refuse
		}
	}
	return all
}

// ownHandlers returns the handlers that answer in any role, and outlast a change of role.
func (n *instance) ownHandlers() operator.Handlers {
	upload := func(ctx context.Context, _ struct{}) (drain.Uploaded, error) {
		return drain.Upload(ctx, n.notify.pool.Hurry), nil // Late: n.notify is built later
	}
	accept := func(_ context.Context, r forward.Receipt) (struct{}, error) {
		r.MayStillFail = r.MayStillFail || n.restarts.State().IsDue()
		n.notify.pool.Accept(r) // Late: n.notify is built later
		return struct{}{}, nil
	}
	return operator.Handlers{
		searchapi.Command.Name: func(ctx context.Context, request []byte) ([]byte, error) {
			return n.http.alerts.Handle(ctx, request) // Late: n.http is built later
		},
		drain.UploadCommand.Name:       operator.Handle(drain.UploadCommand, upload),
		failover.Command.Name:          operator.Handle(failover.Command, n.election.controller.Handle),
		alertprune.Command.Name:        n.pruner().Handler(n.roles.handler(alertprune.Command.Name)),
		statusview.ReceiptCommand.Name: operator.Handle(statusview.ReceiptCommand, accept),
		noderestart.Command.Name:       noderestart.ServeLocal(n.cfg.Cluster.NodeName, n.restarts, n.roles.handler(noderestart.Command.Name)),
	}
}

// handlers returns the handlers of all operators' commands while the node has the role r. Each request
// goes to the role that is current at that moment.
func (n *instance) handlers(r *role) operator.Handlers {
	all := operator.Handlers{}
	for name := range r.commands.Operator {
		all[name] = n.roles.handler(name)
	}
	maps.Copy(all, n.ownHandlers())
	return all
}

// answerRemote runs a command for package remotectl, or a query of the local socket that also works
// with --url.
func (n *instance) answerRemote(ctx context.Context, name string, request []byte) ([]byte, error) {
	all := n.handlers(n.roles.latest())
	all[localsock.GetNodes] = n.roles.getNodes
	all[localsock.GetHealth] = n.roles.getHealth
	all[localsock.GetStatus] = func(context.Context, []byte) ([]byte, error) { return n.metrics.MarshalJSON() }
	return all.Answer(ctx, name, request)
}
