package web

import (
	"bytes"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/doctor"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/oidctest"
)

// signOnCluster is a cluster with a mock provider, whose group "soc" has the role readonly.
type signOnCluster struct {
	e2e.Election
	provider *oidctest.Mock
}

func (c signOnCluster) setUp(n *apitest.Node) {
	n.Write("etc/sso-ca.pem", c.provider.CA())
	setUpSignOn(n, signOnSettings(c.provider.URL, "https://page.example")+"  ca_file: etc/sso-ca.pem\n")
}

// at returns a client of one node with the given cookies.
func (c signOnCluster) at(n *apitest.Node, jar http.CookieJar) *siteUser {
	return &siteUser{c.T, n.URL, &http.Client{Jar: jar, Transport: n.Client().HTTP.Transport}}
}

// begin takes a new browser to the provider. It returns its cookies and the path of its return.
func (c signOnCluster) begin(n *apitest.Node, next string) (http.CookieJar, string) {
	c.T.Helper()
	client := n.Client()
	client.HTTP.Jar, _ = cookiejar.New(nil)
	answer := client.Get("/page/sso?next=" + url.QueryEscape(next))
	if answer.Status != http.StatusSeeOther {
		c.T.Fatalf("%d %s", answer.Status, answer.Body)
	}
	return client.HTTP.Jar, config.SSOReturnPath + "?" + c.provider.LogIn(c.T, answer.Header.Get("Location")).Encode()
}

func (c signOnCluster) signOn(n *apitest.Node, name string, groups ...string) (http.CookieJar, view) {
	c.T.Helper()
	c.provider.Set(oidctest.As(name, groups...))
	jar, back := c.begin(c.Nodes[2], "/page/groups")
	return jar, c.at(n, jar).get(back)
}

func TestSignOn_JoinedWorkers(t *testing.T) {
	t.Parallel()
	c := signOnCluster{e2e.StartElectionWith(t, apitest.Options{Joined: true}), oidctest.StartMock(t)}
	master, worker := c.Nodes[0], c.Nodes[1]
	wantIn(t, c.at(worker, nil).get("/page/sso").html, "isn’t set up", "!Log in with single")
	c.LogIn(master)
	settings := master.Read(layout.Settings)
	c.setUp(master)
	c.Wait("the running nodes offer single sign-on", func() bool {
		link := c.at(worker, nil).get("/page/signin").link("Log in with single")
		return strings.HasPrefix(link, "https://page.example/page/sso?")
	})
	wantIn(t, fmt.Sprint(doctor.Examine(t.Context(), master.Home).Findings), "no claim gives a role", "single sign-on answers")
	grantRole(t, master.Home, "groups=soc", "readonly")

	first, page := c.signOn(worker, "analyst-1", "soc")
	wantIn(t, page.html, "Logged in as sso:analyst-1 on worker1", "<title>Agent groups")
	second, _ := c.signOn(master, "analyst-2", "soc")
	c.at(worker, first).post(page, "/page/signout/everywhere", url.Values{})
	wantIn(t, c.at(worker, second).get("/page/groups").html, "Logged in as sso:analyst-2")
	_, page = c.signOn(worker, hostile, hostile)
	wantIn(t, page.html, "you have no role here", "pwned", "!<script", "again=1")
	wantIn(t, master.Read(layout.AuditLog), `"user":"sso:analyst-1"`, `"via":"worker1"`, "new_user=true roles=readonly", `"user":"sso:__pre_`, "reason=no_role", "revoke_current_user_tokens",
		`"user=sso:analyst-1 role=readonly","change":"Add user by single sign-on"`)

	wantIn(t, c.at(worker, second).get("/page/password").text(), "you have no password here", "!Current password")
	local := visit(t, master, apitest.Admin, apitest.AdminPassword)
	wantIn(t, local.get(usersView).text(), "sso:analyst-2 Single sign-on From the provider’s claims")
	wantIn(t, local.get(usersView+"/user?name=sso:analyst-2").text(), "Remove user", "!Set a password", "!Save the roles")

	checkSignOnLinks(t, c)
	checkSignOnWorker(t, c)
	checkRefusedScope(t, c)

	jar, back := c.begin(worker, "/")
	c.provider.Close()
	master.Stop()
	master.Start()
	c.LogIn(worker)
	wantIn(t, c.at(worker, jar).get(back).html, "can’t be used at present")
	wantIn(t, c.at(worker, jar).get("/page/sso").html, "can’t be used at present")
	wantIn(t, fmt.Sprint(doctor.Examine(t.Context(), master.Home).Findings), "can't use the provider")
	passphrase := strings.Repeat("tortue 🐢 : ", 90)
	admin := c.LogIn(worker)
	admin.Must(http.MethodPost, "/security/users", fmt.Sprintf(`{"username": "emergency", "password": %q}`, passphrase))
	admin.Login("emergency", passphrase)
	visit(t, worker, "emergency", passphrase)

	c.WaitContent(layout.Settings, "get the settings of single sign-on", true, worker)
	wantSecretOnlyIn(t, worker, "")
	master.Write(layout.Settings, settings)
	c.WaitContent(layout.Settings, "get the settings of single sign-on", false, worker)
	c.Wait("the sessions end with the settings", func() bool {
		return strings.Contains(c.at(worker, second).get("/page/groups").html, "session has ended")
	})
	wantSecretOnlyIn(t, worker, "")
	wantSecretOnlyIn(t, master, signOnSecretFile)
}

