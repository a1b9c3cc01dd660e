package indexertest

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"

	"testudo/internal/platform/sorted"
)

// A Mock answers bulk requests and stores templates and pipelines, as OpenSearch does. It
// stores an index's last update of its mapping, but applies no mapping, template or pipeline.
type Mock struct {
	URL string

	mu        sync.Mutex
	documents map[[2]string]json.RawMessage // by index and id
	stored    map[string]json.RawMessage    // templates and pipelines, by path
	onRequest func(http.ResponseWriter, *http.Request) bool
	onItem    func(Item) *Failure
}

// An Item is one operation of a bulk request.
type Item struct {
	Action   string // create, index or delete
	Pipeline string
	Document
}

// A Failure is the answer to an item that the indexer refuses.
type Failure struct {
	Status int    `json:"-"`
	Type   string `json:"type"`
	Reason string `json:"reason"`
}

type object = map[string]any

// NewMock starts an empty mock that ends with the test.
func NewMock(t testing.TB) *Mock {
	m := &Mock{documents: map[[2]string]json.RawMessage{}, stored: map[string]json.RawMessage{}}
	server := httptest.NewServer(m)
	t.Cleanup(server.Close)
	m.URL = server.URL
	return m
}

// OnRequest sets a function that sees each request first, and returns true if it has
// answered it. It may read the body, which is decompressed, and it may block. Nil removes it.
func (m *Mock) OnRequest(hook func(http.ResponseWriter, *http.Request) (answered bool)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.onRequest = hook
}

// OnItem sets a function that sees each item of a bulk request first, and returns a failure
// to refuse it. The calls don't overlap, and must not use the mock. Nil removes it.
func (m *Mock) OnItem(hook func(Item) *Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.onItem = hook
}

// Documents returns the documents of the indices that match a name or pattern, sorted by
// index and id.
func (m *Mock) Documents(indices string) (all []Document) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for key, source := range m.documents {
		if matches(indices, key[0]) {
			all = append(all, Document{key[0], key[1], source})
		}
	}
	slices.SortFunc(all, func(a, b Document) int { return cmp.Or(cmp.Compare(a.Index, b.Index), cmp.Compare(a.ID, b.ID)) })
	return all
}

// Stored returns the template or pipeline at a path such as /_template/wazuh, or nil.
func (m *Mock) Stored(path string) json.RawMessage {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stored[path]
}

// Store puts a template or pipeline at a path such as /_template/wazuh. An empty body
// deletes it.
func (m *Mock) Store(path, body string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stored[path] = json.RawMessage(body)
	if body == "" {
		delete(m.stored, path)
	}
}

