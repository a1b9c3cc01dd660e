package agentcmd

import (
	"testing"

	"testudo/api/client"
	"testudo/internal/api/call/result"
)

func TestAgentsShow_NamesEachMissingPermissionOnce(t *testing.T) {
	err := new(agentDetails).addReports(agentAccess{data: func(string, *agentDataCmd) ([]result.Object, int, error) {
		return nil, 0, &client.Error{Code: 4000}
	}})
	const want = "can't read the agent's packages, ports, files, policies: you lack syscollector:read for it; you lack syscheck:read for it; you lack sca:read for it"
	if err == nil || err.Error() != want {
		t.Errorf("got %v", err)
	}
}
