package inventoryindex

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/opensearch"
)

const (
	pageSize  = 500 // documents in an answer
	bulkBytes = 1 << 20
)

var errMapping = errors.New("its mapping doesn't have agent.id as a keyword")

// index sends the requests for one index.
type index struct {
	*kind
	name    string
	client  *opensearch.Client
	uuid    string   // changes when the index is created again
	mapping property // as the indexer has it
}

// property is an object or a field of a mapping.
type property struct {
	Type       string
	Properties map[string]property
}

func (p property) at(path string) property {
	for name := range strings.SplitSeq(path, ".") {
		p = p.Properties[name]
	}
	return p
}

// accepts reports whether the index has a field. Writing any other would change the mapping,
// or get the document refused.
func (x *index) accepts(path string) bool { return x.mapping.at(path).Type != "" }

func (x *index) do(ctx context.Context, method, path string, body, answer any) error {
	return x.client.Do(ctx, method, "/"+url.PathEscape(x.name)+path, body, answer)
}

// inspect reads the index's mapping, and creates the index if it is missing. isNew is true
// if the index or its fields have changed since the last call.
func (x *index) inspect(ctx context.Context) (isNew bool, err error) {
	var found map[string]struct {
		Mappings property
		Settings struct{ Index struct{ UUID string } }
	}
	if err = x.do(ctx, http.MethodGet, "", nil, &found); opensearch.StatusOf(err) == http.StatusNotFound {
		// If the index is deleted just before a write, the indexer creates it by itself. The
		// template gives it the right mapping then. It yields to Wazuh's templates, and the
		// user may lack the permission for it.
		template := map[string]any{"index_patterns": []string{x.name}, "priority": 0, "template": x.kind.mapping()}
		_ = x.client.Do(ctx, http.MethodPut, "/_index_template/testudo-"+url.PathEscape(x.name), template, nil)
		err = x.do(ctx, http.MethodPut, "", x.kind.mapping(), nil)
		if e, ok := errors.AsType[*opensearch.Error](err); err == nil || ok && e.Type == "resource_already_exists_exception" {
			err = x.do(ctx, http.MethodGet, "", nil, &found)
		}
	}
	if err != nil {
		return false, err
	}
	for _, now := range found { // an alias answers under the name of its index
		if len(found) == 1 && now.Mappings.at("agent.id").Type == "keyword" {
			isNew = now.Settings.Index.UUID != x.uuid ||
				slices.ContainsFunc(x.fields, func(f field) bool { return now.Mappings.at(f.path).Type != x.mapping.at(f.path).Type })
			x.uuid, x.mapping = now.Settings.Index.UUID, now.Mappings
			return isNew, nil
		}
	}
	return false, errMapping
}

// refresh makes all earlier writes visible to searches.
func (x *index) refresh(ctx context.Context) error {
	var answer struct {
		Shards struct{ Failed int } `json:"_shards"`
	}
	err := x.do(ctx, http.MethodPost, "/_refresh", nil, &answer)
	if err == nil && answer.Shards.Failed > 0 {
		return fmt.Errorf("%d shards can't be refreshed", answer.Shards.Failed)
	}
	return err
}

const searchPath = "/_search?allow_partial_search_results=false"

// each calls f with the documents of an agent. Their source has the bytes that were written.
func (x *index) each(ctx context.Context, agentID string, f func(id string, source []byte)) error {
	// Sorting by _id would load all ids of the index into the indexer's heap.
	query := map[string]any{
		"query": map[string]any{"term": map[string]any{"agent.id": agentID}},
		"sort":  []string{"_seq_no", "_doc"}, "size": pageSize, "track_total_hits": false,
	}
	for {
		var answer struct {
			Hits struct {
				Hits []struct {
					ID     string          `json:"_id"`
					Source json.RawMessage `json:"_source"`
					Sort   json.RawMessage
				}
			}
		}
		if err := x.do(ctx, http.MethodPost, searchPath, query, &answer); err != nil {
			return err
		}
		for _, hit := range answer.Hits.Hits {
			f(hit.ID, hit.Source)
			query["search_after"] = hit.Sort
		}
		if len(answer.Hits.Hits) < pageSize {
			return nil
		}
	}
}

// agents returns the ids of all agents that have documents.
func (x *index) agents(ctx context.Context) (ids []string, err error) {
	const size = 10 * pageSize
	page := map[string]any{"size": size, "sources": json.RawMessage(`[{"id":{"terms":{"field":"agent.id"}}}]`)}
	query := map[string]any{"size": 0, "track_total_hits": false, "aggs": map[string]any{"agents": map[string]any{"composite": page}}}
	for {
		var answer struct {
			Aggregations struct {
				Agents struct {
					Buckets []struct{ Key map[string]string }
				}
			}
		}
		if err := x.do(ctx, http.MethodPost, searchPath, query, &answer); err != nil {
			return nil, err
		}
		for _, bucket := range answer.Aggregations.Agents.Buckets {
			ids, page["after"] = append(ids, bucket.Key["id"]), bucket.Key
		}
		if len(answer.Aggregations.Agents.Buckets) < size {
			return ids, nil
		}
	}
}

// write indexes the documents, and deletes those without a source. It calls done for each
// document that needs no retry, with nil or the reason why the indexer refuses it.
func (x *index) write(ctx context.Context, documents []document, done func(document, *opensearch.Error)) error {
	for len(documents) > 0 {
		var body []byte
		n := 0
		for ; n < len(documents) && len(body) < bulkBytes; n++ {
			d, action := documents[n], `{"index":{"_index":`
			if d.source == nil {
				action = `{"delete":{"_index":`
			}
			body = append(body, action...)
			body = jsontext.AppendUTF8(body, x.name)
			body = append(body, `,"_id":`...)
			body = jsontext.AppendUTF8(body, d.id)
			body = append(body, "}}\n"...)
			if d.source != nil {
				body = append(body, d.source...)
				body = append(body, '\n')
			}
		}
		items, err := x.client.Bulk(ctx, body, n)
		for i, item := range items {
			if item.Err == nil || item.Err.IsAboutDocument() {
				done(documents[i], item.Err)
			} else {
				err = item.Err
			}
		}
		if err != nil {
			return err
		}
		documents = documents[n:]
	}
	return nil
}
