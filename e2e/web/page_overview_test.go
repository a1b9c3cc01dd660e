package web

import (
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// awaitOverview waits until the overview has a text, because its figures are shared for some seconds.
func awaitOverview(t *testing.T, user *siteUser, text string) (page view) {
	t.Helper()
	check.Within(t, e2e.Patience, func() string {
		page = user.get("/")
		if strings.Contains(page.text(), text) {
			return ""
		}
		return "the overview lacks " + text + ": " + page.text()
	})
	return page
}

// testOverviewFigures follows testAcceptanceForms, whose user may read only web-01.
func testOverviewFigures(t *testing.T, o *office, admin *siteUser) {
	all := awaitOverview(t, admin, "Exploited CVEs 1+ on 2 hosts")
	expectView(t, all, 200, "linux 2 hosts", "1 host isn’t scanned.", "partly scanned.", "of all checks pass",
		"3 hosts have no policy scan.", "desk-003 never connected", "The trend begins today", "!Nothing needs you")
	expectView(t, admin.get(all.link("linux")), 200, "2 agents")

	own := awaitOverview(t, visit(t, o.Nodes[1], "webmaster", sitePassword), "Exploited CVEs 1 on 1 host")
	expectView(t, own, 200, "This needs the permission sca:read.", "of 1 host", "!db-01", "!desk-", "!scanned", "!See the nodes")
}