func (m *Mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := readBody(r)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	m.mu.Lock()
	hook := m.onRequest
	m.mu.Unlock()
	r.Body = io.NopCloser(bytes.NewReader(body))
	if hook != nil && hook(w, r) {
		return
	}
	status, answer := m.answer(r, body)
	if paths := r.URL.Query().Get("filter_path"); paths != "" && status == http.StatusOK {
		if answer = filter(answer, strings.Split(paths, ",")); answer == nil {
			answer = object{}
		}
	}
	w.Header().Set("Content-Type", "application/json; charset=UTF-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(answer) // the client may be gone
}

func readBody(r *http.Request) ([]byte, error) {
	if r.Header.Get("Content-Encoding") != "gzip" {
		return io.ReadAll(r.Body)
	}
	text, err := gzip.NewReader(r.Body)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(text)
}

func (m *Mock) answer(r *http.Request, body []byte) (status int, answer any) {
	m.mu.Lock()
	defer m.mu.Unlock()
	dir, name := path.Split(r.URL.Path)
	switch {
	case strings.HasPrefix(r.URL.Path, "/wazuh-states-"):
		return m.states(r, body)
	case r.URL.Path == "/":
		return http.StatusOK, object{"cluster_name": "mock", "version": object{"number": "7.10.2"}}
	case r.URL.Path == "/_bulk":
		return m.bulk(body)
	case r.URL.Path == "/_cat/templates":
		return http.StatusOK, m.templates("*")
	case dir == "/_cat/templates/":
		return http.StatusOK, m.templates(name)
	case dir == "/_resolve/index/":
		indices := []object{}
		for key := range m.documents {
			if matches(name, key[0]) && !slices.ContainsFunc(indices, func(index object) bool { return index["name"] == key[0] }) {
				indices = append(indices, object{"name": key[0]})
			}
		}
		return http.StatusOK, object{"indices": indices}
	case name == "_mapping" && r.Method == http.MethodGet:
		return m.mappings(dir)
	case name == "_mapping":
		m.stored[r.URL.Path] = body
	case dir == "/" && strings.HasPrefix(name, "wazuh-") && r.Method == http.MethodPut:
		m.stored[r.URL.Path+"/_mapping"] = json.RawMessage("{}")
	case dir != "/_template/" && dir != "/_index_template/" && dir != "/_ingest/pipeline/":
		return badRequest("the mock has no handler for " + r.URL.Path)
	case r.Method == http.MethodGet || r.Method == http.MethodHead:
		return m.get(dir, name)
	case r.Method == http.MethodDelete:
		delete(m.stored, r.URL.Path)
	case !json.Valid(body):
		return badRequest("the body isn't JSON")
	case r.URL.Query().Get("create") == "true" && m.stored[r.URL.Path] != nil:
		return badRequest("index template [" + name + "] already exists")
	default:
		m.stored[r.URL.Path] = body
	}
	return http.StatusOK, object{"acknowledged": true}
}

func badRequest(reason string) (status int, answer any) {
	return http.StatusBadRequest, object{"error": Failure{Type: "illegal_argument_exception", Reason: reason}, "status": http.StatusBadRequest}
}

// get returns the templates or pipelines in dir whose names match pattern.
func (m *Mock) get(dir, pattern string) (status int, answer any) {
	byName, list := object{}, []any{}
	for _, key := range sorted.Keys(m.stored) {
		if matches(dir+pattern, key) {
			var body any
			_ = json.Unmarshal(m.stored[key], &body) // checked when it was stored
			byName[path.Base(key)] = body
			list = append(list, object{"name": path.Base(key), "index_template": body})
		}
	}
	status = http.StatusOK
	if len(list) == 0 {
		status = http.StatusNotFound
	}
	if dir == "/_index_template/" {
		return status, object{"index_templates": list}
	}
	return status, byName
}

// mappings returns the mappings of the indices that match the first pattern in dir.
func (m *Mock) mappings(dir string) (status int, answer any) {
	pattern, _, _ := strings.Cut(strings.Trim(dir, "/"), ",")
	byIndex := object{}
	for key, text := range m.stored {
		var mapping object
		if matches("/"+pattern+"/_mapping", key) && json.Unmarshal(text, &mapping) == nil {
			byIndex[path.Base(path.Dir(key))] = object{"mappings": mapping}
		}
	}
	if len(byIndex) == 0 && !strings.Contains(pattern, "*") {
		return noSuchIndex(pattern)
	}
	return http.StatusOK, byIndex
}

func noSuchIndex(name string) (status int, answer any) {
	failure := Failure{Type: "index_not_found_exception", Reason: "no such index [" + name + "]"}
	return http.StatusNotFound, object{"error": failure}
}

// templates returns the rows of _cat/templates?format=json.
func (m *Mock) templates(pattern string) []any {
	rows := []any{}
	for _, key := range sorted.Keys(m.stored) {
		var template struct {
			Patterns        []string `json:"index_patterns"`
			Order, Priority int
			Version         json.Number
		}
		if !matches("/_*template/"+pattern, key) || json.Unmarshal(m.stored[key], &template) != nil {
			continue
		}
		row := object{
			"name": path.Base(key), "index_patterns": "[" + strings.Join(template.Patterns, ", ") + "]",
			"order": fmt.Sprint(template.Order + template.Priority), "version": nil, "composed_of": "",
		}
		if template.Version != "" {
			row["version"] = template.Version.String()
		}
		if path.Dir(key) == "/_index_template" {
			row["composed_of"] = "[]"
		}
		rows = append(rows, row)
	}
	return rows
}

func (m *Mock) bulk(body []byte) (status int, answer any) {
	items, err := parseBulk(body)
	if err != nil {
		return badRequest(err.Error())
	}
	results, failed := make([]any, len(items)), false
	for i, item := range items {
		status, failure := m.apply(item)
		result := object{"_index": item.Index, "_id": item.ID, "status": status}
		if failure != nil {
			result["status"], result["error"], failed = failure.Status, object{"type": failure.Type, "reason": failure.Reason}, true
		}
		results[i] = object{item.Action: result}
	}
	return http.StatusOK, object{"took": 1, "errors": failed, "items": results}
}

func parseBulk(body []byte) (items []Item, err error) {
	text, terminated := bytes.CutSuffix(body, []byte("\n"))
	if !terminated {
		return nil, fmt.Errorf("the bulk request must end with a newline, not with %q", body[max(0, len(body)-20):])
	}
	for lines := bytes.Split(text, []byte("\n")); len(lines) > 0; lines = lines[1:] {
		var actions map[string]Item
		decoder := json.NewDecoder(bytes.NewReader(lines[0]))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&actions); err != nil || len(actions) != 1 {
			return nil, fmt.Errorf("malformed action %q", lines[0])
		}
		for action, item := range actions {
			if (action == "create" || action == "index") && len(lines) > 1 {
				lines = lines[1:]
				item.Source = lines[0]
			} else if action != "delete" {
				return nil, fmt.Errorf("unknown action, or no document: %q", lines[0])
			}
			item.Action = action
			items = append(items, item)
		}
	}
	return items, nil
}

