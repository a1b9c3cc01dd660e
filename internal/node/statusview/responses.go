package statusview

import (
	"testudo/internal/analysis/respond/execd"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/platform/status"
)

// Responses is the status of the sender of active responses, as /status shows it.
type Responses struct{ response.Stats }

// Measure implements status.Measurer.
func (s Responses) Measure(m status.Samples) {
	m.Counters("responses_total", "Active responses that rules triggered, by result (sent, white_listed, refused, absent, failed).", "result",
		map[string]uint64{"sent": s.Sent, "white_listed": s.WhiteListed, "refused": s.Refused, "absent": s.Absent, "failed": s.Failed})
}

// Execd is the status of the active responses that run on this machine, as /status shows
// it.
type Execd struct{ execd.Stats }

// Measure implements status.Measurer.
func (s Execd) Measure(m status.Samples) {
	m.Counters("execd_commands_total", "Active responses on this machine, by result (done, repeated, undone, refused, failed).", "result",
		map[string]uint64{"done": s.Done, "repeated": s.Repeated, "undone": s.Undone, "refused": s.Refused, "failed": s.Failed})
	m.Gauge("execd_responses_in_force", "Active responses on this machine that are waiting to be undone.", float64(s.InForce))
}
