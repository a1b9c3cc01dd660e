package apiclient

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/errcode"
	"testudo/internal/node/remotectl"
)

// answerTime is the usual timeout of Ask. It leaves room for a wait at the API's rate limit.
const answerTime = 90 * time.Second

// Ask implements ctl.Remote.
func (c Cluster) Ask(ctx context.Context, name string, request []byte, timeout time.Duration) ([]byte, error) {
	route, err := remotectl.RouteOf(name, request)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, cmp.Or(timeout, answerTime))
	defer cancel()
	if _, err := c.API.Token(ctx); err != nil { // so that a failed login isn't taken for the command's error
		return nil, err
	}
	var body client.RunCommandBody
	if route.Secret != "" {
		var members map[string]json.RawMessage
		_ = json.Unmarshal(request, &members) // can't fail: RouteOf has decoded it
		body.Secret = string(members[route.Secret])
		delete(members, route.Secret)
		request, _ = json.Marshal(members) // can't fail either
	}
	var answer *client.CommandAnswer
	if route.Changes {
		answer, err = c.API.RunCommand(ctx, name, &client.RunCommandParams{Request: string(request)}, body)
	} else {
		answer, err = c.API.GetCommandReport(ctx, name, &client.GetCommandReportParams{Request: string(request), Local: route.Local})
	}
	if err != nil {
		return nil, asLocal(err, name)
	}
	return []byte(answer.Data), nil
}

// asLocal converts the API's refusal of a command to the error that the local socket returns.
func asLocal(err error, name string) error {
	refusal, ok := errors.AsType[*client.Error](err)
	if !ok {
		return err
	}
	switch code := errcode.Code(refusal.Code); {
	case code == 0 && refusal.Status == http.StatusNotFound, // the node lacks the operation
		code == errcode.NotForWorkers, strings.HasSuffix(refusal.Message, "is not there on this node"): // its master does
		return operator.Unknown(name)
	case code == 0:
		return err
	case refusal.Message == code.Text():
		return errcode.New(code, nil)
	default:
		return errcode.New(code, strings.TrimPrefix(refusal.Message, code.Text()+": "))
	}
}
