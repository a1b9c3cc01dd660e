package alertsearch

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sorted"
)

const (
	maxTerms = 65_536 // in one clause; index.max_terms_count

	// A word without a field becomes a clause for each field. maxWordFields bounds their cost, and
	// wordClauses leaves room below indices.query.bool.max_clause_count, which is 1,024.
	maxWordFields = 256
	wordClauses   = 600
)

// object is a part of a request in OpenSearch's query language.
type object = map[string]any

func allOf(clauses ...object) object {
	if len(clauses) == 0 {
		return object{"match_all": object{}}
	}
	return object{"bool": object{"filter": clauses}}
}

func anyOf(clauses ...object) object {
	if len(clauses) == 0 {
		return object{"match_none": object{}}
	}
	return object{"bool": object{"should": clauses, "minimum_should_match": 1}}
}

func not(clause object) object            { return object{"bool": object{"must_not": clause}} }
func exists(field string) object          { return object{"exists": object{"field": field}} }
func term(field string, value any) object { return object{"term": object{field: value}} }

// oneOf selects the documents whose field has one of the values. A document without the field
// counts as having the value absent.
func oneOf(field string, values []string, absent string) object {
	var clauses []object
	for chunk := range slices.Chunk(values, maxTerms) {
		clauses = append(clauses, object{"terms": object{field: chunk}})
	}
	if slices.Contains(values, absent) {
		clauses = append(clauses, not(exists(field)))
	}
	return anyOf(clauses...)
}

// translator turns a query into OpenSearch's language. Users' text ends up only in values.
type translator struct {
	fields  fieldTypes
	node    string                                    // the node to which documents without cluster.node belong
	agents  func(passes clearance) object             // selects the documents of these agents
	ids     func(passes func(agent.ID) bool) []string // lists the ids that have documents
	members map[string]clearance                      // of the groups that the query names
	notes   *problems                                 // where the indexer's answer can differ
	guards  guards

	isSecondary bool // the query shares the limit of clauses with the user's own

	wordFields []string
	err        error // the first condition that the indexer can't answer
}

func (t *translator) translate(query *alertquery.Expr) (object, error) {
	words := 0
	query.Conditions(func(e *alertquery.Expr) {
		if e.Field == "" && e.Op != alertquery.InGroup && e.Op != alertquery.OnNode {
			words++
		}
	})
	if words > 0 {
		clauses := wordClauses / words
		if t.isSecondary {
			clauses = max(clauses/(2*maxIndexerQueries), 1)
		}
		if t.guards != nil {
			clauses = max(clauses-guardClauses, 1)
		}
		t.chooseWordFields(min(maxWordFields, clauses))
	}
	clause := t.expr(query)
	return clause, t.err
}

// chooseWordFields selects the fields in which a word without a field is looked for. The logs come
// first, then the fields of Windows events, which have no log.
func (t *translator) chooseWordFields(limit int) {
	for field, kinds := range t.fields {
		top, _, _ := strings.Cut(field, ".")
		_, err := alertquery.Paths(field) // refuses what the indexer has added
		isOwn := err == nil && alertquery.IsSearched(field) || field == dataAsText || top == alertAsText
		if isOwn && !t.fields.isNested(field) && (len(kinds) > 1 || !t.fields.is(field, "object")) {
			t.wordFields = append(t.wordFields, field)
		}
	}
	rank := func(field string) int {
		return slices.Index([]bool{
			alertquery.IsText(field), !strings.HasPrefix(field, "data.") && !strings.HasPrefix(field, "syscheck.") || field == "syscheck.path",
			strings.HasPrefix(field, "data.win."), strings.Count(field, ".") == 1, true,
		}, true)
	}
	slices.SortFunc(t.wordFields, func(a, b string) int { return cmp.Or(rank(a)-rank(b), strings.Compare(a, b)) })
	if len(t.wordFields) > limit {
		t.notes.report("In the indexer, a word without a field is looked for in the logs and in the main fields, %d of %d. Name a field to search any other.", limit, len(t.wordFields))
		t.wordFields = t.wordFields[:limit]
	}
}

func (t *translator) expr(e *alertquery.Expr) object {
	args := make([]object, len(e.Args))
	for i, arg := range e.Args {
		args[i] = t.expr(arg)
	}
	condition := func(field string) object { return t.condition(e, field) }
	switch {
	case e.Op == alertquery.And:
		return allOf(args...)
	case e.Op == alertquery.Or:
		return anyOf(args...)
	case e.Op == alertquery.Not:
		return not(args[0])
	case e.Op == alertquery.OnNode:
		return oneOf(nodeName, e.Parts, t.node)
	case e.Op == alertquery.InGroup:
		return t.agents(t.members[e.Parts[0]])
	case e.Op == alertquery.HasAccount:
		return t.account(e)
	case e.Field == alertquery.AgentID && len(e.Parts) == 1:
		return oneOf(e.Field, e.Parts, agent.Manager.String())
	case e.Field == alertquery.AgentID:
		passes := testOf(e)
		return oneOf(e.Field, t.ids(func(id agent.ID) bool { return passes(id.String()) }), agent.Manager.String())
	case e.Field == alertquery.AgentName: // a device without an agent goes by its own name
		ofAgent := allOf(not(exists(alertquery.AgentlessHost)), not(exists(alertquery.AgentDevice)), t.condition(e, e.Field))
		return anyOf(t.condition(e, alertquery.AgentlessHost), t.condition(e, alertquery.AgentDevice), ofAgent)
	case e.Field != "":
		return t.guards.anyField([]string{e.Field}, condition)
	case e.IsAnyValue():
		return allOf()
	}
	return t.guards.anyField(t.wordFields, condition)
}

