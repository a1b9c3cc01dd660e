package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"testudo/api/client"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/errcode"
)

// Fleet is a fleetapi.Caller. The error is ErrTooOld if the node lacks the function.
func (c *Client) Fleet(ctx context.Context, function string, encoded json.RawMessage) (json.RawMessage, error) {
	members, err := result.ReadObject(encoded, result.Limits{})
	if err != nil {
		return nil, fmt.Errorf("arguments of %s: %w", function, err)
	}
	args := Args{}
	for _, m := range members {
		args[m.Name] = decodeArgument(m.Value)
	}
	outcome, err := c.callFunction(ctx, fleetapi.Module, function, args)
	if isUnknownFunction(err) {
		return nil, ErrTooOld
	}
	return outcome.Body, err
}

// decodeArgument converts a string, a list of strings, a boolean or a number to a value of Args.
func decodeArgument(value json.RawMessage) any {
	var text string
	var list []string
	var flag bool
	switch {
	case json.Unmarshal(value, &text) == nil:
		return text
	case json.Unmarshal(value, &list) == nil:
		return list
	case json.Unmarshal(value, &flag) == nil:
		return flag
	}
	return json.Number(value)
}

func isUnknownFunction(err error) bool {
	if errcode.Has(err, errcode.Unspecified) {
		return strings.Contains(err.Error(), "is not there on this node")
	}
	refusal, ok := errors.AsType[*client.Error](err)
	return ok && refusal.Status == http.StatusNotFound && refusal.Code == 0
}
