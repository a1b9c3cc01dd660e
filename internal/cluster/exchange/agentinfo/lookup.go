package agentinfo

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

const (
	lookupClient = "agent-info" // names the requests in the master's log
	lookupTime   = 20 * time.Second
	maxKnown     = 1 << 20 // masterLink.known is emptied at this size
)

// unknownAtMaster returns the agents in lists that a Wazuh master's database doesn't have.
// Such a master may drop their rows silently
// (docs/internals/agent-sync.md#when-a-row-counts-as-stored). Agents that were found once
// aren't looked up again. A Testudo master needs no lookup, because its result names the
// unknown agents.
func (c *masterLink) unknownAtMaster(ctx context.Context, log *slog.Logger, lists [][]byte) ([]agent.ID, error) {
	if c.s.PeerIsTestudo() || c.w.cfg.Ask == nil {
		return nil, nil
	}
	// Some releases fail a whole chunk if it has a label of an unknown agent. That failure
	// is reported, so agents with labels then need no lookup.
	labelsFail := !c.sendsObjects() && c.s.Release().RefusesOrphanLabels()
	var doubtful []agent.ID
	for _, list := range lists {
		rows, err := agentreport.Split(list)
		if err != nil {
			return nil, fmt.Errorf("read the agents to be sent: %w", err)
		}
		for _, row := range rows {
			if !c.known[row.ID] && (!labelsFail || !row.HasLabels) {
				doubtful = append(doubtful, row.ID)
			}
		}
	}
	if c.known == nil || len(c.known) > maxKnown {
		c.known = make(map[agent.ID]bool)
	}
	for ids := range slices.Chunk(doubtful, agentreport.LookupBatch) {
		found, err := c.lookUp(ctx, ids)
		if err != nil {
			if ctx.Err() == nil && !errcode.Has(err, errcode.NotConnected) {
				c.w.unchecked.Fail(log, slog.LevelWarn, "Can't ask the master's database which agents it has; their states are sent again until it answers.",
					slog.String("error", logging.Cut(err.Error())))
			}
			break
		}
		c.w.unchecked.Recovered(log, "The master's database answers again.")
		for _, id := range found {
			c.known[id] = true
		}
	}
	return slices.DeleteFunc(doubtful, func(id agent.ID) bool { return c.known[id] }), nil
}

// lookUp returns the ids, out of those given, that exist in the master's wazuh-db.
func (c *masterLink) lookUp(ctx context.Context, ids []agent.ID) ([]agent.ID, error) {
	ctx, cancel := context.WithTimeout(ctx, lookupTime)
	defer cancel()
	request := `{"daemon_name": "wazuh-db", "message": "` + agentreport.LookupRequest(ids) + `"}`
	answer, err := c.w.cfg.Ask(ctx, lookupClient, []byte(request))
	if err != nil {
		return nil, err
	}
	list, ok := bytes.CutPrefix(answer, []byte("ok "))
	if !ok {
		return nil, fmt.Errorf("the answer is %.200q", answer)
	}
	rows, err := agentreport.Split(list)
	return agentreport.IDs(rows), err
}
