package indexer

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/recording"
)

func newSender(settings config.Indexer, health *status.Board) *sender {
	settings.Alerts = true
	return Destinations(Options{Settings: &settings, Node: "node01", Log: slog.New(slog.DiscardHandler), Health: health})[0].Bulk.(*sender)
}

// connect returns a sender with the default settings, and the board of its conditions.
func connect(t *testing.T, url string) (*sender, *status.Board) {
	settings, health := config.Default("").Indexer, status.NewBoard()
	settings.Client.Hosts, settings.Client.PasswordVariable = []string{url}, ""
	s := newSender(settings, health)
	t.Cleanup(s.client.Close)
	return s, health
}

// add adds records as the lines of one file.
func add(t *testing.T, s *sender, records ...string) {
	t.Helper()
	for offset, record := range records {
		_, _, err := s.Add(forward.Record{File: "f", Offset: int64(offset), Text: []byte(record)})
		check.Must(t, err)
	}
}

// flush adds records, and expects that they are finished at the first attempt.
func flush(t *testing.T, s *sender, records ...string) forward.Outcome {
	t.Helper()
	add(t, s, records...)
	outcome, err := s.Flush(t.Context())
	check.Must(t, err)
	return outcome
}

// expectWait expects a Flush to fail with a remedy that contains the given text.
func expectWait(t *testing.T, s *sender, remedy string) forward.Outcome {
	t.Helper()
	outcome, err := s.Flush(t.Context())
	if err == nil || !strings.Contains(forward.Remedy(err), remedy) || outcome.Refused != nil {
		t.Fatalf("%+v, %v; the remedy is %q, want %q", outcome, err, forward.Remedy(err), remedy)
	}
	return outcome
}

func TestFlush_RecordedAnswers(t *testing.T) {
	type answer struct {
		Case         string
		HTTP, Status int
		Error        json.RawMessage
		Data         string
	}
	fields := map[string]string{
		"object for keyword": "data.data", "dotted key below keyword": "data.id", "text for object: port": "data.port", "bad date": "data.timestamp",
		"mixed array": "data.m", "array of number and text": "data.mm", "long previous_output": "previous_output", "too many fields": tooManyFields,
	}
	for _, a := range recording.Lines[answer](t, "data/indexer/bulk-answers.jsonl") {
		if a.Error == nil && a.HTTP == http.StatusOK {
			continue
		}
		t.Run(a.Case, func(t *testing.T) {
			mock := indexertest.NewMock(t)
			var isAnswered atomic.Bool
			mock.OnRequest(func(w http.ResponseWriter, r *http.Request) bool {
				if r.URL.Path != "/_bulk" || isAnswered.Swap(true) {
					return false
				}
				w.WriteHeader(a.HTTP)
				fmt.Fprintf(w, `{"errors":true,"items":[{"create":{"status":%d,"error":%s}}]}`, a.Status, a.Error)
				return true
			})
			s, _ := connect(t, mock.URL)
			s.setup.wantsGeoIP = false
			add(t, s, withData(`{"a":"b"}`))
			outcome, err := s.Flush(t.Context())
			isAboutDocument := a.Data != "" || slices.Contains([]string{"invalid UTF-8", "latin-1 byte", "raw control byte", "long previous_output"}, a.Case)
			if mustWait := !isAboutDocument && a.Status != http.StatusConflict; mustWait != (err != nil) {
				t.Fatalf("the error is %v", err)
			} else if mustWait {
				outcome = flush(t, s)
			}
			if outcome.Delivered != 1 || isAboutDocument != (len(outcome.Fallbacks) == 1) || fields[a.Case] != "" && outcome.Fallbacks[0] != fields[a.Case] {
				t.Errorf("%+v", outcome)
			}
		})
	}
}

