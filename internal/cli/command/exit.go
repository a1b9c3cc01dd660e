package command

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/platform/terminal"
)

// Exit codes.
const (
	ExitDone   = 0
	ExitFailed = 1
	ExitUsage  = 2

	ExitUnhealthy  = 3 // a node has a problem
	ExitIncomplete = 3 // an answer lacks a part of the data
)

// UsageError reports an invalid command line.
type UsageError struct {
	Text    string
	Command string // the command whose help to suggest, such as "agent add"; "" for the top level
}

func (u UsageError) Error() string { return u.Text }

// CodeError sets the exit code without printing a message.
type CodeError int

func (c CodeError) Error() string { return fmt.Sprintf("exit code %d", int(c)) }

// codedError is a failure with an exit code other than 1.
type codedError struct {
	error
	code int
}

// WithExitCode returns an error that prints as err does, and ends the program with code.
func WithExitCode(err error, code int) error { return codedError{err, code} }

// Finish prints err as one line on standard error and returns the exit code for it.
func (e *Env) Finish(program string, err error) int {
	var usage UsageError
	var code CodeError
	var ended *signalError
	switch {
	case err == nil:
		return ExitDone
	case errors.As(err, &usage):
		help := strings.TrimSpace(program + " " + usage.Command)
		fmt.Fprintf(e.Err, "%s: %s\nSee %s --help.\n", program, terminal.OneLine(usage.Text), help)
		return ExitUsage
	case errors.As(err, &code):
		return int(code)
	case errors.As(context.Cause(e.Ctx), &ended) && errors.Is(err, context.Canceled):
		fmt.Fprintf(e.Err, "%s: interrupted\n", program)
		return ExitFailed
	}
	fmt.Fprintf(e.Err, "%s: %s\n", program, terminal.OneLine(err.Error()))
	if coded, ok := errors.AsType[codedError](err); ok {
		return coded.code
	}
	return ExitFailed
}
