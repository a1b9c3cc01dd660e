package alertsearch

import (
	"context"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
)

// The indexer can't match a part of a value. So for a user who may read only some agents, a field
// counts as absent in the documents in which it may hold data of a hidden agent.

// The fields in which fallback documents have their data, or the whole alert, as text.
const (
	dataAsText  = "testudo.data"
	alertAsText = "message"
)

// guardClauses is the number of clauses that the guards add to a word without a field.
const guardClauses = 16

// originsScript accepts a document if params.visible has all of its origins.
const originsScript = `if (!doc.containsKey(params.field)) return false;
for (def id : doc[params.field]) {
  if (!params.visible.containsKey(id)) return false;
}
return true;`

// guard hides some fields of some documents from a search. Such fields are called closed.
type guard struct {
	covers func(field string) bool
	closed object // selects the documents
}

// guards is empty if the user may read all agents. The first guard that covers a field applies.
type guards []guard

// of returns the index of a field's guard, or -1.
func (all guards) of(field string) int {
	return slices.IndexFunc(all, func(g guard) bool { return g.covers(field) })
}

// anyField selects the documents in which one of the fields is open and meets its condition.
func (all guards) anyField(fields []string, condition func(field string) object) object {
	var clauses []object
	guarded := make([][]object, len(all))
	for _, field := range fields {
		if i := all.of(field); i >= 0 {
			guarded[i] = append(guarded[i], condition(field))
		} else {
			clauses = append(clauses, condition(field))
		}
	}
	for i, conditions := range guarded {
		if conditions != nil {
			clauses = append(clauses, allOf(anyOf(conditions...), not(all[i].closed)))
		}
	}
	return anyOf(clauses...)
}

// closedFor selects the documents whose values don't count for a name in Query.Top. It returns nil
// if all count.
func (all guards) closedFor(name string) object {
	paths, _ := topPaths(name) // the request is valid
	if i := all.of(paths[0]); i >= 0 {
		return all[i].closed
	}
	return nil
}

// setGuards sets s.guards for the user's documents in scope, and notes if they close any.
func (s *indexerSearch) setGuards(ctx context.Context, scope object) error {
	cleared, err := s.ofVisibleOrigins(ctx, scope)
	if err != nil {
		return err
	}
	echoes := anyOf(exists(echoAgent), s.echoesInLog())
	reducedSigma := allOf(exists(dataAsText), exists("rule.sigma.title"))
	quoting := anyOf(exists(earlierField), exists(originsField), exists(measureField), exists(alertAsText), reducedSigma)
	closed := anyOf(echoes, allOf(quoting, not(cleared)))
	hasQuotes := func(field string) bool {
		return isCorrelated(field) || field == dataAsText || strings.HasPrefix(field, alertAsText)
	}
	s.guards = guards{{hasQuotes, closed}, {isEchoed, echoes}}
	found, err := s.aggregate(ctx, &s.problems, scope, object{"closed": object{"filter": closed}})
	if found.at("closed").count() > 0 {
		s.notes.report("Some alerts in the indexer may quote agents that you may not read. " +
			"The fields with such quotes aren’t searched or counted.")
	}
	return err
}

// echoesInLog selects the documents whose log may be an echo.
func (s *indexerSearch) echoesInLog() object {
	if s.types.is(logField, "keyword") {
		return matching(logField, ".*"+echoWord+".*")
	}
	return object{"match_phrase": object{logField: echoWord}}
}

// ofVisibleOrigins selects the documents that name their origins, if the user may read them all.
func (s *indexerSearch) ofVisibleOrigins(ctx context.Context, scope object) (object, error) {
	if !s.types.isKeyword(originsField) {
		return anyOf(), nil
	}
	visible := map[string]bool{}
	match := allOf(scope, exists(originsField))
	_, err := s.eachBucket(ctx, match, []string{originsField}, object{}, bucketsPerPage, maxAgents, func(b tree) {
		if origin := b.at("key").text(originsField); !s.visible.hides(origin) {
			visible[origin] = true
		}
	})
	script := object{"source": originsScript, "params": object{"field": originsField, "visible": visible}}
	return allOf(exists(originsField), object{"script": object{"script": script}}), err
}

// readsQuotes reports whether a valid query tests or counts a field that can hold data of other agents.
func (q *Query) readsQuotes() bool {
	var fields []string
	for _, name := range q.Top {
		paths, _ := topPaths(name)
		fields = append(fields, paths...)
	}
	query, _ := alertquery.Parse(q.Text)
	query.Conditions(func(e *alertquery.Expr) {
		if e.Op != alertquery.InGroup && e.Op != alertquery.OnNode {
			fields = append(fields, e.Field)
		}
	})
	mayQuote := func(field string) bool {
		return field == "" || field == alertquery.User || isCorrelated(field) || isEchoed(field)
	}
	return slices.ContainsFunc(fields, mayQuote)
}
