package explain

import (
	"fmt"
	"slices"
	"strings"
)

// maxShown is the maximum number of non-matching siblings that are shown.
const maxShown = 5

// treeStep is a step in the tree that StepLines prints.
type treeStep struct {
	Step
	title    string
	children []*treeStep
	hasMatch bool // one of the children matched
}

// StepLines formats the steps as human-readable lines. Unless all is set, it shows the
// matches and the most relevant failures, and only counts the rest.
func (r *Report) StepLines(all bool) []string {
	p := r.Predecoding
	if p == nil {
		return nil
	}
	timestamp, program := "missing", "missing, so only decoders without <program_name> are tried"
	if p.Timestamp != "" {
		timestamp = quote(p.Timestamp)
	}
	if p.Program != nil {
		program = quote(*p.Program)
	}
	lines := []string{
		"pre-decoding",
		"  timestamp     " + timestamp,
		"  hostname      " + quote(p.Hostname),
		"  program_name  " + program,
		"  location      " + quote(p.Location),
		"  log           " + quote(p.Log),
	}
	var decoders, rules treeStep
	for _, s := range r.Decoders {
		decoders.add(&treeStep{Step: s.Step, title: s.Name})
	}
	for _, s := range r.Rules {
		rules.add(&treeStep{Step: s.Step, title: fmt.Sprintf("%d, level %d: %s", s.ID, s.Level, s.Description)})
	}
	lines = append(lines, "decoders")
	if p.Windows {
		lines = []string{"decoders", "  none is tried on a Windows event"}
	}
	lines = decoders.appendChildren(lines, "  ", all)
	lines = rules.appendChildren(append(lines, "rules"), "  ", all)
	if r.Omitted > 0 {
		lines = append(lines, fmt.Sprintf("%d more steps don't fit into an answer; ask about one rule with --rule", r.Omitted))
	}
	if r.Logsources != nil {
		lines = append(lines, "Sigma logsources")
		if len(r.Logsources) == 0 {
			lines = append(lines, "  none for which there are rules")
		}
	}
	for _, s := range r.Logsources {
		lines = append(lines, fmt.Sprintf("  %s, rules: %d", s.Logsource, s.Rules))
	}
	return lines
}

// add inserts child under the most recently added step one level above it.
func (r *treeStep) add(child *treeStep) {
	for depth := 0; depth < child.Depth && len(r.children) > 0; depth++ {
		r = r.children[len(r.children)-1]
	}
	r.children = append(r.children, child)
	r.hasMatch = r.hasMatch || child.matched()
}

func (r *treeStep) matched() bool { return r.Result == Matched || r.Result == Fired }

// interest rates how useful it is to show a child that didn't match. Higher is more
// useful, and 0 means that the child is hidden.
func (r *treeStep) interest(child *treeStep) (rank int) {
	if child.Result == Skipped {
		rank += 5
	} else if child.Near {
		rank += 4
	}
	c := child.Condition
	forOtherProgram := r.hasMatch && c != nil && (c.Test == "decoded_as" || c.Test == "program_name")
	if own := !strings.HasPrefix(child.File, "ruleset/"); own && !forOtherProgram {
		rank += 2
	}
	// Rank the child higher in two cases: its parent r is the rule that fired, or r
	// matched but none of its few children did.
	if r.Result == Fired || r.Result == Matched && len(r.children) <= maxShown && !r.hasMatch {
		rank++
	}
	return rank
}

// likeliest returns the non-matching children that are most worth showing.
func (r *treeStep) likeliest() []*treeStep {
	misses := slices.DeleteFunc(slices.Clone(r.children), func(c *treeStep) bool { return c.matched() || r.interest(c) == 0 })
	slices.SortStableFunc(misses, func(a, b *treeStep) int { return r.interest(b) - r.interest(a) })
	return misses[:min(len(misses), maxShown)]
}

func (r *treeStep) appendChildren(lines []string, indent string, all bool) []string {
	likeliest, folded := r.likeliest(), map[string]int{}
	lastHeading := "" // the steps of one decoder share a heading
	for _, c := range r.children {
		if !all && !c.matched() && !slices.Contains(likeliest, c) {
			folded[c.Result]++
			continue
		}
		if heading := fmt.Sprintf("%s%-7s %s  (%s)", indent, c.Result, c.title, c.Place); heading != lastHeading {
			lines, lastHeading = append(lines, heading), heading
		}
		if c.Reason != "" {
			lines = append(lines, indent+"        "+c.Reason)
		}
		lines = c.appendChildren(lines, indent+"  ", all)
	}
	for _, result := range []string{Failed, Skipped} {
		if n := folded[result]; n > 0 {
			lines = append(lines, fmt.Sprintf("%s(%d more %s)", indent, n, result))
		}
	}
	return lines
}

// Lines formats the answer as human-readable lines.
func (a *RuleAnswer) Lines() []string {
	name := fmt.Sprintf("rule %d", a.ID)
	if a.Sigma != "" {
		name = "Sigma rule " + quote(a.Sigma)
	}
	title := name + " didn't fire"
	if a.Fired {
		title = name + " fired"
	}
	if a.File != "" {
		title += "  (" + a.String() + ")"
	}
	lines := append(make([]string, 0, 1+len(a.Reasons)), title)
	for _, reason := range a.Reasons {
		lines = append(lines, "  "+reason)
	}
	return lines
}
