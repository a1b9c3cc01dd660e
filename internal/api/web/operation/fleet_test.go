package operation

import (
	"net/http"
	"testing"
)

func TestAskFleet_BoundsExportsInMemory(t *testing.T) {
	c := newFakeCluster()
	c.outcomes["get_systems"] = plain(`{"data": {"items": [{"system": "Debian 12", "agents": 2}]}}`)
	export := func() *Answer { return c.ask(t, admin, "GET /fleet/systems?format=csv", "") }
	var held *Answer
	for range maxExports {
		held = export()
	}
	if a := export(); a.Status != http.StatusTooManyRequests {
		t.Errorf("one export too many has the status %d", a.Status)
	}
	held.Done()
	if a := export(); string(a.Bytes()) != "\ufeffsystem,agents\nDebian 12,2\n" || a.ContentType != "text/csv; charset=utf-8" {
		t.Errorf("got %s: %q", a.ContentType, a.Bytes())
	}
}
