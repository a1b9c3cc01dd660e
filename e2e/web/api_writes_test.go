package web

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

// writeResult is the API's answer to a request that modifies something.
type writeResult struct {
	Error int
	Data  struct {
		Nodes  []struct{ Name, Status string }
		Failed []struct {
			Error struct {
				Code    int
				Message string
			}
			ID []string
		} `json:"failed_items"`
	}
}

// sendWrite sends a request with a body of the given type, and expects status 200.
func sendWrite(t *testing.T, c *apitest.Client, method, target, contentType, body string) (got writeResult) {
	t.Helper()
	r := c.NewRequest(method, target, body)
	r.Header.Set("Content-Type", contentType)
	answer := c.Send(r)
	if answer.Status != http.StatusOK {
		t.Fatalf("%s %s: %d %s", method, target, answer.Status, answer.Body)
	}
	answer.Decode(&got)
	return got
}

const (
	octets          = "application/octet-stream"
	writtenRuleFile = "etc/rules/own.xml"
	writtenRule     = `<group name="own,"><rule id="100700" level="5"><match>own</match><description>Own.</description></rule></group>`
)

func TestWrite_WaitsForEveryNode(t *testing.T) {
	t.Parallel()
	cluster := apitest.Start(t, apitest.Options{FewRules: true})
	client := cluster.Nodes[1].Admin()
	const conf = "<agent_config><labels><label key=\"a\">b</label></labels></agent_config>\n"
	const decoder = `<decoder name="own"><program_name>own</program_name></decoder>`
	for _, step := range []struct {
		method, path, contentType, body string
		file, want                      string // want is "" if the file must be gone
	}{
		{"PUT", "/rules/files/own.xml?", octets, writtenRule, writtenRuleFile, writtenRule},
		{"PUT", "/decoders/files/own.xml?", octets, decoder, "etc/decoders/own.xml", decoder},
		{"PUT", "/lists/files/own?", octets, "a:b\n", "etc/lists/own", "a:b\n"},
		{"POST", "/groups?", "application/json", `{"group_id": "web"}`, "etc/shared/web/agent.conf", "agent_config"},
		{"PUT", "/groups/web/configuration?", "application/xml", conf, "etc/shared/web/agent.conf", conf},
		{"DELETE", "/groups?groups_list=web&", "", "", "etc/shared/web/agent.conf", ""},
		{"DELETE", "/rules/files/own.xml?", "", "", writtenRuleFile, ""},
		{"DELETE", "/decoders/files/own.xml?", "", "", "etc/decoders/own.xml", ""},
		{"DELETE", "/lists/files/own?", "", "", "etc/lists/own", ""},
	} {
		got := sendWrite(t, client, step.method, step.path+"wait_for_sync=true", step.contentType, step.body)
		const all = "[{master-node synchronised} {worker1 synchronised} {worker2 synchronised}]"
		if fmt.Sprint(got.Data.Nodes) != all || got.Error != 0 {
			t.Errorf("%s %s: %+v", step.method, step.path, got)
		}
		for _, n := range cluster.Nodes {
			text, err := os.ReadFile(n.Path(step.file))
			if step.want == "" && err == nil || !strings.Contains(string(text), step.want) {
				t.Errorf("%s %s: %s has %q in %s", step.method, step.path, n.Name, text, step.file)
			}
		}
	}

	cluster.Nodes[2].Stop()
	cluster.Wait("the master misses worker2", func() bool { return len(apitest.Items[any](client.Get("/cluster/nodes"))) == 2 })
	got := sendWrite(t, client, "PUT", "/rules/files/own.xml?wait_for_sync=true", octets, writtenRule)
	if nodes := fmt.Sprint(got.Data.Nodes); got.Error != 2 || !strings.HasSuffix(nodes, "{worker1 synchronised} {worker2 disconnected}]") ||
		len(got.Data.Failed) != 1 || got.Data.Failed[0].Error.Code != 3091 {
		t.Errorf("without worker2: %+v", got)
	}
	if got := sendWrite(t, client, "POST", "/groups?wait_for_sync=true", "application/json", `{"group_id": "db"}`); got.Error != 2 {
		t.Errorf("a group without worker2: %+v", got)
	}
}

func TestWrite_KeepsTheOldFileIfTheNewOneDoesNotLoad(t *testing.T) {
	t.Parallel()
	master := apitest.Start(t, apitest.Options{Alone: true, FewRules: true}).Master()
	client := master.Admin()
	sendWrite(t, client, "PUT", "/rules/files/own.xml", octets, writtenRule)
	got := sendWrite(t, client, "PUT", "/rules/files/own.xml?overwrite=true&wait_for_sync=true", octets, strings.Replace(writtenRule, `"5"`, `"XXX"`, 1))
	if f := got.Data.Failed; got.Error != 1 || len(f) != 1 || f[0].Error.Code != 1114 || !strings.Contains(f[0].Error.Message, "line 1") {
		t.Errorf("got %+v", got)
	}
	if text := master.Read(writtenRuleFile); text != writtenRule {
		t.Errorf("the file holds %q", text)
	}
}
