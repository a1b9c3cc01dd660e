package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/home"
)

// maxUsers is the API's largest page size. It exceeds the maximum number of users.
const maxUsers = 100000

// FindUser asks the master for the id of a user of the API.
func (c *Client) FindUser(ctx context.Context, name string) (id int, found bool, err error) {
	items, err := c.callSecurity(ctx, "get_users", map[string]any{"limit": maxUsers})
	if err != nil {
		return 0, false, err
	}
	for _, item := range items {
		var user struct {
			ID   int    `json:"id"`
			Name string `json:"username"`
		}
		if err := json.Unmarshal(item, &user); err != nil {
			return 0, false, fmt.Errorf("read the users: %w", err)
		}
		if user.Name == name {
			return user.ID, true, nil
		}
	}
	return 0, false, nil
}

// SetPassword makes the master set a user's password and revoke the user's tokens.
func (c *Client) SetPassword(ctx context.Context, id int, password string) error {
	untraced := *c
	untraced.Trace = nil // don't trace the request, because it contains the password
	_, err := untraced.callSecurity(ctx, "update_user", map[string]any{"user_id": []string{strconv.Itoa(id)}, "password": password})
	return err
}

// callSecurity runs a function about the API's users on the master, and returns the
// affected items. A failed item is an error.
func (c *Client) callSecurity(ctx context.Context, function string, args map[string]any) ([]json.RawMessage, error) {
	request := dapi.Request{
		Function: dapi.Callable("wazuh.security", function), Type: dapi.LocalMaster,
		Services: []string{home.Daemon}, Permissions: rbac.All(), Wait: true,
	}
	for name, value := range args {
		if err := request.Args.Set(name, value); err != nil {
			return nil, err
		}
	}
	answer, err := c.ask(ctx, "dapi", request.JSON())
	if err != nil {
		return nil, err
	}
	outcome, err := result.Decode(answer, result.Limits{})
	if err != nil {
		return nil, fmt.Errorf("read the master's answer: %w", err)
	}
	if outcome.Err != nil {
		return nil, outcome.Err
	}
	affected, ok := outcome.Result.(*result.Affected)
	switch {
	case !ok:
		return nil, errors.New("read the master's answer: unexpected kind of result")
	case len(affected.Failed) > 0:
		return nil, affected.Failed[0].Err
	}
	return affected.Items, nil
}
