package indexertest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// client keeps no connection, so that it has none to a killed server.
var client = &http.Client{Timeout: 5 * time.Minute, Transport: &http.Transport{DisableKeepAlives: true}}

// A Document is an entry of an index.
type Document struct {
	Index  string          `json:"_index"`
	ID     string          `json:"_id"`
	Source json.RawMessage `json:"_source"`
}

// Do sends a request, and ends the test unless the status is 2xx. A body that is a string
// is sent as it is, and any other as JSON. The answer is decoded into answer. Both may be
// nil.
func (s *Server) Do(t testing.TB, method, path string, body, answer any) {
	t.Helper()
	status, text, err := s.request(method, path, body)
	check.Must(t, err)
	if status/100 != 2 {
		t.Fatalf("%s %s: status %d: %s", method, path, status, text)
	}
	if answer != nil {
		check.Must(t, json.Unmarshal(text, answer))
	}
}

func (s *Server) request(method, path string, body any) (status int, answer []byte, err error) {
	var text []byte
	if raw, ok := body.(string); ok {
		text = []byte(raw)
	} else if body != nil {
		if text, err = json.Marshal(body); err != nil {
			return 0, nil, err
		}
	}
	request, err := http.NewRequest(method, s.URL+path, bytes.NewReader(text))
	if err != nil {
		return 0, nil, err
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := client.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	answer, err = io.ReadAll(response.Body)
	return response.StatusCode, answer, err
}

// Count refreshes the indices that match a name or pattern, and counts their documents. A
// missing index has none.
func (s *Server) Count(t testing.TB, indices string) int {
	t.Helper()
	var answer struct{ Count int }
	check.Within(t, time.Minute, func() string { // the shards of a new index fail until they have started
		_, _, err := s.request(http.MethodPost, "/"+indices+"/_refresh?ignore_unavailable=true", nil)
		check.Must(t, err)
		status, text, err := s.request(http.MethodGet, "/"+indices+"/_count?ignore_unavailable=true", nil)
		check.Must(t, err)
		if status != http.StatusOK {
			return fmt.Sprintf("counting %s: status %d: %s", indices, status, text)
		}
		check.Must(t, json.Unmarshal(text, &answer))
		return ""
	})
	return answer.Count
}

// Documents refreshes the indices that match a name or pattern, and returns all their
// documents in no particular order. If fields are given, the sources have only these.
func (s *Server) Documents(t testing.TB, indices string, fields ...string) (all []Document) {
	t.Helper()
	if s.Count(t, indices) == 0 {
		return nil
	}
	path := "/" + indices + "/_search?ignore_unavailable=true&allow_partial_search_results=false&scroll=5m"
	query := map[string]any{"size": 10_000, "sort": "_doc"}
	if len(fields) > 0 {
		query["_source"] = fields
	}
	for {
		var page struct {
			ScrollID string `json:"_scroll_id"`
			Hits     struct{ Hits []Document }
		}
		s.Do(t, http.MethodPost, path, query, &page)
		if len(page.Hits.Hits) == 0 {
			s.Do(t, http.MethodDelete, "/_search/scroll", map[string]any{"scroll_id": page.ScrollID}, nil)
			return all
		}
		all = append(all, page.Hits.Hits...)
		path, query = "/_search/scroll", map[string]any{"scroll": "5m", "scroll_id": page.ScrollID}
	}
}

// Set changes a setting of the cluster, such as cluster.max_shards_per_node. It survives a
// restart. The value nil restores the default.
func (s *Server) Set(t testing.TB, name string, value any) {
	t.Helper()
	s.Do(t, http.MethodPut, "/_cluster/settings", map[string]any{"persistent": map[string]any{name: value}}, nil)
}

// Reset deletes all indices, templates and pipelines, and undoes [Server.Set].
func (s *Server) Reset(t testing.TB) {
	t.Helper()
	s.Set(t, "*", nil)
	for _, path := range []string{"/*", "/_index_template/*", "/_template/*", "/_ingest/pipeline/*"} {
		s.Do(t, http.MethodDelete, path, nil, nil)
	}
}
