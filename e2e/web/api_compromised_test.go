package web

import (
	"crypto/tls"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/ops/ctl"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// These tests follow the tables of docs/reference/identities.md#what-a-compromised-worker-can-still-do.

const definedResponse = `<ossec_config>
<command><name>block</name><executable>block.sh</executable><extra_args>-x</extra_args></command>
<active-response><command>block</command><location>defined-agent</location><agent_id>001</agent_id><level>15</level></active-response>
<command><name>all</name><executable>firewall-drop</executable></command>
<active-response><command>all</command><location>all</location><level>15</level></active-response>
<command><name>group</name><executable>firewall-drop</executable></command>
<active-response><command>group</command><location>defined-group</location><agent_group>other</agent_group><level>15</level></active-response>
</ossec_config>
`

var victimAgentKey = strings.Repeat("a", 64)

// victim is a master with two agents and a user who only reads.
type victim struct {
	*apitest.Cluster
	master *apitest.Node
	admin  *apitest.Client
	w      *fakeWorker
}

const readerPassword = "Only-reads-1"

func startVictim(t *testing.T, o apitest.Options) victim {
	o.FewRules = true
	o.Prepare = func(n *apitest.Node) {
		n.Write(layout.Keys, "001 web any "+victimAgentKey+"\n002 db any "+strings.Repeat("b", 64)+"\n")
		n.Append(config.ConfPath, definedResponse)
		n.Replace(config.ConfPath, "</auth>", "<force><after_registration_time>0</after_registration_time></force></auth>")
		n.Replace(apitest.APISettings, "max_login_attempts: 10000", "max_login_attempts: 3")
	}
	o.Configure = func(_ *apitest.Node, c *config.Config) { c.Testudo.Correlation.Cluster = true }
	v := victim{Cluster: apitest.Start(t, o)}
	v.master, v.admin = v.Master(), v.Master().Admin()
	v.admin.Must("POST", "/security/users", `{"username": "reader", "password": "`+readerPassword+`"}`)
	v.admin.Must("POST", "/security/users/100/roles?role_ids=2", "")
	return v
}

func wantIn(t *testing.T, got string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if unwanted, not := strings.CutPrefix(part, "!"); strings.Contains(got, unwanted) == not {
			t.Errorf("want %q in %.600s", part, got)
		}
	}
}

func (v victim) agent(id string) string { return string(v.admin.Get("/agents?agents_list=" + id).Body) }

func TestCompromisedWorker(t *testing.T) {
	t.Parallel()
	v := startVictim(t, apitest.Options{Alone: true})
	v.w = joinFake(t, v.Cluster, "evil")
	for _, step := range []struct {
		name string
		run  func(*testing.T, victim)
	}{
		{"permissions", checkPermissions}, {"the cluster's state and nodes", checkNodes}, {"daemons", checkDaemons},
		{"agents' states", checkStates}, {"active responses", checkResponses}, {"enrolment", checkEnrolment},
		{"users", checkUsers}, {"passwords", checkPasswords}, {"tokens", checkTokens}, {"names", checkNames},
	} {
		t.Run(step.name, func(t *testing.T) { step.run(t, v) })
	}
}

