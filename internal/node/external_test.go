package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/freeport"
)

// With an external agent database, API functions read the agents from that database.
func TestAgentFunctions_ExternalDatabase(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	keeper := homeOf(t, "keeper", config.Master, port)
	store := run(t, keeper).db.store
	if err := store.UpdateKeepalive(t.Context(), 0, "active", "synced"); err != nil {
		t.Fatal(err)
	}
	port = freeport.New(t)
	m := homeOf(t, "m", config.Master, port)
	m.Testudo.Services.Choice[config.AgentDBService] = config.External
	if err := os.Symlink(filepath.Join(keeper.Home, layout.DatabaseSocket), filepath.Join(m.Home, layout.DatabaseSocket)); err != nil {
		t.Fatal(err)
	}
	run(t, m)
	answer, err := localClient(t, m)("dapi", `{"f": {"__callable__": {"__name__": "get_agents", "__module__": "wazuh.agent", "__qualname__": "get_agents", `+
		`"__type__": "function"}}, "request_type": "local_master", "f_kwargs": {"agent_list": ["000"], "select": ["status"]}}`)
	if err != nil || !strings.Contains(answer, `"affected_items": [{"id":"000","status":"active"}]`) {
		t.Errorf("%s, %v", answer, err)
	}
}
