package indexer

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/recording"
)

func TestMain(m *testing.M) {
	code := m.Run()
	indexertest.StopShared()
	os.Exit(code)
}

const testIndex = "wazuh-alerts-4.x-2000.12.31"

func emptyOpenSearch(t *testing.T) (*indexertest.Server, *sender) {
	server := indexertest.Shared(t)
	server.Reset(t)
	s, _ := connect(t, server.URL)
	return server, s
}

// installWazuhTypes installs a template with the types of Wazuh's.
func installWazuhTypes(t *testing.T, server *indexertest.Server) {
	type field = map[string]any
	root := field{"properties": field{}}
	for _, line := range strings.Split(strings.TrimSpace(string(recording.Read(t, "data/indexer/alert-fields.tsv"))), "\n")[1:] {
		name, kind, _ := strings.Cut(line, "\t")
		at := root
		for part := range strings.SplitSeq(name, ".") {
			if at["properties"] == nil {
				at["properties"] = field{}
			}
			members := at["properties"].(field)
			if members[part] == nil {
				members[part] = field{}
			}
			at = members[part].(field)
		}
		at["type"] = kind
		if name == "timestamp" {
			at["format"] = "date_optional_time||epoch_millis"
		}
	}
	root["date_detection"], root["dynamic_templates"] = false, []field{{"strings": field{"match_mapping_type": "string", "mapping": field{"type": "keyword"}}}}
	server.Do(t, http.MethodPut, "/_template/wazuh", field{
		"index_patterns": []string{"wazuh-alerts-4.x-*"}, "mappings": root, "settings": field{"index.mapping.total_fields.limit": 10000},
	}, nil)
}

// recordedAlerts returns every alert and archived event in the recordings of the analysis.
func recordedAlerts(t *testing.T) (records []string) {
	type line struct {
		Output   json.RawMessage
		Alerts   []json.RawMessage `json:"alerts.json"`
		Archives []json.RawMessage `json:"archives.json"`
	}
	for _, name := range []string{"ruleset-stock", "ruleset-win", "builtin", "live"} {
		for _, l := range recording.Lines[line](t, "golden/analysis/"+name+".jsonl") {
			for _, record := range append(append(l.Alerts, l.Archives...), l.Output) {
				if strings.Contains(string(record), `"timestamp"`) {
					records = append(records, string(record))
				}
			}
		}
	}
	return records
}

func TestOpenSearch_RecordedAlerts(t *testing.T) {
	for _, template := range []string{"ours", "Wazuh's types"} {
		t.Run(template, func(t *testing.T) {
			server, s := emptyOpenSearch(t)
			records := recordedAlerts(t)
			if template != "ours" {
				installWazuhTypes(t, server)
			}
			add(t, s, records...)
			var fallbacks []string
			check.Within(t, 8*time.Minute, func() string { // on a busy machine, updates of the mapping time out
				outcome, err := s.Flush(t.Context())
				fallbacks = append(fallbacks, outcome.Fallbacks...)
				if err != nil {
					t.Log(err)
					return err.Error()
				}
				return ""
			})
			t.Logf("%d records, %d fallbacks: %q", len(records), len(fallbacks), fallbacks)
			again := flush(t, s, records...)
			if count := server.Count(t, "wazuh-alerts-*"); count != len(records) || count < 1000 || again.Known != count {
				t.Errorf("%d of %d records are indexed, and %d are known", count, len(records), again.Known)
			}
		})
	}
}

func TestOpenSearch_RepairsNeedNoFallback(t *testing.T) {
	server, s := emptyOpenSearch(t)
	installWazuhTypes(t, server)
	long := strings.Repeat("é", maxKeyword)
	records := []string{`{` + stamp + `,"previous_output":"` + long + `","full_log":"` + long + `"}`, withData(`{"s":"\ud800\u0000","t":` + strings.Repeat("[", 100) + strings.Repeat("]", 100) + `}`)}
	for _, test := range repairs {
		if !strings.HasPrefix(test.data, `{"a":[`) { // its array mixes types
			records = append(records, withData(test.data))
		}
	}
	if outcome := flush(t, s, records...); outcome.Delivered != len(records) || outcome.Fallbacks != nil {
		t.Errorf("%+v", outcome)
	}
}