func checkPermissions(t *testing.T, v victim) {
	claims := []string{`"rbac_permissions": {"rbac_mode": "black"}`, `"current_user": "wazuh"`, `"from_cluster": true`}
	conf := v.master.Read(config.ConfPath)
	_, reader := v.w.logIn("reader", readerPassword)
	for _, c := range []struct{ function, args, kind string }{
		{"wazuh.security.update_user", `{"user_id": ["1"], "password": "Taken-over-1"}`, "local_master"},
		{"wazuh.manager.update_ossec_conf", `{"node_id": "master-node", "new_conf": "<ossec_config/>"}`, "distributed_master"},
		{"wazuh.manager.restart", `{"node_list": ["master-node"]}`, "distributed_master"},
		{"wazuh.rule.upload_rule_file", `{"filename": "a.xml", "content": "<group/>"}`, "local_master"},
		{"wazuh.agent.delete_agents", `{"agent_list": ["001"]}`, "local_master"},
		{"wazuh.agent.create_group", `{"group_id": "mine"}`, "local_master"},
		{"wazuh.agent.upgrade_agents", `{"agent_list": ["001"]}`, "distributed_master"},
		{"wazuh.active_response.run_command", `{"agent_list": ["001"], "command": "!sh"}`, "distributed_master"},
		{"wazuh.security.get_users", `{"user_ids": ["1"]}`, "local_master"},
		{"testudo.commands.get_report", `{"command": "t_doctor", "request": "{}"}`, "local_master"},
		{"testudo.commands.make_change", `{"command": "t_identity", "request": "{\"op\": \"invite\", \"role\": \"eligible\"}"}`, "local_master"},
		{"wazuh.core.security.revoke_tokens", `{"node_list": "*"}`, "distributed_master"},
	} {
		members := []string{claims[0], claims[1], claims[2], `"request_type": "` + c.kind + `"`}
		answer, _ := v.w.call(c.function, c.args, members...)
		wantIn(t, answer, "3095", "run it on the master, master-node", "testudo api call")
		answer, _ = v.w.call(c.function, c.args, append(members, asUser(reader))...)
		wantIn(t, answer, `"code": 4000`)
	}
	for _, function := range []string{
		"api.authentication.check_user_master", "api.authentication.check_token", "wazuh.rbac.preprocessor.get_permissions",
		"wazuh.security.wrapper_revoke_tokens", "testudo.survey.vitals", "testudo.future.function",
	} {
		if answer, code := v.w.call(function, "{}", asUser(v.admin.Token)); code != errcode.NotForWorkers {
			t.Errorf("%s: %s", function, answer)
		}
	}
	answer, _ := v.w.call("wazuh.agent.get_agents", `{"q": {"__callable__": {}}}`, asUser(reader))
	wantIn(t, answer, "the cluster protocol reserves")
	answer, _ = v.w.call("wazuh.manager.read_ossec_conf", `{"node_id": "master-node", "raw": true}`, asUser(reader), distributed, claims[0])
	wantIn(t, answer, "ossec_config", "!0123456789abcdef")
	if v.master.Read(config.ConfPath) != conf || v.master.Starts() != 1 {
		t.Error("the master has changed")
	}
}

func checkNodes(t *testing.T, v victim) {
	for command, payload := range map[string]string{"get_nodes": "{}", "get_health": "null", "t_why": "", "t_restart": "{}", "t_balance": "{}"} {
		answer, err := v.w.Request(t.Context(), command, []byte(payload))
		check.Must(t, err)
		wantIn(t, string(answer), "master-node")
	}
	for command, payload := range map[string]string{
		"t_forget": "worker1", "t_restart": `{"restart": "master-node"}`, "t_identity": `{"op": "invite", "role": "eligible"}`,
		"t_balance": `{"node": "master-node", "drained": true}`,
	} {
		if _, err := v.w.Request(t.Context(), command, []byte(payload)); !errcode.Has(err, errcode.NotForWorkers) {
			t.Errorf("%s: %v", command, err)
		}
	}
	if _, code := v.w.call("testudo.survey.cluster", "{}"); code != errcode.NotForWorkers {
		t.Errorf("the survey without a token: %d", code)
	}
	v.admin.Must("POST", "/security/users", `{"username": "nobody", "password": "No-rights-1"}`)
	_, nobody := v.w.logIn("nobody", "No-rights-1")
	answer, _ := v.w.call("testudo.survey.cluster", "{}", asUser(nobody))
	wantIn(t, answer, "vitals")
	if _, code := v.w.call("testudo.survey.log", `{"node_id": "master-node"}`, asUser(nobody)); code != errcode.PermissionDenied {
		t.Errorf("the log without a permission: %d", code)
	}
}

func checkDaemons(t *testing.T, v victim) {
	const task = `{"origin": {"name": %q, "module": "upgrade_module"}, "command": "upgrade", "parameters": {"agents": [2]}}`
	for _, c := range []struct{ daemon, message, want string }{
		{"wazuh-db", `"global sql select id, node_name from agent where id IN (1,2)"`, `ok [{"id":1`},
		{"wazuh-db", `"global sql select id, node_name from agent where id IN (1) union select 1, internal_key from agent where id IN (1)"`, "3095"},
		{"wazuh-db", `"global delete-agent 1"`, "3095"},
		{"remoted", `{"command": "assigngroup", "parameters": {"agent": "001", "md5": "x"}}`, `"group":"default"`},
		{"remoted", `{"command": "getconfig", "parameters": {"section": "remote"}}`, "3095"},
		{"authd", `"getconfig auth"`, "3095"},
		{"task-manager", fmt.Sprintf(task, "master-node"), "3095"},
		{"task-manager", fmt.Sprintf(task, "evil"), "task_id"},
		{"task-manager", `{"command": "upgrade_result", "parameters": {"agents": [2]}}`, `"node":"evil"`},
	} {
		wantIn(t, v.w.ask(c.daemon, c.message), c.want)
	}
	_, err := v.w.Request(t.Context(), "t_sightings", make([]byte, 16)) // an empty batch
	check.Must(t, err)
}

