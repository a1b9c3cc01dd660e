//go:build interop

package interop

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

const (
	usersFile  = "api/configuration/security/rbac.db"
	loginPath  = "/security/user/authenticate"
	ownPath    = "/security/users/me/policies"
	somePhrase = "Sesame-1"
)

// httpAPI is the HTTP API of one node.
type httpAPI struct {
	*node
	url    string
	client *http.Client
}

// apiCluster installs a cluster whose default users have their names as passwords.
func apiCluster(t *testing.T, p plan) *cluster {
	p.servesAPI = true
	c := newCluster(t, p)
	if !c.offers("apid") {
		need.Reference.Skip(t, "the reference has no wazuh-apid")
	}
	if m := c.master; m.impl == ours {
		m.write("etc/testudo.yaml", "metrics:\n  address: \"\"\nusers:\n  default_passwords: true\n")
	}
	c.explain(explanation{"our master", `WARNING: .*initial-passwords`, "the master creates its users"})
	return c
}

// ownAPI returns the API of a running Testudo node.
func (n *node) ownAPI() httpAPI {
	n.waitForPort(n.apiPort)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(n.read("api/configuration/ssl/server.crt")))
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}, DisableKeepAlives: true}
	return httpAPI{n, fmt.Sprintf("https://127.0.0.1:%d", n.apiPort), &http.Client{Transport: transport}}
}

// startAPID runs wazuh-apid in the node's home.
func (n *node) startAPID() (api httpAPI, stop func()) {
	port := freeport.New(n.cluster.t)
	stop = n.startDaemon("apid", strconv.Itoa(port))
	n.waitForPort(port)
	return httpAPI{n, fmt.Sprintf("http://127.0.0.1:%d", port), &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}}, stop
}

// api returns the API that belongs to the node's implementation.
func (n *node) api() httpAPI {
	if n.impl == ours {
		return n.ownAPI()
	}
	api, _ := n.startAPID()
	return api
}

// send makes a request. The credentials are a token, or USER:PASSWORD.
func (a httpAPI) send(credentials, method, target, body string) (status int, answer string) {
	t := a.cluster.t
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, a.url+target, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	if user, password, ok := strings.Cut(credentials, ":"); ok {
		r.SetBasicAuth(user, password)
	} else {
		r.Header.Set("Authorization", "Bearer "+credentials)
	}
	switch { // any other body is an upload and needs no Content-Type
	case strings.HasPrefix(body, "{"):
		r.Header.Set("Content-Type", "application/json")
	case strings.HasPrefix(body, "<agent_config"):
		r.Header.Set("Content-Type", "application/xml")
	}
	response, err := a.client.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// expect makes a request, and ends the test unless the answer has the given status and no
// failed items.
func (a httpAPI) expect(want int, credentials, method, target, body string) string {
	a.cluster.t.Helper()
	status, answer := a.send(credentials, method, target, body)
	if status != want || strings.Contains(answer, `"failed_items": [{`) {
		a.cluster.t.Fatalf("%s %s at %s: got %d, want %d: %s", method, target, a.node, status, want, answer)
	}
	return answer
}

// login returns a token. With an authorization context it is a run_as login.
func (a httpAPI) login(credentials, authContext string) string {
	a.cluster.t.Helper()
	target := loginPath
	if authContext != "" {
		target += "/run_as"
	}
	return a.expect(http.StatusOK, credentials, "POST", target+"?raw=true", authContext)
}

// keyDenial is the entry with which Testudo withholds agents' keys from read-only roles.
var keyDenial = regexp.MustCompile(`"agent:read_key": ?\{"agent:id:\*": ?"deny"\}, ?`)

// policies returns a token's permissions, without keyDenial.
func (a httpAPI) policies(token string) string {
	a.cluster.t.Helper()
	return normalise(keyDenial.ReplaceAllString(a.expect(http.StatusOK, token, "GET", ownPath, ""), ""))
}

func (a httpAPI) waitRefuses(token, after string) {
	a.cluster.t.Helper()
	check.Within(a.cluster.t, waitTimeout, func() string {
		if status, answer := a.send(token, "GET", ownPath, ""); status != http.StatusUnauthorized {
			return fmt.Sprintf("after %s, %s answers %d: %.200s", after, a.node, status, answer)
		}
		return ""
	})
}

// addUser creates a user with the role "readonly", and returns its credentials and id.
func (a httpAPI) addUser(admin, name string) (credentials string, id int) {
	t := a.cluster.t
	t.Helper()
	var created struct {
		Data struct {
			Items []struct{ ID int } `json:"affected_items"`
		}
	}
	answer := a.expect(http.StatusOK, admin, "POST", "/security/users", fmt.Sprintf(`{"username": %q, "password": %q}`, name, somePhrase))
	if err := json.Unmarshal([]byte(answer), &created); err != nil || len(created.Data.Items) != 1 {
		t.Fatalf("%s: %v", answer, err)
	}
	id = created.Data.Items[0].ID
	a.expect(http.StatusOK, admin, "POST", fmt.Sprintf("/security/users/%d/roles?role_ids=2", id), "")
	return name + ":" + somePhrase, id
}

// Testudo and Wazuh workers log users in and revoke each other's tokens, under a Testudo or
// a Wazuh master.
func TestTokens(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := apiCluster(t, p)
		c.start()
		c.waitInStep()
		c.master.api() // starting Wazuh's API creates the user database
		our, their := c.workers[0].api(), c.workers[1].api()

		for _, login := range [][2]string{{"wazuh:wazuh", ""}, {"wazuh-wui:wazuh-wui", `{"user_name": "admin"}`}, {"wazuh-wui:wazuh-wui", `{"a": "é"}`}} {
			if a, b := our.policies(our.login(login[0], login[1])), their.policies(their.login(login[0], login[1])); a != b {
				t.Errorf("%q: our worker grants %s\ntheirs %s", login, a, b)
			}
		}
		checkRevocations(our, their, "alice")
		checkRevocations(their, our, "bobby")
		c.verify()
	}, mixedUnder(ours), mixedUnder(theirs))
}

