package command

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/textfile"
)

// ReadSecret reads a password or key from the first line of a file, or of standard
// input if name is "-". Secrets aren't passed on the command line, where other users
// could see them.
func ReadSecret(name, what string) (agent.Secret, error) {
	text, err := ReadSecretText(name, what, textfile.FirstLine)
	if err != nil {
		return agent.Secret{}, err
	}
	return agent.NewSecret(text), nil
}

// ReadSecretText is like ReadSecret, but decode extracts the secret from the file's content.
func ReadSecretText(name, what string, decode func([]byte) (string, error)) (secret string, err error) {
	file := os.Stdin
	if name != "-" {
		if file, err = os.Open(name); err != nil {
			return "", fmt.Errorf("read the %s: %w", what, err)
		}
		defer file.Close()
	}
	data, err := io.ReadAll(io.LimitReader(file, 4<<10))
	if err != nil {
		return "", fmt.Errorf("read the %s: %w", what, err)
	}
	if secret, err = decode(data); err != nil {
		return "", fmt.Errorf("read the %s from %s: %w", what, name, err)
	}
	if secret == "" {
		return "", fmt.Errorf("read the %s: %s is empty", what, name)
	}
	return secret, nil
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

func CleanKey(data []byte) (string, error) {
	key, err := textfile.Clean(data)
	return strings.TrimSpace(key), err
}
