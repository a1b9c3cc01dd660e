package web

import (
	"regexp"
	"strings"
	"testing"
)

// testHelp walks through the manual as a node serves it.
func testHelp(t *testing.T, user *siteUser) {
	contents := user.get("/page/help/")
	expectView(t, contents, 200, "Get events", "Glossary")
	page := user.get(contents.link("Find what to patch first"))
	expectView(t, page, 200, "On this page", "Accept a finding", "!## ")
	picture := user.get(page.found(regexp.MustCompile(`<img src="([^"]+)"`)))
	if !strings.HasPrefix(picture.html, "\x89PNG") {
		t.Errorf("the picture has the status %d, and begins with %.20q", picture.status, picture.html)
	}
	found := user.get("/page/help/?q=accept+FINDING")
	if got := found.link("Accept a finding"); got != "/page/help/vulnerabilities.md#accept-a-finding" {
		t.Errorf("the search leads to %q", got)
	}
	expectView(t, user.get("/page/help/?q=%3Cb%3Ezzz"), 200, "No section has all words of “<b>zzz”")
	for _, missing := range []string{"internals/wire.md", "docs.go", "reference", "none.png", "..%2FREADME.md"} {
		expectView(t, user.get("/page/help/"+missing), 404, "The manual has no such page")
	}
}
