// Package securityapi implements the distributed API's functions for users, roles,
// policies, security rules and security settings (docs/users.md). Logins and tokens are
// in package auth.
package securityapi

import (
	"context"
	"encoding/json"
	"errors"
	"slices"

	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

const module = "wazuh.security"

// The RBAC actions that this package's functions require permission for.
const (
	actionRead         = "security:read"
	actionCreate       = "security:create"
	actionCreateUser   = "security:create_user"
	actionUpdate       = "security:update"
	actionDelete       = "security:delete"
	actionEditRunAs    = "security:edit_run_as"
	actionReadConfig   = "security:read_config"
	actionUpdateConfig = "security:update_config"
)

// API implements the functions. On a worker it has no database, and only the catalogue
// functions work.
type API struct {
	users      *userdb.Store
	hasher     *password.Hasher
	tokenRoles TokenRoles
}

// New returns the API of a master. A worker passes nil for both arguments.
func New(users *userdb.Store, hasher *password.Hasher) *API {
	return &API{users, hasher, func(context.Context) ([][]int, error) { return nil, nil }}
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	catalogue := func(name string) dapi.Function {
		return dapi.Function{Module: module, Name: name, Type: dapi.LocalAny}
	}
	return slices.Concat(a.listFunctions(), a.deleteFunctions(), a.linkFunctions(), []dapi.Function{
		dapi.Typed(catalogue("get_rbac_actions"), getActions),
		dapi.Typed(catalogue("get_rbac_resources"), getResources),
		onMaster(a, "get_user_me", nil, a.getMe),
		onMaster(a, "create_user", needs(actionCreateUser), a.createUser),
		onMaster(a, "update_user", needs(actionUpdate, users), a.updateUser),
		onMaster(a, "edit_run_as", needs(actionEditRunAs), a.editRunAs),
		onMaster(a, "add_role", needs(actionCreate), a.addRole),
		onMaster(a, "update_role", needs(actionUpdate, roles), a.updateRole),
		onMaster(a, "add_policy", needs(actionCreate), a.addPolicy),
		onMaster(a, "update_policy", needs(actionUpdate, policies), a.updatePolicy),
		onMaster(a, "add_rule", needs(actionCreate), a.addRule),
		onMaster(a, "update_rule", needs(actionUpdate, rules), a.updateRule),
		onMaster(a, "get_security_config", needs(actionReadConfig), a.getSettings),
		onMaster(a, "update_security_config", needs(actionUpdateConfig), a.updateSettings),
	})
}

// onMaster wraps run in an API function that fails on a worker, which has no user database.
// The wrapper checks the needed permissions that have no resource; run must check the
// others.
func onMaster[A any](a *API, name string, needed []dapi.Permission, run func(context.Context, *dapi.Call, A) (result.Result, error)) dapi.Function {
	f := dapi.Function{Module: module, Name: name, Type: dapi.LocalMaster, Needs: needed}
	return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args A) (result.Result, error) {
		if err := checkResourceless(c, needed); err != nil {
			return nil, err
		}
		if a.users == nil {
			return nil, errcode.New(errcode.Unspecified, "only the master has the API's users")
		}
		return run(ctx, c, args)
	})
}

// changeOne calls change, which modifies one object and returns its id, and answers with
// the changed object. If the change is refused, subject becomes a failed item, with the
// error code from refusals.
func (a *API) changeOne(ctx context.Context, c *dapi.Call, r *result.Affected, k *kind, subject result.ID, refusals codes,
	change func(*userdb.Tx) (int, error)) (result.Result, error) {
	var id int
	after, err := a.update(ctx, c, func(tx *userdb.Tx) (err error) {
		id, err = change(tx)
		return err
	})
	if refusal := refusals.of(err); refusal != nil {
		r.Fail(refusal, subject)
		return r, nil
	} else if err != nil {
		return nil, err
	}
	return r, r.Add(k.item(after, id))
}

// codes maps the errors of userdb.Tx to the API's error codes.
type codes map[error]errcode.Code

// of converts err to the error of a failed item. It returns nil if err is nil, or if err
// should fail the whole request.
func (c codes) of(err error) *errcode.Error {
	for refusal, code := range c {
		if errors.Is(err, refusal) {
			return errcode.New(code, nil)
		}
	}
	if errcode.Has(err, errcode.SecurityLimit) || errcode.Has(err, errcode.BadPolicy) || errcode.Has(err, errcode.BadSecurityRule) {
		return errcode.From(err)
	}
	return nil
}

func (a *API) getSettings(ctx context.Context, _ *dapi.Call, _ struct{}) (result.Result, error) {
	s, err := a.users.Read(ctx)
	if err != nil {
		return nil, err
	}
	return result.Data(s.Settings)
}

type settingsArgs struct {
	Settings result.Object `json:"updated_config"`
}

// updateSettings replaces the settings; a setting that isn't given returns to its default.
func (a *API) updateSettings(ctx context.Context, c *dapi.Call, args settingsArgs) (result.Result, error) {
	settings := userdb.DefaultSettings()
	if len(args.Settings) == 0 || json.Unmarshal(args.Settings.JSON(), &settings) != nil {
		return nil, errcode.New(errcode.SecurityConfig, "expected auth_token_exp_timeout in seconds, rbac_mode, or both")
	}
	if err := a.checkMode(ctx, c, settings.Mode); err != nil {
		return nil, err
	}
	if err := a.users.SetSettings(ctx, settings); err != nil {
		return nil, err
	}
	return result.Message("Configuration was successfully updated")
}
