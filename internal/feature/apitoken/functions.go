package apitoken

import (
	"cmp"
	"context"
	"slices"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/userdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/secrettoken"
)

// Module is the module of the API's functions about tokens.
const Module = "testudo.tokens"

// Info describes a token in the API's answers.
type Info struct {
	Name         string    `json:"name"`
	ID           string    `json:"id"` // see IDOf
	Roles        []string  `json:"roles"`
	Maker        string    `json:"maker"`
	Created      time.Time `json:"created"`
	Expires      time.Time `json:"expires"`
	LastUsed     time.Time `json:"last_used,omitzero"`
	State        State     `json:"state"`
	Reason       string    `json:"reason,omitempty"` // completes "Token NAME …" unless the token works
	ManagesUsers bool      `json:"manages_users"`
	MayRemove    bool      `json:"may_remove"`

	Secret    string `json:"token,omitempty"`     // only of a token that has just been added
	Unchanged bool   `json:"unchanged,omitempty"` // the request has found nothing to do
}

// List holds the tokens that a user may see, by name.
type List struct {
	Tokens []Info `json:"tokens"`
}

// idLength is too short for an id to pass for a hash.
const idLength = 16

// IDOf returns the id of a token, by which its holder finds it in a List.
func IDOf(secret string) string { return secrettoken.Hash(secret)[:idLength] }

// Functions implements functions.Part.
func (m *Master) Functions() []dapi.Function {
	describe := func(name string) dapi.Function {
		return dapi.Function{Module: Module, Name: name, Type: dapi.LocalMaster}
	}
	return []dapi.Function{
		dapi.Typed(describe("get_tokens"), m.getTokens),
		dapi.Typed(describe("add_token"), m.addToken),
		dapi.Typed(describe("remove_token"), m.removeToken),
	}
}

// caller is the user, API token or local command behind a request.
type caller struct {
	*dapi.Call
	db *userdb.Snapshot
}

func (m *Master) callerOf(ctx context.Context, c *dapi.Call) (caller, error) {
	db, err := m.cfg.Users.Read(ctx)
	return caller{c, db}, err
}

func (c caller) mayRemove(t token) bool {
	maker := c.db.UserOf(t.MakerRef)
	isMaker := maker != nil && maker.Name == c.User
	isToken := c.User == t.user()
	return isMaker || isToken || c.revokes()
}

func (c caller) revokes() bool { return c.Permissions.Allows("security:revoke", "*:*:*") }

func (c caller) seesAll() bool {
	return c.revokes() || c.Permissions.AllowsAll("security:read", "user:id")
}

func (m *Master) describe(c caller, hash string, t token) Info {
	info := Info{
		Name:      t.Name,
		ID:        hash[:min(len(hash), idLength)],
		Maker:     t.Maker,
		Created:   t.Created,
		Expires:   t.Expires,
		LastUsed:  m.lastUse(hash, t),
		MayRemove: t.isListed() && c.mayRemove(t),
	}
	info.State, info.Reason = m.judge.stateOf(t, c.db, time.Now())
	for _, r := range t.Roles {
		if current := c.db.RoleOf(r.Ref); current != nil {
			r.Name = current.Name
			info.ManagesUsers = info.ManagesUsers || auth.ManagesUsers(c.db, current)
		}
		info.Roles = append(info.Roles, r.Name)
	}
	return info
}

func (m *Master) getTokens(ctx context.Context, call *dapi.Call, _ struct{}) (result.Result, error) {
	all, err := m.load(ctx)
	if err != nil {
		return nil, err
	}
	c, err := m.callerOf(ctx, call)
	if err != nil {
		return nil, err
	}
	list := List{Tokens: []Info{}}
	for hash, t := range all.listed() {
		if c.seesAll() || c.mayRemove(t) {
			list.Tokens = append(list.Tokens, m.describe(c, hash, t))
		}
	}
	slices.SortFunc(list.Tokens, func(a, b Info) int { return cmp.Compare(a.Name, b.Name) })
	return result.Data(list)
}

type removeArgs struct {
	Name string `json:"name" required:"true"`
}

func (m *Master) removeToken(ctx context.Context, call *dapi.Call, args removeArgs) (result.Result, error) {
	c, err := m.callerOf(ctx, call)
	if err != nil {
		return nil, err
	}
	var info Info
	err = m.change(ctx, func(all tokens) error {
		hash := cmp.Or(all.find(args.Name), all.lastRemoved(args.Name))
		t, exists := all[hash]
		switch {
		case !exists && c.seesAll():
			return errcode.New(errcode.UnknownAPIToken, nil)
		case !exists || !c.mayRemove(t):
			return errcode.New(errcode.PermissionDenied, "you have no token of this name, and others' tokens need security:revoke")
		case t.isListed():
			all.remove(hash)
		}
		info = m.describe(c, hash, all[hash])
		info.Unchanged = !t.isListed()
		return nil
	})
	if err != nil {
		return nil, err
	}
	if info.Unchanged { // a deposed master wouldn't know a later token of this name
		if err := m.store.Confirm(ctx); err != nil {
			return nil, err
		}
	}
	return result.Data(info)
}

// lastRemoved returns the hash of the token with a name that was removed last, or "".
func (ts tokens) lastRemoved(name string) (last string) {
	for hash, t := range ts {
		if t.Name == name && t.Removed > ts[last].Removed {
			last = hash
		}
	}
	return last
}
