package event

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
)

// Advice tells the reader of an alert what it means, what to check and what to do. Each text is one
// line, and may be empty. Alerts don't hold it; see Adviser.
type Advice struct {
	Means string `json:"means,omitempty"`
	Check string `json:"check,omitempty"`
	Do    string `json:"do,omitempty"`
}

// AdviceKeys names the parts of an Advice, in their order.
var AdviceKeys = []string{"means", "check", "do"}

// The maximum lengths of a part of an Advice, in characters.
const (
	MaxAdvice        = 500
	maxDerivedAdvice = 1000 // from a Sigma rule's description or false positives
)

// Set sets the part with one of AdviceKeys to text, on one line. It fails if the text is too long.
func (a *Advice) Set(key, text string) error {
	text = oneLine(text)
	if length := utf8.RuneCountInString(text); length > MaxAdvice {
		return fmt.Errorf("it has %d characters; shorten it to %d", length, MaxAdvice)
	}
	switch key {
	case "means":
		a.Means = text
	case "check":
		a.Check = text
	case "do":
		a.Do = text
	}
	return nil
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// AdvicePart is one text of an Advice, with its name for programs and its title for people.
type AdvicePart struct {
	Key, Title, Text string
}

// Parts returns the parts that aren't empty.
func (a Advice) Parts() []AdvicePart {
	all := []AdvicePart{
		{"means", "What it means", a.Means},
		{"check", "What to check", a.Check},
		{"do", "What to do", a.Do},
	}
	return slices.DeleteFunc(all, func(p AdvicePart) bool { return p.Text == "" })
}

// AddTo returns an alert's JSON object with a last member "advice", unless the advice is empty.
func (a Advice) AddTo(alert []byte) []byte {
	members, isObject := bytes.CutSuffix(bytes.TrimSpace(alert), []byte("}"))
	if a == (Advice{}) || !isObject {
		return alert
	}
	advice, _ := jsontext.Marshal(a) // texts can't fail
	return fmt.Appendf(nil, `%s,"advice":%s}`, members, advice)
}

// Advice returns the rule's own advice. A Sigma rule's other attributes fill in the missing parts.
func (r *Rule) Advice() Advice {
	a := r.OwnAdvice
	if r.Sigma != nil {
		derived := r.Sigma.Advice()
		a.Means = cmp.Or(a.Means, derived.Means)
		a.Check = cmp.Or(a.Check, derived.Check)
	}
	return a
}

// Advice returns the description as the meaning, and the false positives as the cases to rule out.
func (s *SigmaRule) Advice() Advice {
	var cases []string
	for _, text := range s.FalsePositives {
		text = strings.TrimRight(oneLine(text), ". ")
		if namesCase(text) {
			cases = append(cases, text)
		}
	}
	a := Advice{Means: shortenAdvice(oneLine(s.Description))}
	if cases != nil {
		a.Check = shortenAdvice("Rule out: " + strings.Join(cases, "; ") + ".")
	}
	return a
}

// namesCase reports whether an entry of "falsepositives" says more than how likely they are.
func namesCase(text string) bool {
	switch strings.ToLower(text) {
	case "", "-", "n/a", "none", "none known", "none expected", "not expected", "unknown", "rare",
		"unlikely", "very unlikely", "highly unlikely", "likely", "very likely", "highly likely":
		return false
	}
	return true
}

func shortenAdvice(text string) string {
	if utf8.RuneCountInString(text) <= maxDerivedAdvice {
		return text
	}
	return fmt.Sprintf("%.*s…", maxDerivedAdvice-1, text)
}

// Citation is what an alert says about the rule that has raised it.
type Citation struct {
	RuleID      int
	Description string // with the event's values
	Location    string
	Sigma       SigmaRule // zero for an XML rule
}

// Adviser looks up the advice for an alert. If it withholds the advice, note is a sentence that says why.
type Adviser func(Citation) (advice Advice, note string)
