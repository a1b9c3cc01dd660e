package cli

import (
	"fmt"
	"io"
	"os"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/textfile"
)

// readSecret reads a password or key from the first line of a file, or of standard
// input if name is "-". Secrets aren't passed on the command line, where other users
// could see them.
func readSecret(name, what string) (agent.Secret, error) {
	text, err := readSecretText(name, what, textfile.FirstLine)
	if err != nil {
		return agent.Secret{}, err
	}
	return agent.NewSecret(text), nil
}

// readSecretText is like readSecret, but decode extracts the secret from the file's content.
func readSecretText(name, what string, decode func([]byte) (string, error)) (secret string, err error) {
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
