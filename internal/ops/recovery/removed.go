package recovery

import (
	"context"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
)

// withVanishingAgents adds the home's agents that the backup lacks to some records of
// removedagents.State. The restore removes these agents, but keeps their alerts.
func withVanishingAgents(ctx context.Context, records ledger.Records, dir string, b *backup.Contents) ledger.Records {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return records // the database is lost; searches say if they miss an agent's groups
	}
	defer reader.Close()

	restored := agentsIn(b.Keys)
	var vanishing []removedagents.Agent
	_, _ = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error { // it may be damaged likewise
		id, err := agent.ParseID(a.ID)
		if err == nil && id != agent.Manager && !restored[a.ID+" "+a.Name] {
			vanishing = append(vanishing, removedagents.Agent{ID: id, Name: agent.HashName(a.Name), Groups: strings.Join(a.Groups, ",")})
		}
		return nil
	})
	table := removedagents.InMemory(records)
	table.Add(ctx, vanishing, b.Kind == backup.Master)
	return table.Records()
}