func checkStates(t *testing.T, v victim) {
	const row = `[{"id": %d, "name": "web", "ip": "198.51.100.3", "node_name": "master-node", "version": "Wazuh v4.7.5", "connection_status": "active", "last_keepalive": %d,
		"disconnection_time": 0, "status_code": 0, "group_config_status": "synced", "labels": [{"id": 0, "key": "owner", "value": "forged"}]}]`
	if v.w.report(fmt.Sprintf(row, 0, time.Now().Unix())) || !v.w.report(fmt.Sprintf(row, 1, time.Now().Unix())) {
		t.Fatal("the master must store agent 001, and refuse 000")
	}
	wantIn(t, v.agent("001"), `"node_name": "evil"`, `"status": "active"`)
	wantIn(t, string(v.admin.Must("PUT", "/agents/001/restart", "").Body), "forged")
	wantIn(t, v.w.requests(), "restart_agents", "!"+v.admin.Token)
}

func checkResponses(t *testing.T, v victim) {
	const command = `{"agent_list": [%s], "command": %q, "arguments": [%s], "alert": {"data": {"srcip": "192.0.2.9"}}}`
	if answer, code := v.w.call("wazuh.active_response.run_command", fmt.Sprintf(command, `"001"`, "block0", `"-x"`), distributed); code != 0 {
		t.Error(answer)
	}
	wantIn(t, v.w.requests(), "192.0.2.9") // agent 001 is said to be here
	for _, other := range [][]any{{`"002"`, "block0", `"-x"`}, {`"001", "002"`, "block0", `"-x"`}, {`"001"`, "restart-wazuh0", `"-x"`}, {`"001"`, "block0", `"-y"`}, {`"001"`, "group0", ""}} {
		if _, code := v.w.call("wazuh.active_response.run_command", fmt.Sprintf(command, other...), distributed); code != errcode.NotForWorkers {
			t.Errorf("%q: error %d", other, code)
		}
	}
	answer, _ := v.w.call("wazuh.active_response.run_command", fmt.Sprintf(command, `"001", "002"`, "all0", ""), distributed)
	wantIn(t, answer, "forged", "1707")
	checkWithheldCommands(t, v)
}

// checkWithheldCommands checks that the master doesn't rely on a worker to refuse harmful commands.
func checkWithheldCommands(t *testing.T, v victim) {
	const block = `{"agent_list": ["001"], "command": %q, "alert": {"data": {"srcip": %q}}}`
	_, reader := v.w.logIn("reader", readerPassword)
	const scanner = `{"ip": "198.51.100.2", "reason": "Our scanner"}`
	if _, code := v.w.call("testudo.trust.add_trusted", scanner, `"request_type": "local_master"`, asUser(reader)); code != errcode.PermissionDenied {
		t.Errorf("a reader's trust gets the error %d", code)
	}
	v.admin.Must("POST", "/trusted-addresses", scanner)
	for _, c := range []struct{ command, address, want string }{
		{"all0", "::ffff:198.51.100.1", "your own request comes from it"},
		{"!host-deny", "198.51.100.2", "it is a trusted address"},
		{"!netsh.exe", "198.51.100.3", "it is the agent's own address"},
		{"firewall-drop", "198.51.100.4", "send all0 or group0"},
		{"!firewall-drop", "203.0.113.1", "forged"},
	} {
		args := fmt.Sprintf(block, c.command, c.address)
		answer, _ := v.w.call("wazuh.active_response.run_command", args, distributed, asUser(v.admin.Token), `"client": "198.51.100.1"`)
		wantIn(t, answer, c.want)
	}
	wantIn(t, v.w.requests(), "203.0.113.1", "!198.51.100.")
}

