package node

import (
	"context"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/status"
)

// publish registers the status of each component, in the order in which /status shows
// them.
func (n *Node) publish() {
	r := n.metrics
	n.publishRole()
	status.Publish(r, "masters", n.failover.Report)
	status.Publish(r, "local_socket", n.api.server.Stats) // docs/internals/local-socket.md#connections
	status.Publish(r, "enrolment", n.enrolmentStatus)
	if n.http.server != nil {
		status.Publish(r, "http", n.http.server.Status)
	}
	n.publishListener()
	n.publishAnalysis()
	if n.agents.inventory != nil {
		status.Publish(r, "agent_data", n.agents.inventory.Status)
	}
	status.Publish(r, "notifications", n.notify.forwarders.Status)
	n.publishResponses()
	if n.upgrader != nil {
		status.Publish(r, "agent_upgrades", n.upgrader.Status)
	}
	status.Publish(r, "descriptors", n.budget.Status)
	status.Publish(r, "conditions", n.board.All)
}

func optionalTime(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// addOps registers the components' status and adds the HTTP server for metrics and
// health checks. If its port can't be opened, the node raises a warning and runs
// without it.
func (n *Node) addOps(ctx context.Context) {
	n.group.Add("gauges", n.updateGauges)
	n.group.Add("descriptors", n.budget.Run)
	n.group.Add("health of the stores", n.failover.WatchStores)
	n.group.Add("survey", n.api.survey.Run)
	n.publish()
	address := n.cfg.Testudo.Metrics.Address
	if address == "" {
		return
	}
	// A non-loopback address needs no warning here: package config has already issued
	// one.
	server := &status.Server{Registry: n.metrics, Health: n.board, Ready: n.ready, Election: n.electionForHealth, Log: n.log}
	server.Conns = n.budget.Claim("metrics", descriptors.Medium, status.MaxConns).Limit()
	listener, err := server.Listen(ctx, address)
	if err != nil {
		n.board.Raise("metrics-unserved", status.Warning, err.Error(), "set metrics.address in etc/testudo.yaml to a free loopback port")
		n.log.Error("Metrics are not served: " + err.Error())
		return
	}
	n.group.Add("metrics", func(ctx context.Context) error { return server.Serve(ctx, listener) })
}
