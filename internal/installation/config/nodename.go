package config

import (
	"fmt"
	"regexp"
)

var nodeNameForm = regexp.MustCompile(`^[A-Za-z0-9_-][A-Za-z0-9_.-]{0,127}$`)

// CheckWorkerName returns why a master refuses a worker of this name, or nil. The name
// becomes a directory, a part of file names and a key in log lines and queues.
func CheckWorkerName(name string) error {
	if !nodeNameForm.MatchString(name) {
		return fmt.Errorf("node name %.64q: 1 to 128 letters, digits, '_', '.', '-' and no leading dot", name)
	}
	// A worker named "master" crashes a 4.7.5 master (docs/protocol/hostile-peers.md, row 7). The
	// local socket is in the same directory as the workers' upload directories.
	if name == "master" || name == "c-internal.sock" {
		return fmt.Errorf("node name %q is reserved", name)
	}
	return nil
}

// nodeNameWarning returns a warning about a node's name, or "". The node still starts,
// but testudo init refuses the name.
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
