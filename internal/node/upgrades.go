package node

import (
	"context"
	"fmt"

	"testudo/internal/agents/upgrade"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// upgradesUnusable means that the settings for upgrades of agents have a mistake
// (docs/agents.md#upgrade-agents).
var upgradesUnusable = status.Declaration{
	Name:     "upgrades-unusable",
	Severity: status.Warning,
	Title:    "Agents can't be upgraded",
	Shared:   true,
}

// newUpgrades builds the service that upgrades agents, and the socket on which the API
// requests upgrades. If the socket can't be opened, the node runs without the service.
func newUpgrades(b *base, db *database, roles *roleSwitch) *service {
	s, set := new(service), b.cfg.Upgrades
	if len(set.Unusable) > 0 {
		b.health.Raise(upgradesUnusable, "Agents can't be upgraded: "+set.Unusable[0].String(),
			"Correct ossec.conf and restart the node.")
	}
	if !b.plan.Embeds(config.UpgradeService) || !set.Enabled || !b.plan.ReceivesEvents() {
		return s
	}
	u := upgrade.New(upgrade.Config{
		Home: b.home, Node: b.cfg.Cluster.NodeName, Release: b.releases.presented, Settings: set, Agents: db.store,
		AskTasks: roles.askTaskManager, Downloads: b.options.Downloads, Log: b.taskLog("Upgrades"),
		AskAgent: func(ctx context.Context, id agent.ID, request []byte) ([]byte, error) { // use the socket, because the listener may be external
			return unixsock.Ask(ctx, b.path(layout.ListenerSocket), unixsock.Limits{}, fmt.Appendf(nil, "%v %s", id, request))
		},
	})
	s.run("upgrades of agents", u.Run)
	socket, err := s.serveRequests(b, layout.UpgradeSocket, 1<<20, u.Answer)
	if err != nil {
		b.taskLog("Upgrades").Warn("This node doesn't upgrade agents, because it can't serve "+layout.UpgradeSocket+
			". If another process does, set services.upgrades to external in "+layout.Settings+".", "err", err)
		return new(service)
	}
	s.keep(config.UpgradeService, socket)
	s.show(snapshotOf("agent_upgrades", u.Status))
	return s
}
