package indexertest

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"sort"
	"strings"
)

// states answers the requests with which nodes maintain the indices wazuh-states-*.
func (m *Mock) states(r *http.Request, body []byte) (status int, answer any) {
	index, action, _ := strings.Cut(r.URL.Path[1:], "/")
	switch {
	case r.Method == http.MethodPut:
		m.stored[r.URL.Path] = body
	case m.stored["/"+index] == nil:
		return noSuchIndex(index)
	case action == "":
		return http.StatusOK, object{index: m.stored[r.URL.Path]}
	case action == "_search":
		return m.searchStates(index, body)
	}
	return http.StatusOK, object{"acknowledged": true}
}

// searchStates returns a page of one agent's documents, and the ids of all agents.
func (m *Mock) searchStates(index string, body []byte) (status int, answer any) {
	var search struct {
		Query struct{ Term map[string]string }
		Size  int
		After [1]string `json:"search_after"`
	}
	if err := json.Unmarshal(body, &search); err != nil {
		return badRequest(err.Error())
	}
	var ids []string
	buckets := map[string]object{}
	for key := range m.documents {
		if key[0] != index {
			continue
		}
		agent, _, _ := strings.Cut(key[1], "_")
		buckets[agent] = object{"key": object{"id": agent}}
		if agent == search.Query.Term["agent.id"] && key[1] > search.After[0] {
			ids = append(ids, key[1])
		}
	}
	sort.Strings(ids)
	hits := make([]object, min(len(ids), search.Size))
	for i := range hits {
		hits[i] = object{"_id": ids[i], "_source": m.documents[[2]string{index, ids[i]}], "sort": ids[i : i+1]}
	}
	return http.StatusOK, object{
		"hits":         object{"hits": hits},
		"aggregations": object{"agents": object{"buckets": slices.Collect(maps.Values(buckets))}},
	}
}
