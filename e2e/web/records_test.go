package web

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"testudo/internal/api/functions/editapi"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
)

func TestRecords_GuessingCountsBlockedLogins(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Alone: true, Configure: func(_ *apitest.Node, c *config.Config) {
		c.API.Access.LoginAttempts = 3
	}})
	n := c.Master()
	admin, guesser := n.Admin(), n.Client()
	for range 8 {
		r := guesser.NewRequest(http.MethodPost, "/security/user/authenticate", "")
		r.SetBasicAuth("a\"\nb", "Wrong-pass-1")
		guesser.Send(r)
	}
	c.Wait("the search finds the attack", func() bool {
		return strings.Contains(string(admin.Get("/alerts").Body), "Fast password guessing by 127.0.0.1")
	})
	c.Wait("the text file has it too", func() bool { return strings.Contains(n.Read(layout.AlertsLog), "Blocked login") })
	wantIn(t, n.Read(layout.AlertsLog), `Failed login at Testudo by "a\"\nb" from 127.0.0.1`, "!Wrong-pass-1")
}

// testEditRecords checks the records of a save, a conflict and a denied save on a worker's page.
func testEditRecords(t *testing.T, o *office, admin, owner *siteUser) {
	const file = "etc/lists/recorded"
	late := admin.edit(admin.openFile(file), "check", "", "late:\n")
	admin.edit(admin.edit(admin.openFile(file), "check", "", "first:\n"), "save")
	admin.edit(late, "save")
	const rules, text = "etc/rules/office.xml", "<!-- none -->"
	form := url.Values{"text": {text}, "save": {editapi.VersionOf(text)}, "version": {editapi.NoFile}}
	expectView(t, owner.post(owner.openFile(rules), "/page/rules/file?path="+rules, form), 200, "lack the permission", text)
	for _, want := range []string{
		"Failed: Write file (path=" + file + ") by " + apitest.Admin,
		"Denied: Write file (path=" + rules + ") by owner",
	} {
		o.Wait("the master has the record "+want, func() bool {
			return strings.Contains(o.Master().Read(layout.AlertsLog), want)
		})
	}
	attempt := 0
	o.Wait("a record names its entry in the history", func() bool { // under load, an answer may not wait for the entry
		attempt++
		admin.edit(admin.edit(admin.openFile(file), "check", "first:", fmt.Sprint("first:", attempt)), "save")
		return strings.Contains(o.Master().Read(layout.AlertsLog), "Write file (path="+file+" history=")
	})
}
