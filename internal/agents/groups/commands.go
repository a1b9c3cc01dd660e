package groups

import (
	"fmt"
	"io/fs"
	"path"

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

// WriteCommands replaces etc/shared/ar.conf by the restart commands and the given lines,
// unless it has this content already. Every agent gets this file, and refuses any command
// that isn't listed in it.
func WriteCommands(home confine.Dir, owner Owner, lines string) error {
	name, text := path.Join(sharedDir, arConf), restartCommands+lines
	if old, err := fs.ReadFile(home.FS(), name); err == nil && string(old) == text {
		return nil
	}
	o := atomicfile.Options{Mode: 0o640, UID: owner.UID, GID: owner.GID}
	if err := atomicfile.Write(home, name, []byte(text), o); err != nil {
		return fmt.Errorf("write the agents' commands: %w", err)
	}
	return nil
}
