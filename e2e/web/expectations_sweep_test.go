package web

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

// sampleValues holds valid parameter values, keyed by the parameter's name or format. Any other
// string parameter gets "1".
var sampleValues = map[string]string{
	"agent_id": "002", "agents_list": "002", "group_id": "group2", "groups_list": "group2", "node_id": "worker2", "nodes_list": "worker2",
	"file_name": "agent.conf", "date": apitest.StatisticsDay, "endpoint": "GET /agents", "older_than": "1d",
	"rule_filename": "a.xml", "rule_filename_path": "local_rules.xml", "xml_filename": "a.xml", "xml_filename_path": "local_rules.xml",
	"get_dirnames_path": "etc/rules", "hash": strings.Repeat("a", 64), "wpk_path": installed + "a.wpk",
	"wazuh_version": "4.2.4", "date-time": "2024-03-01T08:00:00Z", "wpk_repo": "127.0.0.1:0",
}

// sampleValue returns a valid value of a parameter.
func sampleValue(p *contract.Param) string {
	s := &p.Schema
	if s.Items != nil {
		s = s.Items
	}
	switch {
	case len(s.Enum) > 0:
		return s.Enum[0]
	case s.Type == contract.Boolean:
		return "true"
	}
	return cmp.Or(sampleValues[p.Name], sampleValues[string(s.Format)], "1")
}

// sampleLine returns a request for an operation, with its required parameters plus those in
// the map "more".
func sampleLine(op *contract.Operation, more map[string]any) *expectation {
	l := &expectation{ID: "sweep", Method: op.Method, Path: op.Path, Params: map[string]any{}, Role: "testing(administrator)"}
	for i := range op.Params {
		if p := &op.Params[i]; p.In == contract.InPath {
			l.Path = strings.Replace(l.Path, "{"+p.Name+"}", sampleValue(p), 1)
		} else if p.Required {
			l.Params[p.Name] = sampleValue(p)
		}
	}
	maps.Copy(l.Params, more)
	l.Expect.Status = []any{json.Number("200"), json.Number("400"), json.Number("404")}
	return l
}

// TestExpectations_EveryParameter sends each GET operation to a worker, once with each of its
// parameters. For lists it also sorts by and selects each field. No answer may be an
// internal error or violate the contract. This shows that the API functions accept the
// contract's arguments.
func TestExpectations_EveryParameter(t *testing.T) {
	long.Only(t, "sends a request for every parameter of every operation")
	t.Parallel()
	p := newPlayer(t, apitest.FixtureOptions{Users: apitest.Users{Extra: true}})
	p.client = p.fixture.Nodes[1].Client()
	p.client.Login(apitest.User, apitest.UserPassword)
	p.client.Must(http.MethodPut, "/agents/upgrade?agents_list=005,006", "")
	play := func(l *expectation) any {
		status, body, err := p.attempt(l)
		code, _ := findValue(body, "error")
		if unsortable := code == json.Number("1403"); err != nil && !unsortable || status == http.StatusBadRequest && code == nil {
			t.Errorf("%s %v: %v %s", l.Path, l.Params, err, brief(body))
		}
		return body
	}
	for _, op := range long.Sample(contract.All(), 5) {
		if op.Method != http.MethodGet || op.Credentials == contract.Basic || op.Tag == "Vulnerability" || op.Tag == "MITRE" {
			continue
		}
		if op.Tag == "Alerts" || op.Tag == "Fleet" { // their cursors and times have no samples; other tests cover them
			continue
		}
		if op.ID == "checkUninstall" { // no default role of 4.7.5 may call it
			continue
		}
		body := play(sampleLine(op, nil))
		for i := range op.Params {
			if param := &op.Params[i]; param.In == contract.InQuery && !param.Required && param.Name != "pretty" && param.Name != "wait_for_complete" {
				play(sampleLine(op, map[string]any{param.Name: sampleValue(param)}))
			}
		}
		if op.Path == "/agents/stats/distinct" { // skip the sort check: this operation turns missing values into "unknown" after sorting
			continue
		}
		item, _ := findValue(body, "data.affected_items[0]")
		for _, field := range fieldsOf(item) {
			for _, l := range fieldLines(op, field) {
				play(l)
			}
		}
	}
}

// fieldsOf returns the names of an item's members, with "os" replaced by its own members.
func fieldsOf(item any) (fields []string) {
	object, _ := item.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(object)) {
		if name != "os" {
			fields = append(fields, name)
			continue
		}
		for _, inner := range fieldsOf(object[name]) {
			fields = append(fields, name+"."+inner)
		}
	}
	return fields
}

// alwaysSelected lists the fields that an answer may have even if "select" doesn't name
// them. They identify groups, files and decoders.
const alwaysSelected = ",name,filename,relative_dirname,position"

// fieldLines returns requests that sort by a field and select it.
func fieldLines(op *contract.Operation, field string) (lines []*expectation) {
	add := func(params map[string]any, function string, args map[string]any) {
		l := sampleLine(op, params)
		l.Expect.Status = json.Number("200")
		l.Verify = []verification{{Function: function, Args: args}}
		lines = append(lines, l)
	}
	// Versions sort as numbers, and a keep-alive may arrive between the sorting and the reading of the rows.
	if op.Param("sort") != nil && field != "version" && field != "lastKeepAlive" {
		add(map[string]any{"sort": field}, "sort_response", map[string]any{"key": field})
		add(map[string]any{"sort": "-" + field}, "sort_response", map[string]any{"key": field, "reverse": true})
	}
	if op.Param("select") != nil {
		add(map[string]any{"select": field}, "select_key_affected_items", map[string]any{"select_key": field + alwaysSelected})
	}
	if op.Param("select") != nil && op.Param("distinct") != nil {
		add(map[string]any{"select": field, "distinct": true}, "distinct_key", nil)
	}
	return lines
}
