package alertsearch

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// This file selects the indexer's documents by their agents. A query names only the agents that have
// documents in its period, however many have ever existed.

// maxFormerHolders keeps a query below the indexer's limit of 1,024 clauses.
const maxFormerHolders = 100

// indexedAgent is an id and a name that some documents have.
type indexedAgent struct {
	id         agent.ID
	text, name string // text is the id as the documents spell it
}

// listAgents returns the agents that have documents. Agents with the same id are adjacent.
func (s *indexerSearch) listAgents(ctx context.Context, scope object) (agents []indexedAgent, err error) {
	fields := []string{alertquery.AgentID, alertquery.AgentName}
	isCut, err := s.eachBucket(ctx, scope, fields, object{}, bucketsPerPage, maxAgents, func(b tree) {
		text := cmp.Or(b.at("key").text(alertquery.AgentID), agent.Manager.String())
		if id, err := agent.ParseID(text); err == nil {
			agents = append(agents, indexedAgent{id, text, b.at("key").text(alertquery.AgentName)})
		}
	})
	if isCut {
		return nil, sentence(fmt.Sprintf("The indexer has alerts of more than %d agents in this period. Choose a shorter one.", maxAgents))
	}
	return agents, err
}

// idsOf returns the agents' ids that pass a test.
func idsOf(agents []indexedAgent, passes func(agent.ID) bool) (ids []string) {
	for _, a := range agents {
		if passes(a.id) {
			ids = append(ids, a.text)
		}
	}
	return slices.Compact(ids)
}

// ofAgents returns a clause for the documents of the agents that pass. It excludes other holders of their ids.
func (s *indexerSearch) ofAgents(agents []indexedAgent, passes clearance) object {
	var ids []string
	refused := map[string][]string{} // names by id
	for _, a := range agents {
		if passes(a.id, agent.HashName(a.name)) {
			ids = append(ids, a.text)
		} else {
			refused[a.text] = append(refused[a.text], a.name)
		}
	}
	ids = slices.Compact(ids)

	var clauses []object
	var surplus []string
	for _, id := range ids {
		switch names := refused[id]; {
		case len(names) == 0:
		case len(clauses) < maxFormerHolders:
			clauses = append(clauses, allOf(term(alertquery.AgentID, id), oneOf(alertquery.AgentName, names, "")))
		default:
			surplus = append(surplus, id)
		}
	}
	if len(surplus) > 0 {
		s.report("The indexer’s alerts of %d agents are left out, because other agents had their ids in this period. "+
			"Choose a shorter one.", len(surplus))
		clauses = append(clauses, oneOf(alertquery.AgentID, surplus, ""))
	}
	selected := oneOf(alertquery.AgentID, ids, agent.Manager.String())
	if len(clauses) == 0 {
		return selected
	}
	return allOf(selected, not(anyOf(clauses...)))
}
