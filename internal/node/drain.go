package node

import (
	"context"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/transport/member"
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

// masterBalance drains nodes, and spreads the agents over the others.
func (s *roleRunner) masterBalance(_ context.Context, r *role) (rolePart, error) {
	end := balance.NewMaster(balance.MasterConfig{
		Cluster: r.master.cluster, Node: s.agentPort, HasHAProxy: s.cfg.Cluster.HAProxy.Enabled(), Log: s.taskLog("Agents"),
		Recalls: func() bool { return s.current().Testudo.AutoRebalance },
	})
	return rolePart{
		exchanges: []member.Exchange{end},
		lateTasks: []task{{"balance of agents", end.Run}},
		commands:  []command{answered(balance.Command, end.Handle)},
	}, nil
}

func (s *roleRunner) workerBalance(context.Context, *role) (rolePart, error) {
	end := &balance.Worker{Name: s.cfg.Cluster.NodeName, Node: s.agentPort}
	return rolePart{exchanges: []member.Exchange{end}, commands: []command{{balance.Command.Spec(), end.Handle}}}, nil
}
