package node

import (
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/installation/config"
	"testudo/internal/node/drain"
	"testudo/internal/node/services"
)

// drainKeeper drains this node and counts its agents, whatever its role.
type drainKeeper struct {
	service
	apply balance.Node
}

// newDrain resumes a drain from before the restart.
func newDrain(
	b *base, port *agentListener, whyClosed func() string,
	backlog func() time.Duration, destinations *forward.Pool,
) *drainKeeper {
	s := new(drainKeeper)
	if port.listener == nil {
		state := balance.State{Closed: "it has no port for agents"}
		if b.plan.Of(config.ListenerService).Mode == services.External {
			state = balance.State{Unsupported: "its agents connect to another program"}
		}
		s.apply = func(balance.Order) balance.State { return state }
		return s
	}
	keeper := drain.New(drain.Config{
		Name: b.cfg.Cluster.NodeName, Home: b.home, Port: port.listener, WhyClosed: whyClosed, Health: b.health, Log: b.taskLog("Agents"),
		Backlog: backlog, Upload: destinations.Hurry,
	})
	s.apply = keeper.Apply
	s.run("count of agents", keeper.Run)
	return s
}
