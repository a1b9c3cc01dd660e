package sigma

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/rules/sigmawindow"
	"testudo/internal/platform/sorted"
)

// Correlation is the part of a Rule that counts the matches of other rules.
type Correlation struct {
	sigmawindow.Rule
	Type     string   // such as "event_count"
	Inputs   []*Rule  // the rules that it counts
	GroupBy  []string // as written: fields or aliases
	Extended string   // the text of an extended condition, such as "a and not b"; else ""

	generates bool // its inputs raise their own alerts too
}

// Feed connects a rule with a correlation that counts it.
type Feed struct {
	To      *Rule
	Input   int      // the rule's index in Correlation.Inputs
	GroupBy []string // the rule's field for each of Correlation.GroupBy
	Fields  []string // the rule's fields for the correlation's value
}

var correlationTypes = map[string]sigmawindow.Kind{
	"event_count":      sigmawindow.Events,
	"value_count":      sigmawindow.Values,
	"temporal":         sigmawindow.Inputs,
	"temporal_ordered": sigmawindow.Sequence,
	"value_sum":        sigmawindow.Sum,
	"value_avg":        sigmawindow.Average,
	"value_percentile": sigmawindow.Share,
	"value_median":     sigmawindow.Median,
}

// maxChain is the number of correlations that may count one another in a row.
const maxChain = 16

// addCorrelations adds each correlation after those that it counts.
func (l *loader) addCorrelations(documents []*document) {
	for range maxChain {
		pending := map[string]int{} // by id and name
		for _, d := range documents {
			pending[strings.ToLower(textOf(d.Node, "id"))]++
			pending[strings.ToLower(textOf(d.Node, "name"))]++
		}
		var ready, waiting []*document
		for _, d := range documents {
			isPending := func(name string) bool { return pending[strings.ToLower(name)] > 0 }
			if slices.ContainsFunc(inputNames(member(d.Node, "correlation")), isPending) {
				waiting = append(waiting, d)
			} else {
				ready = append(ready, d)
			}
		}
		l.each(ready, l.addCorrelation)
		documents = waiting
	}
	l.each(documents, func(d *document) error {
		return mistake(member(d.Node, "correlation"), "its rules lead to a circle, or through more than %d correlations; correct 'rules'", maxChain)
	})
	for _, r := range slices.Backward(l.Rules) { // a correlation comes after its inputs
		isSilent := r.Feeds != nil
		for _, feed := range r.Feeds {
			isSilent = isSilent && !feed.To.Correlation.generates
			for _, name := range slices.Concat(feed.GroupBy, feed.Fields) {
				r.needs = append(r.needs, field{name, l.names.add(name)})
			}
			r.needs = append(r.needs, feed.To.needs...)
		}
		slices.SortFunc(r.needs, func(a, b field) int { return cmp.Compare(a.name, b.name) })
		r.needs, r.NoLog, r.NoAR = slices.Compact(r.needs), isSilent, isSilent
	}
}

func (l *loader) addCorrelation(d *document) error {
	r, err := l.newRule(d)
	if err != nil {
		return err
	}
	section := member(d.Node, "correlation")
	if err := checkKeys(section, "'correlation'", "type", "rules", "group-by", "timespan", "condition", "aliases", "generate", "field"); err != nil {
		return err
	}
	c := &Correlation{Type: strings.ToLower(textOf(section, "type")), GroupBy: textsOf(section, "group-by")}
	c.generates = strings.EqualFold(cmp.Or(textOf(section, "generate"), textOf(d.Node, "generate")), "true")
	var ok bool
	if c.Kind, ok = correlationTypes[c.Type]; !ok {
		return mistake(cmp.Or(member(section, "type"), section), "%.64q is no type of correlation; use one of %s", c.Type, strings.Join(sorted.Keys(correlationTypes), ", "))
	}
	if c.Span, ok = parseTimespan(textOf(section, "timespan")); !ok {
		return mistake(cmp.Or(member(section, "timespan"), section),
			"'timespan' must be a number with s, m, h, d, w, M or y, such as 10m, and at most %d days", maxTimespan/day)
	}
	for _, reference := range inputsOf(section) {
		input, err := l.find(reference)
		if err != nil {
			return err
		}
		c.Inputs = append(c.Inputs, input)
	}
	if c.Inputs == nil {
		return mistake(section, "the correlation has no 'rules'; list their ids or names")
	}
	var fields []string
	if extended := extendedCondition(section); extended != nil {
		err = l.readExtended(d.file, c, extended)
	} else {
		fields, err = c.readCondition(section)
	}
	if err != nil {
		return err
	}
	feeds, err := l.feeds(r, c, member(section, "aliases"), fields)
	if err != nil {
		return err
	}
	r.Correlation = c
	l.activate(r)
	identity := fmt.Sprint(r.Key, c.Kind, c.Slides())
	for i, input := range c.Inputs {
		input.Feeds = append(input.Feeds, feeds[i])
		identity += fmt.Sprint(input.Key, feeds[i].GroupBy, feeds[i].Fields)
	}
	c.ID, c.Identity = r.ID, hashOf(identity)
	return nil
}

