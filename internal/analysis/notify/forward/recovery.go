package forward

import (
	"bytes"
	"crypto/sha256"
	"fmt"

	"testudo/internal/analysis/event"
)

// Problem identifies one occurrence of a problem of the cluster or of a log source.
type Problem struct {
	// Key is the same for the beginning and the end, whichever nodes raise them. It is "" for any other alert.
	Key      string
	HasEnded bool
}

// Problem returns the problem whose beginning or end an alert of alerts.json announces.
func (a *Alert) Problem() Problem {
	if a.Location != event.HealthSource {
		return Problem{}
	}
	root := a.Tree()
	// An alert about an agent's source belongs to that agent. An agent's imitation has another decoder.
	if a.agentID != event.NodeID && root.Get("decoder").Get("name").Text() != event.HealthDecoder.Name {
		return Problem{}
	}
	field := func(name string) string { return root.Get("data").Get("cluster_health").Get(name).Text() }
	state := event.HealthState(field("state"))
	if state != event.HealthBegan && state != event.HealthEnded {
		return Problem{}
	}
	// With "since", an end that arrives late can't resolve the problem's next occurrence.
	identity := []string{root.Get("cluster").Get("name").Text(), field("condition"), field("node"), field("since")}
	return Problem{fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", identity))), state == event.HealthEnded}
}

// mayResolve is a cheap first test for resolves.
func (d *Destination) mayResolve(record []byte) bool {
	return d.Resolves != nil && bytes.Contains(record, []byte(event.HealthSource))
}

// resolves reports whether the delivery of a would resolve an incident.
func (d *Destination) resolves(a *Alert) bool {
	return d.Resolves != nil && a.Problem().HasEnded && d.Resolves()
}
