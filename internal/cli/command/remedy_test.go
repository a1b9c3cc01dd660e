package command

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"testudo/internal/installation/errcode"
	"testudo/internal/ops/ctl"
)

// Each known error from a node is extended with advice for the user.
func TestWithRemedy(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"no node":             {errcode.New(errcode.NotRunning, nil), "no node answers in /home: start it"},
		"no permission":       {errcode.Wrap(errcode.DistributedAPI, nil, &fs.PathError{Op: "connect", Path: "s", Err: fs.ErrPermission}), "can't connect to the node in /home (permission denied): run this as root"},
		"stopped node":        {errors.Join(ctl.ErrSilent, errcode.New(errcode.RequestTimeout, "t_why")), "The node in /home accepted the request but didn't answer: 'testudo doctor'"},
		"full node":           {errors.Join(ctl.ErrClosed, errcode.New(errcode.DistributedAPI, nil)), "too many clients (local.connections"},
		"other node is late":  {errcode.New(errcode.RequestTimeout, "t_why"), "The other node is overloaded"},
		"no master":           {errcode.New(errcode.NotConnected, nil), "'testudo doctor' shows the reason"},
		"node that is absent": {errcode.New(errcode.NodeAbsent, nil), "'testudo ctl nodes' lists"},
		"anything else":       {errors.New("no number"), "no number"},
	} {
		err := WithRemedy(fmt.Errorf("asked: %w", c.err), "/home")
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