// apply carries out one item, and returns either its status or its failure.
func (m *Mock) apply(item Item) (int, *Failure) {
	if m.onItem != nil {
		if failure := m.onItem(item); failure != nil {
			return 0, failure
		}
	}
	key := [2]string{item.Index, item.ID}
	_, known := m.documents[key]
	switch {
	case item.Action == "delete" && !known:
		return http.StatusNotFound, nil
	case item.Action == "delete":
		delete(m.documents, key)
		return http.StatusOK, nil
	case item.Pipeline != "" && m.stored["/_ingest/pipeline/"+item.Pipeline] == nil:
		return 0, &Failure{http.StatusBadRequest, "illegal_argument_exception", "pipeline with id [" + item.Pipeline + "] does not exist"}
	case !json.Valid(item.Source):
		return 0, &Failure{http.StatusBadRequest, "mapper_parsing_exception", "failed to parse"}
	case item.Action == "create" && known:
		return 0, &Failure{http.StatusConflict, "version_conflict_engine_exception", "[" + item.ID + "]: version conflict, document already exists (current version [1])"}
	}
	m.documents[key] = item.Source
	if known {
		return http.StatusOK, nil
	}
	return http.StatusCreated, nil
}

// filter returns the parts of value that the dotted paths of filter_path select, or nil if
// there are none. As in OpenSearch, an array loses its elements without a selected part.
func filter(value any, paths []string) any {
	if slices.Contains(paths, "") {
		return value
	}
	switch value := value.(type) {
	case []any:
		var kept []any
		for _, element := range value {
			if element = filter(element, paths); element != nil {
				kept = append(kept, element)
			}
		}
		if kept != nil {
			return kept
		}
	case object:
		kept := object{}
		for key, member := range value {
			var below []string
			for _, p := range paths {
				if first, rest, _ := strings.Cut(p, "."); matches(first, key) {
					below = append(below, rest)
				}
			}
			if member = filter(member, below); member != nil {
				kept[key] = member
			}
		}
		if len(kept) > 0 {
			return kept
		}
	}
	return nil
}

func matches(pattern, name string) bool {
	ok, _ := path.Match(pattern, name)
	return ok
}
