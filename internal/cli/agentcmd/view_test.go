package agentcmd

import (
	"regexp"
	"testing"

	"testudo/internal/agents/db/agentreader"
)

func TestAgentTableFits(t *testing.T) {
	row := agentRow(agentreader.Agent{
		ID: "10234", Name: "ip-10-20-30-40.eu-central-1.compute.internal", IP: "2001:0DB8:85A3:0000:0000:8A2E:0370:7334",
		Status: "disconnected", Node: "wazuh-worker-02", Version: "Wazuh v4.7.5", Groups: []string{"default", "linux"}, LastKeepalive: 1,
		System: "Microsoft Windows Server 2019 Datacenter 10.0.17763.6054",
	}, nil)
	text := agentTable([][]string{row}, 80)
	if tooLong := regexp.MustCompile(`.{81,}`).FindString(text); tooLong != "" {
		t.Errorf("longer than 80 columns: %s", tooLong)
	}
	if !regexp.MustCompile(`10234 +ip-.* disconnected +wazuh-worker-02`).MatchString(text) {
		t.Errorf("id, state and node aren't on one line:\n%s", text)
	}
}
