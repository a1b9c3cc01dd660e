package keepalive

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/recording"
)

// corrections holds the right values for columns that the recorded Wazuh manager got
// wrong, keyed by the name of the sample keep-alive. For newer Windows agents, that
// manager reads the version past the closing bracket.
var corrections = map[string]map[string]string{
	"windows-4.14.3": {"os_version": "10.0.22631.4037", "os_build": "22631.4037", "os_arch": "x86_64"},
}

// TestParse_Recorded compares Parse with the values that a real manager wrote to its
// database for the same keep-alives.
func TestParse_Recorded(t *testing.T) {
	const command = "global update-agent-data "
	var wanted []map[string]any
	form := ""
	for _, line := range recording.Lines[struct{ Request, What, Form string }](t, "golden/agent/keepalive-forms.manager.jsonl") {
		if line.What == "keepalive" {
			form = line.Form
		}
		text, ok := strings.CutPrefix(strings.TrimSuffix(line.Request, "\x00"), command)
		if !ok {
			continue
		}
		var columns map[string]any
		if err := json.Unmarshal([]byte(text), &columns); err != nil {
			t.Fatal(err)
		}
		for column, value := range corrections[form] {
			columns[column] = value
		}
		wanted = append(wanted, columns)
	}
	for _, line := range recording.Lines[struct {
		Dir, Message string
		Binary       []byte `json:"message_base64"`
	}](t, "golden/agent/keepalive-forms-000.jsonl") {
		const header = len("000010000000000:0001:")
		message := line.Message + string(line.Binary)
		if line.Dir != "c2s" || len(message) < header {
			continue
		}
		text, ok := strings.CutPrefix(message[header:], "#!-")
		if !ok || !strings.Contains(text, "\n") {
			continue
		}
		if diff := cmp.Diff(agentColumns(wanted[0]), columns(Parse([]byte(text)))); diff != "" {
			t.Errorf("%q (-want +got):\n%s", text, diff)
		}
		wanted = wanted[1:]
	}
	if len(wanted) > 0 {
		t.Errorf("%d recorded keep-alives were not read", len(wanted))
	}
}

// agentColumns returns the recorded columns without those that the manager adds itself.
func agentColumns(columns map[string]any) map[string]string {
	out := map[string]string{}
	for name, value := range columns {
		if text, ok := value.(string); ok {
			out[name] = text
		}
	}
	for _, own := range []string{"manager_host", "node_name", "connection_status", "sync_status", "group_config_status"} {
		delete(out, own)
	}
	labels, _, _ := strings.Cut("\n"+out["labels"], "\n#\"_manager_hostname\"")
	out["labels"] = strings.TrimPrefix(labels, "\n")
	return out
}

func columns(r Report) map[string]string {
	names := []string{
		"os_name", "os_platform", "os_version", "os_major", "os_minor", "os_build", "os_codename", "os_uname", "os_arch",
		"version", "config_sum", "merged_sum", "agent_ip", "labels",
	}
	out := map[string]string{}
	for i, field := range fields(r) {
		if field != nil {
			out[names[i]] = *field
		}
	}
	return out
}