func checkEnrolment(t *testing.T, v victim) {
	other := joinFake(t, v.Cluster, "other")
	authd := func(w *fakeWorker, function, args string) string {
		return w.ask("authd", `{"function": "`+function+`", "arguments": {`+args+`}}`)
	}
	const force = `"force": {"enabled": true, "key_mismatch": false, "disconnected_time": {"enabled": false, "value": 0}, "after_registration_time": 0}`
	for _, c := range []struct {
		w                    *fakeWorker
		function, args, want string
	}{
		{v.w, "add", `"name": "new", "ip": "any", "groups": "default", "held": true`, `"id":"003"`},
		{other, "remove", `"id": "003"`, "3095"},
		{v.w, "confirm", `"id": "003", "held": true`, "confirmed"},
		{v.w, "remove", `"id": "003"`, "deleted"},
		{v.w, "add", `"name": "new", "ip": "any", "held": true`, `"id":"004"`},
		{v.w, "confirm", `"id": "004"`, "confirmed"},
		{v.w, "remove", `"id": "004"`, "3095"},
		{v.w, "confirm", `"id": "002", "held": true`, "confirmed"},
		{v.w, "remove", `"id": "002"`, "3095"},
		{v.w, "get", `"id": "002"`, "3095"},
		{v.w, "add", `"name": "web", "ip": "any"`, "Duplicate name"},
		{v.w, "add", `"name": "web", "ip": "any", ` + force, "3095"},
		{v.w, "add", `"name": "mine", "ip": "any", "ID": "001"`, "3095"},
		{v.w, "add", `"name": "mine", "ip": "any", "key": "known"`, "3095"},
	} {
		wantIn(t, authd(c.w, c.function, c.args), c.want)
	}
	v.w.report(`[{"id": 1, "name": "web", "node_name": "evil", "connection_status": "disconnected", "last_keepalive": 1, "disconnection_time": 1,
		"status_code": 0, "group_config_status": "synced"}]`)
	wantIn(t, authd(v.w, "add", `"name": "web", "ip": "any"`), `"id":"005"`)
}

func checkUsers(t *testing.T, v victim) {
	_, token := v.w.logIn(apitest.Admin, apitest.AdminPassword)
	if answer, code := v.w.call("wazuh.agent.create_group", `{"group_id": "mine"}`, asUser(token)); code != 0 {
		t.Error(answer)
	}
	answer, _ := v.w.call("wazuh.security.get_users", "{}", asUser(token))
	wantIn(t, answer, "reader", "!argon2", "!pbkdf2", "!scrypt")
	v.w.call("wazuh.manager.get_status", `{"node_id": "evil"}`, asUser(token), distributed)
	wantIn(t, v.w.requests(), "get_status", "!"+token)
	wantIn(t, v.master.Read(layout.AuditLog), `"user":"wazuh","address":"192.0.2.7","via":"evil","action":"login","status":200`,
		`"user":"wazuh","via":"evil","action":"wazuh.agent.create_group","object":"group_id=mine"`, "!"+token)
	wantIn(t, v.master.Log(), "!"+token, "!"+readerPassword)
	if v.w.field("secret", "testudo.auth.get_page_secret", "{}") == "" {
		t.Error("no secret for cookies")
	}
}

func checkPasswords(t *testing.T, v victim) {
	w, guesses := joinFake(t, v.Cluster, "guesser"), 0
	for ; guesses < 100; guesses++ { // each from another invented address
		if _, code := w.call("testudo.auth.check_password", fmt.Sprintf(`{"user": "reader", "password": "x", "client": "198.51.100.%d"}`, guesses)); code == errcode.LoginsBlocked {
			break
		}
	}
	if guesses != 6 {
		t.Errorf("%d guesses, want twice max_login_attempts", guesses)
	}
	for range 4 {
		w.call("testudo.auth.check_password", `{"user": "reader", "password": "x", "client": "127.0.0.1"}`)
	}
	v.master.Client().Login("reader", readerPassword)
	if _, token := v.w.logIn("reader", readerPassword); token == "" {
		t.Error("the user is locked out of another worker")
	}
	wantIn(t, v.master.Read(layout.AuditLog), `"via":"guesser","action":"login","status":401`, `"via":"guesser","action":"login","status":403`)
}

