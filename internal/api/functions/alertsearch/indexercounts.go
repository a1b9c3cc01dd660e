package alertsearch

import (
	"context"
	"slices"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
)

// maxLevels is above the number of levels that rules can have.
const maxLevels = 100

// histogram counts by the intervals of an axis. axis.index takes the keys of its buckets.
func histogram(a axis) object {
	return object{"field": timeField, "interval": a.Step, "offset": (a.Start%a.Step + a.Step) % a.Step, "min_doc_count": 1}
}

func (s *indexerSearch) addCounts(ctx context.Context, r *reply) error {
	if !s.readsAll() {
		return nil
	}
	aggs := object{"levels": object{"terms": object{"field": alertquery.RuleLevel, "missing": 0, "size": maxLevels}}}
	if s.Chart.Count > 0 {
		level := allOf()
		if s.Level > 0 {
			level = fromLevel(s.Level)
		}
		bars := object{"histogram": histogram(s.Chart), "aggs": object{"high": object{"filter": fromLevel(High)}}}
		aggs["chart"] = object{"filter": level, "aggs": object{"bars": bars}}
		r.Bars = make([]Bar, s.Chart.Count)
	}
	found, err := s.aggregate(ctx, &s.problems, s.match, aggs)
	for _, b := range found.buckets("levels") {
		level := int(b.number("key"))
		r.AnyLevel.count(level, b.count())
		if level >= s.Level {
			r.Counts.count(level, b.count())
		}
	}
	if len(r.Bars) > 0 {
		for _, b := range found.at("chart").buckets("bars") {
			bar := &r.Bars[s.Chart.index(b.number("key"))]
			bar.All += b.count()
			bar.High += b.at("high").count()
		}
	}
	return err
}

// valuesScript returns the different values of several fields as text.
const valuesScript = `Set all = new HashSet();
for (String field : params.fields) {
  if (doc.containsKey(field)) for (def value : doc[field]) all.add(value.toString());
}
return all;`

// firstValueScript returns the value of the first of several fields that a document has.
const firstValueScript = `for (String field : params.fields) {
  if (doc.containsKey(field) && doc[field].size() > 0) return doc[field].value;
}
return null;`

// valuesOf returns the aggregation that counts the values of a name in Query.Top, and the clause
// for the documents without one. It returns nil if the indexer can't count them.
func (s *indexerSearch) valuesOf(name string, options object) (values, missing object) {
	if name == alertquery.User {
		script, present := s.accountValues()
		options["script"] = script
		return s.withoutClosed(name, object{"terms": options}, not(present))
	}
	paths, _ := topPaths(name) // the request is valid
	var present []object
	for _, path := range paths {
		for kind := range s.types[path] {
			if !slices.Contains([]string{"keyword", "long", "integer", "short", "byte", "double", "float", "boolean", "ip"}, kind) || s.types.isNested(path) {
				return nil, nil
			}
		}
		present = append(present, exists(path))
	}
	values = object{"terms": options}
	missing = not(anyOf(present...))
	switch field := paths[0]; {
	case field == nodeField:
		options["field"] = nodeName
		options["missing"] = s.Store.cfg.Node
		missing = anyOf()
	case field == alertquery.AgentID:
		options["field"] = field
		options["missing"] = agent.Manager.String()
		missing = anyOf()
		values["aggs"] = object{"label": object{"terms": object{"field": alertquery.AgentName, "size": 1}}}
	case field == alertquery.RuleID:
		options["field"] = field
		values["aggs"] = s.captionAggs()
	case field == alertquery.AgentName && len(s.types[alertquery.AgentDevice]) > 0:
		options["script"] = object{"source": firstValueScript, "params": object{"fields": nameFields}}
		missing = not(anyOf(exists(field), exists(alertquery.AgentlessHost)))
	case len(paths) == 1 && s.types.isKeyword(field):
		options["field"] = field
	default:
		options["script"] = object{"source": valuesScript, "params": object{"fields": paths}}
	}
	return s.withoutClosed(name, values, missing)
}

// withoutClosed makes the results of valuesOf count a closed field as missing.
func (s *indexerSearch) withoutClosed(name string, values, missing object) (_, _ object) {
	open := allOf()
	if closed := s.guards.closedFor(name); closed != nil {
		open = not(closed)
		missing = anyOf(missing, closed)
	}
	return object{"filter": open, "aggs": object{"values": values}}, missing
}

func (s *indexerSearch) valueOf(bucket tree) nodeValue {
	text := appendValue(nil, []byte(bucket.text("key")))
	v := nodeValue{Value: Value{Value: string(text), Count: bucket.count()}}
	for _, label := range bucket.buckets("label") {
		v.Label = logging.Shorten(label.text("key"), maxDescription)
	}
	s.labelRule(&v, bucket)
	return v
}

func (s *indexerSearch) addTops(ctx context.Context, r *reply) error {
	spare := 2*s.Values + 100 // as in topCounter.report
	for i, name := range s.Top {
		top := &r.Top[i]
		values, missing := s.valuesOf(name, object{"size": spare + 1})
		if values == nil {
			s.report("The indexer can’t count the values of %.200s, because of the field’s type.", name)
			top.Lost = r.Counts.Total()
			continue
		}
		found, err := s.aggregate(ctx, &s.problems, s.matches(), object{"open": values, "missing": object{"filter": missing}})
		if err != nil {
			return err
		}
		top.Missing = found.at("missing").count()
		top.Lost = int(found.at("open").at("values").number("doc_count_error_upper_bound"))
		for _, b := range found.at("open").buckets("values") {
			if len(top.Values) == spare {
				top.Below = b.count()
				break
			}
			top.Values = append(top.Values, s.valueOf(b))
		}
	}
	return nil
}

// addValues adds the counts of the wanted values that top doesn't list.
func (s *indexerSearch) addValues(ctx context.Context, name string, top *nodeTop, wanted []string) error {
	asked := map[string]bool{}
	for _, value := range wanted {
		asked[value] = len(value) <= MaxText // a shortened value stays in doubt
	}
	for _, v := range top.Values {
		delete(asked, v.Value.Value)
	}
	wanted = slices.DeleteFunc(slices.Clone(wanted), func(value string) bool { return !asked[value] })
	if top.Below == 0 || len(wanted) == 0 {
		return nil
	}
	values, _ := s.valuesOf(name, object{"size": len(wanted), "include": wanted})
	found, err := s.aggregate(ctx, &s.problems, s.matches(), object{"open": values})
	for _, b := range found.at("open").buckets("values") {
		top.Values = append(top.Values, s.valueOf(b))
		asked[b.text("key")] = false
	}
	for _, value := range wanted {
		if asked[value] {
			top.Values = append(top.Values, nodeValue{Value: Value{Value: value}})
		}
	}
	return err
}
