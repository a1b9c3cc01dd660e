package statusview

import (
	"time"

	"testudo/internal/agents/enrol/enrolport"
)

// Enrolment is the status of the embedded enrolment service, as /status shows it.
type Enrolment struct {
	Keys int              `json:"keys,omitempty"` // number of agent keys; master only
	Port *enrolport.Stats `json:"port,omitempty"`
	// NoKeys explains why agents can't enrol at this worker. It is empty while they
	// can.
	NoKeys string     `json:"no_keys,omitempty"`
	Since  *time.Time `json:"no_keys_since,omitempty"`
}