func TestFlush_Fallbacks(t *testing.T) {
	mock := indexertest.NewMock(t)
	mock.OnItem(func(item indexertest.Item) *indexertest.Failure {
		for text, field := range map[string]string{`"port":"443"`: "data.port", `"labels":{`: "agent.labels", "hopeless": "full_log"} {
			if bytes.Contains(item.Source, []byte(text)) {
				return &indexertest.Failure{Status: 400, Type: "mapper_parsing_exception", Reason: "failed to parse field [" + field + "]"}
			}
		}
		return nil
	})
	s, _ := connect(t, mock.URL)
	labelled := strings.Replace(withData(`{"a":"b"}`), `"web"`, `"web","labels":{"x":"y"}`, 1)
	outcome := flush(t, s, withData(`{"port":"443"}`), labelled, withData(`"hopeless"`), withData("1"))
	if outcome.Delivered != 3 || !slices.Equal(outcome.Fallbacks, []string{"data.port", "agent.labels"}) ||
		len(outcome.Refused) != 1 || !strings.HasPrefix(outcome.Refused[0], "f at byte 2: 400 mapper_parsing_exception") {
		t.Errorf("%+v", outcome)
	}
	var found int
	for _, d := range mock.Documents("*") {
		var got struct {
			Message string
			Agent   struct{ Name string }
			Testudo struct{ Data, Error string }
		}
		check.Must(t, json.Unmarshal(d.Source, &got))
		if got.Testudo.Data == `{"port":"443"}` && strings.Contains(got.Testudo.Error, "[data.port]") ||
			strings.HasPrefix(got.Message, strings.TrimSuffix(labelled, "}")) && got.Agent.Name == "web" {
			found++
		}
	}
	if found != 2 {
		t.Errorf("the fallbacks lack text: %s", mock.Documents("*"))
	}
}

func TestReduce_KeepsTheOtherFields(t *testing.T) {
	const data = `{"id.host":"1","idle":"2","list":[{"a":"3"}],"win":{"a":{"b":"4"},"c":"5"}}`
	for field, gone := range map[string]string{"data.id": `"id.host":"1",`, "data.list.a": `"list":[{"a":"3"}],`, "data.win.a": `"a":{"b":"4"},`} {
		var got struct {
			Data    json.RawMessage
			Testudo struct{ Data string }
		}
		check.Must(t, json.Unmarshal(reduce([]byte(withData(data)), withoutField, &opensearch.Error{Reason: "field [" + field + "]"}), &got))
		if string(got.Data) != strings.Replace(data, gone, "", 1) || got.Testudo.Data != data {
			t.Errorf("without %s: %s", field, got)
		}
	}
}

// OpenSearch reports these faults of an index with the types that a bad document has.
func TestFlush_FaultOfTheIndexLosesAndReducesNothing(t *testing.T) {
	for _, failure := range []indexertest.Failure{
		{Status: 400, Type: "illegal_argument_exception", Reason: "Validation Failed: 1: this action would add [2] total shards, but this cluster currently has [1000]/[1000] maximum shards open;"},
		{Status: 400, Type: "illegal_argument_exception", Reason: "no write index is defined for alias [wazuh-alerts-4.x-2000.12.31]"},
		{Status: 400, Type: "mapper_parsing_exception", Reason: "Failed to parse mapping [_doc]: No handler for type [x] declared on field [y]"},
		{Status: 409, Type: "other_exception"},
	} {
		mock := indexertest.NewMock(t)
		mock.OnItem(func(indexertest.Item) *indexertest.Failure { return &failure })
		s, _ := connect(t, mock.URL)
		add(t, s, withData("1"))
		expectWait(t, s, "")
		mock.OnItem(nil)
		if outcome := flush(t, s); outcome.Delivered != 1 || outcome.Fallbacks != nil {
			t.Errorf("after %q: %+v", failure.Reason, outcome)
		}
	}
}

func TestFlush_UnknownErrorOfOneAlertBlocksNothing(t *testing.T) {
	for _, failure := range []indexertest.Failure{{Status: 400, Type: "x_content_parse_exception"}, {Status: 500, Type: "null_pointer_exception"}} {
		mock := indexertest.NewMock(t)
		mock.OnItem(func(item indexertest.Item) *indexertest.Failure {
			if bytes.Contains(item.Source, []byte(`"poison":`)) || bytes.Contains(item.Source, []byte("broken shard")) {
				return &failure
			}
			return nil
		})
		s, _ := connect(t, mock.URL)
		add(t, s, withData(`{"poison":1}`))
		for range maxUnknownErrors {
			expectWait(t, s, "")
		}
		if outcome := flush(t, s); len(outcome.Fallbacks) != 1 {
			t.Errorf("%s: %+v", failure.Type, outcome)
		}
		add(t, s, withData(`"broken shard"`)) // no form helps, so the fault may be the indexer's
		for range 3 * (maxUnknownErrors + 1) {
			expectWait(t, s, "")
		}
		mock.OnItem(nil)
		if outcome := flush(t, s); outcome.Delivered != 1 || outcome.Fallbacks != nil {
			t.Errorf("%s: %+v", failure.Type, outcome)
		}
	}
}

