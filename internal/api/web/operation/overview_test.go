package operation

import (
	"testing"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

func TestOverview_InParts(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_full_overview"] = result.Outcome{Err: errcode.New(errcode.NotInRelease, nil)}
	c.outcomes["get_distinct_agents"] = affected(`{"count": 2}`)
	c.outcomes["get_agents_summary_status"] = plain(`{"data": {"connection": {}}}`)
	const want = `{"data": {"nodes": [{"count": 2}], "groups": [], "agent_os": [{"count": 2}], "agent_status": {"connection": {}}, ` +
		`"agent_version": [{"count": 2}], "last_registered_agent": []}, "error": 0}`
	if got := string(c.ask(t, admin, "GET /overview/agents", "").Bytes()); got != want {
		t.Errorf("got %s", got)
	}
	c.outcomes["get_agents"] = result.Outcome{Err: errcode.New(errcode.NotConnected, nil)}
	if a := c.ask(t, admin, "GET /overview/agents", ""); a.Code != int(errcode.NotConnected) {
		t.Errorf("after a part has failed: %s", a.Bytes())
	}
}