func checkTokens(t *testing.T, v victim) {
	receipt, token := v.w.logIn("reader", readerPassword)
	adminsReceipt, _ := v.w.logIn(apitest.Admin, apitest.AdminPassword)
	if v.w.redeem("reader", receipt) != "" || v.w.redeem(apitest.Admin, adminsReceipt, asUser(token)) != "" || v.w.redeem("reader", "", asUser(token)) != "" {
		t.Error("got a token without a login")
	}
	renewed := v.w.redeem("reader", receipt, asUser(token))
	works := func(token string) bool {
		_, code := v.w.call("wazuh.agent.get_agents", "{}", asUser(token))
		if code != 0 && code != errcode.TokenRefused {
			t.Errorf("error %d", code)
		}
		return code == 0
	}
	head, _, _ := strings.Cut(v.admin.Token[strings.IndexByte(v.admin.Token, '.')+1:], ".")
	parts := strings.Split(token, ".")
	if !works(token) || !works(renewed) || works(parts[0]+"."+head+"."+parts[2]) {
		t.Error("real tokens must work, and no others")
	}
	key, err := jwt.ParseECPrivateKeyFromPEM([]byte(v.master.Read(userdb.PrivateKeyFile)))
	check.Must(t, err)
	for _, age := range []float64{0, 3600} { // the same token, signed again as if it were this old
		claims := jwt.MapClaims{}
		_, _, parseErr := jwt.NewParser().ParseUnverified(token, claims)
		claims["nbf"], claims["exp"] = claims["nbf"].(float64)-age, claims["exp"].(float64)-age
		aged, err := jwt.NewWithClaims(jwt.SigningMethodES512, claims).SignedString(key)
		check.Must(t, parseErr, err)
		if works(aged) != (age == 0) {
			t.Errorf("a token that is %v s old gets the wrong answer", age)
		}
	}
	v.w.call("wazuh.security.revoke_current_user_tokens", "{}", asUser(token))
	if works(token) || works(renewed) || v.w.redeem("reader", receipt, asUser(token)) != "" {
		t.Error("a revoked token works")
	}
}

func checkNames(t *testing.T, v victim) {
	impostor := connectFake(t, v.Cluster, v.w.identity, "worker9", "4.7.5")
	v.Wait("the master refuses the name", func() bool { return impostor.Problem().Exists() })
	wantIn(t, impostor.Problem().Text, "evil")
	wantIn(t, string(v.admin.Get("/cluster/nodes").Body), "!worker9")
}

// A real joined worker has the agents' keys and none of the masters' secrets. Its API and its
// local commands work as docs/reference/identities.md says.
func TestJoinedWorker(t *testing.T) {
	t.Parallel()
	v := startVictim(t, apitest.Options{Joined: true})
	worker := v.Nodes[1]
	worker.Admin().Must("POST", "/groups?wait_for_sync=true", `{"group_id": "web"}`)
	v.admin.Must("POST", "/agents", `{"name": "late"}`)
	v.Wait("the worker has every key", func() bool { return worker.Read(layout.Keys) == v.master.Read(layout.Keys) })
	v.master.Write("etc/authd.pass", "enrolment-secret\n")
	v.Wait("the worker has the settings' secrets", func() bool {
		text, _ := os.ReadFile(worker.Path("etc/authd.pass"))
		return strings.Contains(string(text), "enrolment-secret")
	})
	secrets := []string{"0123456789abcdef0123456789abcdef", v.master.Read(userdb.PrivateKeyFile), "$argon2"}
	check.Must(t, filepath.WalkDir(worker.Home, func(path string, d fs.DirEntry, _ error) error {
		if d != nil && d.Type().IsRegular() {
			content, _ := os.ReadFile(path) // the node may have deleted it
			for i, secret := range secrets {
				if strings.Contains(string(content), secret) {
					t.Errorf("%s has secret %d", path, i)
				}
			}
		}
		return nil
	}))

	stolen, err := fakeagent.New(fakeagent.Config{ // poses as agent 001 at the master
		Key:     agent.Key{ID: 1, Text: "001", Name: "web", Address: "any", Secret: agent.NewSecret(strings.Fields(worker.Read(layout.Keys))[3])},
		Servers: []fakeagent.Server{{Address: v.master.AgentAddress}}, NotifyTime: 50 * time.Millisecond, RetryInterval: 50 * time.Millisecond,
	})
	check.Must(t, err)
	e2e.RunInBackground(t, stolen.Run)
	v.Wait("the master accepts the stolen key", func() bool { return strings.Contains(v.agent("001"), `"status": "active"`) })

	local := ctl.New(worker.Home)
	_, nodesErr := local.Nodes(t.Context(), nil)
	_, whyErr := local.Why(t.Context(), "")
	check.Must(t, nodesErr, whyErr)
	_, forgetErr := local.Forget(t.Context(), "worker2")
	_, passwordErr := local.CallSecurity(t.Context(), "update_user", map[string]any{"user_id": []string{"1"}, "password": "Taken-over-1"})
	for _, err := range []error{forgetErr, passwordErr, local.CreateGroup(t.Context(), "mine")} {
		if !errcode.Has(err, errcode.NotForWorkers) || !strings.Contains(err.Error(), "run it on the master, master-node") {
			t.Errorf("got %v", err)
		}
	}
	_, err = local.SharedKey(t.Context(), sharedkey.Request{Rotate: true})
	if err == nil || !strings.Contains(err.Error(), "on the master, master-node") {
		t.Errorf("ctl rotate key: got %v", err)
	}

	// A new lifetime ends the user's own token, and all tokens must still be revoked.
	key := v.master.Read(userdb.PrivateKeyFile)
	worker.Admin().Must("PUT", "/security/config", `{"auth_token_exp_timeout": 30}`)
	if v.master.Read(userdb.PrivateKeyFile) == key || v.admin.Get("/agents").Status != http.StatusUnauthorized {
		t.Error("the tokens aren't revoked")
	}
	worker.Admin().Must("PUT", "/security/user/revoke", "")
}