func TestFlush_AdaptsToAProxyThatDropsLargeRequests(t *testing.T) {
	mock := indexertest.NewMock(t)
	mock.OnRequest(func(_ http.ResponseWriter, r *http.Request) bool {
		if body, _ := io.ReadAll(r.Body); len(body) > 2*smallRequestBytes {
			panic(http.ErrAbortHandler)
		}
		return false
	})
	s, _ := connect(t, mock.URL)
	add(t, s, slices.Repeat([]string{withData(`"` + strings.Repeat("x", 10_000) + `"`)}, 20)...)
	expectWait(t, s, "")
	if outcome := flush(t, s); outcome.Delivered != 20 {
		t.Errorf("%+v", outcome)
	}
	for range 50 {
		flush(t, s)
	}
	if s.requestBytes != requestBytes {
		t.Errorf("requests stay at %d bytes", s.requestBytes)
	}
}

func TestSetup_ProxyPassesOnlyBulkRequests(t *testing.T) {
	mock := indexertest.NewMock(t)
	mock.OnRequest(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/_bulk" {
			http.NotFound(w, r)
		}
		return r.URL.Path != "/_bulk"
	})
	s, health := connect(t, mock.URL)
	if outcome := flush(t, s, withData(`{"srcip":"203.0.113.7"}`)); outcome.Delivered != 1 || len(health.All()) != 2 {
		t.Errorf("%+v, %+v", outcome, health.All())
	}
}

func TestFlush_SendsOnlyRefusedItemsAgain(t *testing.T) {
	mock, seen := indexertest.NewMock(t), 0
	mock.OnItem(func(indexertest.Item) *indexertest.Failure {
		seen++
		if seen <= 3000 && seen%3 == 0 {
			return &indexertest.Failure{Status: 429, Type: "rejected_execution_exception"}
		}
		return nil
	})
	s, _ := connect(t, mock.URL)
	s.requestBytes = 100_000
	add(t, s, slices.Repeat([]string{withData("1")}, 3000)...)
	if first, second := expectWait(t, s, "health"), flush(t, s); first.Delivered != 2000 || second.Delivered != 1000 || second.Known != 0 {
		t.Errorf("%+v, then %+v", first, second)
	}
}

func TestFlush_HalvesLargeRequests(t *testing.T) {
	mock := indexertest.NewMock(t)
	mock.OnRequest(func(w http.ResponseWriter, r *http.Request) bool {
		body, _ := io.ReadAll(r.Body)
		if len(body) > 5000 {
			w.WriteHeader(http.StatusRequestEntityTooLarge)
		}
		return len(body) > 5000
	})
	s, _ := connect(t, mock.URL)
	if outcome := flush(t, s, slices.Repeat([]string{withData("1")}, 100)...); outcome.Delivered != 100 {
		t.Errorf("%+v", outcome)
	}
	add(t, s, withData("2"), withData(`"`+strings.Repeat("x", 5000)+`"`), withData("3"))
	if outcome := expectWait(t, s, "http.max_content_length"); outcome.Delivered != 2 {
		t.Errorf("%+v", outcome)
	}
}

func TestAdd_MemoryIsBounded(t *testing.T) {
	s, r := newSender(config.Indexer{}, nil), forward.Record{Text: []byte(withData(`"` + strings.Repeat("x", 30000) + `"`))}
	for isFull := false; !isFull; {
		_, isFull, _ = s.Add(r)
		if len(s.waiting) > maxRequests*requestBytes/30000 {
			t.Fatalf("%d records wait", len(s.waiting))
		}
	}
}

func TestSetup_Template(t *testing.T) {
	for _, test := range []struct {
		path, template string
		installs       bool
	}{
		{
			"/_template/wazuh",
			`{"index_patterns":["wazuh-archives-4.x-*","wazuh-alerts-4.x-*"],"mappings":{"properties":{"agent":{"properties":{"id":{}}}}}}`,
			false,
		},
		{"/_template/replicas", `{"index_patterns":["wazuh-*"],"mappings":{}}`, true},
		{"/_index_template/own", `{"index_patterns":["wazuh-*"]}`, false},
		{"/_template/replicas", `{"index_patterns":["*"]}`, true},
		{"/_template/wazuh-agent", `{"index_patterns":["wazuh-monitoring-*"]}`, true},
		{"/_template/testudo-alerts", `{"index_patterns":["wazuh-alerts-4.x-*"],"version":0}`, true},
		{"/_template/testudo-alerts", `{"index_patterns":["wazuh-alerts-4.x-*"],"version":999}`, false},
	} {
		mock := indexertest.NewMock(t)
		mock.Store(test.path, test.template)
		s, _ := connect(t, mock.URL)
		flush(t, s, withData("1"))
		if installed := bytes.Contains(mock.Stored("/_template/testudo-alerts"), []byte("mappings")); installed != test.installs {
			t.Errorf("beside %s %s: installed is %t", test.path, test.template, installed)
		}
	}
}

