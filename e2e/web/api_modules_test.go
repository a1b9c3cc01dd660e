package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/api/contract"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
)

// moduleEvents holds events for the modules and tables that agentmodel doesn't simulate.
// The agent sends them last, and the node stores an agent's events in order. So the test
// first waits for the CIS-CAT summary: once it has arrived, all tables are complete.
var moduleEvents = []string{
	`8:syscheck:{"type":"scan_start","data":{"timestamp":1700000000}}`,
	`8:syscheck:{"type":"event","data":{"path":"HKEY_LOCAL_MACHINE\\Shop","arch":"[x64]","value_name":"Port","index":"1","version":3,` +
		`"mode":"scheduled","type":"added","timestamp":1700000001,"attributes":{"type":"registry_value","value_type":"REG_SZ","size":3,"checksum":"c"}}}`,
	`8:syscheck:{"type":"event","data":{"path":"c:\\shop.ini","version":2,"mode":"scheduled","type":"added","timestamp":1700000001,` +
		`"attributes":{"type":"file","size":1,"perm":{"S-1-5-18":{"name":"SYSTEM","allowed":["delete"]}},"attributes":"ARCHIVE","inode":0,"checksum":"c"}}}`,
	`8:syscheck:{"type":"scan_end","data":{"timestamp":1700000002}}`,
	`d:syscollector:{"type":"dbsync_osinfo","operation":"INSERTED","data":{"os_name":"Windows 11","os_version":"10.0.22631","os_major":"10",` +
		`"os_minor":"0","os_patch":"1","os_build":"22631","os_release":"2009","os_display_version":"23H2","hostname":"desk","architecture":"x86_64",` +
		`"version":"1","checksum":"c","scan_time":"2026/01/01 00:00:00"}}`,
	`9:rootcheck:Starting rootcheck scan.`,
	`9:rootcheck:System Audit: Root can log in {CIS: 5.2.8} {PCI_DSS: 2.2.4}. File: /etc/ssh/sshd_config.`,
	`9:rootcheck:Ending rootcheck scan.`,
	`e:wodle_cis-cat:{"type":"scan_info","scan_id":3,"cis":{"timestamp":"2026-01-01T00:00:00.000Z","benchmark":"Debian","profile":"Server",` +
		`"pass":1,"fail":2,"error":3,"notchecked":4,"unknown":5,"score":"33%"}}`,
}

// reportModules connects agent 001 and sends data for all its tables.
func reportModules(t *testing.T, c *apitest.Cluster) {
	var events []string
	for _, table := range append(agentmodel.Inventory(1, agentmodel.MinRows), agentmodel.Files(1, 1)) {
		table.Add() // make sure that every table has a row: the hotfix table starts empty
		for i := range table.Len() {
			events = append(events, string(table.State(i).Append(nil)))
		}
	}
	policy, err := agentmodel.NewWorkload("sca", 1, 0)
	if err != nil {
		t.Fatal(err)
	}
	for _, event := range policy.Initial() {
		events = append(events, string(event.Append(nil)))
	}
	line, err := fakeagent.New(fakeagent.Config{
		Key: apitest.AgentKey(1), Servers: []fakeagent.Server{{Address: c.Master().AgentAddress}}, Answer: apitest.AgentAnswers(),
		RetryInterval: 50 * time.Millisecond, NotifyTime: 100 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	e2e.RunInBackground(t, line.Run)
	for _, event := range append(events, moduleEvents...) {
		c.Wait("the agent has room for an event", func() bool { return line.Offer([]byte(event)) })
	}
}

// The API's answers about an agent's modules match the contract, and each query filter
// selects by the JSON member with the same name.
func TestModuleData(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Alone: true, FewRules: true, Prepare: func(n *apitest.Node) { n.Write(layout.Keys, apitest.AgentKey(1).Line()) }})
	reportModules(t, c)
	n := c.Master()
	api, err := client.New(client.Config{URL: n.URL, User: apitest.Admin, Password: apitest.AdminPassword, CAFile: n.Path(apitest.CertificateFile)})
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	plain := n.Admin()
	pathValues := strings.NewReplacer("{agent_id}", "001", "{policy_id}", "simulated_linux")

	for _, op := range contract.All() {
		module, _, _ := strings.Cut(strings.TrimPrefix(op.Path, "/experimental")[1:], "/")
		if op.Method != http.MethodGet || !slices.Contains([]string{"ciscat", "rootcheck", "sca", "syscheck", "syscollector"}, module) {
			continue
		}
		if slices.Contains([]string{"listAccounts", "listAccountGroups", "listServices", "listBrowserExtensions"}, op.ID) {
			continue // a 4.7.5 agent doesn't report this data
		}
		request := plain.NewRequest(op.Method, pathValues.Replace(op.Path), "")
		var answer apitest.Answer
		c.Wait(op.String()+" has data", func() bool {
			answer = plain.Send(request)
			return len(apitest.Items[any](answer)) > 0
		})
		t.Run(op.ID, func(t *testing.T) {
			if err := checkContract(request, answer); err != nil {
				t.Error(err)
			}
			call := methodOf(t, api, op, pathValues)
			strict := json.NewDecoder(bytes.NewReader(answer.Body))
			strict.DisallowUnknownFields()
			if err := strict.Decode(call("", nil).Interface()); err != nil {
				t.Error("the contract lacks a member:", err)
			}
			for _, p := range op.Params {
				if p.In == contract.InQuery {
					checkFilter(t, call, p, apitest.Items[any](answer))
				}
			}
		})
	}
}

