package doctor

import (
	"context"

	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/ops/ctl"
)

// queues names the agents whose settings would drop log lines. A master checks the agents of all
// nodes, and a worker its own.
func (x *exam) queues(ctx context.Context) {
	if !x.answers() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	var request agentdrops.Request
	if x.isWorker() {
		request.Node = x.Node
	}
	switch survey, err := ctl.Send(ctx, x.client, agentdrops.Command, request); {
	case err != nil: // the node is older, or other checks report its fault
		x.fine("The agents' settings aren't checked: %s.", err)
	case survey.Warning() != "":
		x.warn(agentdrops.Remedy, "%s %s", survey.Warning(), survey.Coverage())
	case survey.Answered() > 0:
		x.fine("%s The agents that answered keep their log lines during a move.", survey.Coverage())
	case survey.Coverage() != "":
		x.fine("%s", survey.Coverage())
	}
}
