package operation

import (
	"net/http"
	"strings"
	"testing"

	"testudo/internal/installation/wazuhversion"
)

func TestInfo_FollowsTheRelease(t *testing.T) {
	presented := new(wazuhversion.Current)
	c := newFakeCluster(func(cfg *Config) { cfg.Release = presented })
	for version, revision := range map[string]string{"4.7.5": "40720", "4.9.2": "40921", "4.9.9": "40909", "4.14.7": `"rc1"`} {
		r, _ := wazuhversion.Parse(version)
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