// filteredCall calls an operation with at most one query parameter, and returns the
// decoded answer.
type filteredCall func(parameter string, value any) reflect.Value

// methodOf returns the generated method for an operation.
func methodOf(t *testing.T, api *client.Client, op *contract.Operation, pathValues *strings.Replacer) filteredCall {
	method := reflect.ValueOf(api).MethodByName(strings.ToUpper(op.ID[:1]) + op.ID[1:])
	arguments := []reflect.Value{reflect.ValueOf(t.Context())}
	for segment := range strings.SplitSeq(op.Path, "/") {
		if strings.HasPrefix(segment, "{") {
			arguments = append(arguments, reflect.ValueOf(pathValues.Replace(segment)))
		}
	}
	return func(parameter string, value any) reflect.Value {
		params := reflect.New(method.Type().In(len(arguments)).Elem())
		for field, target := range params.Elem().Fields() {
			if field.Tag.Get("query") != parameter {
				continue
			}
			if field.Type.Kind() == reflect.String {
				target.SetString(queryText(value))
			} else if err := json.Unmarshal([]byte(queryText(value)), target.Addr().Interface()); err != nil {
				t.Fatalf("%s: %v", parameter, err)
			}
		}
		results := method.Call(append(slices.Clip(arguments), params))
		if !results[1].IsNil() {
			t.Fatalf("%s=%v: %v", parameter, value, results[1])
		}
		return results[0]
	}
}

// queryText formats a JSON value as it appears in a query.
func queryText(value any) string {
	if number, ok := value.(float64); ok {
		return strconv.FormatFloat(number, 'f', -1, 64)
	}
	return fmt.Sprint(value)
}

// checkFilter checks that filtering by p finds items for a value taken from items, and none
// for a made-up value. If no item has a member named like p, it skips p, but fails for a
// nested name such as "os.name".
func checkFilter(t *testing.T, call filteredCall, p contract.Param, items []any) {
	count := func(value any) int64 {
		return call(p.Name, value).Elem().FieldByName("Data").FieldByName("TotalAffectedItems").Int()
	}
	for _, value := range items {
		for name := range strings.SplitSeq(p.Name, ".") {
			object, _ := value.(map[string]any)
			value = object[name]
		}
		if value == nil || p.Type == contract.String && !p.Format.Check(queryText(value), "") {
			continue
		}
		if count(value) == 0 {
			t.Errorf("%s=%s finds nothing", p.Name, queryText(value))
		}
		other := "777777777"
		if p.Format == "hash" {
			other = strings.Repeat("7", 32)
		}
		if hasChoices := p.Enum != nil || p.Name == "status"; !hasChoices && count(other) != 0 {
			t.Errorf("%s=%s finds items", p.Name, other)
		}
		return
	}
	if strings.Contains(p.Name, ".") {
		t.Errorf("no item has a value for %s", p.Name)
	}
}