// testOf returns the test that the nodes apply to the values of a condition's field.
func testOf(e *alertquery.Expr) func(value string) bool {
	test := &alertquery.NewMatcher(e).Tests[0]
	return func(value string) bool { return test.Passes([]byte(value)) }
}

// condition applies e to one field, in the way that suits the field's type in each index.
func (t *translator) condition(e *alertquery.Expr, field string) object {
	if t.fields.isNested(field) {
		return t.refuse(e, field, "nested")
	}
	if e.IsAnyValue() {
		return exists(field)
	}
	kinds := t.fields[field]
	if len(kinds) == 0 { // the field may be newer than the list
		return t.ofType(e, field, "keyword")
	}
	var clauses []object
	for _, kind := range sorted.Keys(kinds) {
		clause := t.ofType(e, field, kind)
		if len(kinds) > 1 {
			clause = allOf(object{"terms": object{"_index": kinds[kind].Indices}}, clause)
		}
		clauses = append(clauses, clause)
	}
	return anyOf(clauses...)
}

func (t *translator) ofType(e *alertquery.Expr, field, kind string) (clause object) {
	switch kind {
	case "object":
		clause = anyOf()
	case "keyword":
		clause = onKeyword(e, field)
	case "text":
		var isExact bool
		if clause, isExact = onText(e, field); !isExact {
			t.notes.report("The indexer splits logs into words and ignores their punctuation, so its matches can differ from a node’s.")
		}
	case "boolean":
		clause = among(e, field, []string{"false", "true"})
	case "long", "integer", "short", "byte", "double", "float":
		clause = onNumber(e, field)
	case "ip":
		clause = onAddress(e, field)
	}
	if clause == nil {
		return t.refuse(e, field, kind)
	}
	return clause
}

// refuse fails the translation, unless e is a word without a field that other fields can answer.
func (t *translator) refuse(e *alertquery.Expr, field, kind string) object {
	switch {
	case t.err != nil:
	case kind == "keyword":
		t.err = sentence("The indexer can’t search for a text this long, or for an IPv6 network whose prefix has a group of zeros or more than 112 bits.")
	case e.Field != "":
		t.err = sentence(fmt.Sprintf("The indexer can’t answer the condition on %.200s, because the field has the type %.32s there.", field, kind))
	}
	return anyOf()
}

// among selects the documents whose field has one of the listed values that satisfy e.
func among(e *alertquery.Expr, field string, values []string) object {
	passes := testOf(e)
	if values = slices.DeleteFunc(values, func(v string) bool { return !passes(v) }); len(values) == 0 {
		return anyOf()
	}
	return object{"terms": object{field: values}}
}

// equals is like term, but a value that doesn't fit the field's type matches nothing.
func equals(field, value string) object {
	return object{"match": object{field: object{"query": value, "lenient": true}}}
}

// numberScript compares a field's values as numbers, whatever their type. Java would also read "1f".
const numberScript = `if (!doc.containsKey(params.field)) return false;
for (def value : doc[params.field]) {
  String s = value.toString();
  if (s.isEmpty() || '-0123456789'.indexOf(s.substring(0, 1)) < 0 || '.0123456789'.indexOf(s.substring(s.length() - 1)) < 0) continue;
  try {
    double n = Double.parseDouble(s);
    if (n >= params.min && n <= params.max) return true;
  } catch (NumberFormatException e) {}
}
return false;`

// inRange uses a script, because a range would compare keywords as text, and round its limits
// for whole numbers.
func inRange(e *alertquery.Expr, field string) object {
	limit := func(n float64) jsonFloat { return jsonFloat(min(max(n, -math.MaxFloat64), math.MaxFloat64)) }
	params := object{"field": field, "min": limit(e.Min), "max": limit(e.Max)}
	return allOf(exists(field), object{"script": object{"script": object{"source": numberScript, "params": params}}})
}

// jsonFloat is written with an exponent, so that the indexer doesn't read it as a whole number.
type jsonFloat float64

func (n jsonFloat) MarshalJSON() ([]byte, error) {
	return strconv.AppendFloat(nil, float64(n), 'e', -1, 64), nil
}

// onNumber returns the clause for a numeric field, or nil if there is none.
func onNumber(e *alertquery.Expr, field string) object {
	switch text := strings.Join(e.Parts, ""); {
	case field == alertquery.RuleLevel:
		levels := make([]string, maxLevels)
		for i := range levels {
			levels[i] = strconv.Itoa(i)
		}
		return among(e, field, levels)
	case e.Op == alertquery.Range:
		return inRange(e, field)
	case e.Op == alertquery.Network || strings.Trim(text, "-.0123456789") != "":
		return anyOf()
	case len(e.Parts) > 1:
		return nil
	case len(text) > 1 && text[0] == '0' && text[1] != '.': // "007" isn't the text of 7
		return anyOf()
	}
	return equals(field, e.Parts[0])
}

// onAddress returns the clause for a field of the type ip, or nil if there is none.
func onAddress(e *alertquery.Expr, field string) object {
	switch {
	case e.Op == alertquery.Network:
		return term(field, e.Prefix.String())
	case e.Op == alertquery.Range || strings.Trim(strings.Join(e.Parts, ""), ".:0123456789abcdef") != "":
		return anyOf()
	case len(e.Parts) > 1:
		return nil
	}
	return equals(field, e.Parts[0])
}
