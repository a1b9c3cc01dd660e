package agentapi

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
	"testudo/internal/testkit/sqlfile"
)

// recordedQuery is a line of golden/api/query.jsonl: a data set, or a request with Wazuh's
// answer. The lines for in-memory lists (see Engine) are tested in package query.
type recordedQuery struct {
	Engine, Dataset string
	Rows            []map[string]any
	Answer          map[string]any
	MustBe          map[string]any `json:"must_be"` // the correct answer, if Wazuh wrongly lets an "or" bypass the filters
	Better          string         // set if Wazuh crashed
}

// storeOf returns a database with one agent for each row. The rows' keys are API field
// names.
func storeOf(t *testing.T, rows []map[string]any) *agentdb.Store {
	t.Helper()
	path := filepath.Join(t.TempDir(), "global.db")
	empty, err := agentdb.Open(t.Context(), agentdb.Options{Path: path, Master: true})
	check.Must(t, err)
	check.Must(t, empty.Close())
	statements := []string{"DELETE FROM agent"}
	for _, row := range rows {
		var columns, values []string
		for _, f := range agentFields {
			value := "NULL"
			switch v := row[f.Name].(type) {
			case string:
				value = "'" + strings.ReplaceAll(v, "'", "''") + "'"
			case float64:
				value = fmt.Sprint(int64(v))
			}
			if f.Name == "ip" {
				f.Column = "ip"
			}
			columns, values = append(columns, f.Column), append(values, value)
		}
		statements = append(statements, "INSERT INTO agent ("+strings.Join(columns, ", ")+") VALUES ("+strings.Join(values, ", ")+")")
	}
	sqlfile.Exec(t, path, statements...)
	return openStore(t, path)
}

var timestamps = regexp.MustCompile(`\{"__wazuh_datetime__":("[^"]*")\}`)

// recordedForm returns the outcome of get_agents in the form of a recorded answer.
func recordedForm(t *testing.T, r result.Result, err error, whole bool) map[string]any {
	t.Helper()
	if err != nil {
		return map[string]any{"error": float64(errcode.From(err).Code)}
	}
	agents, _ := r.(*result.Affected)
	ids, items := []any{}, []any{}
	for _, raw := range agents.Items {
		var item map[string]any
		check.Must(t, json.Unmarshal(timestamps.ReplaceAll(raw, []byte("$1")), &item))
		ids, items = append(ids, item["id"]), append(items, item)
	}
	if whole {
		return map[string]any{"total": float64(agents.Total), "items": items}
	}
	return map[string]any{"total": float64(agents.Total), "ids": ids}
}

// otherAnswers maps requests to our answers where these differ from Wazuh's. Either the
// request sorts or searches agent keys, which we don't allow, or it sorts by OS version, in
// which agents 005 and 006 tie.
var otherAnswers = map[string]string{
	`{"sort":{"fields":["os.version"],"order":"asc"}}`:               `{"total": 10, "ids": ["007", "010", "004", "006", "005", "003", "000", "002", "001", "012"]}`,
	`{"sort":{"fields":["os.platform","os.version"],"order":"asc"}}`: `{"total": 10, "ids": ["007", "010", "004", "003", "000", "002", "001", "012", "006", "005"]}`,
	`{"sort":{"fields":["internal_key"],"order":"asc"}}`:             `{"error": 1403}`,
	`{"sort":{"fields":["internal_key"],"order":"desc"}}`:            `{"error": 1403}`,
	`{"search":{"value":"12","negation":false}}`:                     `{"total": 2, "ids": ["000", "012"]}`,
	`{"search":{"value":"12","negation":true}}`:                      `{"total": 8, "ids": ["001", "002", "003", "004", "005", "006", "007", "010"]}`,
}

// compareVersionsAsText makes the agent table compare versions as Wazuh does, until the
// test ends.
func compareVersionsAsText(t *testing.T) {
	t.Helper()
	original := agentFields
	t.Cleanup(func() { agentFields = original })
	agentFields = slices.Clone(original)
	for i := range agentFields {
		agentFields[i].Version = nil
	}
}

// Our answers equal the recorded ones, with three exceptions: versions compare as numbers,
// the agents' keys aren't a field, and the recording marks some of Wazuh's answers as
// defects.
func TestAgents_AsRecorded(t *testing.T) {
	compareVersionsAsText(t)
	const file = "golden/api/query.jsonl"
	lines, inputs := recording.Lines[recordedQuery](t, file), recording.Lines[map[string]json.RawMessage](t, file)
	home, err := os.OpenRoot(t.TempDir())
	check.Must(t, err)
	defer home.Close()
	now := time.Unix(1797635300, 0) // when the answers were recorded
	api := New(Config{Home: home, Database: Embedded{storeOf(t, lines[0].Rows)}, Now: func() time.Time { return now }})
	functions := api.Functions()
	getAgents := functions[slices.IndexFunc(functions, func(f dapi.Function) bool { return f.Name == "get_agents" })]

	for i, l := range lines {
		if l.Engine != "table" || l.Dataset != "" {
			continue
		}
		maps.DeleteFunc(inputs[i], func(name string, _ json.RawMessage) bool {
			return slices.Contains([]string{"engine", "data", "now", "answer", "must_be", "better"}, name)
		})
		args, err := json.Marshal(inputs[i])
		check.Must(t, err)
		r, err := getAgents.Run(t.Context(), &dapi.Call{Master: true, Permissions: rbac.All()}, args)
		got, want := recordedForm(t, r, err, l.Answer["items"] != nil), l.Answer
		switch {
		case l.MustBe != nil:
			want = l.MustBe
		case otherAnswers[string(args)] != "":
			want = nil
			check.Must(t, json.Unmarshal([]byte(otherAnswers[string(args)]), &want))
		case want["error"] == float64(errcode.DatabaseRefused): // Wazuh passes a malformed query on to SQLite
			want["error"] = float64(errcode.BadQuery)
		case l.Better != "" && err == nil:
			continue
		}
		if !cmp.Equal(got, want) {
			t.Errorf("line %d, %s:\n got %v\nwant %v", i+1, args, got, want)
		}
	}
}
