package securityapi

import (
	"context"

	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
)

// TokenRoles returns the roles of each API token, in the order in which they apply.
type TokenRoles func(context.Context) ([][]int, error)

// SetTokenRoles tells the API about the API tokens. Call it before the first request.
func (a *API) SetTokenRoles(list TokenRoles) { a.tokenRoles = list }

// update is userdb.Store.Update for a caller. It undoes the whole change, and fails with error 4000,
// if the change concerns a right that the caller lacks. Every change must go through it.
func (a *API) update(ctx context.Context, c *dapi.Call, change func(*userdb.Tx) error) (*userdb.Snapshot, error) {
	tokens, tokensErr := a.tokenRoles(ctx) // unreadable tokens mustn't stop an administrator
	return a.users.Update(ctx, func(tx *userdb.Tx) error {
		if err := change(tx); err != nil || tx.Before.IsAdministrator(c.Permissions) {
			return err
		}
		if tokensErr != nil {
			return errcode.From(tokensErr)
		}
		after, err := tx.Content()
		if err != nil {
			return err
		}
		return denyEscalation(c, tx.Before.CheckChange(c.Permissions, after, tokens))
	})
}

// denyEscalation turns userdb.ErrExceeds into error 4000. Only a caller who may read users, roles and
// policies learns the reason.
func denyEscalation(c *dapi.Call, err error) error {
	if err == nil {
		return nil
	}
	for _, k := range []*kind{users, roles, policies} {
		if !c.Permissions.AllowsAll(actionRead, k.resource()) {
			err = userdb.ErrExceeds
		}
	}
	return errcode.New(errcode.PermissionDenied, err.Error())
}

// checkMode refuses a change of rbac_mode, which changes the rights of all users, unless the
// caller is an administrator.
func (a *API) checkMode(ctx context.Context, c *dapi.Call, mode rbac.Mode) error {
	if c.Permissions.IsUnlimited() { // a local program may replace settings that are unreadable
		return nil
	}
	db, err := a.users.Read(ctx)
	if err != nil || mode == db.Settings.Mode || db.IsAdministrator(c.Permissions) {
		return err
	}
	return errcode.New(errcode.PermissionDenied, "only an administrator may change rbac_mode, which changes the rights of all users")
}
