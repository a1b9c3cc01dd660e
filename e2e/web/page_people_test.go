package web

import (
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// staff is a cluster whose administrator works at a joined worker. The agents 1 to 4 are in the
// group web, and 5 and 6 aren't.
type staff struct {
	*apitest.Cluster
	worker *apitest.Node
	admin  *siteUser
}

const staffLoginAttempts = 5

func TestPage_People(t *testing.T) {
	t.Parallel()
	repository := apitest.StartRepository(t)
	c := apitest.Start(t, apitest.Options{
		Joined:   true,
		FewRules: true,
		Prepare:  withAgents(6),
		Configure: func(_ *apitest.Node, c *config.Config) {
			c.Upgrades.Repository = repository
			c.API.Access.LoginAttempts = staffLoginAttempts
		},
	})
	api := c.Master().Admin()
	api.Must(http.MethodPost, "/groups", `{"group_id":"web"}`)
	for _, id := range []string{"001", "002", "003", "004"} {
		c.Wait("agent "+id+" can join the group", func() bool {
			return len(apitest.Items[string](api.Do(http.MethodPut, "/agents/"+id+"/group/web", ""))) == 1
		})
	}
	m := &staff{c, c.Nodes[1], visit(t, c.Nodes[1], apitest.Admin, apitest.AdminPassword)}

	t.Run("users and roles", m.testUsersAndRoles)
	t.Run("nobody gives more rights", m.testEscalation)
	t.Run("logout", m.testLogout)
	t.Run("API tokens", m.testAPITokens)
	t.Run("senders", m.testSenders)
	t.Run("upgrades", m.testUpgrades)
	t.Run("refusals", m.testRefusals)
	t.Run("removal of agents", m.testRemoval)
	t.Run("own password", m.testOwnPassword) // last, because it blocks logins
	t.Run("records", m.testRecords)
}

// submit posts a form whose fields are given as a query.
func (v *siteUser) submit(path, fields string) view {
	v.t.Helper()
	form, err := url.ParseQuery(fields)
	check.Must(v.t, err)
	return v.post(v.get("/page/password"), path, form)
}

const (
	usersView     = "/page/settings/users"
	rolesView     = "/page/settings/roles"
	sendersView   = "/page/settings/senders"
	withPassword  = "&password=" + sitePassword + "&again=" + sitePassword
	otherPassword = "a much longer password"
	withOther     = "&password=" + otherPassword + "&again=" + otherPassword
)

// member adds a user with one role, and logs in.
func (m *staff) member(t *testing.T, name, role string) *siteUser {
	t.Helper()
	expectView(t, m.admin.submit(usersView+"/new", "name="+name+"&role="+role+withPassword), 200, "The user is added")
	return visit(t, m.worker, name, sitePassword)
}

func (m *staff) testUsersAndRoles(t *testing.T) {
	a := m.admin
	policies := func() int { return len(apitest.Items[struct{}](m.Master().Admin().Get("/security/policies"))) }
	expectView(t, a.submit(rolesView+"/new", "name=<b>&level=see"), 200, "A role's name has")
	expectView(t, a.submit(rolesView+"/new", "name=x&level=see&group=*"), 200, "The group doesn’t exist")
	expectView(t, a.submit(rolesView+"/new", "name=readonly&level=see"), 200, "exists already")
	expectView(t, a.submit(rolesView+"/new", "name=web_team&level=manage&group=web"), 200, "The role is added",
		"For the agents of group web: may see agents, vulnerabilities", "upgrade agents", "may not see agents’ keys", "May do everything")
	before := policies()
	expectView(t, a.submit(rolesView+"/new", "name=web_readers&level=see&group=web"), 200, "The role is added")

	expectView(t, a.submit(usersView+"/new", "name=rita&role=web_readers&password=short&again=short"), 200, "A password needs 15")
	expectView(t, a.submit(usersView+"/new", "name=rita&role=web_readers&password="+sitePassword), 200, "passwords differ")
	expectView(t, a.submit(usersView+"/new", "name=rita"+withPassword), 200, "Tick at least one role")
	rita := m.member(t, "rita", "web_readers")
	expectView(t, a.submit(usersView+"/new", "name=rita&role=readonly"+withOther), 200, "exists already")
	expectView(t, rita.get("/page/agents"), 200, "web-01", "!desk-005", "!Remove the ticked", "!Upgrades")
	expectView(t, rita.get("/page/agents/001"), 200, "!You may not", "!Remove agent")
	api := m.worker.Client()
	api.Login("rita", sitePassword)
	if answer := api.Get("/agents/001/key"); answer.Status != http.StatusForbidden {
		t.Errorf("a reader asks for a key: %s", answer.Body)
	}

	expectView(t, a.submit(rolesView+"/remove", "name=web_readers"), 409, "The role is in use")
	expectView(t, a.submit(usersView+"/roles", "name=rita&role=cluster_readonly"), 200, "Roles: web_readers, cluster_readonly.")
	expectView(t, a.submit(usersView+"/roles", "name=rita&had=web_readers&role=analyst"), 200, "Roles: cluster_readonly, analyst.")
	expectView(t, rita.get("/page/agents"), 200, "session has ended")
	expectView(t, a.submit(rolesView+"/remove", "name=web_readers"), 200, "The role is removed", "!web_readers", "may not see agents’ keys")
	if after := policies(); after != before {
		t.Errorf("there are %d policies after the removal, want %d", after, before)
	}

	expectView(t, a.submit(usersView+"/password", "name=rita"+withOther), 200, "The password is set")
	rita = visit(t, m.worker, "rita", otherPassword)
	expectView(t, a.submit(usersView+"/remove", "name=rita"), 200, "The user is removed", "!rita")
	expectView(t, rita.get("/page/agents"), 200, "session has ended")
	expectView(t, a.get(usersView+"/user?name=rita"), 404, "no such user")
}

func (m *staff) testEscalation(t *testing.T) {
	second := m.member(t, "second", "administrator")
	expectView(t, second.get(usersView+"/user?name=second"), 200, "This is you", "!Save the roles", "!Remove user")
	for _, form := range []string{"/roles", "/password", "/remove"} {
		expectView(t, second.submit(usersView+form, "name=second&had=administrator"+withOther), 403, "can’t change your own user")
		expectView(t, second.submit(usersView+form, "name=wazuh&had=administrator"+withOther), 400)
	}
	expectView(t, second.get(usersView+"/user?name=wazuh"), 200, "Roles: administrator.", "built in", "!Set a password")

	addUser(m.Master().Admin(), "clerk", `{"actions":["security:read","security:create","security:create_user","security:update","security:delete",
		"agent:read","group:read"],"resources":["*:*:*","user:id:*","role:id:*","policy:id:*","group:id:*","agent:id:*"],"effect":"allow"}`)
	clerk := visit(t, m.worker, "clerk", sitePassword)
	const exceeds = "You can't give rights that you don't have"
	expectView(t, clerk.submit(usersView+"/new", "name=friend&role=administrator"+withPassword), 403, exceeds)
	expectView(t, clerk.submit(usersView+"/new", "name=friend&role=agents_readonly"+withPassword), 200, "The user is added")
	expectView(t, clerk.submit(usersView+"/roles", "name=friend&role=agents_admin"), 403, exceeds, "agent:create")
	expectView(t, clerk.submit(usersView+"/password", "name=second"+withOther), 403, exceeds)
	expectView(t, clerk.submit(usersView+"/password", "name=friend"+withOther), 200, "The password is set")
	expectView(t, clerk.submit(rolesView+"/new", "name=more&level=manage"), 403, exceeds)

	blind := m.member(t, "blind", "users_admin") // may read no role
	expectView(t, blind.submit(usersView+"/password", "name=second"+withOther), 403, exceeds)
	expectView(t, blind.submit(usersView+"/remove", "name=friend"), 403, "change a user or role that has them")

	users := apitest.Items[struct{ ID int }](m.Master().Admin().Get("/security/users?q=username=second"))
	stronger := fmt.Sprint("/security/users/", users[0].ID)
	for _, n := range []*apitest.Node{m.Master(), m.worker} {
		api := n.Client()
		api.Login("blind", sitePassword)
		wantIn(t, string(api.Do(http.MethodPut, stronger, `{"password":"`+otherPassword+`"}`).Body), "Permission denied: you can't give")
		api.Login("friend", otherPassword)
		wantIn(t, string(api.Get("/agents/001/key").Body), "Permission denied")
	}
	expectView(t, clerk.submit(usersView+"/remove", "name=friend"), 200, "The user is removed")
}

// copyOfSession returns a browser with a copy of the user's cookies.
func (v *siteUser) copyOfSession() *siteUser {
	site, err := url.Parse(v.url)
	check.Must(v.t, err)
	jar, _ := cookiejar.New(nil)
	jar.SetCookies(site, v.client.Jar.Cookies(site))
	return &siteUser{v.t, v.url, &http.Client{Jar: jar, Transport: v.client.Transport}}
}

func (m *staff) testLogout(t *testing.T) {
	other := m.member(t, "leaver", "readonly")
	for _, n := range []*apitest.Node{m.Master(), m.worker} {
		leaving := visit(t, n, "leaver", sitePassword)
		saved := leaving.copyOfSession()
		expectView(t, saved.get("/page/agents"), 200, "web-01")
		expectView(t, leaving.submit("/page/signout", ""), 200, "You are logged out", "!keeps trying")
		expectView(t, saved.get("/page/agents"), 200, "session has ended")
	}
	expectView(t, other.get("/page/agents"), 200, "web-01")
}

func (m *staff) testAPITokens(t *testing.T) {
	expectView(t, m.admin.submit(rolesView+"/new", "name=scripts&level=see"), 200, "The role is added")
	var added struct{ Data struct{ Token string } }
	m.Master().Admin().Must(http.MethodPost, "/security/tokens", `{"name":"nightly","roles":["scripts"],"until":"1d"}`).Decode(&added)
	expectView(t, m.admin.get(rolesView), 200, "API token nightly")
	expectView(t, m.admin.submit(rolesView+"/remove", "name=scripts"), 409, "The role is in use")

	script := m.worker.Client()
	body := `{"current_password":"` + apitest.AdminPassword + `","password":"` + otherPassword + `"}`
	r := script.NewRequest(http.MethodPut, "/security/users/me/password", body)
	r.Header.Set("Authorization", "Bearer "+added.Data.Token)
	r.Header.Set("Content-Type", "application/json")
	wantIn(t, string(script.Send(r).Body), "an API token has no password")
}

var senderToken = regexp.MustCompile(`Bearer (\S+)'`)

func (m *staff) testSenders(t *testing.T) {
	a := m.admin
	expectView(t, a.get(a.get("/page/sources").link("HTTP senders")), 200, "There is no sender yet")
	expectView(t, a.submit(sendersView, "name=<b>"), 200, `Nothing was changed. "<b>" can't be a sender's name`)
	added := a.submit(sendersView, "name=shop")
	expectView(t, added, 200, "shown only once", "endpoint: "+m.worker.URL)
	token := senderToken.FindStringSubmatch(added.text())[1]
	shipper := m.Nodes[2].Client()
	send := func() int {
		r := shipper.NewRequest(http.MethodPost, "/v1/events", `{"shop":"low"}`)
		r.Header.Set("Authorization", "Bearer "+token)
		return shipper.Send(r).Status
	}
	if status := send(); status != http.StatusOK {
		t.Errorf("the token gets status %d", status)
	}
	expectView(t, a.submit(sendersView, "name=shop"), 200, "Sender shop exists", "shop 1", "!"+token)
	expectView(t, a.submit(sendersView+"/remove", "name=shop"), 200, "its token has ended", "There is no sender yet")
	if status := send(); status != http.StatusUnauthorized {
		t.Errorf("the removed token gets status %d", status)
	}
	for _, n := range m.Nodes {
		wantIn(t, n.Log()+n.Read("logs/api.log")+n.Read("logs/api-audit.log"), "!"+token)
	}
}

// testRefusals sends each form from another site, and as a user who may only read.
func (m *staff) testRefusals(t *testing.T) {
	expectView(t, m.admin.submit(sendersView, "name=kept"), 200, "shown only once")
	expectView(t, m.admin.submit(rolesView+"/new", "name=spare&level=see"), 200, "The role is added")
	addUser(m.Master().Admin(), "reader", `{"actions":["security:read","agent:read","cluster:read"],
		"resources":["user:id:*","role:id:*","policy:id:*","agent:id:*","node:id:*"],"effect":"allow"}`)
	addUser(m.Master().Admin(), "nobody", "")
	reader := visit(t, m.worker, "reader", sitePassword)
	nobody := visit(t, m.worker, "nobody", sitePassword)
	state := func() string {
		return m.admin.get(usersView).text() + m.admin.get(rolesView).text()
	}
	before := state()
	csrf := e2e.CSRFField.FindStringSubmatch(m.admin.get("/page/password").html)[1]
	for path, fields := range map[string]string{
		usersView + "/new":      "name=intruder&role=reader" + withPassword,
		usersView + "/roles":    "name=nobody&role=reader",
		usersView + "/password": "name=nobody" + withOther,
		usersView + "/remove":   "name=nobody",
		rolesView + "/new":      "name=further&level=see",
		rolesView + "/remove":   "name=spare",
		sendersView:             "name=further",
		sendersView + "/remove": "name=kept",
		"/page/agents/remove":   "agent=005&name-005=desk-005",
		"/page/agents/upgrades": "agent=005",
		"/page/password":        "current=" + apitest.AdminPassword + withOther,
	} {
		for site, token := range map[string]string{"cross-site": csrf, "same-origin": "guessed"} {
			header := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}, "Sec-Fetch-Site": {site}}
			page, err := m.admin.send(t.Context(), http.MethodPost, path, strings.ReplaceAll(fields, " ", "+")+"&csrf="+token, header)
			check.Must(t, err)
			expectView(t, page, 403, "came from another site")
		}
		if page := reader.submit(path, fields); page.status != http.StatusForbidden && path != "/page/password" {
			t.Errorf("a reader posts to %s: status %d: %.300s", path, page.status, page.text())
		}
	}
	for _, path := range []string{usersView, usersView + "/new", usersView + "/user?name=wazuh", rolesView, rolesView + "/new", sendersView, "/page/agents/upgrades"} {
		expectView(t, nobody.get(path), 403, "You may not")
	}
	if after := state(); after != before {
		t.Errorf("refused forms have changed\n%s\nto\n%s", before, after)
	}
	expectView(t, reader.get(sendersView), 200, "kept", "!further", "!Add a sender", "!Remove")
	expectView(t, reader.get("/page/agents"), 200, "desk-005")
}

