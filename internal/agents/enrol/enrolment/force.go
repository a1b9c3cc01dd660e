package enrolment

import (
	"time"

	"testudo/internal/installation/agent"
)

// Force holds the rules for replacing an existing agent when a new agent wants its id,
// name or address (docs/enrolment.md#reuse-a-name-or-address). Durations count
// in whole seconds.
type Force struct {
	Enabled             bool
	KeyMismatch         bool // replace only if the new agent doesn't have the existing key
	DisconnectedEnabled bool
	Disconnected        time.Duration // how long the agent must have been disconnected
	AfterRegistration   time.Duration // minimum time since the agent was registered; 0 for no minimum
}

// DefaultForce returns the rules that apply when none are configured.
func DefaultForce() Force {
	return Force{
		Enabled: true, KeyMismatch: true,
		DisconnectedEnabled: true, Disconnected: time.Hour, AfterRegistration: time.Hour,
	}
}

// Existing describes the registered agent that a new agent conflicts with.
type Existing struct {
	Known          bool // the agent has a row in the database
	Status         agent.Status
	DisconnectedAt int64 // Unix seconds; 0 unless the agent is disconnected
	AddedAt        int64 // Unix seconds
	KeyHash        string
}

// Decide reports whether the existing agent e may be replaced. now is the current time
// in Unix seconds. newcomerHash is the key hash that the new agent sent, or "". If e
// may not be replaced, the second result names the rule that forbids it, for the log.
func (f Force) Decide(e Existing, newcomerHash string, now int64) (replace bool, why string) {
	switch {
	case !f.Enabled:
		return false, "replacing is not allowed (force/enabled)"
	case !e.Known:
		return false, "it has no row in the database yet"
	}
	if f.DisconnectedEnabled && e.Status != agent.NeverConnected {
		gone := e.Status == agent.Disconnected && e.DisconnectedAt > 0
		switch {
		case gone && max(now-e.DisconnectedAt, 0) < seconds(f.Disconnected):
			return false, "it has not been disconnected for long enough (force/disconnected_time)"
		case e.DisconnectedAt == 0:
			return false, "it is not disconnected (force/disconnected_time)"
		}
	}
	switch age := seconds(f.AfterRegistration); {
	case age > 0 && now-e.AddedAt < age:
		return false, "it was registered too recently (force/after_registration_time)"
	case newcomerHash != "" && f.KeyMismatch && newcomerHash == e.KeyHash:
		return false, "the new agent already has its working key (force/key_mismatch)"
	}
	return true, ""
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }
