package operation

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/testkit/sample"
)

// refusalOf returns the title and the detail of an error answer.
func refusalOf(t *testing.T, a *Answer) string {
	t.Helper()
	var body struct{ Title, Detail string }
	if err := json.Unmarshal(a.Bytes(), &body); err != nil {
		t.Fatalf("%v: %s", err, a.Bytes())
	}
	return body.Title + ": " + body.Detail
}

func TestRun_InvalidRequests(t *testing.T) {
	c := newFakeCluster()
	for _, test := range []struct{ request, body, want string }{
		{"GET /agents?foo=1&bar=2&empty=", "", "Extra query parameter(s) bar, foo not in spec"},
		{"GET /agents/001/key?agent_id=002", "", "Extra query parameter(s) agent_id not in spec"},
		{"GET /agents?limit=5.0", "", "Wrong type, expected 'integer' for query parameter 'limit'"},
		{"GET /agents?limit=1__0", "", "Wrong type, expected 'integer' for query parameter 'limit'"},
		{"GET /agents?pretty=1", "", "Wrong type, expected 'boolean' for query parameter 'pretty'"},
		{"GET /agents?q=name=%ff", "", "Wrong type, expected 'string' for query parameter 'q'"},
		{"GET /rules?rule_ids=1,x", "", "Wrong type, expected 'integer' for query parameter 'rule_ids'"},
		{"GET /experimental/syscollector/hardware?cpu.mhz=nan", "", "Wrong type, expected 'number' for query parameter 'cpu.mhz'"},
		{"GET /agents?limit=0", "", "0 is less than the minimum of 1 - 'limit'"},
		{"GET /agents?limit=100001", "", "100001 is greater than the maximum of 100000 - 'limit'"},
		{"GET /manager/logs?limit=501", "", "501 is greater than the maximum of 500 - 'limit'"},
		{"GET /agents?agents_list=001,,002", "", "'' is too short - 'agents_list'"},
		{"GET /agents?status=gone", "", "'gone' is not one of ['active', 'pending', 'never_connected', 'disconnected'] - 'status'"},
		{"GET /agents?search=a*b", "", "'a*b' is not a 'search' - 'search'"},
		{"GET /agents?limit=1&q=id=1;id=2", "", "A semicolon in 'q' must be sent as %3B"},
		{"GET /agents/abc/key", "", "'abc' is not a 'numbers' - 'agent_id'"},
		{"GET /manager/stats?date=2024-02-31", "", "'2024-02-31' is not a 'date' - 'date'"},
		{"DELETE /groups?groups_list=", "", "Missing query parameter 'groups_list'"},
		{"PUT /agents/upgrade_custom?agents_list=001&file_path=/etc/a.wpk", "", "'/etc/a.wpk' is not a 'wpk_path' - 'file_path'"},

		{"POST /agents", "", "The body is empty, but must be a JSON object"},
		{"POST /agents", "null", "The body is not of type 'object'"},
		{"POST /security/user/authenticate/run_as", "[]", "The body is not of type 'object'"},
		{"POST /agents", `{"name": "a"`, "The body is not valid JSON"},
		{"POST /security/rules", `{"name": "a", "rule": ` + strings.Repeat(`{"a":`, maxDepth) + "1" + strings.Repeat("}", maxDepth+1), "The body is not valid JSON of at most 32 levels"},
		{"POST /agents", "{\"name\": \"\xff\"}", "The content is not UTF-8"},
		{"POST /agents", `{"ip": "any"}`, "'name' is a required property"},
		{"POST /agents", `{"name": "a", "ip": null}`, "null is not of type 'string' - 'ip'"},
		{"POST /agents", `{"name": "a", "name": "a b"}`, "'a b' is not a 'names' - 'name'"},
		{"POST /agents", `{"name": "a", "y": 1}`, "Invalid field found {'y'}"},
		{"POST /agents", `{"name": "a", "force": true}`, "true is not of type 'object' - 'force'"},
		{"POST /agents/insert", `{"name": "a", "agent_id": 7}`, "7 is not of type 'string' - 'agent_id'"},
		{"POST /agents/insert", `{"name": "a", "force": {"disconnected_time": {"y": 1}}}`, "Invalid field found {'y'}"},
		{"POST /agents/insert", `{"name": "a", "force": {"disconnected_time": {"value": "1w"}}}`, "'1w' is not a 'timeframe' - 'force.disconnected_time.value'"},
		{"POST /agents/insert", `{"name": "a", "key": "secret"}`, "The value is too short - 'key'"},
		{"POST /security/users", `{"username": "carl", "password": 12345678}`, "The value is not of type 'string' - 'password'"},
		{"POST /security/policies", `{"name": "a", "policy": {"actions": []}}`, "'resources' is a required property - 'policy'"},
		{"PUT /security/config", `{}`, "The object does not have enough properties"},
		{"PUT /security/config", `{"auth_token_exp_timeout": 60.0}`, "60.0 is not of type 'integer' - 'auth_token_exp_timeout'"},
		{"POST /events", `{"events": [{"a": 1}]}`, "The object is not of type 'string' - 'events'"},

		{"POST /security/rules", `{"name": "a", "rule": {"x": [{"__callable__": {}}]}}`, "The body has a member name that the cluster protocol reserves"},
		{"PUT /active-response", `{"command": "a", "alert": {"\u005f_unhandled_exc__": {}}}`, "The body has a member name that the cluster protocol reserves"},
		{"POST /security/user/authenticate/run_as", `{"__wazuh_datetime__": "2024-01-01"}`, "The body has a member name that the cluster protocol reserves"},
	} {
		a := c.ask(t, admin, test.request, test.body)
		if got := refusalOf(t, a); a.Status != http.StatusBadRequest || !strings.HasPrefix(got, "Bad Request: "+test.want) || len(c.requests) > 0 {
			t.Errorf("%s %.60s: status %d after %d calls\n got %s\nwant %s", test.request, test.body, a.Status, len(c.requests), got, test.want)
		}
	}
}

