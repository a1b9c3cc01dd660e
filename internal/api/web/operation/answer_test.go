package operation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

func withFailures(o result.Outcome, failures ...result.Failure) result.Outcome {
	a, _ := o.Result.(*result.Affected)
	a.Failed = failures
	return o
}

func TestRun_Answers(t *testing.T) {
	const noFailures = `"total_failed_items": 0, "failed_items": []`
	inactive := result.Failure{Err: errcode.New(errcode.AgentFiltered, nil), IDs: errcode.TextIDs("1000", "999", "999")}
	timedOut := result.Failure{Err: errcode.New(errcode.APITimeout, testHome+"/tmp/a"), IDs: errcode.TextIDs("w2", "10", "9")}
	numbered := result.Failure{Err: errcode.New(errcode.APITimeout, nil), IDs: []result.ID{result.NumberID(10), result.NumberID(9)}}
	for name, test := range map[string]struct {
		outcome result.Outcome
		want    string
	}{
		"no items": {affected(), `{"data": {"affected_items": [], "total_affected_items": 0, ` + noFailures + `}, "message": "none", "error": 0}`},
		"separators": {
			affected(`{"a":"x,y:\"z\\","b" : [1,2 ,  {}]}`, "\"001\"\n"),
			`{"data": {"affected_items": [{"a": "x,y:\"z\\", "b": [1, 2, {}]}, "001"], "total_affected_items": 2, ` + noFailures + `}, "message": "all", "error": 0}`,
		},
		"all failed": {
			withFailures(affected(), numbered),
			`{"data": {"affected_items": [], "total_affected_items": 0, "total_failed_items": 2, "failed_items": [` +
				`{"error": {"code": 3021, "message": "Timeout executing API request"}, "id": [9, 10]}]}, "message": "none", "error": 1}`,
		},
		"some failed": {
			withFailures(affected(`1`), timedOut, inactive),
			`{"data": {"affected_items": [1], "total_affected_items": 1, "total_failed_items": 5, "failed_items": [` +
				`{"error": {"code": 1731, "message": "` + errcode.AgentFiltered.Text() + `", "remediation": "` + errcode.AgentFiltered.Advice() + `"}, "id": ["999", "1000"]}, ` +
				`{"error": {"code": 3021, "message": "Timeout executing API request: tmp/a"}, "id": ["10", "9", "w2"]}]}, "message": "some", "error": 2}`,
		},
		"further members": {
			result.Outcome{Result: &result.Affected{Extra: result.Object{{Name: "older_than", Value: quote("7d")}}}},
			`{"data": {"affected_items": [], "total_affected_items": 0, ` + noFailures + `, "older_than": "7d"}, "message": "", "error": 0}`,
		},
		"an object": {plain(`{"error":7,"data":{"a":1}}`), `{"data": {"a": 1}, "error": 0}`},
		"times": {
			plain(`{"t":[{"__wazuh_datetime__":"2024-01-02T03:04:05+00:00"},{"__wazuh_datetime__": "2024-01-02T03:04:05"},{"__wazuh_datetime__":"2024-01-02"},{"__wazuh_datetime__":1}]}`),
			`{"t": ["2024-01-02T03:04:05+00:00", "2024-01-02T03:04:05Z", "2024-01-02", {"__wazuh_datetime__": 1}], "error": 0}`,
		},
	} {
		c := newFakeCluster()
		c.outcomes["get_agents"] = test.outcome
		a := c.ask(t, admin, "GET /agents", "")
		if got := string(a.Bytes()); got != test.want || a.Status != http.StatusOK || a.ContentType != typeJSON {
			t.Errorf("%s: status %d\n got %s\nwant %s", name, a.Status, got, test.want)
		}
		if got, want := string(c.ask(t, admin, "GET /agents?pretty=true", "").Bytes()), indented(t, []byte(test.want)); got != want {
			t.Errorf("%s, pretty:\n%s", name, cmp.Diff(want, got))
		}
	}
}

