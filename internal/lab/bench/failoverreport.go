package bench

import (
	"fmt"
	"strings"

	"testudo/internal/lab/simulate"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// FailoverReport is the result of Failover. Times are in seconds.
type FailoverReport struct {
	Machine       Machine `json:"machine"`
	Agents        int     `json:"agents"`
	EnrolmentRate float64 `json:"enrolments_per_s"` // achieved over the whole run

	Outage Distribution `json:"outage_s"` // distribution of Kill.Outage
	Return Distribution `json:"return_s"` // distribution of Kill.Return
	Kills  []Kill       `json:"kills"`

	Keys  Changes `json:"keys"`
	Rules Changes `json:"rules"`
	// Events reports on the agents' events. Missing events are excused (Events.Excused)
	// only if they were sent to a node in the last second before it was killed.
	Events simulate.FleetReport `json:"events"`

	Files      int    `json:"files"`                // number of synchronised files in each home; 0 if the homes differ
	Difference string `json:"difference,omitempty"` // how the homes differ at the end
	Problem    string `json:"problem,omitempty"`    // why the benchmark stopped before its last kill
}

// Kill is one round of Failover.
type Kill struct {
	Node   string  `json:"node"`
	Next   string  `json:"next"`     // the master afterwards
	Outage float64 `json:"outage_s"` // time from the kill until the first enrolment begun after it succeeded
	Return float64 `json:"return_s"` // time from the node's restart until it was in sync and a voter again
}

// Distribution summarises repeated measurements, including their extremes.
type Distribution struct {
	Min    float64 `json:"min"`
	Median float64 `json:"median"`
	P90    float64 `json:"p90"`
	P99    float64 `json:"p99"`
	Max    float64 `json:"max"`
}

// Changes counts the changes of one kind that clients asked for.
type Changes struct {
	Acknowledged int            `json:"acknowledged"`
	Lost         int            `json:"lost"`               // acknowledged changes that are missing or different on some node
	GaveUp       int            `json:"gave_up,omitempty"`  // agents that had no key after their last attempt
	Failures     map[string]int `json:"failures,omitempty"` // attempts that weren't acknowledged, by error text
}

func (c *Changes) addEnrolment(r simulate.EnrolReport) {
	worst := 0
	for _, h := range r.Homes {
		worst = max(worst, h.Missing+h.Other)
	}
	c.Acknowledged += r.Enrolled
	c.Lost += worst + r.Twice // if two agents got one id, one of them has lost its key
	c.GaveUp += r.GaveUp
	if c.Failures == nil {
		c.Failures = map[string]int{}
	}
	for text, n := range r.Failures {
		c.Failures[text] += n
	}
}

func (r *FailoverReport) summarise() {
	of := func(value func(Kill) float64) Distribution {
		samples := make([]float64, len(r.Kills))
		for i, k := range r.Kills {
			samples[i] = value(k)
		}
		at := stats.Quantiles(samples)
		return Distribution{at(0), at(0.5), at(0.9), at(0.99), at(1)}
	}
	r.Outage, r.Return = of(func(k Kill) float64 { return k.Outage }), of(func(k Kill) float64 { return k.Return })
}

// OK reports whether the cluster recovered each time, nothing was lost and all homes are equal.
func (r *FailoverReport) OK() bool {
	return r.Problem == "" && r.Keys.Lost == 0 && r.Rules.Lost == 0 && r.Events.Problem == "" && r.Difference == ""
}

func (d Distribution) row(name string) []string {
	row := append(make([]string, 0, 6), name)
	for _, seconds := range []float64{d.Min, d.Median, d.P90, d.P99, d.Max} {
		row = append(row, fmt.Sprintf("%.2fs", seconds))
	}
	return row
}

// Table formats the report as text tables, followed by the failed attempts.
func (r *FailoverReport) Table(width int) string {
	var b strings.Builder
	if len(r.Kills) > 0 {
		b.WriteString(terminal.Table(tableColumns(1, fmt.Sprintf("%d kills of the master", len(r.Kills)), "min", "median", "p90", "p99", "max"), [][]string{
			r.Outage.row("from the kill to the next enrolment"), r.Return.row("from the restart to being in sync and voting"),
		}, width) + "\n")
	}
	title := fmt.Sprintf("%.0f enrolments a second, %d connected agents", r.EnrolmentRate, r.Agents)
	b.WriteString(terminal.Table(tableColumns(1, title, "count", "lost"), [][]string{
		{"acknowledged keys", fmt.Sprint(r.Keys.Acknowledged), fmt.Sprint(r.Keys.Lost)},
		{"acknowledged rule files", fmt.Sprint(r.Rules.Acknowledged), fmt.Sprint(r.Rules.Lost)},
		{"sent events", fmt.Sprint(r.Events.Sent), fmt.Sprint(r.Events.Lost)},
		{"  apart from those sent to a killed node in its last second", "", fmt.Sprint(r.Events.Excused)},
		{"connections of agents that broke", fmt.Sprint(r.Events.Cuts), ""},
		{"agents that gave up enrolling", fmt.Sprint(r.Keys.GaveUp), ""},
	}, width))
	if r.Difference == "" {
		fmt.Fprintf(&b, "All homes have the same %d files.\n", r.Files)
	} else {
		fmt.Fprintf(&b, "The homes aren't equal: %s.\n", r.Difference)
	}
	if r.Problem != "" {
		fmt.Fprintf(&b, "The cluster didn't recover in time from %s.\n", r.Problem)
	}
	if r.Events.Problem != "" {
		fmt.Fprintf(&b, "Events: %s.\n", strings.Join(append([]string{r.Events.Problem}, r.Events.Examples...), "; "))
	}
	r.Keys.writeFailures(&b, "enrolment")
	r.Rules.writeFailures(&b, "upload")
	return b.String()
}

func (c *Changes) writeFailures(b *strings.Builder, kind string) {
	for _, text := range sorted.Keys(c.Failures) {
		fmt.Fprintf(b, "%s: %d times %s\n", kind, c.Failures[text], text)
	}
}
