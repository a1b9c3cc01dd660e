package simulate

import (
	"fmt"
	"maps"

	"testudo/internal/installation/agent"
)

// EnrolReport is the result of an Enrolment. Times are in seconds, latencies in
// milliseconds. A latency runs from an agent's scheduled start until it has its key,
// including retries.
type EnrolReport struct {
	Mark     string         `json:"mark"` // run id in the agents' names
	Asked    float64        `json:"asked_per_s"`
	Achieved float64        `json:"achieved_per_s"` // keys received per second
	Seconds  float64        `json:"run_s"`
	Agents   int            `json:"agents"` // number of agents that started
	Enrolled int            `json:"enrolled"`
	GaveUp   int            `json:"gave_up"`
	Late     float64        `json:"late_ms"` // longest delay of an agent's start because all clients were busy
	Twice    int            `json:"ids_given_twice"`
	Latency  Latency        `json:"latency_ms"`
	Servers  []ServerReport `json:"servers"`
	Failures map[string]int `json:"failures"` // failed attempts, by error text
	Homes    []HomeReport   `json:"homes,omitempty"`
	Problem  string         `json:"problem,omitempty"`
}

// ServerReport holds the results for one server.
type ServerReport struct {
	Server   string  `json:"server"`
	Enrolled int     `json:"enrolled"`
	Failures int     `json:"failures"`
	Latency  Latency `json:"latency_ms"`
}

// HomeReport says how many of the keys issued in a run are in one node's client.keys.
type HomeReport struct {
	Home    string  `json:"home"`
	Have    int     `json:"have"`
	Missing int     `json:"missing"`
	Other   int     `json:"other"`   // number of ids for which this node has a different name or key
	Seconds float64 `json:"since_s"` // time from the start of CheckHomes until it last checked this node
}

// Report returns the results so far.
func (e *Enrolment) Report() EnrolReport {
	t := &e.tally
	t.mu.Lock()
	defer t.mu.Unlock()
	r := EnrolReport{
		Mark: e.o.Mark, Asked: e.o.Rate, Seconds: seconds(t.elapsed), Agents: t.begun, Enrolled: len(t.keys), GaveUp: t.givenUp,
		Late: float64(t.late.Milliseconds()), Latency: latencyOf(t.took), Failures: maps.Clone(t.outcomes), Homes: t.homes,
		Servers: make([]ServerReport, 0, len(t.servers)),
	}
	if t.elapsed > 0 {
		r.Achieved = float64(len(t.keys)) / t.elapsed.Seconds()
	}
	for i, s := range t.servers {
		r.Servers = append(r.Servers, ServerReport{e.o.Servers[i], s.keys, s.failures, latencyOf(s.took)})
	}
	r.Twice = countDuplicateIDs(t.keys)
	r.Problem = r.problem()
	return r
}

// countDuplicateIDs returns the number of ids that were given to more than one agent.
func countDuplicateIDs(keys []agent.Key) int {
	given := make(map[agent.ID]int, len(keys))
	count := 0
	for _, k := range keys {
		given[k.ID]++
		if given[k.ID] == 2 {
			count++
		}
	}
	return count
}

func (r *EnrolReport) problem() string {
	missing, other := 0, 0
	for _, h := range r.Homes {
		missing, other = missing+h.Missing, other+h.Other
	}
	switch {
	case r.Twice > 0:
		return fmt.Sprintf("%d ids were assigned twice", r.Twice)
	case missing+other > 0:
		return fmt.Sprintf("%d keys are missing from the homes, %d differ", missing, other)
	case r.GaveUp > 0:
		return fmt.Sprintf("%d of %d agents got no key", r.GaveUp, r.Agents)
	case r.Enrolled == 0:
		return "no agent was started"
	}
	return ""
}
