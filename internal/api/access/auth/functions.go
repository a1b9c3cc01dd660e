package auth

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
)

// Module names of the distributed API functions. moduleOwn exists only on Testudo nodes.
const (
	moduleOwn            = "testudo.auth"
	moduleAuthentication = "api.authentication"
	modulePreprocessor   = "wazuh.rbac.preprocessor"
	moduleSecurity       = "wazuh.security"
	moduleCore           = "wazuh.core.security"
)

const actionRevoke = "security:revoke"

// Functions returns the API functions for revoking tokens, and the API functions that
// workers call to authenticate their clients (docs/internals/functions.md#logins-and-tokens).
func (s *Service) Functions() []dapi.Function {
	revoke := dapi.Function{Module: moduleCore, Name: "revoke_tokens", Type: dapi.DistributedMaster}
	revokeIfPermitted := dapi.Function{
		Module: moduleSecurity, Name: "wrapper_revoke_tokens", Type: dapi.DistributedMaster,
		Needs: []dapi.Permission{{Action: actionRevoke, Resource: "*:*"}},
	}
	return []dapi.Function{
		dapi.Typed(revoke, s.revokeAll),
		dapi.Typed(revokeIfPermitted, s.revokeAllIfPermitted),
		onMaster(s, moduleSecurity, "revoke_current_user_tokens", serveLogOut),
		onMaster(s, modulePassword, "change_own_password", s.serveOwnPassword),

		onMaster(s, moduleOwn, "check_password", s.servePassword),
		onMaster(s, moduleOwn, "new_token", s.serveNewToken),
		onMaster(s, moduleOwn, "get_page_secret", s.servePageSecret),
		onMaster(s, moduleOwn, "check_token", serveToken),
		onMaster(s, moduleOwn, "end_session", serveEndSession),
		onMaster(s, moduleOwn, "get_sign_on", serveSignOnPage),
		onMaster(s, moduleOwn, "sign_on", s.serveSignOn),
		onMaster(s, moduleOwn, "renew_sign_on", serveRenewal),

		onMaster(s, moduleAuthentication, "check_user_master", serveUser),
		onMaster(s, moduleAuthentication, "check_token", serveClaims),
		onMaster(s, moduleAuthentication, "get_security_conf", serveSettings),
		onMaster(s, modulePreprocessor, "get_permissions", serveRoles),
	}
}

// onMaster wraps serve as a distributed API function that answers with a plain object. The
// function fails if it runs on a worker.
func onMaster[Args, Answer any](s *Service, module, name string, serve func(context.Context, *master, *dapi.Call, Args) (Answer, error)) dapi.Function {
	f := dapi.Function{Module: module, Name: name, Type: dapi.LocalMaster}
	return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args Args) (result.Result, error) {
		m := s.master()
		if m == nil {
			return nil, errcode.New(errcode.Unspecified, "only the master has the API's users")
		}
		answer, err := serve(ctx, m, c, args)
		if err != nil {
			return nil, err
		}
		return result.NewPlain(answer)
	})
}

type message struct {
	Message string `json:"message"`
}

func (s *Service) revokeAll(ctx context.Context, _ *dapi.Call, _ noArgs) (result.Result, error) {
	if err := s.endAllTokens(ctx); err != nil {
		return nil, err
	}
	return result.NewPlain(map[string]string{"result": "True"})
}

func (s *Service) revokeAllIfPermitted(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	if !c.Permissions.Allows(actionRevoke, "*:*:*") {
		if c.Broadcasting {
			return &result.Affected{NoneMsg: "Permission denied in all manager nodes: Resource type: *:*"}, nil
		}
		return nil, rbac.Denied("*:*")
	}
	if err := s.endAllTokens(ctx); err != nil {
		return nil, err
	}
	return result.NewPlain(message{"Tokens were successfully revoked"})
}

// endAllTokens replaces this node's key. The master also records a revocation for every
// user.
func (s *Service) endAllTokens(ctx context.Context) error {
	defer s.verdicts.forgotten.Add(1)
	m := s.master()
	if m == nil {
		return s.keys.replace()
	}
	if err := m.logOutAll(ctx); err != nil {
		return err
	}
	if err := s.keys.replace(); err != nil {
		return err
	}
	return m.users.Sync(ctx)
}

func serveLogOut(ctx context.Context, m *master, c *dapi.Call, _ noArgs) (message, error) {
	return message{"User " + c.User + " was successfully logged out"}, m.logOut(ctx, c.User)
}

