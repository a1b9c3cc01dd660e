package node

import (
	"context"
	"fmt"
	"path/filepath"

	"testudo/internal/agents/upgrade"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/upkeep"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// runsUpgrades reports whether upgrades of agents are this node's job.
func (n *Node) runsUpgrades() bool { return n.cfg.Runs(config.UpgradeService) && n.agents.store != nil }

// addUpgrades serves the socket at which the API starts upgrades of agents. If that
// fails, the node goes without upgrades.
func (n *Node) addUpgrades(o Options) {
	set := n.cfg.Upgrades
	if len(set.Unusable) > 0 {
		n.board.Raise("upgrades-unusable", status.Warning, "Agents can't be upgraded: "+set.Unusable[0].String(), "Correct ossec.conf and restart the node.")
	}
	if !n.runsUpgrades() || !set.Enabled || !n.agentsConnect() {
		return
	}
	listener, err := unixsock.Listen(filepath.Join(n.cfg.Home, layout.UpgradeSocket), 0o660, o.UID, o.GID)
	if err != nil {
		n.log.Warn("This node doesn't upgrade agents, because it can't serve "+layout.UpgradeSocket+
			". If another process does, set services.upgrades to external in "+layout.Settings+".", "err", err)
		return
	}
	n.notify.listeners = append(n.notify.listeners, listener)
	n.notify.sockets = append(n.notify.sockets, upkeep.Socket{Named: listener, Service: config.UpgradeService.Setting(), Daemon: home.ModulesDaemon})
	u := upgrade.New(upgrade.Config{
		Home: n.home, Node: n.cfg.Cluster.NodeName, Release: n.releases.presented, Settings: set, Agents: n.agents.store,
		AskAgent: n.askAgent, AskTasks: n.roles.askTaskManager, Downloads: o.Downloads, Log: n.log.With(logging.Task("Upgrades")),
	})
	n.upgrader = u
	server := unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{Reply: 1 << 20, Descriptors: n.budget, Metrics: n.metrics}, n.log)
	n.group.Add("upgrades of agents", u.Run)
	n.group.Add("socket "+layout.UpgradeSocket, func(ctx context.Context) error {
		return server.Serve(ctx, listener, func(ctx context.Context, conn *unixsock.Conn, message []byte) []byte {
			conn.Hangup() // one request per connection
			return u.Answer(ctx, message)
		})
	})
}

// askAgent sends a request to an agent through the embedded or the external listener.
func (n *Node) askAgent(ctx context.Context, id agent.ID, request []byte) ([]byte, error) {
	return unixsock.Ask(ctx, filepath.Join(n.cfg.Home, layout.ListenerSocket), unixsock.Limits{}, fmt.Appendf(nil, "%v %s", id, request))
}
