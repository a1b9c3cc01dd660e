package alertsearch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/setdiff"
)

// Limits on the different values that a node counts for one field. Beyond them it forgets the
// rarer half.
const (
	maxCounted      = 100_000
	maxCountedBytes = 8 << 20
)

const nodeField = "node"

// topPaths returns the fields whose values count for a name in Query.Top.
func topPaths(name string) ([]string, error) {
	switch name {
	case nodeField:
		return []string{nodeField}, nil
	case "group":
		return nil, errors.New(`alerts can't be counted by group; search for "group:NAME" instead`)
	}
	return alertquery.Paths(name)
}

// topCounter counts the values of a field on one node.
type topCounter struct {
	paths   []string
	values  map[string]*counted
	bytes   int
	missing int
	lost    int // upper bound of the count that a value has lost to forget
	alerts  int // numbers the alerts, so that each counts a value once
	perKey  []int
}

type counted struct {
	count, lastAlert int
	label            string // label of an agent.id
	latest           *hit   // latest alert of a rule.id
}

func newTopCounter(name string) *topCounter {
	paths, _ := topPaths(name) // the request is valid
	return &topCounter{paths: paths, values: map[string]*counted{}}
}

func (c *topCounter) needsText() bool {
	return !slices.Contains([]string{nodeField, alertquery.RuleID, alertquery.RuleLevel, alertquery.AgentID, alertquery.AgentName}, c.paths[0])
}

// blockValues holds the values that a field has in a block's matches.
type blockValues struct {
	text []byte
	ends []int // in text; endOfAlert follows the values of each alert
}

const endOfAlert = -1

// readValues reads the fields that have no column from the lines of a block's matches.
func readValues(s *scanner, tops []*topCounter) ([]blockValues, error) {
	found := make([]blockValues, len(tops))
	var w alertquery.Walker
	for _, c := range tops {
		if c.needsText() {
			w.Fields = append(w.Fields, c.paths...)
		}
	}
	if len(w.Fields) == 0 || len(s.rows) == 0 {
		return found, nil
	}
	if err := s.readText(); err != nil {
		return nil, err
	}
	visit := func(path, value []byte) bool {
		for i, c := range tops {
			if slices.Contains(c.paths, string(path)) {
				found[i].text = appendValue(found[i].text, value)
				found[i].ends = append(found[i].ends, len(found[i].text))
			}
		}
		return true
	}
	for _, row := range s.rows {
		w.Walk(s.line(row), visit)
		for i := range found {
			found[i].ends = append(found[i].ends, endOfAlert)
		}
	}
	return found, nil
}

// appendValue appends a value in the form of Value.Value. A shortened one is longer than MaxText.
func appendValue(dst, value []byte) []byte {
	if len(value) <= MaxText {
		return append(dst, value...)
	}
	return fmt.Appendf(dst, "%s [%016x]", logging.Shorten(value, MaxText), setdiff.Hash(value))
}

func (c *topCounter) entry(value []byte) *counted {
	v := c.values[string(value)]
	if v == nil {
		v = &counted{lastAlert: -1}
		c.values[string(value)] = v
		c.bytes += len(value)
	}
	return v
}

// add counts the values of a block's matches.
func (c *topCounter) add(s *scanner, read blockValues) {
	switch field := c.paths[0]; {
	case len(s.rows) == 0:
	case c.needsText():
		c.addRead(read)
	case field == nodeField:
		c.entry([]byte(s.node)).count += len(s.rows)
	case field == alertquery.RuleID || field == alertquery.RuleLevel:
		c.eachKey(s, s.block.Kinds(), s.block.Kind, func(kind, row, n int) {
			text := s.kindText(field, kind)
			if text == nil {
				c.missing += n
				return
			}
			v := c.entry(text)
			v.count += n
			if field == alertquery.RuleID && (v.latest == nil || s.block.Time(row) > v.latest.time) {
				v.latest = new(s.hit(row))
			}
		})
	default:
		c.eachKey(s, s.block.Sources(), s.block.Source, func(source, _, n int) {
			name := s.block.Name(source)
			switch {
			case field == alertquery.AgentID:
				v := c.entry([]byte(s.block.Agent(source).String()))
				v.count += n
				if id := s.block.Agent(source); v.label == "" || id == agent.Manager {
					v.label = mergeLabels(id.String(), v.label, logging.Shorten(name, maxDescription))
				}
			case len(name) == 0:
				c.missing += n
			default:
				s.digits = appendValue(s.digits[:0], name)
				c.entry(s.digits).count += n
			}
		})
	}
	if len(c.values) > maxCounted || c.bytes > maxCountedBytes {
		c.forget()
	}
}

// mergeLabels returns one label for a value. Agent 000 must not get the name of one of its devices.
func mergeLabels(value, a, b string) string {
	if value == agent.Manager.String() && a != "" && b != "" && a != b {
		return "nodes and devices"
	}
	return cmp.Or(a, b)
}