func indented(t *testing.T, text []byte) string {
	t.Helper()
	var b bytes.Buffer
	if err := json.Indent(&b, text, "", "   "); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestRun_OtherForms(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_list_file"] = plain(`{"message": "a:\"b\"\n"}`)
	c.outcomes["get_file_conf"] = plain(`{"data": "<a/>"}`)
	c.outcomes["get_distinct_agents"] = affected(`{"id": "001", "internal_key": "secret", "count": 1}`)
	for _, test := range []struct{ request, body, contentType, want string }{
		{"GET /lists/files/a?raw=true", "", "text/plain", "a:\"b\"\n"},
		{"GET /groups/web/files/agent.conf/xml", "", "application/xml", "<a/>"},
		{"GET /rules/files/absent.xml?raw=true", "", "application/json", `{"data": {"affected_items": [], `},
		{"GET /agents/stats/distinct", "", "application/json", `{"data": {"affected_items": [{"id": "001", "count": 1}], `},
		{"POST /security/user/authenticate", "", "application/json", `{"data": {"token": "token of ann"}, "error": 0}`},
		{"POST /security/user/authenticate/run_as?raw=true", `{"a": 1}`, "text/plain", `token of ann{"a": 1}`},
		{"GET /security/users/me/policies", "", "application/json", `{"data": {"rbac_mode": "black"}, "message": "Current user processed`},
		{"GET /", "", "application/json", `{"data": {"title": "Wazuh API REST", "api_version": "4.7.5", "revision": 40720, `},
	} {
		a := c.ask(t, admin, test.request, test.body)
		if a.ContentType != test.contentType+"; charset=utf-8" || !strings.HasPrefix(string(a.Bytes()), test.want) || a.Header != nil {
			t.Errorf("%s: %s, %v: %s", test.request, a.ContentType, a.Header, a.Bytes())
		}
	}
	if h := c.ask(t, admin, "GET /security/user/authenticate", "").Header; h.Get("Deprecated") != "true" || h.Get("Link") == "" {
		t.Errorf("the deprecated login has the headers %v", h)
	}
}

func TestProblem(t *testing.T) {
	for _, test := range []struct {
		err    error
		status int
		want   string
	}{
		{
			result.Origin{}.Blame(rbac.Denied("agent:id", "001")), 403,
			`{"title": "Permission Denied", "detail": "Permission denied: Resource type: agent:id", "remediation": "` + errcode.PermissionDenied.Advice() +
				`", "dapi_errors": {"unknown-node": {"error": "Permission denied: Resource type: agent:id"}}, "error": 4000}`,
		},
		{
			result.Origin{Node: "m", Readable: true}.Blame(errcode.New(errcode.APITimeout, "/var/ossec/etc/a\n\nb\n  c")), 500,
			`{"title": "Wazuh Internal Error", "detail": "Timeout executing API request: etc/a. b c", ` +
				`"dapi_errors": {"m": {"error": "Timeout executing API request: etc/a\n\nb\n  c", "logfile": "WAZUH_HOME/logs/cluster.log"}}, "error": 3021}`,
		},
		{errcode.New(errcode.APITimeout, "'/opt/other/stats/a', /usr/bin/b"), 500, `{"title": "Wazuh Internal Error", "detail": "Timeout executing API request: 'stats/a', /usr/bin/b", "error": 3021}`},
		{
			errors.New("open /srv/secret: no such file"), 500,
			`{"title": "Wazuh Internal Error", "detail": "Wazuh Internal Error", "remediation": "` + errcode.Unspecified.Advice() + `", "error": 1000}`,
		},
		{&errcode.Error{Code: 1819, Class: errcode.ClassBadRequest, Extra: "Too old", CommandError: true}, 400, `{"title": "Bad Request", "detail": "Too old", "error": 1819}`},
	} {
		a := Problem(test.err)
		if got := string(a.Bytes()); a.Status != test.status || got != test.want+"\n" || a.ContentType != typeProblem {
			t.Errorf("status %d\n got %swant %s", a.Status, got, test.want)
		}
	}
	for code, status := range map[errcode.Code]int{
		errcode.GroupAbsent: 404, errcode.ContentType: 406, errcode.Busy: 429, errcode.NotConnected: 500, errcode.MasterChanged: 503, errcode.NotReplicated: 503,
	} {
		if a := Problem(errcode.New(code, nil)); a.Status != status || a.Code != int(code) {
			t.Errorf("error %d has the status %d", a.Code, a.Status)
		}
	}
	if got := string(Refusal(http.StatusUnauthorized, "Invalid token").Bytes()); got != `{"title": "Unauthorized", "detail": "Invalid token"}`+"\n" {
		t.Error(got)
	}
}

// manyAgents returns n agents as package agentapi encodes them.
func manyAgents(n int) result.Outcome {
	const agent = `{"os":{"arch":"x86_64","codename":"bookworm","major":"12","minor":"5","name":"Debian GNU/Linux","platform":"debian",` +
		`"uname":"Linux |agent-%[1]d |6.1.0-18-amd64 |#1 SMP PREEMPT_DYNAMIC Debian 6.1.76-1 (2024-02-01) |x86_64","version":"12"},` +
		`"id":"%03[1]d","name":"agent-%06[1]d","ip":"10.0.0.1","registerIP":"any","status":"active","status_code":0,"version":"Wazuh v4.7.5",` +
		`"manager":"manager01","node_name":"w1","dateAdd":{"__wazuh_datetime__":"2023-11-14T22:13:20+00:00"},` +
		`"lastKeepAlive":{"__wazuh_datetime__":"2024-11-14T22:13:20+00:00"},"group":["default","web"],"group_config_status":"synced",` +
		`"mergedSum":"4a8724b20dee0124ff9656783c490c4e","configSum":"ab73af41699f13fdd81903b5f23d8d00"}`
	items := make([]string, n)
	for i := range items {
		items[i] = fmt.Sprintf(agent, i)
	}
	return affected(items...)
}

// pieceWriter records the sizes of its writes, and fails them all if err is set.
type pieceWriter struct {
	sizes []int
	err   error
}

func (w *pieceWriter) Write(p []byte) (int, error) {
	w.sizes = append(w.sizes, len(p))
	return len(p), w.err
}

func TestAnswer_LargeBodyIsWrittenInPieces(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_agents"] = manyAgents(2000)
	a := c.ask(t, admin, "GET /agents", "")
	var w pieceWriter
	n, err := a.WriteTo(&w)
	if err != nil || int(n) != a.Len() || len(a.Bytes()) != a.Len() || slices.Max(w.sizes) > pieceSize+1000 {
		t.Errorf("wrote %d of %d bytes in pieces of up to %d: %v", n, a.Len(), slices.Max(w.sizes), err)
	}
	if string(c.ask(t, admin, "GET /agents?pretty=true", "").Bytes()) != indented(t, a.Bytes()) {
		t.Error("the pretty form has other content")
	}

	gone := pieceWriter{err: io.ErrClosedPipe}
	if _, err := a.WriteTo(&gone); !errors.Is(err, io.ErrClosedPipe) || len(gone.sizes) != 1 {
		t.Errorf("%d writes to a closed connection: %v", len(gone.sizes), err)
	}
}

func TestDo(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_agents"] = affected(`{"id": "001"}`)
	c.outcomes["get_rule_file"] = plain(`{"message": "<group/>"}`)
	c.outcomes["restart"] = result.Outcome{Err: errcode.New(errcode.ExecQueueMissing, testHome+"/queue/a")}
	var list struct {
		Data struct {
			Items []struct{ ID string } `json:"affected_items"`
		}
	}
	var text string
	err := errors.Join(
		c.Do(t.Context(), admin, "GET", "/agents?limit=1", nil, &list),
		c.Do(t.Context(), admin, "GET", "/rules/files/%61.xml?raw=true", nil, &text),
		c.Do(t.Context(), admin, "POST", "/groups", []byte(`{"group_id": "web"}`), nil),
	)
	if err != nil || len(list.Data.Items) != 1 || text != "<group/>" {
		t.Errorf("%v, %q: %v", list, text, err)
	}
	for request, want := range map[string]string{
		"PUT /manager/restart":             "'execq' socket has not been created: queue/a",
		"GET /agents?limit=0":              "0 is less than the minimum of 1 - 'limit'",
		"GET /agents/001%2Fkey":            "There is no such operation",
		"POST /security/user/authenticate": "There is no such operation",
	} {
		method, target, _ := strings.Cut(request, " ")
		if e, ok := errors.AsType[*errcode.Error](c.Do(t.Context(), admin, method, target, nil, nil)); !ok || e.Message() != want {
			t.Errorf("%s: %v", request, e)
		}
	}
}

func TestAnswer_CountsAgainstMemoryUntilDone(t *testing.T) {
	agents := manyAgents(100)
	registry, err := dapi.NewRegistry(dapi.Typed(dapi.Function{Module: "wazuh.agent", Name: "get_agents_summary_os"},
		func(context.Context, *dapi.Call, struct{}) (result.Result, error) { return agents.Result, nil }))
	if err != nil {
		t.Fatal(err)
	}
	master := dapi.NewMaster(dapi.Config{Node: "m", AnswerBytes: int64(10 * agents.Size())}, registry, nil, nil)
	defer master.Close()
	c := newFakeCluster(func(cfg *Config) { cfg.Calls = master })
	ask := func() *Answer { return c.ask(t, admin, "GET /agents/summary/os", "") }

	var open []*Answer
	for a := ask(); a.Code != int(errcode.Busy); a = ask() {
		if open = append(open, a); len(open) > 10 {
			t.Fatal("unwritten answers aren't limited")
		}
	}
	for _, a := range open {
		a.Done()
	}
	for range 20 {
		if err := c.Do(t.Context(), admin, "GET", "/agents/summary/os", nil, nil); err != nil {
			t.Fatal(err)
		}
	}
}

// BenchmarkRun measures the validation, binding and rendering of GET /agents. The API
// function itself is faked.
func BenchmarkRun(b *testing.B) {
	for _, n := range []int{1, 500, 100000} {
		b.Run(fmt.Sprintf("agents=%d", n), func(b *testing.B) {
			c := newFakeCluster()
			c.outcomes["get_agents"] = manyAgents(n)
			op, in := parseRequest(b, fmt.Sprintf("GET /agents?limit=%d", n), "")
			b.ReportAllocs()
			for b.Loop() {
				c.requests = c.requests[:0]
				a := c.Run(b.Context(), admin, op, in)
				b.SetBytes(int64(a.Len()))
				if _, err := a.WriteTo(io.Discard); err != nil {
					b.Fatal(err)
				}
				a.Done()
			}
		})
	}
}
