package heartbeat

import (
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// Status is the key "heartbeat" of /status.
type Status struct {
	Server   string    `json:"server,omitempty"`    // the URL without its secret parts
	Last     time.Time `json:"last,omitzero"`       // this node's last call that succeeded
	Error    string    `json:"error,omitempty"`     // of the last call
	HeldBack string    `json:"held_back,omitempty"` // why the master makes no calls
	Failures uint64    `json:"failures"`
}

func (s *Status) record(server string, err error) {
	s.Server = server
	if err != nil {
		s.Error = terminal.Printable(err.Error())
		s.Failures++
		return
	}
	s.Error = ""
	s.Last = time.Now()
}

// Status returns nil unless the node is a master with a heartbeat.
func (s *Sender) Status() *Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isMaster || !s.settings.IsUsed() {
		return nil
	}
	return new(s.status)
}

// Measure implements status.Measurer.
func (s *Status) Measure(m status.Samples) {
	m.Gauge("heartbeat_timestamp_seconds", "When this master's last heartbeat reached its service; 0 before the first.",
		float64(max(s.Last.Unix(), 0)))
	m.Counter("heartbeat_failures_total", "Heartbeats that didn't reach their service.", float64(s.Failures))
}

// Explain implements health.Explainer.
func (s *Status) Explain() health.Finding {
	text := "The last heartbeat reached " + s.Server + " at " + s.Last.Local().Format("2006-01-02 15:04:05 MST") + "."
	switch {
	case s.HeldBack != "":
		text = "The master sends no heartbeat, because " + s.HeldBack + "."
	case s.Error != "":
		text = "The last heartbeat failed: " + s.Error + "."
	case s.Last.IsZero():
		text = "This master hasn't sent a heartbeat yet."
	}
	return health.Finding{Severity: health.Note, Text: text}
}
