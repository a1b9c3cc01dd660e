package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
)

// Target is the node that a command works on.
type Target struct {
	*Client
	Where  string            // the home, or the URL
	Advise func(error) error // adds a remedy to an error of the Client; nil stays nil
	Notes  io.Writer         // takes notices for the operator
}

// Warn writes one line to Notes, after the program's name.
func (t Target) Warn(format string, args ...any) {
	fmt.Fprintln(t.Notes, "testudo:", fmt.Sprintf(format, args...))
}

// Purpose says what a command wants from a node.
type Purpose int

// The purposes.
const (
	ToRead   Purpose = iota // read data of which every home has a copy
	ToAsk                   // get an answer that a running node gives better than its files
	ToChange                // change the master's data
	ToRepair                // like ToChange, but even if the configuration has errors
)

// Way says how a command reaches a node's data.
type Way int

// The ways.
const (
	ByURL     Way = iota + 1 // the HTTP API, with a user's permissions
	ByNode                   // the sockets of the running node; for a change, that is the elected master
	ByStandby                // the local socket of a running standby, which passes a change on to the master
	ByFiles                  // the files of the home; a running node notices changes in them
)

// ErrWorker is returned by Target.Way for a change in the home of a plain worker.
var ErrWorker = errors.New("only the master takes changes")

// Way chooses how a command reaches the node. It fails only for a change: with ErrWorker, or if the
// node's role can't be found out. For ToRepair, such an error can be ErrStoppedMember.
func (t Target) Way(ctx context.Context, p Purpose) (Way, error) {
	switch {
	case t.IsRemote():
		return ByURL, nil
	case p == ToRead, p == ToAsk && errcode.Has(t.Running(ctx), errcode.NotRunning):
		return ByFiles, nil
	case p == ToAsk:
		return ByNode, nil
	}
	cfg, problems := config.Load(config.LoadOptions{Home: t.Where})
	if p == ToChange && config.HasErrors(problems) {
		return 0, fmt.Errorf("can't determine the role of the node in %s because its configuration has errors; "+
			"'testudo node -t' shows them", t.Where)
	}
	switch role, elected, err := FindRole(ctx, cfg); {
	case p == ToChange && errors.Is(err, ErrStoppedMember):
		return 0, fmt.Errorf("the node in %s is master-eligible and isn't running, so a change to its files would be undone; "+
			"start it, or run this on the master", t.Where)
	case err != nil:
		return 0, t.Advise(err)
	case elected && role == config.Master: // only the running master can commit a change
		return ByNode, nil
	case elected:
		return ByStandby, nil
	case role == config.Worker:
		return 0, ErrWorker
	}
	return ByFiles, nil
}
