package web

import (
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
)

// testTrusted adds and removes a trusted address at a worker.
func testTrusted(t *testing.T, admin *siteUser, nodes []*apitest.Node) {
	expectView(t, admin.get("/page/trusted"), 200, "No address is trusted", "Trust the address")
	form := admin.get("/page/trusted/new?ip=198.51.100.50")
	if !strings.Contains(form.html, `name="ip" value="198.51.100.50"`) {
		t.Errorf("the form lacks the address: %s", form.html)
	}
	values := url.Values{"ip": {"0.0.0.0/0"}, "reason": {`<b>"Our" scanner: 100%`}}
	expectView(t, admin.post(form, "/page/trusted/new", values), 200, "0.0.0.0/0 is too wide to trust")
	values.Set("ip", "::ffff:198.51.100.50")
	admin.post(form, "/page/trusted/new", values)
	list := admin.get("/page/trusted")
	expectView(t, list, 200, "198.51.100.50", `<b>"Our" scanner: 100%`, "by "+apitest.Admin, "!::ffff", "!0.0.0.0/0")
	for _, n := range nodes {
		check.Eventually(t, n.Name+" has the list", func() bool {
			text, _ := os.ReadFile(filepath.Join(n.Home, layout.TrustedList)) // it may not have arrived yet
			return strings.Contains(string(text), "198.51.100.50")
		})
	}
	admin.post(list, "/page/trusted/remove", url.Values{"ip": {"198.51.100.50"}})
	expectView(t, admin.get("/page/trusted"), 200, "No address is trusted")
}