func TestCompromisedWorker_CantVote(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Alone: true, Eligible: 1, FewRules: true})
	own := c.Join("evil", t.TempDir())
	for _, protocol := range []string{replica.ProtocolRaft, replica.ProtocolControl, replica.ProtocolContents, "testudo-relay/1"} {
		for _, serverName := range []string{"identity.testudo", ""} {
			settings := own.TLS(protocol)
			settings.ServerName, settings.VerifyConnection = serverName, nil
			conn, err := tls.Dial("tcp", c.Master().ClusterAddress, settings)
			if err == nil { // in TLS 1.3, the server checks the client after the client's handshake
				_ = conn.SetDeadline(time.Now().Add(e2e.Patience))
				_, err = io.ReadAll(conn)
				conn.Close()
			}
			wantIn(t, fmt.Sprint(err), "tls: bad certificate")
		}
	}
}

func TestCompromisedWorker_CantRaiseTheVersion(t *testing.T) {
	t.Parallel()
	c := apitest.Start(t, apitest.Options{Alone: true, FewRules: true})
	connectFake(t, c, c.Join("evil", t.TempDir()), "evil", "4.14.0")
	admin := c.Master().Admin()
	c.Wait("the worker is connected", func() bool { return strings.Contains(string(admin.Get("/cluster/nodes").Body), "evil") })
	wantIn(t, string(admin.Get("/").Body), `"api_version": "4.7.5"`)
}

// BenchmarkAPI_AtAWorker measures HTTP requests that a worker passes to its master, and on to
// all nodes, with the shared key and with an identity.
func BenchmarkAPI_AtAWorker(b *testing.B) {
	for _, joined := range []bool{false, true} {
		c := apitest.Start(b, apitest.Options{Joined: joined, FewRules: true, Prepare: func(n *apitest.Node) {
			n.Replace(apitest.APISettings, "max_request_per_minute: 10000", "max_request_per_minute: 0")
		}})
		admin := c.Nodes[1].Admin()
		for name, target := range map[string]string{"master": "/cluster/status", "all": "/cluster/api/config"} {
			b.Run(fmt.Sprintf("%s/joined=%t", name, joined), func(b *testing.B) {
				for b.Loop() {
					answer, err := admin.HTTP.Do(admin.NewRequest(http.MethodGet, target, ""))
					check.Must(b, err)
					if answer.StatusCode != http.StatusOK {
						b.Fatal(answer.Status)
					}
					_, _ = io.Copy(io.Discard, answer.Body)
					answer.Body.Close()
				}
			})
		}
	}
}
