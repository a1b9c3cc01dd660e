package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/node/selfcheck"
	"testudo/internal/platform/status"
)

// Severity is a status.Severity with the doctor's words.
type Severity status.Severity

// Severities, from best to worst.
const (
	Fine    = Severity(status.Note)
	Warning = Severity(status.Warning)  // the node works, but needs attention
	Error   = Severity(status.Critical) // the node doesn't work, or works only in part
)

var severityWords = []string{Fine: "fine", Warning: "warning", Error: "error"}

// String returns "fine", "warning" or "error".
func (s Severity) String() string { return severityWords[s] }

// MarshalText implements encoding.TextMarshaler.
func (s Severity) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (s *Severity) UnmarshalText(text []byte) error {
	i := slices.Index(severityWords, string(text))
	if i < 0 {
		return fmt.Errorf("read severity: unknown value %q", text)
	}
	*s = Severity(i)
	return nil
}

// Finding is one result of a check.
type Finding struct {
	Check    string   `json:"check"` // the name of the check, such as "configuration"
	Severity Severity `json:"severity"`
	Text     string   `json:"text"`             // one sentence
	Remedy   string   `json:"remedy,omitempty"` // one sentence; set unless Severity is Fine
	Name     string   `json:"name,omitempty"`   // name of the condition, if the running cluster reports it

	// A check sets these if a running node finds the same fault, so that it is reported once.
	conditions []nodeCondition
	quote      string
}

type nodeCondition struct{ node, name string }

// thisNode stands for the examined node, whose name a broken configuration doesn't tell.
const thisNode = ""

// about records that the finding describes the same fault as these conditions of a node.
func (f *Finding) about(node string, names ...string) {
	for _, name := range names {
		f.conditions = append(f.conditions, nodeCondition{node, name})
	}
}

// quoting records that the finding describes the same fault as any condition of the examined node
// that contains text, or is part of it.
func (f *Finding) quoting(text string) *Finding {
	f.quote = strings.TrimSuffix(text, ".")
	return f
}

// describes reports whether f has the same fault as p.
func (x *exam) describes(f *Finding, p health.Problem) bool {
	isSame := func(c nodeCondition) bool {
		return c.name == p.Name && slices.Contains(p.Nodes, cmp.Or(c.node, x.Node))
	}
	quote := selfcheck.WithoutHome(f.quote, x.Home)
	text := selfcheck.WithoutHome(p.Text, x.Home)
	sharesText := quote != "" && (strings.Contains(text, quote) || strings.Contains(quote, text))
	return slices.ContainsFunc(f.conditions, isSame) || sharesText && slices.Contains(p.Nodes, x.Node)
}

// add appends a finding. The result is valid until the next one is added.
func (x *exam) add(check string, s Severity, text, remedy string) *Finding {
	x.Findings = append(x.Findings, Finding{Check: check, Severity: s, Text: text, Remedy: remedy})
	return &x.Findings[len(x.Findings)-1]
}

func (x *exam) fine(format string, args ...any) { x.add("", Fine, fmt.Sprintf(format, args...), "") }

func (x *exam) warn(remedy, format string, args ...any) *Finding {
	return x.add("", Warning, fmt.Sprintf(format, args...), remedy)
}

func (x *exam) fail(remedy, format string, args ...any) *Finding {
	return x.add("", Error, fmt.Sprintf(format, args...), remedy)
}

func (x *exam) addFinding(f health.Finding) {
	text := f.Text
	if f.Since != nil {
		text += " Since " + f.Since.UTC().Format(time.DateTime+" MST") + "."
	}
	added := x.add("", Severity(f.Severity), text, f.Remedy).quoting(f.Text)
	if f.Name != "" {
		added.about(f.Node, f.Name)
	}
}
