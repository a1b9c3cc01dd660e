package web

import (
	"net/http"
	"regexp"
	"testing"
)

var linkWithoutQuery = regexp.MustCompile(`<a href="(/[^"?#]*)"`)

// testNavigation checks that limited users start at their overview, and that no link leads to a refusal.
func testNavigation(t *testing.T, o *office, owner *siteUser) {
	addUser(o.api, "auditor",
		`{"actions":["agent:read","sca:read","lists:read"],"resources":["agent:group:web","list:file:*"],"effect":"allow"}`)
	auditor := visit(t, o.Nodes[1], "auditor", sitePassword)
	for _, user := range []*siteUser{owner, auditor} {
		if got := user.get("/").found(regexp.MustCompile(`data-view="(\w+)"`)); got != "overview" {
			t.Errorf("the first view is %q", got)
		}
		pages := user.get("/").html + user.get("/page/rules").html + user.get("/page/agents/001").html + user.get("/page/fleet").html
		paths := map[string]bool{}
		for _, link := range linkWithoutQuery.FindAllStringSubmatch(pages, -1) {
			paths[link[1]] = true
		}
		if !paths["/page/rules"] || paths["/page/fleet"] != (user == auditor) {
			t.Errorf("the links are %v", paths)
		}
		for path := range paths {
			if user.get(path).status == http.StatusForbidden {
				t.Errorf("the link to %s is refused", path)
			}
		}
	}
}
