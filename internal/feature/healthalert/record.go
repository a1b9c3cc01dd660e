package healthalert

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/sorted"
)

// record is a problem that an alert has announced. The exported fields are stored
// (docs/internals/formats.md#announced-problems).
type record struct {
	Name     string          `json:"name"`
	Title    string          `json:"title"`
	Nodes    []string        `json:"nodes,omitempty"`
	Severity health.Severity `json:"severity"`
	Since    time.Time       `json:"since"`
	Ended    time.Time       `json:"ended,omitzero"`    // when its end was announced
	Repeats  int             `json:"repeats,omitempty"` // how often it has returned within flapMemory

	awaySince time.Time // since when the problem is known to be over
	isRemoved bool      // an operator has taken its nodes out of the cluster
}

// newRecord returns the record of p. old is its previous one, or nil.
func newRecord(p health.Problem, severity health.Severity, since time.Time, old *record) *record {
	r := &record{Name: p.Name, Title: cmp.Or(p.Title, "The node has raised "+p.Name), Severity: severity, Since: since}
	r.Nodes = sorted.Strings(slices.Values(p.Nodes))
	if old == nil {
		return r
	}
	r.Repeats = old.Repeats
	if old.isOpen() {
		r.Since = old.Since
	} else if old.Severity >= severity { // a crash doesn't repeat a planned stop
		r.Repeats++
	}
	return r
}

func (r *record) isOpen() bool { return r != nil && r.Ended.IsZero() }

// quietTime returns how long the problem must stay away before its end is announced. The time grows
// with each repetition, so a problem that flaps keeps one alert open instead of raising many.
func (r *record) quietTime() time.Duration {
	switch {
	case r.Repeats >= 3:
		return time.Hour
	case r.Repeats == 2:
		return 15 * time.Minute
	case r.Repeats == 1:
		return time.Minute
	case isLoss(r.Name):
		return time.Second
	}
	return 5 * time.Second
}

func (r *record) event(state event.HealthState, title string) event.Health {
	if len(r.Nodes) > 0 {
		title = health.ListNodes(r.Nodes) + ": " + title
	}
	return event.Health{
		State:     state,
		Severity:  r.Severity.String(),
		Condition: r.Name,
		Node:      strings.Join(r.Nodes, ", "),
		Summary:   title,
		Since:     r.Since,
	}
}

// heading returns the title, with the file or destination that it concerns.
func (r *record) heading() string {
	if _, subject, ok := strings.Cut(r.Name, ":"); ok && !strings.HasSuffix(r.Title, subject) {
		return r.Title + " (" + subject + ")"
	}
	return r.Title
}

func (r *record) began(p health.Problem) event.Health {
	e := r.event(event.HealthBegan, r.heading())
	if isLoss(r.Name) && r.Severity == health.Note {
		e.Summary += " (stopped on purpose, or not connected yet)"
	}
	e.Detail = p.Detail()
	e.Remedy = p.Advice()
	if r.Repeats > 0 {
		e.Detail += fmt.Sprintf(" The problem has returned, so it counts as over only after %.0f min without it.",
			r.quietTime().Minutes())
	}
	return e
}

func (r *record) ended() event.Health {
	title := "Resolved: " + r.heading()
	switch {
	case r.isRemoved:
		title = "The node has left the cluster"
	case r.Name == health.NodeDown.Name:
		title = "The node is back"
	case r.Name == health.NoMaster.Name:
		title = "The master answers again"
	}
	e := r.event(event.HealthEnded, title)
	lasted := max(r.awaySince.Sub(r.Since), 0)
	e.Detail = fmt.Sprintf("The problem %s lasted %s.", r.Name, lasted.Round(time.Second))
	return e
}
