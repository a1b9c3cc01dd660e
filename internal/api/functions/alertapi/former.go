package alertapi

import (
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
)

// An id may have passed from one agent to another. Permissions and groups are those of its present
// holder, so they don't cover the alerts of a former one.

// maxFormerHolders keeps a query below the indexer's limit of 1,024 clauses.
const maxFormerHolders = 100

// isFormer reports whether an alert is from a former holder of its agent's id.
func (s *Store) isFormer(id agent.ID, name string) bool {
	return s.cfg.IsFormer != nil && s.cfg.IsFormer(id, name)
}

// isFromFormer is like Store.isFormer, for a row of the current block.
func (s *scanner) isFromFormer(row int) bool {
	source := s.block.Source(row)
	for source >= len(s.formers) {
		s.formers = append(s.formers, alertquery.Maybe)
	}
	if s.formers[source] == alertquery.Maybe {
		s.formers[source] = alertquery.Known(s.isFormer(s.block.Agent(source), string(s.block.Name(source))))
	}
	return s.formers[source] == alertquery.Yes
}

// withoutFormers returns a clause for the documents of some ids, except those of their former holders.
func (s *indexerSearch) withoutFormers(ids []string) object {
	selected := oneOf(alertquery.AgentID, ids, agent.Manager.String())
	var clauses []object
	var surplus []string
	for _, id := range ids {
		switch names := s.formers[id]; {
		case len(names) == 0:
		case len(clauses) < maxFormerHolders:
			clauses = append(clauses, allOf(term(alertquery.AgentID, id), oneOf(alertquery.AgentName, names, "")))
		default:
			surplus = append(surplus, id)
		}
	}
	if len(surplus) > 0 {
		s.report("The indexer’s alerts of %d agents are left out, because other agents had their ids in this period. Choose a shorter one.", len(surplus))
		clauses = append(clauses, oneOf(alertquery.AgentID, surplus, ""))
	}
	if len(clauses) == 0 {
		return selected
	}
	return allOf(selected, not(anyOf(clauses...)))
}

// noteHolder adds the agent of some documents to s.formers, unless it still has its id.
func (s *indexerSearch) noteHolder(idText, name string) {
	if id, err := agent.ParseID(idText); err == nil && s.Store.isFormer(id, name) {
		s.formers[idText] = append(s.formers[idText], name)
	}
}