func wantSecretOnlyIn(t *testing.T, n *apitest.Node, file string) {
	t.Helper()
	wantIn(t, n.Log(), "!"+oidctest.ClientSecret)
	for _, dir := range []string{"etc", "logs", "api"} {
		filepath.WalkDir(n.Path(dir), func(path string, _ fs.DirEntry, _ error) error {
			content, _ := os.ReadFile(path)
			if bytes.Contains(content, []byte(oidctest.ClientSecret)) && path != n.Path(file) {
				t.Errorf("%s holds the client secret", path)
			}
			return nil
		})
	}
}

// checkSignOnLinks tries what another site can make a browser request.
func checkSignOnLinks(t *testing.T, c signOnCluster) {
	n := c.Nodes[1]
	c.provider.Set(oidctest.As("analyst-1", "soc"))
	_, foreign := c.begin(n, "/")
	for _, next := range []string{
		"//other.invalid/", "https://other.invalid/page/", "/page/sso",
		"/page/alerts?q=" + strings.Repeat("a", 4000),
	} {
		jar, back := c.begin(n, next)
		wantIn(t, c.at(n, jar).get(foreign).html, "out of date")
		wantIn(t, c.at(n, jar).load(back, http.Header{"Sec-Fetch-Dest": {"image"}}).html, "window of its own")
		client := n.Client()
		client.HTTP.Jar = jar
		if target := client.Get(back).Header.Get("Location"); target != "/" {
			t.Errorf("%.40s leads to %.40q", next, target)
		}
	}
}

// checkSignOnWorker lets a compromised worker use all that it sees of a sign-on.
func checkSignOnWorker(t *testing.T, c signOnCluster) {
	const step = "testudo.auth.sign_on"
	w := joinFake(t, c.Cluster, "evil")
	jar, back := c.begin(c.Nodes[1], "/")
	address, _ := url.Parse(c.Nodes[1].URL + back)
	ticket, _, _ := strings.Cut(jar.Cookies(address)[0].Value, ".")
	seen := fmt.Sprintf(`{"return": {"ticket": %q, "state": %q, "code": %q}}`,
		ticket, address.Query().Get("state"), address.Query().Get("code"))
	token := w.field("token", step, seen)
	answer, _ := w.call("testudo.auth.check_token", `{`+asUser(token)+`}`)
	wantIn(t, answer, "sso:analyst-1")
	if w.field("token", "testudo.auth.renew_sign_on", `{`+asUser(token)+`}`) == "" {
		t.Error("a joined worker can't renew a session")
	}
	for _, try := range []struct{ function, arguments string }{
		{step, seen},
		{step, `{"user": "sso:analyst-2", "claims": {"groups": ["soc"]}}`},
		{"testudo.auth.new_token", `{"user": "sso:analyst-1"}`},
		{"testudo.auth.new_token", `{"user": "sso:analyst-1", "auth_context": {"groups": ["soc"]}}`},
		{"testudo.auth.renew_sign_on", `{` + asUser(c.Master().Admin().Token) + `}`},
	} {
		if w.field("token", try.function, try.arguments, asUser(token)) != "" {
			t.Errorf("%q gives a token", try)
		}
	}
}

func TestSignOn_Failover(t *testing.T) {
	t.Parallel()
	c := signOnCluster{provider: oidctest.StartMock(t)}
	c.Election = e2e.StartElectionWith(t, apitest.Options{Eligible: 3, Prepare: func(n *apitest.Node) {
		n.Replace(layout.Settings, `#follow: "auto"`, "follow: true")
		if n.Name == apitest.MasterName {
			c.setUp(n)
		}
	}})
	old := c.WaitMaster(c.Nodes...)
	rest := c.Others(old)
	c.WaitContent(signOnSecretFile, oidctest.ClientSecret, true, rest...)
	grantRole(t, old.Home, "groups=soc", "readonly")
	staying, _ := c.signOn(rest[0], "analyst-1", "soc")
	revoked, _ := c.signOn(rest[0], "analyst-2", "soc")
	leaving, page := c.signOn(rest[0], "analyst-2", "soc")
	c.at(rest[1], leaving).post(page, "/page/signout/everywhere", url.Values{})
	loggedOut, page := c.signOn(rest[0], "analyst-1", "soc")
	saved := c.at(rest[0], loggedOut).copyOfSession().client.Jar
	c.at(rest[1], loggedOut).post(page, "/page/signout", url.Values{})
	namesake, back := c.begin(old, "/page/groups")

	old.Stop()
	next := c.WaitMaster(rest...)
	c.LogIn(next)
	wantIn(t, c.at(next, staying).get("/page/groups").html, "Logged in as sso:analyst-1 on")
	wantIn(t, c.at(next, revoked).get("/page/groups").html, "session has ended")
	wantIn(t, c.at(next, saved).get("/page/groups").html, "session has ended")
	c.provider.Set(oidctest.As("Analyst-1", "soc"))
	wantIn(t, c.at(next, namesake).get(back).html, "Logged in as sso:analyst-1~2 on")
}

// checkRefusedScope logs in at a provider that offers the scope groups only to other applications.
func checkRefusedScope(t *testing.T, c signOnCluster) {
	keycloak := oidctest.As("analyst-3", "soc")
	keycloak.Discovery = oidctest.Claims{"scopes_supported": []string{"openid", "profile", "email", "groups"}}
	keycloak.RefusedScope = "groups"
	c.provider.Set(keycloak)
	worker := c.Nodes[1]
	client := worker.Client()
	var back string
	c.Wait("the master has read the provider's scopes", func() bool {
		client.HTTP.Jar, back = c.begin(worker, "/page/groups")
		return strings.Contains(back, "invalid_scope")
	})
	again := client.Get(back).Header.Get("Location")
	page := c.at(worker, client.HTTP.Jar).get(config.SSOReturnPath + "?" + c.provider.LogIn(t, again).Encode())
	wantIn(t, page.html, "Logged in as sso:analyst-3", "<title>Agent groups")
}