func TestRun_OrderOfChecks(t *testing.T) {
	c := newFakeCluster()
	for _, test := range []struct{ query, contentType, body, want string }{
		{"foo=1&pretty=x", "text/plain", `{"name": 1, "y": 1}`, "Bad Request: 1 is not of type 'string' - 'name'"},
		{"foo=1&pretty=x", "text/plain", `{"name": "a", "y": 1}`, "Bad Request: Extra query parameter(s) foo not in spec"},
		{"pretty=x", "text/plain", `{"name": "a", "y": 1}`, "Bad Request: Wrong type, expected 'boolean' for query parameter 'pretty'"},
		{"", "text/plain", `{"name": "a", "y": 1}`, "Not Acceptable: Content type not supported: send application/json"},
		{"", "", `{"name": "a", "y": 1}`, "Not Acceptable: Content type not supported: send application/json"},
		{"", "Application/JSON; charset=utf-8", `{"name": "a", "y": 1}`, "Bad Request: Invalid field found {'y'}"},
	} {
		a := c.Run(t.Context(), admin, contract.Find("POST", "/agents"), Input{RawQuery: test.query, ContentType: test.contentType, Body: []byte(test.body)})
		if got := refusalOf(t, a); got != test.want {
			t.Errorf("%+v: %s", test, got)
		}
	}
}

func TestRun_NumberedRefusals(t *testing.T) {
	c := newFakeCluster(func(cfg *Config) { cfg.Cluster, cfg.Experimental = false, false })
	for _, test := range []struct {
		request, body string
		status, code  int
	}{
		{"PUT /rules/files/a.xml", "", 400, 1912},
		{"PUT /rules/files/a.xml", "\xff", 400, 1911},
		{"PUT /groups/web/configuration", "", 400, 2007},
		{"GET /experimental/syscollector/os", "", 404, 1122},
		{"GET /experimental/syscollector/os?limit=0", "", 400, 0},
		{"GET /cluster/nodes", "", 400, 3013},
		{"GET /cluster/local/info", "", 400, 3013},
		{"PUT /agents/node/m/restart", "", 400, 3013},
		{"GET /manager/configuration/auth/global", "", 400, 1128},
		{"GET /agents/001/config/agent/global", "", 400, 1128},
		{"GET /agents/no_group?q=id=1),(id>0", "", 400, 1407},
		{"GET /agents?q=id=1;(%26id>0),(id>0;%26)id>0", "", 400, 1407},
		{"GET /agents?q=name=a[,(%26id>0),(id>0,%26)id>0]", "", 400, 1407},
		{"DELETE /agents?agents_list=all&status=all&q=group!=null", "", 400, 1407},
		{"DELETE /agents?agents_list=all&status=all&q=version!=4.7.5", "", 400, 1407},
		{"PUT /agents/upgrade?agents_list=all&q=id=1,group!=all", "", 400, 1407},
		{"PUT /agents/upgrade_custom?agents_list=all&file_path=/srv/node/a.wpk&q=os.name>null", "", 400, 1407},
		{"GET /agents?q=internal_key~a", "", 400, 1408},
		{"GET /groups/web/agents?sort=-internal_key", "", 400, 1403},
		{"GET /agents/stats/distinct?fields=id,internal_key", "", 400, 1724},
		{"POST /events", `{"events": [""` + strings.Repeat(`,""`, maxEvents) + `]}`, 400, 0},
	} {
		if a := c.ask(t, admin, test.request, test.body); a.Status != test.status || a.Code != test.code || len(c.requests) > 0 {
			t.Errorf("%s: status %d after %d calls: %s", test.request, a.Status, len(c.requests), a.Bytes())
		}
	}
	if a := c.ask(t, admin, "POST /events", `{"events": [""`+strings.Repeat(`,""`, maxEvents-1)+`]}`); a.Status != http.StatusOK {
		t.Errorf("%d events: %s", maxEvents, a.Bytes())
	}
}

// FuzzRun checks that every query and body gets a valid answer without an internal error.
// It also checks that another node can decode the resulting requests, and that no argument
// other than "date" contains a type marker.
func FuzzRun(f *testing.F) {
	ops := contract.All()
	for i, op := range ops {
		if op.Body != nil || i%10 == 0 {
			s := sample.Of(op, testHome, true)
			f.Add(uint8(i), s.Query.Encode(), s.Body)
		}
	}
	c := newFakeCluster()
	f.Fuzz(func(t *testing.T, n uint8, rawQuery, body string) {
		s := sample.Of(ops[int(n)%len(ops)], testHome, false)
		a := c.ask(t, admin, s.Method+" "+s.Path+"?"+rawQuery, body)
		if a.Status >= http.StatusInternalServerError || strings.Contains(a.ContentType, "json") && !json.Valid(a.Bytes()) {
			t.Fatalf("status %d: %s", a.Status, a.Bytes())
		}
		for _, r := range c.requests {
			if _, err := dapi.DecodeRequest(r.JSON(), 1<<30); err != nil {
				t.Fatalf("%v: %s", err, r.JSON())
			}
			for _, m := range r.Args {
				if m.Name != "date" && result.HasTypeMarker(m.Value) {
					t.Fatalf("the argument %s is %s", m.Name, m.Value)
				}
			}
		}
	})
}
