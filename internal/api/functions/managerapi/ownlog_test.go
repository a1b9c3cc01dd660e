package managerapi

import (
	"testing"

	"testudo/internal/installation/layout"
)

// The API's log must include Testudo's own log, because Testudo writes no ossec.log.
func TestLogs_IncludeTheNodesOwn(t *testing.T) {
	const (
		text   = `{"timestamp":"2026-11-22T12:00:01Z","tag":"wazuh-clusterd","level":"warning","description":" [Master] [Main] Careful."}`
		daemon = `{"timestamp":"2026-11-22T12:00:02Z","tag":"sca","level":"info","description":" Started."}`
		object = `{"timestamp":"2026-11-22T12:00:03Z","tag":"wazuh-clusterd","level":"info",` +
			`"description":" {\"time\":\"2026-11-22T13:00:03+01:00\",\"level\":\"INFO\"}"}`
	)
	h := newFixture(t)
	h.uninstallExecutor()
	h.write(layout.ClusterLog, "2026/11/22 12:00:01 WARNING: [Master] [Main] Careful.\njunk\n"+`{"time":"2026-11-22T13:00:03+01:00","level":"INFO"}`+"\n")
	if got, want := h.items(h.call("wazuh.manager.ossec_log", `{}`)), "["+text+","+object+"]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	h.write(layout.OssecLog, "2026/11/22 12:00:02 sca: INFO: Started.\n")
	if got, want := h.items(h.call("wazuh.manager.ossec_log", `{}`)), "["+text+","+daemon+","+object+"]"; got != want {
		t.Errorf("with ossec.log: got %s, want %s", got, want)
	}
}
