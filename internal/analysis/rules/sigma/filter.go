package sigma

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Filter says how an active filter is read (docs/reference/sigma.md#filters).
type Filter struct {
	File string
	Line int // line of the condition
	// Keeps is set if the condition names the events to keep, as in pySigma. Otherwise it names the
	// events to drop, as in the specification.
	Keeps bool
}

// addFilter adds the filter's condition to the rules that it names.
func (l *loader) addFilter(d *document) error {
	section := member(d.Node, "filter")
	condition, err := l.detection(d.file, section, "rules")
	if err != nil {
		return err
	}
	references := member(section, "rules")
	hasLogsource := member(d.Node, "logsource") != nil
	if references == nil || len(items(references)) == 0 && !hasLogsource {
		return mistake(section, "the filter has no 'rules'; list their ids, or write 'rules: any' for all rules of its logsource")
	}

	f := Filter{File: d.file, Line: member(section, "condition").Line, Keeps: condition.holdsWithoutSelections()}
	l.Filters = append(l.Filters, f)
	verb := "drop"
	if f.Keeps {
		verb = "keep"
		condition = negate(condition)
	}
	name := fmt.Sprintf("the filter in %s:%d (its condition names the events to %s)", d.file, d.Line, verb)
	kept := negate(&node{op: opAnd, children: []*node{condition}, selection: name})
	kept.isShared = true
	for _, r := range l.filtered(d, items(references)) {
		r.condition = &node{op: opAnd, children: []*node{r.condition, kept}}
		r.Filters = append(r.Filters, d.file)
	}
	return nil
}

// filtered returns the detections that a filter refers to. As in pySigma, an empty list means "any".
func (l *loader) filtered(d *document, references []*yaml.Node) (rules []*Rule) {
	isForAny := len(references) == 0
	for _, reference := range references {
		switch r, err := l.find(reference); {
		case err == nil:
			rules = append(rules, r)
		case strings.EqualFold(reference.Value, "any"):
			isForAny = true
		default:
			l.warn(d.file, reference.Line,
				"The Sigma filter has no effect on %.100q, because there isn't exactly one active detection with that id or name. Correct or remove the line.",
				reference.Value)
		}
	}
	if !isForAny {
		return rules
	}
	wanted := logsourceOf(member(d.Node, "logsource"), textOf(d.Node, "taxonomy")).orAny()
	for _, r := range l.Rules {
		if wanted.covers(r.Logsource) {
			rules = append(rules, r)
		}
	}
	return rules
}
