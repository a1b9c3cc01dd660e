package sigma

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"testudo/internal/analysis/event"
)

// Rule is a detection or a correlation.
type Rule struct {
	event.Rule

	Index int    // position in Set.Rules
	Key   uint64 // identifies the rule on all nodes; unlike ID, it doesn't collide
	Name  string // by which correlations and filters can refer to the rule; may be ""
	File  string
	Line  int

	Logsource   Logsource    // zero for a correlation
	Correlation *Correlation // nil for a detection

	// Feeds lists the correlations that count this rule. Unless one has "generate", only they
	// raise alerts, and this rule has NoLog and NoAR.
	Feeds []Feed

	Counted []string // the ids and names of the rules that a correlation counts, as written
	Filters []string // the file of each filter that applies to a detection

	// YieldsTo lists XML rules that report the same thing. The detection raises no alert for an event
	// that ends in one of them, or in a child of one.
	YieldsTo []int

	condition *node
	needs     []field // the fields that the correlations above the rule read
}

// Levels lists Sigma's levels, the lowest first.
var Levels = []string{"informational", "low", "medium", "high", "critical"}

// alertLevels has the level of alerts for each of Levels.
var alertLevels = []int{3, 5, 8, 12, 15}

// The ids of Sigma rules have nine digits: more than those of XML rules, and as many as the
// settings take.
const (
	FirstID = 100_000_000
	idCount = 900_000_000
)

// newRule reads the parts that detections and correlations have in common.
func (l *loader) newRule(d *document) (*Rule, error) {
	if err := checkKeys(d.Node, "a rule"); err != nil {
		return nil, err
	}
	r := d.describe()
	about := r.Sigma
	switch same := l.known[about.UUID]; {
	case about.Title == "":
		return nil, mistake(d.Node, "it has no 'title'; add one")
	case !slices.Contains(Levels, about.Level):
		return nil, mistake(member(d.Node, "level"), "%.64q is no level; use one of %s", about.Level, strings.Join(Levels, ", "))
	case about.Status == "deprecated" || about.Status == "unsupported":
		return nil, mistake(member(d.Node, "status"), "its status is %s; change that to use it anyway", about.Status).because(Retired)
	case same != nil:
		return nil, mistake(member(d.Node, "id"), "the rule in %s:%d has the same id and replaces it; give one of them a new id to keep both", same[0].File, same[0].Line).because(Replaced)
	}
	l.checkAdvice(d)
	return r, nil
}

// activate adds a complete rule to the set.
func (l *loader) activate(r *Rule) {
	if others := l.byID[r.ID]; others != nil {
		l.warn(r.File, r.Line, "The Sigma rule %.100q has the same number, %d, as the one in %s:%d. Both are active; give one of them a new 'id' to tell their alerts apart.",
			r.Description, r.ID, others[0].File, others[0].Line)
		r.Key += uint64(len(others))
	}
	r.Index, l.byID[r.ID], l.Rules = len(l.Rules), append(l.byID[r.ID], r), append(l.Rules, r)
	for _, name := range slices.Compact([]string{r.Sigma.UUID, r.Name}) {
		if name != "" {
			l.known[name] = append(l.known[name], r)
		}
	}
}

// find returns the active rule that a UUID or a name refers to.
func (l *loader) find(reference *yaml.Node) (*Rule, error) {
	found := l.known[reference.Value]
	if found == nil {
		found = l.known[strings.ToLower(reference.Value)]
	}
	switch len(found) {
	case 0:
		return nil, mistake(reference, "no active Sigma rule has the id or name %.100q; correct it, or see whether that rule is left out", reference.Value)
	case 1:
		return found[0], nil
	}
	return nil, mistake(reference, "the rules in %s:%d and %s:%d both have the name %.100q; rename one", found[0].File, found[0].Line, found[1].File, found[1].Line, reference.Value)
}

// Find returns the rule that has the given number, UUID or name, or nil.
func (s *Set) Find(reference string) *Rule {
	for _, r := range s.Rules {
		if r.isCalled(reference) {
			return r
		}
	}
	return nil
}

// FindLeftOut is like Find for the rules that are left out.
func (s *Set) FindLeftOut(reference string) *Omission {
	for _, o := range s.LeftOut {
		if o.Rule != nil && o.Rule.isCalled(reference) {
			return o
		}
	}
	return nil
}

func (r *Rule) isCalled(reference string) bool {
	return reference != "" && (r.Name == reference || strings.EqualFold(r.Sigma.UUID, reference) || fmt.Sprint(r.ID) == reference)
}

func (l *loader) addRule(d *document) error {
	r, err := l.newRule(d)
	if err != nil {
		return err
	}
	at := member(d.Node, "logsource")
	if at == nil {
		return mistake(d.Node, "it has no 'logsource'; add one")
	}
	if r.condition, err = l.detection(d.file, member(d.Node, "detection"), "timeframe"); err != nil {
		return err
	}
	if r.YieldsTo, err = ruleIDs(member(d.Node, "yields_to")); err != nil {
		return err
	}
	g := l.group(r.Logsource)
	if g == nil {
		return mistake(at, "no source delivers the logsource %s; add one in a mapping file", r.Logsource).because(Unmapped)
	}
	for key := range pairs(at) {
		if !slices.Contains([]string{"product", "category", "service", "definition", "description"}, key.Value) {
			l.warn(d.file, key.Line, "The key %.64q of the Sigma rule's logsource has no effect. Only product, category and service select events.", key.Value)
		}
	}
	g.rules = append(g.rules, r)
	l.activate(r)
	return nil
}

// ruleIDs returns the ids of XML rules in a scalar or a list.
func ruleIDs(n *yaml.Node) (ids []int, _ error) {
	for _, item := range items(n) {
		id, err := strconv.Atoi(item.Value)
		if err != nil || id <= 0 || id >= FirstID {
			return nil, mistake(item, "'yields_to' takes the ids of XML rules, such as 100010")
		}
		ids = append(ids, id)
	}
	return ids, nil
}
