package agentadmin

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
)

// NameFromHost removes the characters that agent names don't allow from a host
// name.
func NameFromHost(host string) string {
	return strings.Map(func(r rune) rune {
		isAlphanumeric := r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9'
		if isAlphanumeric || strings.ContainsRune("-_.", r) {
			return r
		}
		return -1
	}, host)
}

// KeyFileHash returns the hash of the key in an agent's client.keys. The server
// receives only this hash, never the key.
func KeyFileHash(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := ""
	_, err = agent.ReadKeys(file, agent.KeyLimits{Keys: 1}, func(k agent.Key) {
		hash = enrolment.KeyHash(k.Text, k.Name, k.Secret)
	})
	if err != nil {
		return "", err
	}
	if hash == "" {
		return "", fmt.Errorf("there is no key in %s", path)
	}
	return hash, nil
}

// CheckKeyFile checks that a key file can be written at path. It runs before
// enrolment, so that a new key isn't lost.
func CheckKeyFile(path string) error {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return errors.New("not a regular file")
	}
	probe, err := fileowner.CreateTemp(filepath.Dir(path), ".enrol-*.tmp")
	if err != nil {
		return err
	}
	return errors.Join(probe.Close(), os.Remove(probe.Name()))
}

// WriteKeyFile replaces an agent's client.keys.
func WriteKeyFile(path string, key agent.Key) error {
	root, err := confine.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	defer root.Close()
	return atomicfile.Write(root, filepath.Base(path), []byte(key.Line()+"\n"), atomicfile.Options{Mode: 0o640, Sync: true})
}
