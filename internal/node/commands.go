package node

import (
	"context"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/drops"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/alertprune"
	"testudo/internal/feature/confighistory"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/ingesttoken"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/node/drain"
	"testudo/internal/node/failover"
	"testudo/internal/node/statusview"
)

// operatorCommands lists the commands that a node takes from operators, on its local socket and
// through package remotectl. Each needs a decision in member/restrict.go and in remotectl/table.go.
var operatorCommands = []operator.Spec{
	alertsearch.Command.Spec(),
	authority.Command.Spec(),
	balance.Command.Spec(),
	drain.UploadCommand.Spec(),
	drops.Command.Spec(),
	failover.Command.Spec(),
	feedsync.Command.Spec(),
	confighistory.Command.Spec(),
	alertcoverage.Command.Spec(),
	alertprune.Command.Spec(),
	statusview.ReceiptCommand.Spec(),
	noderestart.Command.Spec(),
	ingesttoken.Command.Spec(),
	sharedkey.Command.Spec(),
	sourcewatch.Command.Spec(),
	health.Command.Spec(),
	health.ForgetCommand.Spec(),
}

// handlers returns the master's handlers of operators' commands.
func (m *masterRole) handlers() operator.Handlers {
	return operator.Handlers{
		authority.Command.Name:     operator.Handle(authority.Command, m.authority.Handle),
		balance.Command.Name:       operator.Handle(balance.Command, m.balance.Handle),
		drops.Command.Name:         operator.Handle(drops.Command, m.drops.Handle),
		feedsync.Command.Name:      operator.Handle(feedsync.Command, m.feeds.Handle),
		confighistory.Command.Name: operator.Handle(confighistory.Command, m.history.Handle),
		alertcoverage.Command.Name: operator.Handle(alertcoverage.Command, m.holdings.Handle),
		alertprune.Command.Name:    operator.Handle(alertprune.Command, m.pruning.Handle),
		noderestart.Command.Name:   operator.Handle(noderestart.Command, m.restarts.Handle),
		ingesttoken.Command.Name:   operator.Handle(ingesttoken.Command, m.senders.Handle),
		sharedkey.Command.Name:     operator.Handle(sharedkey.Command, m.sharedKey.Handle),
		health.Command.Name:        m.reasons.Ask,
		health.ForgetCommand.Name:  m.reasons.Forget,

		sourcewatch.Command.Name: operator.Handle(sourcewatch.Command, m.sources.Handle),
	}
}

// handlers returns a worker's handlers of operators' commands. A relayed command needs a line here
// only if the worker does more than pass it on, such as standing in for a Wazuh master.
func (w *workerRole) handlers(refuse operator.Handler) operator.Handlers {
	h := operator.Handlers{
		authority.Command.Name:    w.identities.Handle,
		balance.Command.Name:      w.balance.Handle,
		drops.Command.Name:        operator.Handle(drops.Command, w.drops.Handle),
		feedsync.Command.Name:     operator.Handle(feedsync.Command, w.feeds.Handle),
		health.Command.Name:       w.reasons.Ask,
		health.ForgetCommand.Name: w.reasons.Forget,

		sourcewatch.Command.Name: operator.Handle(sourcewatch.Command, w.sources.Handle),
	}
	for _, c := range operatorCommands {
		switch {
		case c.OnWorker == operator.Refused:
			h[c.Name] = refuse
		case c.OnWorker == operator.Relayed && h[c.Name] == nil:
			h[c.Name] = w.relay.Handler(c.Name)
		}
	}
	return h
}

// handlers returns the node's handlers of operators' commands. Most pass a request to the role that
// is current at that moment. The others answer in any role, and outlast a change of role.
func (n *instance) handlers() operator.Handlers {
	upload := func(ctx context.Context, _ struct{}) (drain.Uploaded, error) {
		return drain.Upload(ctx, n.notify.pool.Hurry), nil // Late: n.notify is built later
	}
	accept := func(_ context.Context, r forward.Receipt) (struct{}, error) {
		r.MayStillFail = r.MayStillFail || n.restarts.State().IsDue()
		n.notify.pool.Accept(r) // Late: n.notify is built later
		return struct{}{}, nil
	}
	own := operator.Handlers{
		alertsearch.Command.Name: func(ctx context.Context, request []byte) ([]byte, error) {
			return n.http.alerts.Handle(ctx, request) // Late: n.http is built later
		},
		drain.UploadCommand.Name:       operator.Handle(drain.UploadCommand, upload),
		failover.Command.Name:          operator.Handle(failover.Command, n.election.controller.Handle),
		alertprune.Command.Name:        n.pruner().Handler(n.roles.handler(alertprune.Command.Name)),
		statusview.ReceiptCommand.Name: operator.Handle(statusview.ReceiptCommand, accept),
		noderestart.Command.Name:       noderestart.ServeLocal(n.cfg.Cluster.NodeName, n.restarts, n.roles.handler(noderestart.Command.Name)),
	}
	h := operator.Handlers{}
	for _, c := range operatorCommands {
		h[c.Name] = own[c.Name]
		if h[c.Name] == nil {
			h[c.Name] = n.roles.handler(c.Name)
		}
	}
	return h
}

// remoteHandlers returns handlers, and the queries of the local socket that also work with --url.
func (n *instance) remoteHandlers() operator.Handlers {
	h := n.handlers()
	h[localsock.GetNodes] = n.roles.getNodes
	h[localsock.GetHealth] = n.roles.getHealth
	h[localsock.GetStatus] = func(context.Context, []byte) ([]byte, error) { return n.metrics.MarshalJSON() }
	return h
}

// relayedTo returns the exchange in which the master's handlers answer the commands that workers pass on.
func relayedTo(master operator.Handlers) fanout.Relayed {
	relayed := fanout.Relayed{}
	for _, c := range operatorCommands {
		if c.OnWorker == operator.Relayed {
			relayed[c.Name] = master[c.Name]
		}
	}
	return relayed
}
