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

// restartCommands are the lines of ar.conf by which agents of all versions and
// systems find the program that restarts them.
const restartCommands = `restart-ossec0 - restart-ossec.sh - 0
restart-ossec0 - restart-ossec.cmd - 0
restart-wazuh0 - restart-ossec.sh - 0
restart-wazuh0 - restart-ossec.cmd - 0
restart-wazuh0 - restart-wazuh - 0
restart-wazuh0 - restart-wazuh.exe - 0
`

// WriteRestartCommands adds the commands that restart agents to
// etc/shared/ar.conf, unless they are there. All agents get this file, and refuse
// commands that it doesn't name. Its other lines stay.
func WriteRestartCommands(home confine.Dir, owner Owner) error {
	name := path.Join(sharedDir, arConf)
	old, err := fs.ReadFile(home.FS(), name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("read the commands of agents: %w", err)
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
		return fmt.Errorf("write the commands of agents: %w", err)
	}
	return nil
}
