package agent

import (
	"errors"
	"slices"
	"strings"
)

// ErrName is returned for a name that no new agent may have.
var ErrName = errors.New(`an agent's name isn't "." or "..", has no '/', and doesn't begin with '!' or '#'`)

// CheckName returns ErrName if the name has a meaning in a path or in client.keys, where
// '!' and '#' mark removed agents. Each entrance also has its own alphabet, as in the
// original.
func CheckName(name string) error {
	if name == "" || name == "." || name == ".." || name[0] == '!' || name[0] == '#' || strings.ContainsAny(name, "/\x00") {
		return ErrName
	}
	return nil
}

// DiffDir returns the directory, relative to the home, that is deleted with an agent. ok
// is false if the name leads elsewhere, or to the snapshots that the manager's own file
// integrity monitoring keeps.
func DiffDir(name string) (dir string, ok bool) {
	if CheckName(name) != nil || slices.Contains([]string{"file", "local", "registry", "tmp"}, name) {
		return "", false
	}
	return "queue/diff/" + name, true
}
