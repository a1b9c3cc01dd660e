// Package command has what all commands share: their streams and signals, exit codes, the flags
// that select a node, JSON output, prompts and hints.
package command

import (
	"context"
	"fmt"
	"io"

	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Env holds the context, streams and arguments that every command needs.
type Env struct {
	Ctx  context.Context // cancelled by SIGINT or SIGTERM
	Out  io.Writer
	Err  io.Writer
	Args []string // the whole command line, including the program name

	Hints  *Hints        // nil unless the command has a --home flag
	Daemon *DaemonReport // non-nil if this process is the child started by BecomeDaemon
	Record Record

	remoteArgs *string // the flags that select the node, for hints; nil unless the node is remote
}

// Print writes text to standard output, with its control characters escaped.
func (e *Env) Print(text string) error {
	if _, err := fmt.Fprint(e.Out, terminal.Escape(text)); err != nil {
		return fmt.Errorf("write the answer: %w", err)
	}
	return nil
}

// Note prints a status message to standard error.
func (e *Env) Note(format string, args ...any) {
	fmt.Fprintln(e.Err, terminal.Printable(fmt.Sprintf(format, args...)))
}

// Width returns the width for tables on standard output; 0 means no limit.
func (e *Env) Width() int { return terminal.New(e.Out).Width() }

// PrintTable prints a table that fits the terminal.
func (e *Env) PrintTable(columns []terminal.Column, rows [][]string) error {
	return e.Print(terminal.Table(columns, rows, e.Width()))
}

// Show prints a report as JSON, or else its text.
func (e *Env) Show(asJSON bool, report any, text string) error {
	if asJSON {
		return WriteJSON(e.Out, report)
	}
	return e.Print(text)
}

// Report is like Show, but the exit code is 1 unless ok is set.
func (e *Env) Report(asJSON bool, report any, text string, ok bool) error {
	err := e.Show(asJSON, report, text)
	if err == nil && !ok {
		return CodeError(ExitFailed)
	}
	return err
}

// Caller describes this command to a function that may start a node.
func (e *Env) Caller() localnode.Caller { return localnode.Caller{Program: e.Args[0], Stderr: e.Err} }
