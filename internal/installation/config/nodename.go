package config

import (
	"fmt"

	"testudo/internal/platform/lazyregexp"
)

var nodeNameForm = lazyregexp.New(`^[A-Za-z0-9_-][A-Za-z0-9_.-]{0,127}$`)

// CheckWorkerName returns an error if a master would refuse a worker with this name.
// The rules are strict because the name is used in directory names, file names, log
// lines and queue keys.
func CheckWorkerName(name string) error {
	if !nodeNameForm.MatchString(name) {
		return fmt.Errorf("node name %.64q: 1 to 128 letters, digits, '_', '.', '-' and no leading dot", name)
	}
	// A worker named "master" crashes a Wazuh 4.7.5 master
	// (docs/internals/hostile-peers.md, row 7). A worker named "c-internal.sock" would
	// get an upload directory at the path of the local socket.
	if name == "master" || name == "c-internal.sock" {
		return fmt.Errorf("node name %q is reserved", name)
	}
	return nil
}

// WorkerName returns the node's name if it may join a Wazuh master, and otherwise "".
func (c *Config) WorkerName() string {
	if c.Cluster.Role != Worker || len(c.Testudo.Masters) > 0 {
		return ""
	}
	return c.Cluster.NodeName
}

// nodeNameWarning returns a warning about a node's name, or "". A node with such a name
// still starts, but the command "testudo init" refuses the name.
func nodeNameWarning(name string, role Role) string {
	switch err := CheckWorkerName(name); {
	case name == "unknown":
		return "'unknown' is shown as the node of agents that have never connected; choose another name"
	case name == "all":
		return "'all' stands for every node in filters; choose another name"
	case err == nil, name == "master" && role != Worker:
		return ""
	case name == "master":
		return "a worker called 'master' is refused by a Testudo master and crashes a 4.7.5 master"
	case nodeNameForm.MatchString(name):
		return err.Error() + "; choose another one"
	case role != Worker:
		return "use 1 to 128 letters, digits, '_', '.', '-' and no leading dot"
	}
	return "a Testudo master accepts only 1 to 128 letters, digits, '_', '.', '-' and no leading dot"
}