func (m *staff) testOwnPassword(t *testing.T) {
	addUser(m.Master().Admin(), "olga", "")
	here := visit(t, m.worker, "olga", sitePassword)
	there := visit(t, m.Master(), "olga", sitePassword)
	const path = "/page/password"
	wantIn(t, here.get("/page/help/").html, `href="`+path+`"`)
	expectView(t, here.submit(path, "current=wrong"+withOther), 200, "That isn’t your current password")
	expectView(t, here.submit(path, "current="+sitePassword+withOther), 200, "Your password is changed")
	expectView(t, here.get(path), 200, "You are logged in as olga")
	expectView(t, there.get(path), 200, "session has ended")

	for _, n := range []*apitest.Node{m.Nodes[2], m.Master()} {
		guesser := visit(t, n, "olga", otherPassword)
		for range staffLoginAttempts {
			expectView(t, guesser.submit(path, "current=wrong"+withPassword), 200, "That isn’t your current password")
		}
		expectView(t, guesser.submit(path, "current="+otherPassword+withPassword), 200, "too many wrong passwords")
		expectView(t, guesser.submit("/page/signout", ""), 200)
		login := url.Values{"name": {"olga"}, "password": {otherPassword}}
		expectView(t, guesser.post(guesser.get("/page/signin"), "/page/signin", login), 403, "too many wrong passwords")
	}
}

func (m *staff) testRecords(t *testing.T) {
	m.Wait("the master has the last record", func() bool {
		return strings.Contains(m.Master().Read(layout.AlertsLog), "Blocked login")
	})
	wantIn(t, m.Master().Read(layout.AlertsLog), "Add user (username=rita", "Add role (name=web_team", "Remove sender (",
		"Failed: Change own password by olga", "'Change own password by olga", "agents_list=003,004", "Upgrade agents (")
	for _, n := range m.Nodes {
		wantIn(t, n.Log()+n.Read("logs/api.log")+n.Read("logs/api-audit.log"), "!"+sitePassword, "!"+otherPassword)
	}
}
