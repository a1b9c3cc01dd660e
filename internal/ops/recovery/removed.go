package recovery

import (
	"context"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/ops/backup"
)

// groupsUnknown warns of a damaged or lost database, which mustn't stop a restore.
const groupsUnknown = "The present " + layout.GlobalDB + " can't be read, so the agents that this restore removes may lose " +
	"their groups. Only users who may see all agents then see their alerts."

// withVanishingAgents returns the records of removedagents.State, plus a record for each agent of the home that
// the backup lacks. The restore removes these agents, but keeps their alerts.
func withVanishingAgents(ctx context.Context, records ledger.Records, dir string, b *backup.Contents) (_ ledger.Records, warnings []string) {
	restored := agentsIn(b.Keys)
	vanishing, err := listAgentsExcept(ctx, dir, restored)
	if err != nil && hasKeysExcept(dir, restored) {
		warnings = []string{groupsUnknown}
	}
	table := removedagents.InMemory(records)
	table.Add(ctx, vanishing, b.Kind == backup.Master)
	return table.Records(), warnings
}

// listAgentsExcept returns the agents of a home's database that aren't in restored. With an error, it
// returns those that it has read so far.
func listAgentsExcept(ctx context.Context, dir string, restored map[string]bool) (vanishing []removedagents.Agent, _ error) {
	reader, err := agentreader.Open(ctx, dir)
	if err != nil {
		return nil, err
	}
	defer reader.Close()

	_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
		id, err := agent.ParseID(a.ID)
		if err == nil && id != agent.Manager && !restored[a.ID+" "+a.Name] {
			vanishing = append(vanishing, removedagents.Agent{ID: id, Name: agent.HashName(a.Name), Groups: strings.Join(a.Groups, ",")})
		}
		return nil
	})
	return vanishing, err
}

// hasKeysExcept reports whether a home has the key of an agent that isn't in restored.
func hasKeysExcept(dir string, restored map[string]bool) bool {
	keys, _ := os.ReadFile(filepath.Join(dir, layout.Keys)) // an empty directory has none
	for present := range agentsIn(keys) {
		if !restored[present] {
			return true
		}
	}
	return false
}
