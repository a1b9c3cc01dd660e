package alertsearch

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
)

// This file applies the states of the inbox to the indexer's documents. They don't have their places
// in the nodes' files, so only their nodes and times count.

const (
	maxIndexerSpans   = 100_000
	maxIndexerQueries = 10 // different ones with which alerts were closed
)

// spanScript returns the verdict of the first span that has a document. Clauses can't do that, because
// a request may have only 1,024.
const spanScript = `
def valueOf(def doc, def field, def none) { return doc.containsKey(field) && doc[field].size() > 0 ? doc[field].value : none; }
def id = valueOf(doc, 'agent.id', '000');
def host = '';
for (def field : params.names) { if (id == '000' && host == '') { host = valueOf(doc, field, ''); } }
def spans = params.groups[valueOf(doc, 'rule.id', '0') + '/' + id + '/' + host];
if (spans == null) { return false; }
def node = valueOf(doc, 'cluster.node', params.node);
def level = valueOf(doc, 'rule.level', 0);
long time = doc['timestamp'].value.toInstant().toEpochMilli();
for (def s : spans) {
  if ((s.node == '' || s.node == node) && s.first <= time && time <= s.last && s.lowest <= level && level <= s.highest) { return s.verdict; }
}
return false;`

type scriptSpan struct {
	Node    string `json:"node"` // empty for any
	First   int64  `json:"first"`
	Last    int64  `json:"last"`
	Lowest  int    `json:"lowest"`
	Highest int    `json:"highest"`
	Verdict bool   `json:"verdict"`
}

// scriptGroups holds the spans of each group, the latest change first.
type scriptGroups map[string][]scriptSpan

func scriptKey(key inbox.Key) string { return fmt.Sprintf("%d/%s/%s", key.Rule, key.Agent, key.Host) }

func (s *indexerSearch) inSpans(groups scriptGroups) object {
	params := object{"groups": groups, "names": nameFields, "node": s.Store.cfg.Node}
	return object{"script": object{"script": object{"source": spanScript, "params": params}}}
}

// selectState narrows s.match to the request's state, and sets s.closed.
func (s *indexerSearch) selectState(f *filter, t translator) error {
	if s.State == "" {
		return nil
	}
	if f.groupStates == nil {
		return sentence("The indexer can’t be searched, because this node can’t get the inbox from the master.")
	}
	s.closed = s.closedDocuments(f, t)
	inState := not(s.closed)
	switch s.State {
	case inbox.All:
		return nil
	case inbox.Closed:
		inState = s.closed
	case inbox.Taken:
		inState = allOf(inState, s.inSpans(takenGroups(f.groupStates)))
	default:
	}
	if s.Level > 0 { // see Result.AnyLevel
		inState = anyOf(not(fromLevel(s.Level)), inState)
	}
	s.match = allOf(s.match, inState)
	return nil
}

func takenGroups(groupStates *inbox.GroupStates) scriptGroups {
	taken := scriptGroups{}
	groupStates.Each(func(key inbox.Key, g *inbox.Group) {
		if g.IsTaken() {
			taken[scriptKey(key)] = []scriptSpan{{Last: math.MaxInt64, Highest: math.MaxInt32, Verdict: true}}
		}
	})
	return taken
}

// closings holds the spans that were closed with one query, and those that were reopened since.
type closings struct {
	example *inbox.Selection
	groups  scriptGroups
}

func (s *indexerSearch) closedDocuments(f *filter, t translator) object {
	byQuery, isCut := closingsIn(f)
	var clauses []object
	for _, key := range sorted.Keys(byQuery) { // those without a query come first
		c := byQuery[key]
		matching, ok := translateSelection(t, c.example)
		if !ok || len(clauses) == maxIndexerQueries {
			isCut = true
			continue
		}
		clauses = append(clauses, allOf(matching, s.inSpans(c.groups)))
	}
	if isCut {
		s.report("The indexer can’t recognise all closed alerts of this period, so some count as open. Choose a shorter one.")
	}
	if len(clauses) > 0 {
		s.notes.report("In the indexer, a late alert counts as closed if its time lies between those of closed ones.")
	}
	return anyOf(clauses...)
}

// closingsIn returns the closings of a filter's period and agents, and whether there are too many.
func closingsIn(f *filter) (byQuery map[string]closings, isCut bool) {
	byQuery = map[string]closings{}
	first, last := f.period()
	room := maxIndexerSpans
	visible := f.visibleIDs()
	f.groupStates.Each(func(key inbox.Key, g *inbox.Group) {
		if visible != nil && !visible(key.Agent) {
			return
		}
		var reopened []scriptSpan
		for m := range g.Since(first) {
			spans := scriptSpans(m, first, last)
			if !m.Closes || len(spans) == 0 {
				reopened = append(reopened, spans...)
				continue
			}
			room -= len(reopened) + len(spans)
			if room < 0 {
				return
			}
			query := fmt.Sprint(m.Query, "\x00", m.Groups)
			if byQuery[query].example == nil {
				byQuery[query] = closings{m.Selection, scriptGroups{}}
			}
			groups := byQuery[query].groups
			name := scriptKey(key)
			groups[name] = append(groups[name], reopened...)
			groups[name] = append(groups[name], spans...)
		}
	})
	return byQuery, room < 0
}

func scriptSpans(m inbox.StateChange, first, last int64) (spans []scriptSpan) {
	for _, s := range m.Spans {
		if s.First <= last && first <= s.Last {
			spans = append(spans, scriptSpan{
				Node: s.Node, First: s.First, Last: s.Last,
				Lowest: m.Lowest, Highest: m.Highest, Verdict: m.Closes,
			})
		}
	}
	return spans
}

// translateSelection returns the clause for a selection's query, and false if it could match further alerts.
func translateSelection(t translator, c *inbox.Selection) (object, bool) {
	query := parseSelectionQuery(c.Query)
	t.notes = new(problems) // they could quote another user's query
	t.wordFields = nil
	t.isSecondary = true
	t.members = map[string]clearance{}
	query.Conditions(func(e *alertquery.Expr) {
		if e.Op == alertquery.InGroup {
			t.members[e.Parts[0]] = func(agent.ID, agent.NameHash) bool { return slices.Contains(c.Groups, e.Parts[0]) }
		}
	})
	clause, err := t.translate(query)
	return clause, err == nil && (len(t.notes.all()) == 0 || !hasNegation(query))
}

// seenAggs returns the aggregations from which seenIn reads a group's spans.
func (s *indexerSearch) seenAggs() object {
	if s.closed == nil {
		return nil
	}
	byNode := object{"field": nodeName, "missing": s.Store.cfg.Node, "size": maxIndexedNodes}
	return object{
		"nodes":  object{"terms": byNode, "aggs": rangeAggs},
		"lowest": object{"min": object{"field": alertquery.RuleLevel}},
		"closed": object{"filter": s.closed},
	}
}

// seenIn returns a group's spans, without the documents that have arrived since the group was counted.
func seenIn(bucket tree, g *Group) Seen {
	seen := Seen{Lowest: int(bucket.at("lowest").number("value")), Closed: min(bucket.at("closed").count(), g.Count)}
	for _, node := range bucket.buckets("nodes") {
		held := timeRangeOf(node)
		last := min(held.last.UnixMilli(), g.Last.UnixMilli())
		span := inbox.Span{Node: node.text("key"), To: inbox.LastFile, First: held.first.UnixMilli(), Last: last}
		seen.Spans = append(seen.Spans, span)
	}
	slices.SortFunc(seen.Spans, func(a, b inbox.Span) int { return cmp.Compare(a.Node, b.Node) })
	return seen
}
