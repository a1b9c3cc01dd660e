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

// withVanishingAgents returns the records of removedagents.State, plus a record for each agent of the home that
// the backup lacks. The restore removes these agents, but keeps their alerts.
func withVanishingAgents(ctx context.Context, records ledger.Records, dir string, b *backup.Contents) ledger.Records {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return records // the database is lost; searches say if they miss an agent's groups
	}
	defer reader.Close()

	restored := agentsIn(b.Keys)
	var vanishing []removedagents.Agent
	// A damaged database mustn't stop the restore, so an error only shortens the list.
	_, _ = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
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