// checkRevocations logs a new user in at one API, and revokes the tokens at another.
func checkRevocations(at, other httpAPI, name string) {
	admin := func() string { return other.login("wazuh:wazuh", "") }
	user, id := other.addUser(admin(), name)
	at.expect(http.StatusUnauthorized, user+"!", "POST", loginPath, "")
	at.expect(http.StatusUnauthorized, "no"+user, "POST", loginPath, "")
	at.expect(http.StatusForbidden, user, "POST", loginPath+"/run_as", `{"user_name": "admin"}`)

	for _, r := range []struct{ by, method, target, body string }{
		{user, "DELETE", loginPath, ""},
		{"", "PUT", fmt.Sprintf("/security/users/%d", id), `{"password": "` + somePhrase + `"}`},
		{"", "POST", fmt.Sprintf("/security/users/%d/roles?role_ids=4", id), ""},
		{"", "PUT", "/security/user/revoke", ""},
		{"", "PUT", "/security/config", fmt.Sprintf(`{"auth_token_exp_timeout": %d}`, 900+id)},
		{"", "DELETE", fmt.Sprintf("/security/users?user_ids=%d", id), ""},
	} {
		token, revoker := at.goodToken(user), admin()
		if r.by != "" {
			revoker = other.goodToken(r.by)
		}
		if r.target == "/security/user/revoke" {
			at.expect(http.StatusForbidden, token, r.method, r.target, "")
		}
		other.expect(http.StatusOK, revoker, r.method, r.target, r.body)
		at.waitRefuses(token, r.method+" "+r.target)
	}
	other.addUser(admin(), name) // use up the deleted user's id, or Wazuh would reuse it for the next user
}

// goodToken logs in and uses the token. It may retry only if no Testudo node is involved:
// in Wazuh, a login in the same second as a revocation gives an invalid token.
func (a httpAPI) goodToken(credentials string) (token string) {
	t := a.cluster.t
	t.Helper()
	check.Within(t, waitTimeout, func() string {
		token = a.login(credentials, "")
		status, answer := a.send(token, "GET", ownPath, "")
		if status == http.StatusOK {
			return ""
		}
		if a.impl == ours || a.role == worker && a.cluster.master.impl == ours {
			t.Fatalf("%s refuses its new token: %s", a.node, answer)
		}
		return answer
	})
	return token
}

