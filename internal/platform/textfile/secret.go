package textfile

import (
	"fmt"
	"io"
	"os"
	"strings"
)

// maxSecretFile bounds the content that ReadSecret accepts.
const maxSecretFile = 64 << 10

// ReadSecret reads a secret from a file, or from standard input if name is "-". decode extracts it
// from the content, and what names it in errors. An empty secret or a large file is an error.
func ReadSecret(name, what string, decode func([]byte) (string, error)) (secret string, err error) {
	file := os.Stdin
	if name != "-" {
		if file, err = os.Open(name); err != nil {
			return "", fmt.Errorf("read the %s: %w", what, err)
		}
		defer file.Close()
	}
	data, err := io.ReadAll(io.LimitReader(file, maxSecretFile+1))
	if err != nil {
		return "", fmt.Errorf("read the %s: %w", what, err)
	}
	if len(data) > maxSecretFile {
		return "", fmt.Errorf("read the %s: %s has more than %d KiB; give a file that holds only the %[1]s", what, name, maxSecretFile>>10)
	}
	if secret, err = decode(data); err != nil {
		return "", fmt.Errorf("read the %s from %s: %w", what, name, err)
	}
	if secret == "" {
		return "", fmt.Errorf("read the %s: %s is empty", what, name)
	}
	return secret, nil
}

// Trimmed is like [Clean], but also removes the white space around the text.
func Trimmed(data []byte) (string, error) {
	key, err := Clean(data)
	return strings.TrimSpace(key), err
}
