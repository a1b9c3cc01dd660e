package agent

import (
	"errors"
	"slices"
	"strings"

	"testudo/internal/installation/layout"
)

// ErrName is returned for a name that no new agent may have.
var ErrName = errors.New(`an agent's name isn't "." or "..", has no '/', and doesn't begin with '!' or '#'`)

// CheckName returns ErrName if an agent name has a special meaning in a file path, or
// in client.keys, where '!' and '#' mark removed agents. This is only the common
// minimum: as in Wazuh, the enrolment port, the local socket and the API each have
// stricter rules of their own.
func CheckName(name string) error {
	if name == "" || name == "." || name == ".." || name[0] == '!' || name[0] == '#' || strings.ContainsAny(name, "/\x00") {
		return ErrName
	}
	return nil
}

// DiffDir returns the directory that holds an agent's file integrity snapshots and is
// deleted along with the agent. It is relative to the installation directory. ok is
// false if the path would lead out of queue/diff, or is one of the manager's own
// snapshot directories.
func DiffDir(name string) (dir string, ok bool) {
	if CheckName(name) != nil || slices.Contains([]string{"file", "local", "registry", "tmp"}, name) {
		return "", false
	}
	return layout.DiffDir + "/" + name, true
}
