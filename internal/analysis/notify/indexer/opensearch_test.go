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
	for range maxDoubts {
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
		{"auto_create_index", "04", func(value any) { server.Set(t, "action.auto_create_index", value) }, false},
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
