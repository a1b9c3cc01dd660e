package groups

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// restartCommands are the lines of ar.conf that name the restart program for agents of
// every version and operating system.
const restartCommands = `restart-ossec0 - restart-ossec.sh - 0
restart-ossec0 - restart-ossec.cmd - 0
restart-wazuh0 - restart-ossec.sh - 0
restart-wazuh0 - restart-ossec.cmd - 0
restart-wazuh0 - restart-wazuh - 0
restart-wazuh0 - restart-wazuh.exe - 0
`

// WriteCommands puts the restart commands and the given lines at the top of
// etc/shared/ar.conf. It removes the lines of the previous call and keeps all others.
// Every agent gets this file, and refuses any command that isn't listed in it.
func WriteCommands(home confine.Dir, lines string) error {
	name := path.Join(layout.SharedDir, arConf)
	old, err := ReadCommands(home)
	if err != nil {
		return err
	}
	previous, err := readIfExists(home, layout.GeneratedCommands)
	if err != nil {
		return fmt.Errorf("read the list of generated commands: %w", err)
	}
	text := []byte(restartCommands + lines)
	generated := strings.Split(string(text)+previous, "\n")
	for line := range strings.SplitSeq(old, "\n") {
		if !slices.Contains(generated, line) {
			text = append(text, line+"\n"...)
		}
	}
	o := atomicfile.Options{Mode: 0o640}
	if string(text) != old {
		if err := atomicfile.Write(home, name, text, o); err != nil {
			return fmt.Errorf("write the agents' commands: %w", err)
		}
	}
	if lines != previous {
		if err := atomicfile.Write(home, layout.GeneratedCommands, []byte(lines), o); err != nil {
			return fmt.Errorf("write the list of generated commands: %w", err)
		}
	}
	return nil
}

// ReadCommands returns the content of etc/shared/ar.conf, or "" if there is no such file.
func ReadCommands(home confine.Dir) (string, error) {
	text, err := readIfExists(home, path.Join(layout.SharedDir, arConf))
	if err != nil {
		return "", fmt.Errorf("read the agents' commands: %w", err)
	}
	return text, nil
}

// readIfExists returns the content of a file, or "" if there is no such file.
func readIfExists(home confine.Dir, name string) (string, error) {
	text, err := fs.ReadFile(home.FS(), name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return string(text), err
}
