// Package setup creates the home of a node: of a first node, of one that joins with a token, or of
// a container that finds its peers. Its errors name options by the flags of init, join and node.
package setup

import (
	"fmt"
	"os"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
)

// OptionError reports options that are invalid, or that don't fit the home.
type OptionError string

func (e OptionError) Error() string { return string(e) }

func agentHomeError(dir string) error {
	return fmt.Errorf("%s holds a Wazuh agent; give the node another --home, such as %s", dir, home.BesideAgent)
}

// nodeName returns the given name, or else a name after this machine.
func nodeName(given string, role config.Role) (string, error) {
	if given != "" {
		return given, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("name the node after this machine: %w; give --name", err)
	}
	if role == config.Worker { // newer Wazuh masters reject worker names that contain dots
		host = strings.ReplaceAll(host, ".", "-")
	}
	return host, nil
}
