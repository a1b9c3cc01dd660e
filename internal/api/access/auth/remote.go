package auth

import (
	"context"
	"encoding/json"
	"net/netip"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
)

// Arguments and answers of the functions that workers call on a Testudo master
// (docs/internals/functions.md#logins-and-tokens).
type (
	passwordArgs struct {
		User     string     `json:"user" required:"true"`
		Password string     `json:"password" required:"true"`
		Client   netip.Addr `json:"client,omitzero"` // sent only by restricted workers
	}
	passwordAnswer struct {
		Receipt string `json:"receipt,omitempty"` // empty for wrong credentials
	}
	newTokenArgs struct {
		User    string          `json:"user" required:"true"`
		Receipt string          `json:"receipt,omitempty"`
		Context json.RawMessage `json:"auth_context,omitempty"`
		Session string          `json:"session,omitempty"` // only for a master with featureSessions
	}
	newTokenAnswer struct {
		Token string `json:"token,omitempty"` // empty if the user is gone or has a new password
	}
	tokenArgs struct {
		Token  string     `json:"token" required:"true"`
		Client netip.Addr `json:"client"`
	}
	tokenAnswer struct {
		Verdict *verdict      `json:"verdict,omitempty"` // nil for a bad token
		Refusal *TokenRefusal `json:"refusal,omitempty"` // only for an API token
	}
)

// testudoMaster implements authority on a worker by forwarding each call to a Testudo
// master.
type testudoMaster struct{ calls dapi.Caller }

func (m testudoMaster) checkPassword(ctx context.Context, user, password string, _ netip.Addr) (string, error) {
	return m.askPassword(ctx, passwordArgs{User: user, Password: password})
}

func (m testudoMaster) askPassword(ctx context.Context, args passwordArgs) (string, error) {
	a, err := call[passwordAnswer](ctx, m.calls, moduleOwn, "check_password", args)
	if err == nil && a.Receipt == "" {
		err = ErrCredentials
	}
	return a.Receipt, err
}

func (m testudoMaster) newToken(ctx context.Context, args newTokenArgs) (string, error) {
	a, err := call[newTokenAnswer](ctx, m.calls, moduleOwn, "new_token", args)
	if err == nil && a.Token == "" {
		err = ErrCredentials
	}
	return a.Token, err
}

func (m testudoMaster) checkToken(ctx context.Context, token string, client netip.Addr) (verdict, error) {
	a, err := call[tokenAnswer](ctx, m.calls, moduleOwn, "check_token", tokenArgs{token, client})
	switch {
	case err != nil:
		return verdict{}, err
	case a.Refusal != nil:
		return verdict{}, a.Refusal
	case a.Verdict == nil:
		return verdict{}, ErrToken
	}
	return *a.Verdict, nil
}

// call runs a function on the master and decodes its answer. The request requires only the
// cluster daemon to be running, so that operators can log in to find out why another daemon
// is down.
func call[Answer any](ctx context.Context, calls dapi.Caller, module, name string, args any) (decoded Answer, err error) {
	text, err := json.Marshal(args)
	if err != nil {
		return decoded, err
	}
	object, err := result.SplitObject(text)
	if err != nil {
		return decoded, err
	}
	answer := calls.Call(ctx, &dapi.Request{
		Function: dapi.Callable(module, name), Args: object, Type: dapi.LocalMaster, Services: []string{home.Daemon},
	})
	defer answer.Done()
	if answer.Err != nil {
		return decoded, answer.Err
	}
	if plain, ok := answer.Result.(*result.Plain); !ok || json.Unmarshal(plain.Body, &decoded) != nil {
		return decoded, errcode.New(errcode.Unspecified, "the master's answer to "+name+" has an unknown form")
	}
	return decoded, nil
}
