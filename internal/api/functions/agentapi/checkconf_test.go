package agentapi

import "testing"

func TestCheckConf_AsAgentsRead(t *testing.T) {
	for text, want := range map[string]bool{
		"<agent_config\n os=\"Linux\"\n></agent_config>":             true,
		"<!-- -- & --><agent_config><aa>2>&1 $x</aa></agent_config>": true,
		"<agent_config><aa>a < b</aa></agent_config>":                false,
		"<?xml version=\"1.0\"?>\n<agent_config></agent_config>":     false,
		"<Agent_Config></Agent_Config>":                              false,
	} {
		if err := checkConf(text); (err == nil) != want {
			t.Errorf("%q: %v", text, err)
		}
	}
}
