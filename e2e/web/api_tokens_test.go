package web

import (
	"net/http"
	"strings"
	"testing"

	"testudo/internal/testkit/apitest"
)

const (
	ownUserPath       = "/security/users/me"
	loginPath         = "/security/user/authenticate"
	tokenUserPassword = "Sesame-1"
)

// TestTokens_OnRealNodes checks over HTTPS that a token is valid on all nodes until it is
// revoked, works again after a restart of the master, and is never logged.
func TestTokens_OnRealNodes(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{FewRules: true, Prepare: func(n *apitest.Node) {
		n.Replace(apitest.APISettings, "max_login_attempts: 10000", "max_login_attempts: 1")
	}})
	master, worker1, worker2 := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	get := func(n *apitest.Node, token string) apitest.Answer {
		client := n.Client()
		client.Token = token
		return client.Get(ownUserPath)
	}
	admin := worker2.Admin()
	admin.Must("POST", "/security/users", `{"username": "alice", "password": "`+tokenUserPassword+`"}`)

	checkLoginRecords(t, admin, worker2)

	alice := worker1.Client()
	for name, revoke := range map[string]func(){
		"logout":     func() { alice.Must("DELETE", loginPath, "") },
		"revoke all": func() { worker1.Admin().Must("PUT", "/security/user/revoke", "") },
	} {
		alice.Login("alice", tokenUserPassword)
		for _, n := range c.Nodes {
			if a := get(n, alice.Token); a.Status != http.StatusOK {
				t.Fatalf("%s refuses a token from worker1: %s", n.Name, a.Body)
			}
		}
		revoke()
		for _, n := range []*apitest.Node{worker1, master} {
			if a := get(n, alice.Token); a.Status != http.StatusUnauthorized {
				t.Errorf("after %s, %s answers %d", name, n.Name, a.Status)
			}
		}
		c.Wait("worker2 refuses the token after "+name, func() bool { return get(worker2, alice.Token).Status == http.StatusUnauthorized })
	}

	alice.Login("alice", tokenUserPassword)
	guesser := worker1.Client()
	for _, want := range []int{http.StatusUnauthorized, http.StatusForbidden} {
		r := guesser.NewRequest("POST", loginPath, "")
		r.SetBasicAuth("alice", "wrong")
		if a := guesser.Send(r); a.Status != want {
			t.Errorf("a guess gets %d, want %d: %s", a.Status, want, a.Body)
		}
	}
	alice.Must("GET", ownUserPath, "") // the token still works, although logins from this address are blocked

	master.Stop()
	c.Wait("worker1 misses its master", func() bool { return strings.Contains(string(alice.Get(ownUserPath).Body), "3023") })
	if a := get(worker1, admin.Token); !strings.Contains(string(a.Body), "3023") {
		t.Errorf("a token that worker1 can't check gets %s", a.Body)
	}
	master.Start()
	c.WaitReady()
	c.Wait("the token is good again", func() bool { return alice.Get(ownUserPath).Status == http.StatusOK })

	for _, n := range c.Nodes {
		logs := n.Log() + n.Read("logs/api-audit.log")
		if strings.Contains(logs, tokenUserPassword) || strings.Contains(logs, alice.Token) {
			t.Errorf("%s has logged a secret", n.Name)
		}
	}
}

// checkLoginRecords checks a worker's records of a user whose name could be a password.
func checkLoginRecords(t *testing.T, admin *apitest.Client, worker *apitest.Node) {
	admin.Must("POST", "/security/users", `{"username": "security-analyst", "password": "`+tokenUserPassword+`"}`)
	client := worker.Client()
	for _, authContext := range []string{`{}`, `{"a": "b"}`} {
		r := client.NewRequest("POST", loginPath+"/run_as", authContext)
		r.Header.Set("Content-Type", "application/json")
		r.SetBasicAuth("security-analyst", tokenUserPassword)
		client.Send(r)
	}
	lines := worker.Read("logs/api-audit.log")
	for text, want := range map[string]int{
		`"user":"security-analyst"`:                                 2,
		`"method=run_as","status":200}`:                             1,
		`"method=run_as","status":403,"code":6004,"kind":"access"}`: 1,
	} {
		if got := strings.Count(lines, text); got != want {
			t.Errorf("%d lines have %s, want %d:\n%s", got, text, want, lines)
		}
	}
}

// A token from a worker is valid on every node, even on one that has restarted.
func TestTokens_SurviveARestart(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{FewRules: true})
	token := c.Nodes[1].Admin().Token
	c.Nodes[2].Stop()
	c.Nodes[2].Start()
	c.WaitReady()
	for _, n := range c.Nodes {
		client := n.Client()
		client.Token = token
		items := apitest.Items[struct{ Node string }](client.Must(http.MethodGet, "/cluster/local/info", ""))
		if len(items) != 1 || items[0].Node != n.Name {
			t.Errorf("%s answered %v", n.Name, items)
		}
	}
}
