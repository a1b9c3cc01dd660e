package groups

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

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

// WriteRestartCommands puts the restart commands at the top of etc/shared/ar.conf and
// keeps the file's other lines. Every agent gets this file, and refuses any command
// that isn't listed in it.
func WriteRestartCommands(home confine.Dir, owner Owner) error {
	name := path.Join(sharedDir, arConf)
	old, err := fs.ReadFile(home.FS(), name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the agents' restart commands: %w", err)
	}
	text := string(old)
	if strings.HasPrefix(text, restartCommands) {
		return nil
	}
	for line := range strings.Lines(restartCommands) {
		text = strings.Replace("\n"+text, "\n"+line, "\n", 1)[1:]
	}
	o := atomicfile.Options{Mode: 0o640, UID: owner.UID, GID: owner.GID}
	if err := atomicfile.Write(home, name, []byte(restartCommands+text), o); err != nil {
		return fmt.Errorf("write the agents' restart commands: %w", err)
	}
	return nil
}
