package securityapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/password"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// hashNew checks a new password and returns its hash.
func (a *API) hashNew(ctx context.Context, text string) (string, error) {
	if err := password.CheckNew(text); err != nil {
		return "", err
	}
	hash, err := a.hasher.Hash(ctx, text)
	if errors.Is(err, password.ErrBusy) {
		return "", errcode.Wrap(errcode.Busy, nil, err)
	}
	return hash, err
}

type createUserArgs struct {
	Name     name   `json:"username" required:"true"`
	Password string `json:"password" required:"true"`
}

func (a *API) createUser(ctx context.Context, c *dapi.Call, args createUserArgs) (result.Result, error) {
	if userdb.IsPerson(string(args.Name)) {
		return nil, errcode.New(errcode.UserSignsOn, nil)
	}
	hash, err := a.hashNew(ctx, args.Password)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{AllMsg: "User was successfully created", NoneMsg: "User could not be created"}
	return a.addOne(ctx, c, r, users, args.Name, errcode.UserNotCreated, func(tx *userdb.Tx) (int, error) {
		return tx.AddUser(string(args.Name), hash)
	})
}

type updateUserArgs struct {
	oneUser
	Password *string `json:"password"`
	Caller   string  `json:"current_user"`
}

func (a *API) updateUser(ctx context.Context, c *dapi.Call, args updateUserArgs) (result.Result, error) {
	id, err := permitOne(c, actionUpdate, users, args.ID)
	if err != nil {
		return nil, err
	}
	if args.Password == nil {
		return nil, errcode.New(errcode.EmptyUpdate, nil)
	}
	hash, err := a.hashNew(ctx, *args.Password)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{AllMsg: "User was successfully updated", NoneMsg: "User could not be updated"}
	return a.changeOne(ctx, c, r, users, id.failed(), codes{userdb.ErrNotFound: users.absent}, func(tx *userdb.Tx) (int, error) {
		if name := cmp.Or(args.Caller, c.User); name != "" && id.number() < userdb.FirstID {
			if caller := tx.Before.User(name); caller == nil || caller.ID >= userdb.FirstID {
				return 0, errcode.New(errcode.UserIsProtected, nil)
			}
		}
		return id.number(), tx.SetPassword(id.number(), hash)
	})
}

type runAsArgs struct {
	oneUser
	Allow json.RawMessage `json:"allow_run_as"`
}

func (a *API) editRunAs(ctx context.Context, c *dapi.Call, args runAsArgs) (result.Result, error) {
	id, err := args.ID.one(users)
	if err != nil {
		return nil, err
	}
	allow, state := string(args.Allow) == "true", "disabled"
	if allow {
		state = "enabled"
	}
	r := &result.Affected{
		AllMsg:  "Parameter allow_run_as has been " + state + " for the user",
		NoneMsg: "The parameter allow_run_as could not be " + state + " for the user",
	}
	if !allow && args.Allow != nil && string(args.Allow) != "false" {
		r.Fail(errcode.New(errcode.BadRunAs, nil), id.failed())
		return r, nil
	}
	return a.changeOne(ctx, c, r, users, id.failed(), codes{userdb.ErrNotFound: users.absent}, func(tx *userdb.Tx) (int, error) {
		return id.number(), tx.SetRunAs(id.number(), allow)
	})
}

type meArgs struct {
	Token struct {
		User  string `json:"sub"`
		Roles []int  `json:"rbac_roles"`
	} `json:"token" required:"true"`
}

// getMe returns the token's user, with the roles listed in the token. After a run_as login,
// these differ from the roles linked to the user.
func (a *API) getMe(ctx context.Context, _ *dapi.Call, args meArgs) (result.Result, error) {
	s, err := a.users.Read(ctx)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{AllMsg: "Current user information was returned"}
	u := s.User(args.Token.User)
	if auth.IsAPITokenUser(args.Token.User) {
		u = &userdb.User{Name: args.Token.User}
	}
	if u == nil {
		r.Fail(errcode.New(errcode.UserAbsent, nil), result.TextID(args.Token.User))
		return r, nil
	}
	type roleJSON struct {
		ID       int              `json:"id"`
		Name     string           `json:"name"`
		Policies []definitionJSON `json:"policies"`
		Rules    []definitionJSON `json:"rules"`
	}
	me := userJSON[roleJSON]{ID: u.ID, Name: u.Name, RunAs: u.RunAs, Roles: []roleJSON{}}
	for _, id := range args.Token.Roles {
		role := s.Roles[id]
		if role == nil {
			continue
		}
		full := roleJSON{role.ID, role.Name, []definitionJSON{}, []definitionJSON{}}
		for _, id := range role.Policies {
			full.Policies = append(full.Policies, definitionJSON{ID: id, Name: s.Policies[id].Name, Policy: s.Policies[id].JSON})
		}
		for _, id := range role.Rules {
			full.Rules = append(full.Rules, definitionJSON{ID: id, Name: s.Rules[id].Name, Rule: s.Rules[id].JSON})
		}
		me.Roles = append(me.Roles, full)
	}
	return r, r.Add(me)
}