func TestOpenSearch_MisfitsAreCountedAndFound(t *testing.T) {
	server, s := emptyOpenSearch(t)
	flush(t, s, withData(`{"id":"1"}`))
	outcome := flush(t, s, withData(`{"id":{"a":"needle"},"user":"u"}`), withData(`{"sca":{"score":"needle"},"user":"u"}`))
	var found struct{ Count int }
	server.Count(t, testIndex)
	server.Do(t, http.MethodGet, "/"+testIndex+"/_count?q=testudo.data:*needle*+AND+data.user:u", nil, &found)
	if fmt.Sprint(outcome.Fallbacks) != "[data.id data.sca.score]" || found.Count != 2 {
		t.Errorf("%d alerts are found after %+v", found.Count, outcome)
	}
}

// A pipeline parses the document before the index does, and fails with other errors.
func TestOpenSearch_CraftedAlertsArrive(t *testing.T) {
	server, s := emptyOpenSearch(t)
	var records []string
	for _, member := range []string{
		`"` + strings.Repeat("k", 60_000) + `":"1"`, `"n":[` + strings.Repeat("9", 2000) + `]`, `"big":[99999999999999999999999]`, `"inf":[1e999]`,
		`"a":{"b":"1"},"a.b.c":"2"`, `"c.d":"1","c":"2"`, `"e":[[{"f.g":null}],{"f":1}]`, `"\u0000":"1","\ud800":"2","\ud801":"3"`, `"_id":{"_type":"x"}`,
	} {
		records = append(records, withData(`{`+member+`}`), withData(`{"srcip":"8.8.8.8",`+member+`}`))
	}
	add(t, s, records...)
	for range maxUnknownErrors {
		if _, err := s.Flush(t.Context()); err != nil {
			t.Log(err)
		}
	}
	flush(t, s)
	if server.Count(t, testIndex) != len(records) {
		t.Errorf("%d of %d alerts are indexed", server.Count(t, testIndex), len(records))
	}
}

func TestOpenSearch_FallbacksAtTheLimitOfFields(t *testing.T) {
	server, s := emptyOpenSearch(t)
	installWazuhTypes(t, server)
	flush(t, s, withData(`{"known":"1"}`))
	server.Do(t, http.MethodPut, "/"+testIndex+"/_settings", `{"index.mapping.total_fields.limit":1}`, nil)
	if outcome := flush(t, s, withData(`{"unknown":"needle"}`)); fmt.Sprint(outcome.Fallbacks) != "["+tooManyFields+"]" {
		t.Errorf("%+v", outcome)
	}
	var found struct{ Count int }
	server.Count(t, testIndex)
	server.Do(t, http.MethodGet, "/"+testIndex+"/_count?q=message:needle", nil, &found)
	if found.Count != 1 {
		t.Error("the alert's data can't be found")
	}
}

func TestOpenSearch_AlertsWaitForTheIndex(t *testing.T) {
	server, s := emptyOpenSearch(t)
	flush(t, s, withData(`{"n":"0"}`))
	block := func(name string) func(value any) {
		return func(value any) {
			server.Do(t, http.MethodPut, "/"+testIndex+"/_settings", map[string]any{name: value}, nil)
		}
	}
	for n, test := range []struct {
		remedy string
		day    string
		set    func(value any)
		value  any
	}{
		{"Remove the block", "01", block("index.blocks.write"), true},
		{"Free disk space", "01", block("index.blocks.read_only_allow_delete"), true},
		{"max_shards_per_node", "03", func(value any) { server.Set(t, "cluster.max_shards_per_node", value) }, 1},
		{"Open the index", "01", func(value any) {
			server.Do(t, http.MethodPost, "/"+testIndex+map[any]string{true: "/_close", nil: "/_open"}[value], nil, nil)
		}, true},
	} {
		test.set(test.value)
		add(t, s, strings.Replace(withData(fmt.Sprintf(`{"n":"%d"}`, n+1)), "01T", test.day+"T", 1))
		expectWait(t, s, test.remedy)
		test.set(nil)
		if outcome := flush(t, s); outcome.Delivered != 1 || outcome.Known != 0 || outcome.Fallbacks != nil {
			t.Errorf("%s: %+v", test.remedy, outcome)
		}
	}
}

func TestOpenSearch_GeoIP(t *testing.T) {
	server, s := emptyOpenSearch(t)
	flush(t, s, withData(`{"srcip":"10.0.0.1"}`))
	server.Reset(t) // the pipelines are gone, and the node doesn't know yet
	add(t, s, withData(`{"win":{"eventdata":{"ipAddress":"8.8.8.8"}}}`))
	expectWait(t, s, "")
	flush(t, s)
	var found struct{ Count int }
	server.Count(t, testIndex)
	query := `{"query":{"bool":{"filter":[{"term":{"GeoLocation.country_name":"United States"}},{"range":{"@timestamp":{"lt":"2001-01-01"}}},
		{"geo_distance":{"distance":"3000km","GeoLocation.location":{"lat":38,"lon":-97}}},{"match":{"full_log":"log"}}]}}}`
	server.Do(t, http.MethodPost, "/"+testIndex+"/_count", query, &found)
	if found.Count != 1 {
		t.Errorf("no location in %s", server.Documents(t, testIndex))
	}
}

