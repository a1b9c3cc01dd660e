package command

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/lastgood"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/child"
	"testudo/internal/platform/terminal"
)

// HomeFlag is the --home flag, which selects the node's home directory.
type HomeFlag struct {
	Home string `placeholder:"DIR" help:"Home directory of the node. Default: $$TESTUDO_HOME, else the parent of this program's bin/ directory if it has an etc/ossec.conf, else /var/ossec. Beside an agent it is /var/lib/testudo, and for a user who can't write there ~/.local/share/testudo."`
}

// ErrNoHome is returned when a directory is missing or isn't a node's home.
var ErrNoHome = errors.New("not a node's home")

// noHomeRemedy names init last, because a new home has none of the agents' keys.
const noHomeRemedy = "give its path with --home. If it is lost, bring it back with 'testudo restore BACKUP'. " +
	"Only for a new installation, run 'testudo init'"

// Locate returns the home directory and checks that it contains etc/ossec.conf. That
// file isn't required if confFile names a replacement.
func (h HomeFlag) Locate(confFile string) (string, error) {
	dir, why := home.Locate(h.Home)
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("%s (%s) does not exist: %w; %s", dir, why, ErrNoHome, noHomeRemedy)
	case err != nil:
		return "", fmt.Errorf("look for the home: %w", err)
	case !info.IsDir():
		return "", fmt.Errorf("%s (%s) is not a directory: %w", dir, why, ErrNoHome)
	}
	if confFile != "" {
		return dir, nil
	}
	if localnode.IsWitness(dir) {
		return "", fmt.Errorf("%s (%s) holds a witness: %w; run this command on a node", dir, why, ErrNoHome)
	}
	if _, err := os.Stat(filepath.Join(dir, config.ConfPath)); errors.Is(err, fs.ErrNotExist) && !lastgood.Exists(dir) {
		if child.IsInContainer() {
			return "", fmt.Errorf("%s (%s) has no %s: %w; if the node is waiting to join, the container's log says why. "+
				"Otherwise %s",
				dir, why, config.ConfPath, ErrNoHome, noHomeRemedy)
		}
		return "", fmt.Errorf("%s (%s) has no %s: %w; %s", dir, why, config.ConfPath, ErrNoHome, noHomeRemedy)
	}
	return dir, nil
}

// LocateRunning is like Locate, but also accepts a directory without ossec.conf if a
// node is running in it, or if it holds a witness.
func (h HomeFlag) LocateRunning(ctx context.Context) (string, error) {
	dir, _ := home.Locate(h.Home)
	if _, running, _ := ctl.FindProcess(ctx, dir); running || localnode.IsWitness(dir) {
		return dir, nil
	}
	return h.Locate("")
}

// NodeFlags are the --home and --json flags of commands that query a node.
type NodeFlags struct {
	HomeFlag
	JSON bool `name:"json" help:"Write JSON."`
}

// AbsolutePath is filepath.Abs, except that an empty path stays empty.
func AbsolutePath(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	full, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("path of %s: %w", path, err)
	}
	return full, nil
}

// Progress returns a function that prints a line of progress: to standard error if the output is JSON.
func (f *NodeFlags) Progress(e *Env) func(line string) {
	to := e.Out
	if f.JSON {
		to = e.Err
	}
	return func(line string) { fmt.Fprintln(to, terminal.Printable(line)) }
}
