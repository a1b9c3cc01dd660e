package selfrepair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// rivalMemory is how long the health warning stays raised after an unidentified process
// has taken over one of the node's sockets.
const rivalMemory = 10 * time.Minute

// socketTaken means that another process took a socket of the node, which has taken it back
// (docs/reference/wazuh.md#another-process-takes-a-socket).
var socketTaken = status.Declaration{
	Name:     "socket-taken-",
	Subject:  "DAEMON",
	Severity: status.Warning,
	Title:    "Another process has taken a socket",
}

// Socket is a local socket of the node.
type Socket struct {
	unixsock.Named
	Daemon  string // the Wazuh 4.7.5 daemon that normally serves this socket
	Service string // the setting that can make the service external, such as "services.agentdb", or ""
	Yields  bool   // don't reclaim the socket from another process, even if Config.StepAside is false
}

// TakenError reports that another process has taken a socket, or has begun to do the work
// of a service.
type TakenError struct {
	Daemon, Service string // copied from the Socket that was taken
	Path            string // empty if no socket was taken
	PID             int    // the other process; 0 if unknown, as it is for all datagram sockets
	Program         string // name of the other process; empty if unknown
}

func (e *TakenError) Error() string {
	if e.Path == "" {
		return "that daemon has started"
	}
	if e.Program == "" {
		return "another process took the socket " + e.Path
	}
	return fmt.Sprintf("another process (%s, pid %d) took the socket %s", e.Program, e.PID, e.Path)
}

// rival is a process that took over one of the node's sockets, which the node has since
// reclaimed. The process may still be serving the clients that connected in between,
// and writing to the same files as the node.
type rival struct {
	*TakenError
	seen   time.Time
	logged logging.Recurring
}

// keepSocket recreates a socket that was deleted, or taken over by another process. If
// Config.StepAside is set, it leaves a socket that was taken over alone and returns a
// *TakenError.
func (k *Keeper) keepSocket(ctx context.Context, s Socket, now time.Time) error {
	err := s.Check()
	switch {
	case errors.Is(err, unixsock.ErrVanished):
		if err = s.Renew(); err == nil {
			k.cfg.Log.Warn("A socket of this node was deleted and has been recreated: " + s.Path())
		}
	case errors.Is(err, unixsock.ErrInUse), errors.Is(err, unixsock.ErrForeign):
		peer, _ := unixsock.PeerAt(ctx, s.Path()) // ignore the error: the pid is then 0, meaning unknown
		pid := int(peer.PID)
		taken := &TakenError{Daemon: s.Daemon, Service: s.Service, Path: s.Path(), PID: pid, Program: program(pid)}
		if k.cfg.StepAside && s.Service != "" || s.Yields {
			return taken
		}
		if err = s.Renew(); err == nil {
			k.reportRival(taken, now)
		}
	}
	if err != nil {
		return fmt.Errorf("socket %s: %w", s.Path(), err)
	}
	return nil
}

func (k *Keeper) reportRival(taken *TakenError, now time.Time) {
	r := k.rivals[taken.Daemon]
	if r == nil {
		r = &rival{}
		k.rivals[taken.Daemon] = r
	}
	r.TakenError, r.seen = taken, now
	detail := fmt.Sprintf("This node does the work of %s, but %v. The node has taken it back.", taken.Daemon, taken)
	remedy := "Stop that process and restart the node: both may have written the same files."
	if taken.Service != "" {
		remedy += fmt.Sprintf(" To leave the work to it, set %s to external in %s.", taken.Service, layout.Settings)
	}
	k.cfg.Health.Raise(socketTaken.For(taken.Daemon), detail, remedy)
	r.logged.Fail(k.cfg.Log, slog.LevelError, detail+" "+remedy)
}

// forgetRivals clears the health warning about each rival process that has exited. If
// the process couldn't be identified, it clears the warning after rivalMemory.
func (k *Keeper) forgetRivals(now time.Time) {
	for daemon, r := range k.rivals {
		ended := program(r.PID) != r.Program
		if ended || r.Program == "" && now.Sub(r.seen) > rivalMemory {
			delete(k.rivals, daemon)
			k.cfg.Health.Clear(socketTaken.For(daemon))
		}
	}
}

// program returns the name of a process, or "" if there is none.
func program(pid int) string {
	name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", pid))
	return strings.TrimSpace(string(name))
}
