package indexertest

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
)

// conversation holds requests with the answers that both OpenSearch and the mock must give.
var conversation = []struct{ method, path, body, want string }{
	{"PUT", "/_template/old", `{"index_patterns":["a-*","b-*"],"order":2,"version":7}`, `{"acknowledged":true}`},
	{"PUT", "/_index_template/new", `{"index_patterns":["c-*"],"priority":3}`, `{"acknowledged":true}`},
	{"GET", "/_cat/templates/old?format=json", "", `[{"name":"old","index_patterns":"[a-*, b-*]","order":"2","version":"7","composed_of":""}]`},
	{"GET", "/_cat/templates/n*?format=json", "", `[{"name":"new","index_patterns":"[c-*]","order":"3","version":null,"composed_of":"[]"}]`},
	{"GET", "/_template/old?filter_path=*.version", "", `{"old":{"version":7}}`},
	{"GET", "/_index_template/new?filter_path=*.name", "", `{"index_templates":[{"name":"new"}]}`},
	{"PUT", "/_ingest/pipeline/geo", `{"processors":[{"geoip":{"field":"ip","ignore_missing":true}}]}`, `{"acknowledged":true}`},
	{
		"POST", "/_bulk?filter_path=errors,items.*.status,items.*.error.type", `{"create":{"_index":"a-1","_id":"1","pipeline":"geo"}}
{"n":1}
{"create":{"_index":"a-1","_id":"1"}}
{"n":2}
{"create":{"_index":"a-1","_id":"2","pipeline":"none"}}
{"n":3}
{"index":{"_index":"a-1","_id":"3"}}
{"n":4}
{"index":{"_index":"a-1","_id":"3"}}
{"n":5}
{"delete":{"_index":"a-1","_id":"3"}}
`, `{"errors":true,"items":[{"create":{"status":201}},{"create":{"status":409,"error":{"type":"version_conflict_engine_exception"}}},
		{"create":{"status":400,"error":{"type":"illegal_argument_exception"}}},{"index":{"status":201}},{"index":{"status":200}},{"delete":{"status":200}}]}`,
	},
	{"POST", "/_bulk?filter_path=errors,items.*.error", `{"delete":{"_index":"a-1","_id":"4"}}` + "\n", `{"errors":false}`},
}

var documentsAfterwards = []Document{{"a-1", "1", json.RawMessage(`{"n":1}`)}}

func converse(t *testing.T, s *Server) {
	t.Helper()
	for _, step := range conversation {
		var got, want any
		s.Do(t, step.method, step.path, step.body, &got)
		check.Must(t, json.Unmarshal([]byte(step.want), &want))
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s %s (-want +got):\n%s", step.method, step.path, diff)
		}
	}
}

func TestOpenSearch_AnswersLikeTheMock(t *testing.T) {
	s := Shared(t)
	defer StopShared()
	converse(t, s)
	if diff := cmp.Diff(documentsAfterwards, s.Documents(t, "a-*")); diff != "" {
		t.Error(diff)
	}
	s.Set(t, "cluster.max_shards_per_node", 1)
	s.Reset(t)
	s.Reset(t)
	if n := s.Count(t, "a-1"); n != 0 {
		t.Errorf("%d documents after Reset", n)
	}
	converse(t, s)
}

func TestMock(t *testing.T) {
	m := NewMock(t)
	s := &Server{URL: m.URL}
	converse(t, s)

	m.OnItem(func(Item) *Failure { return &Failure{429, "rejected_execution_exception", "busy"} })
	_, answer, err := s.request("POST", "/_bulk?filter_path=items.*.status", `{"delete":{"_index":"a-1","_id":"1"}}`+"\n")
	if want := `{"items":[{"delete":{"status":429}}]}` + "\n"; string(answer) != want || err != nil {
		t.Errorf("got %s, %v, want %s", answer, err, want)
	}
	m.OnRequest(func(w http.ResponseWriter, _ *http.Request) bool {
		w.WriteHeader(http.StatusServiceUnavailable)
		return true
	})
	if status, _, err := s.request("GET", "/", nil); status != 503 {
		t.Errorf("got %d, %v, want 503", status, err)
	}
	if diff := cmp.Diff(documentsAfterwards, m.Documents("a-*")); diff != "" {
		t.Error(diff)
	}
}

func TestProxy(t *testing.T) {
	m := NewMock(t)
	p := NewProxy(t, m.URL)
	ca, err := os.ReadFile(p.CAFile)
	check.Must(t, err)
	config := &tls.Config{RootCAs: x509.NewCertPool()}
	config.RootCAs.AppendCertsFromPEM(ca)
	// create returns the status of a request that creates a document, or 0 if there is no answer.
	create := func(id, password string) int {
		request, _ := http.NewRequest(http.MethodPost, p.URL+"/_bulk", strings.NewReader(`{"create":{"_index":"a","_id":"`+id+`"}}`+"\n{}\n"))
		request.SetBasicAuth("user", password)
		response, err := (&http.Transport{TLSClientConfig: config, DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return 0
		}
		response.Body.Close()
		return response.StatusCode
	}

	got := []int{create("1", "")}
	p.RequirePassword("user", "secret")
	got = append(got, create("refused", "wrong"), create("2", "secret"))
	p.RequireCertificate()
	got = append(got, create("refused", "secret"))
	pair, err := tls.LoadX509KeyPair(p.CertificateFile, p.KeyFile)
	check.Must(t, err)
	config.Certificates = []tls.Certificate{pair}
	got = append(got, create("3", "secret"))
	p.DropAnswers(true)
	got = append(got, create("4", "secret"))
	if diff := cmp.Diff([]int{200, 401, 200, 0, 200, 0}, got); diff != "" {
		t.Error(diff)
	}
	if stored := len(m.Documents("a")); stored != 4 || p.Dropped() != 1 {
		t.Errorf("%d documents and %d dropped answers, want 4 and 1", stored, p.Dropped())
	}
}
