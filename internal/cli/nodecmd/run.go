package nodecmd

import (
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/cli/command"
	"testudo/internal/ops/serve"
	"testudo/internal/platform/terminal"
)

// run runs a node until a signal ends it or it fails. As in Wazuh, wazuh-clusterd exits with 0
// after a failure that it has logged.
func run(e *command.Env, n *serve.Node) error {
	err := n.Run(e.Ctx)
	failure, isLogged := errors.AsType[serve.LoggedError](err)
	if !isLogged {
		return err
	}
	if !n.LogToStderr { // after a daemon has started, e.Err is a closed pipe
		fmt.Fprintf(e.Err, "%s: %s\n", filepath.Base(e.Args[0]), terminal.OneLine(failure.Error()))
	}
	if n.AsClusterd {
		return command.CodeError(command.ExitDone)
	}
	return command.CodeError(command.ExitFailed)
}

// refuse reports the configuration's problems and sets exit code 1.
func refuse(e *command.Env, n *serve.Node) error {
	if err := reportProblems(e, n); err != nil {
		return err
	}
	return command.CodeError(command.ExitFailed)
}

// reportProblems writes the configuration's errors and warnings to the log and to standard error.
func reportProblems(e *command.Env, n *serve.Node) error {
	if !n.LogToStderr {
		for _, p := range n.Problems {
			fmt.Fprintln(e.Err, p)
		}
	}
	return n.LogProblems()
}

// console implements [serve.Console].
type console struct{ *command.Env }

func (c console) Notice(line string) { fmt.Fprintln(c.Err, line) }

func (c console) Started() {
	if c.Daemon != nil {
		c.Daemon.Up()
	}
}

func (c console) StopReason() string {
	if s := c.Signal(); s != 0 {
		return command.SignalText(s)
	}
	return ""
}

func (c console) LogRewriter(inJSON bool) func(string) string { return c.Hints.Completer(inJSON) }
