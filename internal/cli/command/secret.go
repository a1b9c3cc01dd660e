package command

import (
	"context"
	"errors"
	"fmt"
	"os"

	"golang.org/x/term"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/textfile"
)

// ReadSecret reads a password or key from the first line of a file, or of standard
// input if name is "-". Secrets aren't passed on the command line, where other users
// could see them.
func ReadSecret(name, what string) (agent.Secret, error) {
	text, err := textfile.ReadSecret(name, what, textfile.FirstLine)
	if err != nil {
		return agent.Secret{}, err
	}
	return agent.NewSecret(text), nil
}

// AskSecret reads one line from the terminal without echoing it.
func (e *Env) AskSecret(prompt string) (string, error) {
	fd := int(os.Stdin.Fd())
	before, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("read the password: %w", err)
	}
	fmt.Fprint(e.Err, prompt)
	defer fmt.Fprintln(e.Err)
	var line []byte
	done := make(chan error, 1)
	go func() { // after an interrupt, this goroutine lives until the process exits
		var err error
		line, err = term.ReadPassword(fd)
		done <- err
	}()
	select {
	case err := <-done:
		if err != nil {
			return "", fmt.Errorf("read the password: %w", err)
		}
		return string(line), nil
	case <-e.Ctx.Done():
		return "", errors.Join(context.Canceled, term.Restore(fd, before))
	}
}