func TestSetup_MissingPermissions(t *testing.T) {
	for forbidden, condition := range map[string]string{
		"/_mapping":             "indexer-template:indexer",
		"/_ingest/|/_template/": "indexer-geoip:indexer",
		"/_template/|/_mapping": "",
	} {
		isForbidden := regexp.MustCompile(forbidden).MatchString
		mock := indexertest.NewMock(t)
		mock.OnRequest(func(w http.ResponseWriter, r *http.Request) bool {
			if isForbidden(r.URL.Path) {
				w.WriteHeader(http.StatusForbidden)
			}
			return isForbidden(r.URL.Path)
		})
		s, health := connect(t, mock.URL)
		add(t, s, withData(`{"srcip":"203.0.113.7"}`))
		if condition == "" {
			expectWait(t, s, "permission")
			continue
		}
		if outcome, raised := flush(t, s), health.All(); outcome.Delivered != 1 || len(raised) != 1 || raised[0].Name != condition {
			t.Errorf("without %s: %+v, %+v", forbidden, outcome, raised)
		}
		mock.OnRequest(nil)
		s.setup.forget()
		flush(t, s)
		if len(health.All()) > 0 {
			t.Errorf("still raised: %+v", health.All())
		}
	}
}

func TestSetup_TrialReportsMappings(t *testing.T) {
	mock := indexertest.NewMock(t)
	settings := &config.Indexer{Alerts: true, Client: config.IndexerClient{Hosts: []string{mock.URL}}}
	try := func() forward.Trial {
		destinations := Destinations(Options{Settings: settings, Log: slog.New(slog.DiscardHandler)})
		return forward.Try(t.Context(), destinations, forward.Sample{JSON: withData("1")})[0]
	}
	mock.Store("/_index_template/replicas", `{"index_patterns":["*"]}`)
	keyword := []byte(`"agent.id":{"type":"keyword"}`)
	if trial := try(); !trial.OK || !bytes.Contains(mock.Stored("/"+testIndex+"/_mapping"), keyword) {
		t.Errorf("the index hasn't got its mappings: %+v", trial)
	}
	for _, day := range "12345" {
		mock.Store("/wazuh-alerts-4.x-1999.01.0"+string(day)+"/_mapping",
			`{"properties":{"agent":{"properties":{"id":{"type":"text"}}}}}`)
	}
	const complaint = `1999.01.03" has agent.id as "text" instead of "keyword", and 2 more`
	if trial := try(); trial.OK || !strings.HasSuffix(trial.Error, complaint) || trial.Remedy != wrongRemedy {
		t.Errorf("with wrong indices: %+v", trial)
	}
	mock.OnRequest(func(w http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path != "/_bulk" {
			w.WriteHeader(http.StatusForbidden)
		}
		return r.URL.Path != "/_bulk"
	})
	if trial := try(); !trial.OK || !strings.Contains(trial.Answer, uncheckedRemedy) {
		t.Errorf("without permissions: %+v", trial)
	}
}

func TestSettle_AlertAboutADestination(t *testing.T) {
	s, _ := connect(t, indexertest.NewMock(t).URL)
	add(t, s, `{"timestamp":"2026-01-02T03:04:05.000+0000","rule":{"level":8,"id":"184"},"agent":{"id":"000"},`+
		`"data":{"cluster_health":{"condition":"alerts-reduced:indexer"}},"location":"testudo-health"}`)
	var outcome forward.Outcome
	refusal := &opensearch.Error{Status: http.StatusBadRequest, Type: "mapper_parsing_exception"}
	_, _ = s.waiting[0].settle(opensearch.Item{Status: refusal.Status, Err: refusal}, &outcome)
	_, _ = s.waiting[0].settle(opensearch.Item{Status: http.StatusCreated}, &outcome)
	if outcome.Fallbacks != nil || len(outcome.Echoes.Fallbacks) != 1 {
		t.Errorf("%+v", outcome)
	}
}
