// Package sendsync forwards requests from local programs on a worker to a daemon on the
// master. For example, a worker that enrols an agent asks the master's authentication
// daemon for the key (docs/internals/local-socket.md#daemons-of-the-master). The package
// implements both ends.
package sendsync

import (
	"testudo/internal/installation/layout"
)

// Commands of the exchange, and the texts that acknowledge them
// (docs/internals/local-socket.md#daemons-of-the-master).
const (
	cmdAsk    = "sendsync"
	cmdAnswer = "sendsyn_res"
	cmdError  = "sendsyn_err"
	cmdInline = "t_sync_res" // carries a small answer in one frame; only between Testudo nodes (docs/internals/extensions.md)

	textQueued         = "Added request to SendSync requests queue"
	textForwarded      = "Response forwarded to worker"
	textErrorForwarded = "SendSync error forwarded to worker"
)

// daemons returns the daemons that accept requests from workers. It maps each name to
// the path of the daemon's socket, relative to the installation directory.
func daemons() map[string]string {
	return map[string]string{
		"authd":        layout.EnrolSocket,
		"task-manager": "queue/tasks/task",
		"wazuh-db":     layout.DatabaseSocket,
		"remoted":      layout.ListenerSocket,
	}
}
