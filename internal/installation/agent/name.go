package agent

import (
	"errors"
	"slices"
	"strings"
)

// ErrName is returned for a name that no new agent may have.
var ErrName = errors.New(`an agent's name isn't "." or "..", has no '/', and doesn't begin with '!' or '#'`)

// CheckName returns ErrName if the name has a special meaning in a path, or in
// client.keys, where '!' and '#' mark removed agents. As in Wazuh, the enrolment port,
// the local socket and the API each restrict the characters further.
func CheckName(name string) error {
	if name == "" || name == "." || name == ".." || name[0] == '!' || name[0] == '#' || strings.ContainsAny(name, "/\x00") {
		return ErrName
	}
	return nil
}

// DiffDir returns the directory, relative to the home, that is deleted with an agent.
// ok is false if the name would escape queue/diff, or names a directory of the
// manager's own file integrity snapshots.
func DiffDir(name string) (dir string, ok bool) {
	if CheckName(name) != nil || slices.Contains([]string{"file", "local", "registry", "tmp"}, name) {
		return "", false
	}
	return "queue/diff/" + name, true
}
