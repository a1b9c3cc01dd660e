package operation

import (
	"net/http"
	"strings"
	"testing"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
	"testudo/internal/installation/release"
)

func TestInfo_FollowsTheRelease(t *testing.T) {
	presented := new(release.Current)
	c := newFakeCluster(func(cfg *Config) { cfg.Release = presented })
	for version, revision := range map[string]string{"4.7.5": "40720", "4.9.2": "40921", "4.9.9": "40909", "4.14.7": `"rc1"`} {
		r, _ := release.Parse(version)
		presented.Set(r)
		if got := string(c.ask(t, admin, "GET /", "").Bytes()); !strings.Contains(got, `"api_version": "`+version+`", "revision": `+revision+",") {
			t.Errorf("%s: %s", version, got)
		}
	}
}

func TestGroupFile_Types(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_file_conf"] = plain(`{"data": "text"}`)
	for file, want := range map[string]string{"agent.conf?raw=true": "application/xml", "a.txt?raw=true": "text/plain", "a.txt": "application/json"} {
		if a := c.ask(t, admin, "GET /groups/web/files/"+file, ""); !strings.HasPrefix(a.ContentType, want) {
			t.Errorf("%s has the type %s, want %s", file, a.ContentType, want)
		}
	}
}

func TestUninstall_NeedsTheMaster(t *testing.T) {
	stale := admin
	stale.Stale = true
	if a := newFakeCluster().ask(t, stale, "GET /agents/uninstall", ""); a.Status == http.StatusOK {
		t.Errorf("a token that may be revoked allows it: %s", a.Bytes())
	}
}

func TestOverview_InParts(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_full_overview"] = result.Outcome{Err: fault.New(fault.NotInRelease, nil)}
	c.outcomes["get_distinct_agents"] = affected(`{"count": 2}`)
	c.outcomes["get_agents_summary_status"] = plain(`{"data": {"connection": {}}}`)
	const want = `{"data": {"nodes": [{"count": 2}], "groups": [], "agent_os": [{"count": 2}], "agent_status": {"connection": {}}, ` +
		`"agent_version": [{"count": 2}], "last_registered_agent": []}, "error": 0}`
	if got := string(c.ask(t, admin, "GET /overview/agents", "").Bytes()); got != want {
		t.Errorf("got %s", got)
	}
	c.outcomes["get_agents"] = result.Outcome{Err: fault.New(fault.NotConnected, nil)}
	if a := c.ask(t, admin, "GET /overview/agents", ""); a.Code != int(fault.NotConnected) {
		t.Errorf("after a part has failed: %s", a.Bytes())
	}
}