// wantSearchable expects that the alerts of an index can be counted by agent and by a decoded field.
func wantSearchable(t *testing.T, server *indexertest.Server, s *sender, index string) {
	t.Helper()
	if server.Count(t, index) == 0 || s.setup.verify() != nil || s.setup.caveat() != "" {
		t.Fatalf("%s is empty, or in doubt: %v%s", index, s.setup.verify(), s.setup.caveat())
	}
	var found struct{ Fields map[string]object }
	server.Do(t, http.MethodGet, "/"+index+"/_field_caps?fields=*", nil, &found)
	for _, field := range []string{"agent.id", "cluster.node", "data.user"} {
		if found.Fields[field]["keyword"] == nil {
			t.Errorf("%s is %s", field, found.Fields[field])
		}
	}
}

func TestOpenSearch_Templates(t *testing.T) {
	const (
		settings = `"settings":{"number_of_shards":2}`
		asText   = `"mappings":{"properties":{"agent":{"properties":{"id":{"type":"text"}}}}}`
	)
	alert := withData(`{"user":"u"}`)
	for name, templates := range map[string]map[string]string{
		"legacy":     {"/_template/a": `{"index_patterns":["wazuh-*"],` + settings + `}`},
		"composable": {"/_index_template/a": `{"index_patterns":["*"],"template":{` + settings + `}}`},
		"priorities": {
			"/_index_template/a": `{"index_patterns":["wazuh-*"],"priority":1,"template":{` + asText + `}}`,
			"/_index_template/b": `{"index_patterns":["*-2000.12.*"],"priority":2,"template":{` + settings + `}}`,
		},
	} {
		for _, kind := range []string{"alerts", "archives"} {
			t.Run(name+" "+kind, func(t *testing.T) {
				server, s := emptyOpenSearch(t)
				s.setup.kind = kind
				s.setup.wantsGeoIP = false
				for path, template := range templates {
					server.Do(t, http.MethodPut, path, template, nil)
				}
				index := strings.Replace(testIndex, "alerts", kind, 1)
				flush(t, s, alert)
				server.Do(t, http.MethodDelete, "/"+index, nil, nil)
				flush(t, s, alert)
				wantSearchable(t, server, s, index)
				var listed []struct{ Pri string }
				server.Do(t, http.MethodGet, "/_cat/indices/"+index+"?format=json", nil, &listed)
				if listed[0].Pri != "2" {
					t.Errorf("the template's settings are lost: %+v", listed)
				}
			})
		}
	}
	t.Run("added later", func(t *testing.T) {
		server, s := emptyOpenSearch(t)
		flush(t, s, alert)
		server.Do(t, http.MethodPut, "/_index_template/a", `{"index_patterns":["*"],"template":{`+settings+`}}`, nil)
		flush(t, s, strings.Replace(alert, "01T", "02T", 1))
		wantSearchable(t, server, s, "wazuh-alerts-4.x-2001.01.01")
	})
	t.Run("Wazuh's types", func(t *testing.T) {
		server, s := emptyOpenSearch(t)
		installWazuhTypes(t, server)
		flush(t, s, alert)
		wantSearchable(t, server, s, testIndex)
	})
	for name, request := range map[string][2]string{
		"wrong template":      {"/_template/a", `{"index_patterns":["wazuh-*"],` + asText + `}`},
		"wrong earlier index": {"/wazuh-alerts-4.x-1999.01.01/_doc/1", `{"agent":{"id":"001"}}`},
	} {
		t.Run(name, func(t *testing.T) {
			server, _ := emptyOpenSearch(t)
			s, health := connect(t, server.URL)
			server.Do(t, http.MethodPut, request[0], request[1], nil)
			outcome := flush(t, s, alert)
			if outcome.Delivered != 1 || len(health.All()) != 1 || !strings.Contains(fmt.Sprint(health.All()), `agent.id as "text"`) {
				t.Errorf("%+v, %+v", outcome, health.All())
			}
			server.Reset(t)
			s.setup.forget()
			flush(t, s, alert)
			if len(health.All()) > 0 {
				t.Errorf("still raised: %+v", health.All())
			}
		})
	}
}
