package command

import (
	"errors"
	"syscall"

	"testudo/internal/api/access/audit"
	"testudo/internal/ops/ctl"
)

// Record holds the facts about a change that the command line and the error don't show.
type Record struct {
	Details            audit.Pairs // such as the name of an agent that was given by its id
	IsPartial          bool        // a part of the change was made, even if the command fails
	IsUnchanged        bool        // the command has found nothing to change
	MakesAdministrator bool        // it gives a role that manages users
}

// Outcome returns the outcome of a command that has ended with err, or false if the command
// hasn't tried to change anything.
func (e *Env) Outcome(err error) (audit.Outcome, bool) {
	_, isMisused := errors.AsType[UsageError](err)
	switch {
	case e.Record.IsUnchanged, isMisused, errors.Is(err, CodeError(ExitUsage)), errors.Is(err, errNotConfirmed):
		return "", false
	case err == nil:
		return audit.Success, true
	case e.Record.IsPartial, errors.Is(err, CodeError(ExitIncomplete)):
		return audit.Partial, true
	case e.Ctx.Err() != nil, errors.Is(err, ctl.ErrSilent), errors.Is(err, ctl.ErrClosed):
		return audit.Unknown, true
	case errors.Is(err, syscall.ENOSPC): // perhaps only the command's output has failed
		return audit.Unknown, true
	}
	return audit.Failure, true
}
