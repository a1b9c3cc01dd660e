package command

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"

	"testudo/internal/installation/fault"
	"testudo/internal/ops/ctl"
)

// Each known error from a node is extended with advice for the user.
func TestWithRemedy(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"no node":             {fault.New(fault.NotRunning, nil), "no node answers in /home: start it"},
		"no permission":       {fault.Wrap(fault.DistributedAPI, nil, &fs.PathError{Op: "connect", Path: "s", Err: fs.ErrPermission}), "can't connect to the node in /home (permission denied): run this as root"},
		"stopped node":        {errors.Join(ctl.ErrSilent, fault.New(fault.RequestTimeout, "t_why")), "The node in /home accepted the request but didn't answer: 'testudo doctor'"},
		"full node":           {errors.Join(ctl.ErrClosed, fault.New(fault.DistributedAPI, nil)), "too many clients (local.connections"},
		"other node is late":  {fault.New(fault.RequestTimeout, "t_why"), "The other node is overloaded"},
		"no master":           {fault.New(fault.NotConnected, nil), "'testudo doctor' shows the reason"},
		"node that is absent": {fault.New(fault.NodeAbsent, nil), "'testudo ctl nodes' lists"},
		"anything else":       {errors.New("no number"), "no number"},
	} {
		err := WithRemedy(fmt.Errorf("asked: %w", c.err), "/home")
		if !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
