package groups

import (
	"errors"
	"fmt"
	"io/fs"
	"path"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// ErrConfChanged is returned by ReplaceConf if the file has changed since it was read.
var ErrConfChanged = errors.New("the file has changed meanwhile")

// ConfPath returns a group's agent.conf, relative to the home.
func ConfPath(group string) string { return path.Join(layout.SharedDir, group, agentConf) }

// ReadConf returns a group's agent.conf, or "" if the group has none. It fails with ErrNotFound.
func ReadConf(home confine.Dir, group string) (string, error) {
	if !Exists(home, group) {
		return "", fmt.Errorf("read group %.64q: %w", group, ErrNotFound)
	}
	text, err := readText(home, ConfPath(group))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("read %s: %w", ConfPath(group), err)
	}
	if len(text) == maxText {
		return "", fmt.Errorf("%s has %d MiB or more; split it among groups", ConfPath(group), maxText>>20)
	}
	return string(text), nil
}

// ReplaceConf writes a group's agent.conf if ReadConf still returns before, and else fails with ErrConfChanged.
func ReplaceConf(home confine.Dir, group, before, after string) error {
	confirm := func() error {
		present, err := ReadConf(home, group)
		if err == nil && present != before {
			return ErrConfChanged
		}
		return err
	}
	return atomicfile.Write(home, ConfPath(group), []byte(after), atomicfile.Options{Mode: fileMode, Sync: true, Confirm: confirm})
}
