package alertsearch

import (
	"context"
	"net/http"
	"time"
)

// Fields of the indexer's documents.
const (
	timeField = "timestamp"
	nodeName  = "cluster.node"
)

// maxIndexedNodes bounds the present and former nodes whose alerts are found in the indexer. It is
// well below the 65,535 buckets that OpenSearch allows in an answer.
const maxIndexedNodes = 30_000

// nodeRanges holds the time range of each node's documents in the indexer, for all queries and users.
type nodeRanges struct {
	nodes   map[string]timeRange
	reduced timeRange // the fallback documents, whose fields are incomplete
	problems
}

// timeRange spans a set of documents. It is zero if the set is empty.
type timeRange struct{ first, last time.Time }

var rangeAggs = object{"first": object{"min": object{"field": timeField}}, "last": object{"max": object{"field": timeField}}}

func timeRangeOf(bucket tree) timeRange {
	if bucket.count() == 0 {
		return timeRange{}
	}
	return timeRange{time.UnixMilli(bucket.at("first").number("value")).UTC(), time.UnixMilli(bucket.at("last").number("value")).UTC()}
}

// timeRanges sends the same request each time, so the indexer answers from its cache for every index
// that hasn't changed.
func (in *indices) timeRanges(ctx context.Context) (*nodeRanges, error) {
	return in.rangeCache.get(ctx, "", func(ctx context.Context) (*nodeRanges, error) {
		c := &nodeRanges{nodes: map[string]timeRange{}}
		found, err := in.aggregate(ctx, &c.problems, allOf(), object{
			"nodes":   object{"terms": object{"field": nodeName, "missing": in.Store.cfg.Node, "size": maxIndexedNodes}, "aggs": rangeAggs},
			"reduced": object{"filter": anyOf(exists("testudo.error"), exists("message")), "aggs": rangeAggs},
		})
		for _, b := range found.buckets("nodes") {
			c.nodes[b.text("key")] = timeRangeOf(b)
		}
		if found.at("nodes").number("sum_other_doc_count") > 0 {
			c.report("The indexer has alerts of more than %d nodes; those with the fewest aren’t searched.", maxIndexedNodes)
		}
		c.reduced = timeRangeOf(found.at("reduced"))
		return c, err
	})
}

// fieldTypes holds the types of each field. If the indices differ, each type lists its indices.
type fieldTypes map[string]map[string]struct{ Indices []string }

func (in *indices) fields(ctx context.Context) (fieldTypes, error) {
	return in.mappings.get(ctx, "", func(ctx context.Context) (fieldTypes, error) {
		var answer struct{ Fields fieldTypes }
		err := in.client.Do(ctx, http.MethodGet, in.path("_field_caps?fields=*"), nil, &answer)
		return answer.Fields, err
	})
}

// is reports whether any index gives a field this type.
func (f fieldTypes) is(field, kind string) bool {
	_, ok := f[field][kind]
	return ok
}

// isKeyword reports whether a field has the type keyword in all indices that have it.
func (f fieldTypes) isKeyword(field string) bool { return len(f[field]) == 1 && f.is(field, "keyword") }

// isNested reports whether a field lies in an object of the type nested, which hides it from
// plain queries.
func (f fieldTypes) isNested(field string) bool {
	for i, c := range field + "." {
		if c == '.' && f.is(field[:i], "nested") {
			return true
		}
	}
	return false
}