const (
	day         = 24 * time.Hour
	year        = 31_556_952 * time.Second // the mean of the calendar
	maxTimespan = 366 * day
)

var timespanUnits = map[string]time.Duration{
	"s": time.Second,
	"m": time.Minute,
	"h": time.Hour,
	"d": day,
	"w": 7 * day,
	"M": year / 12,
	"y": year,
}

func parseTimespan(text string) (time.Duration, bool) {
	digits := strings.TrimRight(text, "smhdwMy")
	unit := timespanUnits[text[len(digits):]]
	n, err := strconv.Atoi(digits)
	return time.Duration(n) * unit, err == nil && unit > 0 && n > 0 && n <= int(maxTimespan/unit)
}

func (c *Correlation) isTemporal() bool {
	return c.Kind == sigmawindow.Inputs || c.Kind == sigmawindow.Sequence
}

// readCondition sets the limits, and returns the fields whose values the correlation measures.
func (c *Correlation) readCondition(section *yaml.Node) (fields []string, _ error) {
	condition := member(section, "condition")
	isTemporal := c.isTemporal()
	if condition != nil {
		if err := checkKeys(condition, "the condition", slices.Concat(sigmawindow.Operators, []string{"field", "percentile"})...); err != nil {
			return nil, err
		}
	} else if isTemporal {
		c.Limits = []sigmawindow.Limit{{Operator: "gte", Number: float64(len(c.Inputs))}}
	}
	for key, value := range pairs(condition) {
		switch n, ok := ParseNumber(value.Value); {
		case key.Value == "field":
		case !ok:
			return nil, mistake(value, "'%s' needs a number", key.Value)
		case key.Value != "percentile":
			c.Limits = append(c.Limits, sigmawindow.Limit{Operator: key.Value, Number: n})
		case c.Kind != sigmawindow.Share || n < 0 || n > 100:
			return nil, mistake(value, "'percentile' needs the type value_percentile, and a number from 0 to 100")
		default:
			c.Kind, c.Percentile = sigmawindow.Percentile, n
		}
	}
	fields = append(textsOf(condition, "field"), textsOf(section, "field")...)
	at := cmp.Or(condition, section)
	switch hasValue := !isTemporal && c.Kind != sigmawindow.Events; {
	case c.Limits == nil:
		return nil, mistake(at, "the correlation needs a 'condition' such as 'gte: 10'")
	case hasValue && fields == nil:
		return nil, mistake(at, "%s needs a 'field' in its condition", c.Type)
	case !hasValue && fields != nil:
		return nil, mistake(at, "%s measures no 'field'; remove that, or use value_count", c.Type)
	case len(fields) > 1 && c.Kind != sigmawindow.Values && c.Kind != sigmawindow.Share:
		return nil, mistake(at, "%s takes only one 'field'", c.Type)
	case (isTemporal || c.Kind <= sigmawindow.Values) && c.needsNoEvent():
		return nil, mistake(at, "only a group without events meets the condition, but a group's window opens with its first event; count with a limit above 1")
	}
	return fields, nil
}

// needsNoEvent reports whether the limits exclude every count from 1 on.
func (c *Correlation) needsNoEvent() bool {
	return c.Kind != sigmawindow.Sequence && slices.ContainsFunc(c.Limits, func(l sigmawindow.Limit) bool {
		return l.Operator == "lt" && l.Number <= 1 || (l.Operator == "lte" || l.Operator == "eq") && l.Number < 1
	})
}

// feeds returns a Feed for each input of c, with the aliases resolved.
func (l *loader) feeds(to *Rule, c *Correlation, aliases *yaml.Node, fields []string) ([]Feed, error) {
	if aliases != nil {
		if err := checkKeys(aliases, "'aliases'"); err != nil {
			return nil, err
		}
	}
	feeds := make([]Feed, len(c.Inputs))
	for i, input := range c.Inputs {
		names := slices.Concat(c.GroupBy, fields)
		for j, name := range names {
			alias := member(aliases, name)
			if alias == nil {
				continue
			}
			if names[j] = cmp.Or(textOf(alias, input.Name), textOf(alias, input.Sigma.UUID)); names[j] == "" {
				return nil, mistake(alias, "the alias %.64q has no field for the rule %.100q; add a line 'NAME: FIELD'", name, cmp.Or(input.Name, input.Sigma.UUID))
			}
		}
		feeds[i] = Feed{To: to, Input: i, GroupBy: names[:len(c.GroupBy)], Fields: names[len(c.GroupBy):]}
	}
	return feeds, nil
}
