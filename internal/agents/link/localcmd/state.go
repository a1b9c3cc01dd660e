package localcmd

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/lifecycle"
)

// statePath is the file in which operators and monitoring tools find the counters.
const statePath = "var/run/wazuh-remoted.state"

// runStateFile writes the state file at once and every StateInterval until ctx ends, and
// also drops the counters of disconnected agents. It does neither if the interval is 0.
func (s *Server) runStateFile(ctx context.Context) {
	interval := s.c.Settings.Options.StateInterval
	if interval <= 0 {
		return
	}
	file := selfrepair.StateFile{Dir: s.home, Name: statePath}
	forgotten := time.Now()
	for {
		if time.Since(forgotten) > forgetInterval {
			forgotten = time.Now()
			s.forgetAgents()
		}
		err := file.Write(s.state(interval))
		if err != nil {
			s.failing.Fail(s.log, slog.LevelError, "Can't write the listener's state file; retrying", slog.String("file", statePath), slog.Any("err", err))
		} else {
			s.failing.Recovered(s.log, "The listener's state file can be written again")
		}
		if !lifecycle.Sleep(ctx, lifecycle.Aligned(interval)) {
			return
		}
	}
}

// forgetInterval is how often the counters of disconnected agents are dropped.
const forgetInterval = time.Minute

func (s *Server) forgetAgents() {
	for _, id := range s.c.Counts.IDs() {
		if !s.isConnected(id) {
			s.c.Counts.Forget(id)
		}
	}
}

func (s *Server) state(interval time.Duration) []byte {
	l := s.c.Sender.Statistics()
	out := fmt.Appendf(nil, "# State file for wazuh-remoted\n# THIS FILE WILL BE DEPRECATED IN FUTURE VERSIONS\n# Updated every %d seconds.\n",
		seconds(interval))
	for _, line := range []struct {
		about, name string
		value       uint64
	}{
		{"Queue size", "queue_size", uint64(l.QueueUsed)},
		{"Total queue size", "total_queue_size", uint64(l.QueueSize)},
		{"TCP sessions", "tcp_sessions", uint64(l.Connections)},
		{"Events sent to Analysisd", "evt_count", l.Events},
		{"Control messages received", "ctrl_msg_count", l.Control},
		{"Discarded messages", "discarded_count", l.Discarded},
		{"Total number of bytes sent", "sent_bytes", l.SentBytes},
		{"Total number of bytes received", "recv_bytes", l.ReceivedBytes},
		{"Messages dequeued after the agent closes the connection", "dequeued_after_close", l.Orphaned + s.c.Orphaned()},
	} {
		out = fmt.Appendf(out, "\n# %s\n%s='%d'\n", line.about, line.name, line.value)
	}
	if s.c.Release.Get().HasControlQueue() {
		q := s.c.Queue()
		out = fmt.Appendf(out, "\n# Control messages queue usage\nctrl_msg_queue_usage='%d'\n\n# Control messages queue breakdown\n"+
			"ctrl_msg_queue_inserted='%d'\nctrl_msg_queue_replaced='%d'\nctrl_msg_queue_processed='%d'\n\n", q.Usage(), q.Inserted, q.Replaced, q.Processed)
	}
	return out
}
