package source

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
)

// Grade says how well the ruleset knows a line.
type Grade uint8

// The grades.
const (
	Unknown     Grade = iota
	MissedLogin       // it is unknown, raises no alert, and reads like a failed login
	Understood
)

// GradeOf returns Understood if a rule could judge a line: a rule knows it, or a product's rules have
// tried its fields. rule is the XML rule that has matched, or nil.
func GradeOf(e *event.Event, rule *event.Rule) Grade {
	const lowestAlert = 3
	hasFields := e.HasFields || e.Windows != nil
	isSuspect := rule != nil && rule.IsCatchAll() && rule.Level > 0 // it has a word such as "failed", and no rule knows why
	switch {
	case e.Reach == event.OwnRule, e.Reach == event.ProductRules && hasFields && !isSuspect:
		return Understood
	case rule != nil && rule.Level >= lowestAlert: // it raises an alert, so no login is missed
		return Unknown
	case (isSuspect || hasAny(e.Log, refusalWords)) && hasAny(e.Log, loginWords):
		return MissedLogin
	}
	return Unknown
}

// hasAny reports whether the start of a log has one of the words.
func hasAny(log string, words []string) bool {
	const reach = 400
	start := log[:min(len(log), reach)]
	return slices.ContainsFunc(words, func(word string) bool { return strings.Contains(start, word) })
}

// These words lack their first letter, which may be a capital. The blanks keep out names such as
// "systemd-logind" and "/login.php".
var (
	loginWords   = []string{"ogin ", "ogon ", "OGIN", "assword ", "uthentication ", "uth "}
	refusalWords = []string{"ejected", "ncorrect", "rong "} // words of failure that the catch-all rules don't match
)

// Limits of shapes.
const (
	shapeWords   = 3
	shapeReach   = 160 // the words are among the first bytes of the line
	maxShape     = 80  // bytes
	keptShapes   = 8   // of one source
	listedShapes = 5
)

// AppendShape appends a text that similar lines share: their program, or else the first names of
// their fields, or else their first words that have no digits.
func AppendShape(dst []byte, e *event.Event) []byte {
	e.BuildText()
	switch {
	case e.Cut&event.CutUnreadable != 0:
		return append(dst, "unreadable record"...)
	case e.Program != "":
		return append(dst, e.Program...)
	case e.Decoder.IsGeneral() && len(e.Dynamic) > 0:
		for _, f := range e.Dynamic[:min(len(e.Dynamic), shapeWords)] {
			dst = append(dst, f.Name...)
			dst = append(dst, ' ')
		}
		return dst
	}
	words := 0
	for word := range strings.FieldsSeq(e.Log[:min(len(e.Log), shapeReach)]) {
		if strings.ContainsAny(word, "0123456789") {
			continue
		}
		dst = append(dst, word...)
		dst = append(dst, ' ')
		words++
		if words == shapeWords {
			break
		}
	}
	return dst
}

// Shape stands for similar lines that aren't understood.
type Shape struct {
	Shape  string `json:"shape"`
	Lines  int64  `json:"lines"`            // an estimate
	Sample string `json:"sample,omitempty"` // one of the lines
	IsCut  bool   `json:"cut,omitempty"`    // Sample is only the start of that line
}

// MergeShapes adds more to shapes, and returns the commonest ones first.
func MergeShapes(shapes, more []Shape) []Shape {
	for _, s := range more[:min(len(more), keptShapes)] {
		i := slices.IndexFunc(shapes, func(known Shape) bool { return known.Shape == s.Shape })
		if i < 0 {
			shapes = append(shapes, s)
		} else {
			shapes[i].Lines += s.Lines
		}
	}
	slices.SortStableFunc(shapes, func(a, b Shape) int { return cmp.Compare(b.Lines, a.Lines) })
	return shapes[:min(len(shapes), listedShapes)]
}
