package auth

import (
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

// The master answers the functions that Wazuh workers call for logins and tokens. The fake
// clock shows Unix time 946684801, one second after alice got her role.
func TestFunctions_ForWazuhsWorkers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.addUser("bob")
		w.addUser("carol", 6)
		const rest = `, "run_as": false, "origin_node_type": "worker"}`
		for _, c := range []struct{ module, name, args, want string }{
			{moduleAuthentication, "check_user_master", `{"user": "alice", "password": "S\u00e9same-1"}`, `{"result":true}`},
			{moduleAuthentication, "check_user_master", `{"user": "alice", "password": "wrong"}`, `{"result":false}`},
			{moduleAuthentication, "get_security_conf", `{}`, `{"auth_token_exp_timeout":900,"rbac_mode":"white"}`},
			{modulePreprocessor, "get_permissions", `{"user_id": "alice"}`, `{"roles":[2]}`},
			{modulePreprocessor, "get_permissions", `{"user_id": "bob"}`, `{"roles":[]}`},
			{modulePreprocessor, "get_permissions", `{"user_id": "wazuh-wui", "auth_context": {"user_name": "admin"}}`, `{"roles":[1]}`},
			{moduleAuthentication, "check_token", `{"username": "bob", "roles": [], "token_nbf_time": 946684801` + rest, `{"valid":true,"policies":{}}`},
			{moduleAuthentication, "check_token", `{"username": "alice", "roles": [2], "token_nbf_time": 946684800` + rest, `{"valid":false}`},
			{
				moduleAuthentication, "check_token", `{"username": "carol", "roles": [6], "token_nbf_time": 946684802` + rest,
				`{"valid":true,"policies":{"cluster:status":{"*:*:*":"allow"},"manager:read":{"*:*:*":"allow"},"manager:read_api_config":{"*:*:*":"allow"},` +
					`"cluster:read_api_config":{"node:id:*":"allow"},"cluster:read":{"node:id:*":"allow"}}}`,
			},
			{moduleSecurity, "revoke_current_user_tokens", `{}`, `{"message":"User alice was successfully logged out"}`},
			{moduleSecurity, "wrapper_revoke_tokens", `{}`, `{"message":"Tokens were successfully revoked"}`},
			{moduleCore, "revoke_tokens", `{}`, `{"result":"True"}`},
		} {
			r := request(c.module, c.name, "alice")
			check.Must(w.t, r.Args.UnmarshalJSON([]byte(c.args)))
			answer := w.link.Call(w.t.Context(), r)
			if plain, ok := answer.Result.(*result.Plain); !ok || string(plain.Body) != c.want {
				w.t.Errorf("%s %s:\ngot  %s\nwant %s", c.name, c.args, answer.JSON(), c.want)
			}
		}
	})
}

func TestFunctions_PasswordCheckOutwaitsARevocation(t *testing.T) {
	inWorld(t, func(w *world) {
		passTime(300 * time.Millisecond)
		w.run(logOutRequest("alice"))
		for _, want := range []time.Duration{700 * time.Millisecond, 0} {
			began := time.Now()
			a, err := call[userAnswer](w.t.Context(), w.link, moduleAuthentication, "check_user_master", passwordArgs{User: "alice", Password: secret})
			if took := time.Since(began); !a.Result || took != want {
				w.t.Errorf("got %v, %v after %v; want true after %v", a.Result, err, took, want)
			}
		}
	})
}

func TestFunctions_RevokingAllNeedsThePermission(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.master, "alice")
		r := request(moduleSecurity, "wrapper_revoke_tokens", "alice")
		r.Permissions = rbac.Permissions{}
		if answer := w.link.Call(w.t.Context(), r); answer.Err == nil || answer.Err.Code != errcode.PermissionDenied {
			w.t.Errorf("got %s", answer.JSON())
		}
		r.Broadcasting = true
		if answer := w.link.Call(w.t.Context(), r); !strings.Contains(string(answer.JSON()), "Permission denied in all manager nodes") {
			w.t.Errorf("a broadcast gets %s", answer.JSON())
		}
		w.accepts(w.worker, token)
	})
}

func TestFunctions_OnAWorker(t *testing.T) {
	inWorld(t, func(w *world) {
		token := w.login(w.mixed, "alice")
		w.accepts(w.mixed, token)
		worker := &link{functions: w.mixed.Functions()}
		if answer := worker.Call(w.t.Context(), request(moduleAuthentication, "get_security_conf", "")); answer.Err == nil {
			w.t.Errorf("a worker answers for the master: %s", answer.JSON())
		}
		worker.Call(w.t.Context(), request(moduleCore, "revoke_tokens", "")).Done()
		w.refuses(w.mixed, token, "after the worker has replaced its key")
	})
}

func TestFunctions_OnlyRevocationsBelongToOperations(t *testing.T) {
	for _, op := range contract.All() {
		for _, c := range op.Calls {
			isLogin := strings.HasPrefix(op.Path, "/security/user/authenticate") // exempt: a login uses NewToken, not the contract's call
			if slices.Contains([]string{moduleOwn, moduleAuthentication}, c.Module) || c.Module == modulePreprocessor && !isLogin {
				t.Errorf("%s %s calls into %s", op.Method, op.Path, c.Module)
			}
		}
	}
}
