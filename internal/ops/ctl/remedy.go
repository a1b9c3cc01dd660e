package ctl

import (
	"errors"
	"fmt"
	"io/fs"

	"testudo/internal/installation/errcode"
)

// WithRemedy appends advice on how to fix err, if err is a known error. dir is the
// directory or URL of the node that returned it.
func WithRemedy(err error, dir string) error {
	var f *errcode.Error
	switch {
	case errcode.Has(err, errcode.NotRunning):
		return fmt.Errorf("no node answers in %s: start it, or run 'testudo doctor' to find the problem", dir)
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("can't connect to the node in %s (%w): run this as root, or as the account that runs the node",
			dir, fs.ErrPermission)
	case errors.Is(err, ErrSilent):
		return fmt.Errorf("%w. The node in %s accepted the request but didn't answer: "+
			"'testudo doctor' shows whether it is suspended; also check the machine's load and logs/cluster.log", err, dir)
	case errors.Is(err, ErrClosed):
		return fmt.Errorf("%w. The node in %s closed the connection without an answer: "+
			"it is shutting down or has too many clients (local.connections in etc/testudo.yaml); see its log", err, dir)
	case errcode.Has(err, errcode.NotConnected):
		return fmt.Errorf("%w; 'testudo doctor' shows the reason", err)
	case errcode.Has(err, errcode.NodeAbsent):
		return fmt.Errorf("%w; 'testudo ctl nodes' lists the connected nodes", err)
	case errors.As(err, &f) && f.Code == errcode.NoScanner && f.Extra != nil: // the reason has its own remedy
		return err
	case errors.As(err, &f) && f.Code.Advice() != "":
		return fmt.Errorf("%w. %s", err, f.Code.Advice())
	}
	return err
}