// Testudo and wazuh-apid can each take over a user database that the other has created and
// used.
func TestTokens_SameDatabase(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := apiCluster(t, p)
		other := c.add(theirs, master, "other", "other")
		other.replace("etc/ossec.conf", "<disabled>no", "<disabled>yes")
		other.write("var/run/wazuh-db-1.pid", "1\n")
		defer other.remove("var/run/wazuh-db-1.pid")
		copyUsers := func(from, to *node) {
			to.write(usersFile, from.read(usersFile))
		}

		their, stop := other.startAPID()
		alice, _ := their.addUser(their.login("wazuh:wazuh", ""), "alice")
		granted := their.policies(their.goodToken(alice))
		stop()

		copyUsers(other, c.master)
		c.start()
		our := c.master.ownAPI()
		if got := our.policies(our.login(alice, "")); got != granted {
			t.Errorf("Wazuh granted %s\nwe grant %s", granted, got)
		}
		if n := strings.Count(c.master.read(usersFile), "$argon2id$"); n != 1 {
			t.Errorf("%d hashes are upgraded after one login", n)
		}
		our.expect(http.StatusUnauthorized, alice+"!", "POST", loginPath, "")
		our.login(alice, "")

		c.master.remove(usersFile)
		c.master.write("bin/wazuh-apid", "") // with this file present, Testudo writes password hashes in Wazuh's format
		bobby, _ := our.addUser(our.login("wazuh:wazuh", ""), "bobby")
		our.expect(http.StatusOK, our.login(bobby, ""), "DELETE", loginPath, "")
		copyUsers(c.master, other)
		their, _ = other.startAPID()
		if got := their.policies(their.goodToken(bobby)); got != granted {
			t.Errorf("with our database Wazuh grants %s\nwith its own %s", got, granted)
		}
		their.addUser(their.login("wazuh:wazuh", ""), "carol")
	}, plan{master: ours})
}

// wazuh-apid runs in the home of a Testudo master, and shares its key and its database.
func TestTokens_BesideOurMaster(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		if !c.offers("apid") {
			need.Reference.Skip(t, "the reference has no wazuh-apid")
		}
		c.dbMode, c.servesAPI = "", true
		c.workers = append(c.workers, c.addWorker(ours, "w1"))
		if err := os.WriteFile(filepath.Join(c.master.home, "bin/wazuh-apid"), nil, 0o700); err != nil {
			t.Fatal(err)
		}
		c.master.write("etc/testudo.yaml", "metrics: {address: \"\"}\nservices: {api: external}\n")
		c.start()
		c.master.fakeDaemons()
		their, _ := c.master.startAPID()
		our := c.workers[0].ownAPI()

		alice, _ := our.addUser(their.login("wazuh:wazuh", ""), "alice")
		token := our.goodToken(alice)
		their.waitAccepts(func() string { return our.login(alice, "") })
		their.expect(http.StatusOK, their.goodToken(alice), "DELETE", loginPath, "")
		our.waitRefuses(token, "a logout at wazuh-apid")

		token = our.goodToken("wazuh:wazuh")
		their.expect(http.StatusOK, token, "PUT", "/security/user/revoke", "")
		our.waitRefuses(token, "wazuh-apid has replaced the key")
		our.policies(their.goodToken("wazuh-wui:wazuh-wui"))
	}, plan{master: ours, dbMode: installed})
}

// waitAccepts waits until the API accepts a token that another API has issued. newToken
// returns such a token.
func (a httpAPI) waitAccepts(newToken func() string) {
	a.cluster.t.Helper()
	check.Within(a.cluster.t, waitTimeout, func() string {
		if status, answer := a.send(newToken(), "GET", ownPath, ""); status != http.StatusOK {
			return answer
		}
		return ""
	})
}
