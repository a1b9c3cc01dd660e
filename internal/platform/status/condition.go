package status

import (
	"slices"
	"strings"
	"time"
)

// Declaration describes a kind of [Condition]. Declare each kind once, beside the code that
// raises it: as a package-level variable with constant fields, whose doc comment begins
// "NAME means that". The reference is generated from these variables
// (docs/reference/metrics.md#conditions).
type Declaration struct {
	// Name is a stable identifier. With a Subject it is a prefix that includes its separator,
	// such as "alerts-undelivered:".
	Name string
	// Subject is the reference's placeholder for the rest of the name, such as "DESTINATION".
	// It is empty if the name is fixed.
	Subject  string
	Severity Severity
	// Title is the heading in the web UI and in alerts: a short sentence that is true whenever
	// the condition is raised, without a full stop or a node's name.
	Title string
	// CoveredBy names the conditions on the same node that make this one redundant.
	CoveredBy []string
	// Shared means that the cause is usually common to all nodes, like a destination that is down.
	// The nodes that raise the condition then count as one problem, and it covers conditions on
	// any node.
	Shared bool
	// Planned means that an operator causes the condition on purpose.
	Planned bool
	// StopsAlerts means that the node turns no events into alerts while the condition is critical.
	StopsAlerts bool
}

// For returns the declaration for one subject. It appends subject to Name, and to each entry
// of CoveredBy that ends in a colon.
func (d Declaration) For(subject string) Declaration {
	d.Name += subject
	d.CoveredBy = slices.Clone(d.CoveredBy)
	for i, name := range d.CoveredBy {
		if strings.HasSuffix(name, ":") {
			d.CoveredBy[i] += subject
		}
	}
	return d
}

// As returns the declaration with another severity.
func (d Declaration) As(s Severity) Declaration {
	d.Severity = s
	return d
}

// Unless returns the declaration with names added to CoveredBy.
func (d Declaration) Unless(names ...string) Declaration {
	d.CoveredBy = slices.Concat(d.CoveredBy, names)
	return d
}

// With returns the declared condition, without Since. The texts leave the node, so they must
// hold no secret.
func (d Declaration) With(detail, remedy string) Condition {
	return Condition{
		Name:        d.Name,
		Title:       d.Title,
		Detail:      detail,
		Remedy:      remedy,
		Severity:    d.Severity,
		CoveredBy:   d.CoveredBy,
		Shared:      d.Shared,
		Planned:     d.Planned,
		StopsAlerts: d.StopsAlerts,
	}
}

// Condition is a named problem that needs an operator's attention.
type Condition struct {
	Name     string    `json:"name"`   // a stable identifier, such as "masters-no-master"
	Detail   string    `json:"detail"` // what is wrong, one sentence
	Remedy   string    `json:"remedy"` // what to do about it, one sentence
	Severity Severity  `json:"severity"`
	Since    time.Time `json:"since"`

	// These fields come from the Declaration.
	Title     string   `json:"title,omitempty"`
	CoveredBy []string `json:"covered_by,omitempty"` // shared between copies; don't modify it
	Shared    bool     `json:"shared,omitempty"`
	Planned   bool     `json:"planned,omitempty"`

	StopsAlerts bool `json:"-"` // from the Declaration too, but only the node itself needs it
}

// Conditions is a snapshot of a Board.
type Conditions []Condition

// Measure implements Measurer.
func (list Conditions) Measure(m Samples) {
	for _, c := range list {
		m.Gauge("condition", "1 for each raised condition.", 1, "name", c.Name, "severity", c.Severity.String())
	}
}
