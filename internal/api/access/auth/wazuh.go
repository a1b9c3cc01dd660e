package auth

import (
	"context"
	"encoding/json"
	"errors"
	"net/netip"
	"strconv"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
)

// Arguments and answers of the functions that Wazuh's API calls on its master
// (docs/internals/functions.md#logins-and-tokens). check_user_master takes passwordArgs.
type (
	userAnswer struct {
		Result bool `json:"result"`
	}
	rolesArgs struct {
		User    string          `json:"user_id" required:"true"`
		Context json.RawMessage `json:"auth_context,omitempty"`
	}
	rolesAnswer struct {
		Roles []int `json:"roles"`
	}
	claimsArgs struct {
		User      string `json:"username" required:"true"`
		Roles     []int  `json:"roles" required:"true"`
		NotBefore int64  `json:"token_nbf_time" required:"true"`
		RunAs     bool   `json:"run_as" required:"true"`
		Origin    string `json:"origin_node_type"` // Wazuh caches its answer if this is "master"
	}
	claimsAnswer struct {
		Valid    bool          `json:"valid"`
		Policies result.Object `json:"policies,omitzero"`
	}
	noArgs struct{}
)

// wazuhMaster is the authority of a worker whose master runs 4.7.5. The worker signs with
// its own key, as Wazuh's API does, so only this worker accepts its tokens.
type wazuhMaster struct {
	calls dapi.Caller
	keys  *keyFiles
}

// loginSeconds is the most seconds that a login waits to get past the second of a
// revocation (see checkPassword).
const loginSeconds = 3

// checkPassword returns, as the receipt, the second from which the token will be valid. The
// master refuses a token issued in the same second as a revocation, so this may be the next
// second.
func (m wazuhMaster) checkPassword(ctx context.Context, user, password string, _ netip.Addr) (string, error) {
	for range loginSeconds {
		second := time.Now().Unix()
		a, err := call[userAnswer](ctx, m.calls, moduleAuthentication, "check_user_master", passwordArgs{User: user, Password: password})
		if err != nil {
			return "", err
		} else if !a.Result {
			return "", ErrCredentials
		}
		roles, err := m.roles(ctx, user, nil)
		if err != nil {
			return "", err
		}
		if _, err := m.policies(ctx, claims{User: user, Roles: roles, NotBefore: second, RunAs: true}); !errors.Is(err, ErrToken) {
			return strconv.FormatInt(second, 10), err
		}
		lifecycle.Sleep(ctx, time.Until(time.Unix(second+1, 0)))
	}
	return "", errcode.New(errcode.Unspecified, "the master takes this user's new tokens for revoked; check that this node's clock isn't behind the master's")
}

// newToken signs a token that is valid from the second in the receipt. The receipt is empty
// for a renewal, whose token is valid from now.
func (m wazuhMaster) newToken(ctx context.Context, args newTokenArgs) (string, error) {
	second := time.Now().Unix()
	if args.Receipt != "" {
		var err error
		if second, err = strconv.ParseInt(args.Receipt, 10, 64); err != nil {
			return "", ErrCredentials // the receipt is from a previous master that ran Testudo
		}
	}
	roles, err := m.roles(ctx, args.User, args.Context)
	if err != nil {
		return "", err
	}
	set, err := m.settings(ctx)
	if err != nil {
		return "", err
	}
	key, err := m.keys.current()
	if err != nil {
		return "", err
	}
	return key.sign(newClaims(args.User, roles, args.Context, set, second))
}

func (m wazuhMaster) roles(ctx context.Context, user string, authContext json.RawMessage) ([]int, error) {
	a, err := call[rolesAnswer](ctx, m.calls, modulePreprocessor, "get_permissions", rolesArgs{user, authContext})
	return a.Roles, err
}

func (m wazuhMaster) checkToken(ctx context.Context, token string, client netip.Addr) (verdict, error) {
	key, err := m.keys.current()
	if err != nil {
		return verdict{}, err
	}
	c, err := key.verify(token, client)
	if err != nil {
		return verdict{}, err
	}
	set, err := m.settings(ctx)
	if err != nil {
		return verdict{}, err
	}
	if !c.isCurrent(set, 0) {
		return verdict{}, ErrToken
	}
	policies, err := m.policies(ctx, c)
	if err != nil {
		return verdict{}, err
	}
	if err := policies.Set("rbac_mode", c.Mode); err != nil {
		return verdict{}, err
	}
	return newVerdict(c, policies.JSON()), nil
}

func (m wazuhMaster) settings(ctx context.Context) (settings, error) {
	return call[settings](ctx, m.calls, moduleAuthentication, "get_security_conf", noArgs{})
}

// policies returns the merged policies of a token's roles, or ErrToken if it is revoked.
func (m wazuhMaster) policies(ctx context.Context, c claims) (result.Object, error) {
	args := claimsArgs{User: c.User, Roles: c.Roles, NotBefore: c.NotBefore, RunAs: c.RunAs, Origin: "worker"}
	a, err := call[claimsAnswer](ctx, m.calls, moduleAuthentication, "check_token", args)
	if err == nil && !a.Valid {
		err = ErrToken
	}
	return a.Policies, err
}
