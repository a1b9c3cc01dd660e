package node

import (
	"context"

	"testudo/internal/analysis/input/agentless"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// addAgentless adds the checks of devices without an agent. Their events go to the
// embedded or the external analysis.
func (n *Node) addAgentless(o Options) {
	set := &n.cfg.Agentless
	if len(set.Unusable) > 0 {
		n.board.Raise("agentless-unusable", status.Warning, "A device isn't checked: "+set.Unusable[0].String(), "Correct ossec.conf and restart the node.")
	}
	if len(set.Checks) == 0 || !n.cfg.Runs(config.AgentlessService) {
		return
	}
	options := agentless.Options{
		Home: n.home, Checks: set.Checks, TimeLimit: n.cfg.Testudo.Agentless.TimeLimit, Submit: n.events().Submit,
		UID: o.UID, GID: o.GID, Log: n.log.With(logging.Task("Agentless")), Health: n.board, Metrics: n.metrics,
	}
	n.provide(config.AgentlessService, func(ctx context.Context) error { return agentless.Run(ctx, options) })
	n.addConfigSocket(config.AgentlessService, o, func(section string) *jsontext.Object { return agentless.ConfigSection(set.Checks, section) })
}