// ignore returns nil if err is the given refusal, because the function's answer already
// reports it. Other errors are returned unchanged.
func ignore(refusal, err error) error {
	if errors.Is(err, refusal) {
		return nil
	}
	return err
}

func (s *Service) servePassword(ctx context.Context, m *master, c *dapi.Call, args passwordArgs) (a passwordAnswer, err error) {
	if c.Via.Node == "" {
		a.Receipt, err = m.checkPassword(ctx, args.User, args.Password, args.Client)
	} else {
		a.Receipt, err = s.checkRelayed(ctx, c.Via, args)
	}
	if err != nil {
		return passwordAnswer{}, ignore(ErrCredentials, err)
	}
	return a, nil
}

func (s *Service) servePageSecret(_ context.Context, m *master, _ *dapi.Call, _ noArgs) (secretAnswer, error) {
	return s.pageSecret(m)
}

func (s *Service) serveNewToken(ctx context.Context, m *master, c *dapi.Call, args newTokenArgs) (a newTokenAnswer, err error) {
	if c.Via.Node == "" {
		a.Token, err = m.newToken(ctx, args)
	} else {
		a.Token, err = s.relayedToken(ctx, m, c, args)
	}
	return a, ignore(ErrCredentials, err)
}

func serveToken(ctx context.Context, m *master, _ *dapi.Call, args tokenArgs) (tokenAnswer, error) {
	v, err := m.checkToken(ctx, args.Token, args.Client)
	if err != nil {
		refusal, _ := errors.AsType[*TokenRefusal](err)
		return tokenAnswer{Refusal: refusal}, ignore(ErrToken, err)
	}
	return tokenAnswer{Verdict: &v}, nil
}

// serveUser checks a password for a 4.7.5 worker. That worker's tokens have timestamps in
// whole seconds, so a token issued in the same second as a revocation would be invalid at
// once. The answer therefore waits for the next second, and checks the password again.
func serveUser(ctx context.Context, m *master, _ *dapi.Call, args passwordArgs) (userAnswer, error) {
	_, err := m.checkPassword(ctx, args.User, args.Password, args.Client)
	if err == nil && m.waitOutRevocation(ctx, args.User) {
		_, err = m.checkPassword(ctx, args.User, args.Password, args.Client)
	}
	return userAnswer{err == nil}, ignore(ErrCredentials, err)
}

// waitOutRevocation sleeps until the next second if the user's tokens were revoked during
// the current second. It reports whether it slept.
func (m *master) waitOutRevocation(ctx context.Context, name string) bool {
	db, err := m.users.Read(ctx)
	if err != nil || db.User(name) == nil {
		return false
	}
	second := time.Now().Unix()
	if db.RevokedUntil(db.User(name), nil, true).Unix() != second {
		return false
	}
	lifecycle.Sleep(ctx, time.Until(time.Unix(second+1, 0)))
	return true
}

func serveRoles(ctx context.Context, m *master, _ *dapi.Call, args rolesArgs) (rolesAnswer, error) {
	db, err := m.users.Read(ctx)
	if err != nil {
		return rolesAnswer{}, err
	}
	u := db.User(args.User)
	if u == nil {
		return rolesAnswer{}, errNoUser()
	}
	roles, err := rolesFor(db, u, args.Context)
	return rolesAnswer{roles}, err
}

func serveSettings(ctx context.Context, m *master, _ *dapi.Call, _ noArgs) (settings, error) {
	db, err := m.users.Read(ctx)
	if err != nil {
		return settings{}, err
	}
	return settingsOf(db), nil
}

// serveClaims checks the claims of a token whose signature a 4.7.5 worker has verified.
func serveClaims(ctx context.Context, m *master, _ *dapi.Call, args claimsArgs) (claimsAnswer, error) {
	db, err := m.users.Read(ctx)
	if err != nil || isRevoked(db, claims{User: args.User, Roles: args.Roles, NotBefore: args.NotBefore, RunAs: args.RunAs}) {
		return claimsAnswer{}, err
	}
	permissions, err := m.permissionsOf(db, args.Roles)
	if err != nil {
		return claimsAnswer{}, err
	}
	policies, err := result.SplitObject(permissions)
	policies = slices.DeleteFunc(policies, func(m result.Member) bool { return m.Name == "rbac_mode" })
	return claimsAnswer{Valid: true, Policies: append(result.Object{}, policies...)}, err
}