// eachKey calls f once for each kind or source of the matches, with its last row and its count.
func (c *topCounter) eachKey(s *scanner, keys int, keyOf func(row int) int, f func(key, row, n int)) {
	c.perKey = append(c.perKey[:0], make([]int, keys)...)
	for _, row := range s.rows {
		c.perKey[keyOf(row)]++
	}
	for _, row := range s.rows {
		if key := keyOf(row); c.perKey[key] > 0 {
			f(key, row, c.perKey[key])
			c.perKey[key] = 0
		}
	}
}

func (c *topCounter) addRead(read blockValues) {
	start := 0
	hasValue := false
	for _, end := range read.ends {
		if end == endOfAlert {
			c.alerts++
			if !hasValue {
				c.missing++
			}
			hasValue = false
			continue
		}
		if v := c.entry(read.text[start:end]); v.lastAlert != c.alerts {
			v.count++
			v.lastAlert = c.alerts
		}
		start = end
		hasValue = true
	}
}

func (c *topCounter) forget() {
	counts := make([]int, 0, len(c.values))
	for _, v := range c.values {
		counts = append(counts, v.count)
	}
	slices.Sort(counts)
	median := counts[len(counts)/2]
	left := len(counts) / 2
	for value, v := range c.values {
		if v.count <= median && len(c.values) > left {
			delete(c.values, value)
			c.bytes -= len(value)
		}
	}
	c.lost += median
}

// nodeTop is a node's part of a Top.
type nodeTop struct {
	Values  []nodeValue `json:"values"` // the most frequent ones, and the wanted ones even if their count is 0
	Below   int         `json:"below"`  // the highest count of a value that isn't listed
	Lost    int         `json:"lost"`   // every count may be too low by this much
	Missing int         `json:"missing"`
}

type nodeValue struct {
	Value
	IsCommon bool `json:"is_common,omitempty"` // a rule's Label fits all its alerts; otherwise it is an example
	example  *Row // its description becomes the label
}

func compareValues(a, b Value) int {
	return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Value, b.Value))
}

func (c *topCounter) report(limit int, wanted []string) nodeTop {
	all := make([]Value, 0, len(c.values))
	for value, v := range c.values {
		all = append(all, Value{Value: value, Count: v.count})
	}
	slices.SortFunc(all, compareValues)
	top := nodeTop{Lost: c.lost, Missing: c.missing}
	listed := map[string]bool{}
	if spare := 2*limit + 100; len(all) > spare { // a value that is first overall may be far from it on each node
		top.Below = all[spare].Count
		all = all[:spare]
	}
	for _, value := range wanted {
		all = append(all, Value{Value: value})
	}
	for i, v := range all {
		if listed[v.Value] {
			continue
		}
		out := nodeValue{Value: v}
		if known := c.values[v.Value]; known != nil {
			out.Count = known.count
			out.Label = known.label
			if known.latest != nil && (i < limit || slices.Contains(wanted, v.Value)) {
				out.example = new(known.latest.row())
			}
		}
		listed[v.Value] = true
		top.Values = append(top.Values, out)
	}
	return top
}

// mergeTop adds up the nodes' lists. It also returns the values that the nodes should be asked
// about, because one of them may have left them out.
func mergeTop(field string, limit int, parts []nodeTop) (top Top, wanted []string) {
	type sum struct {
		Value
		doubt int // upper bound of the value's count on the nodes that haven't listed it
		rule  ruleLabel
	}
	top = Top{Field: field, Values: []Value{}}
	below, lost := 0, 0
	for _, p := range parts {
		below += p.Below
		lost += p.Lost
		top.Missing += p.Missing
	}
	isRule := field == "rule" || field == alertquery.RuleID
	totals := map[string]*sum{}
	for _, p := range parts {
		for _, v := range p.Values {
			s := totals[v.Value.Value]
			if s == nil {
				s = &sum{Value: Value{Value: v.Value.Value, Cut: len(v.Value.Value) > MaxText}, doubt: below}
				totals[v.Value.Value] = s
			}
			s.Count += v.Count
			s.Label = mergeLabels(v.Value.Value, s.Label, v.Label)
			if isRule {
				s.rule.add(v)
				s.Label = s.rule.String()
			}
			s.doubt -= p.Below
		}
	}
	lowest := 0 // the count that a value must exceed to be listed
	doubt := func(n, unknown int) {
		if unknown > 0 && n+unknown > lowest {
			top.Uncertain = max(top.Uncertain, n+unknown)
		}
	}
	for i, s := range slices.SortedFunc(maps.Values(totals), func(a, b *sum) int { return compareValues(a.Value, b.Value) }) {
		isListed := i < limit && s.Count > 0
		if isListed {
			top.Values = append(top.Values, s.Value)
			top.Uncertain = max(top.Uncertain, s.doubt)
			if i == limit-1 {
				lowest = s.Count
			}
		} else {
			top.More = top.More || s.Count > 0
			doubt(s.Count, s.doubt)
		}
		lacksLabel := isListed && s.Label == "" && len(parts) > 1 && isRule
		if (lacksLabel || s.doubt > 0 && s.Count+s.doubt > lowest) && len(wanted) < maxWanted {
			wanted = append(wanted, s.Value.Value)
		}
	}
	doubt(0, below)
	top.More = top.More || below > 0
	top.Uncertain += lost
	return top, wanted
}
