package webui

import (
	"net/http"
	"slices"
	"strconv"

	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
)

// rulePage is the data of rule.html.
type rulePage struct {
	ruleRow
	Source    *ruleSource // nil if the file can't be read, or no longer has the rule
	Relatives []relatives
	Filters   []string // files with Sigma filters for this rule
}

// relatives are the rules that have one kind of relation to a rule.
type relatives struct {
	Title, Text string
	Rules       []ruleRow
	Hidden      int // rules that the user may not read
}

func (h *Handler) rule(r *request) (content, error) {
	set, err := h.readableRuleset(r)
	if err != nil {
		return content{}, err
	}
	id, err := strconv.Atoi(r.PathValue("id"))
	if err != nil {
		return notFound(r)
	}
	p := new(rulePage)
	if x := findRule(set, id); x != nil {
		p.ruleRow, p.Relatives = xmlRow(x), xmlRelatives(set.Rules, x)
	} else if s := set.Sigma.Find(strconv.Itoa(id)); s != nil {
		p.ruleRow, p.Relatives, p.Filters = sigmaRow(s), sigmaRelatives(s), slices.Clone(s.Filters)
	} else if o := set.Sigma.FindLeftOut(strconv.Itoa(id)); o != nil && r.mayReadRules(o.File) {
		return content{}, &problem{http.StatusNotFound, "This rule isn’t in use.", o.Problem().Error()}
	} else {
		return content{}, &problem{http.StatusNotFound, h.cfg.Node + " has loaded no rule " + strconv.Itoa(id) + ".",
			"It may have been removed. If its file still has it, 'testudo ruleset check' says why it is left out."}
	}
	if !r.mayReadRules(p.File) {
		if editor := editorPath(p.File); editor != "" && ruleset.IsSilence(p.File) { // the editor checks the silence's agents
			return content{redirect: editor}, nil
		}
		return content{}, denied("this rule", rulesRead)
	}
	p.Relatives = slices.DeleteFunc(p.Relatives, func(some relatives) bool { return len(some.Rules) == 0 })
	for i := range p.Relatives {
		some := &p.Relatives[i]
		all := len(some.Rules)
		some.Rules = r.readableRules(some.Rules)
		some.Hidden = all - len(some.Rules)
	}
	for i, file := range p.Filters {
		if !r.mayReadRules(file) {
			p.Filters[i] = "a file that you may not read"
		}
	}
	p.Source = h.ruleSource(r, id)
	return content{template: "rule", title: "Rule " + strconv.Itoa(id), data: p, still: true}, nil
}

func xmlRelatives(tree *rule.Tree, of *rule.Rule) []relatives {
	var parents, children, counted, counters []ruleRow
	add := func(rows *[]ruleRow, r *rule.Rule) {
		if !slices.Contains(*rows, xmlRow(r)) { // a rule can occur at several nodes
			*rows = append(*rows, xmlRow(r))
		}
	}
	var visit func(parent *rule.Rule, nodes []*rule.Node)
	visit = func(parent *rule.Rule, nodes []*rule.Node) {
		for _, n := range nodes {
			if n.Rule == of && parent != nil {
				add(&parents, parent)
			} else if parent == of {
				add(&children, n.Rule)
			}
			visit(n.Rule, n.Children)
		}
	}
	visit(nil, tree.Roots)
	for _, r := range tree.All {
		if r.Scenario.Takes(of.Login) {
			add(&counters, r)
		} else if of.Scenario.Takes(r.Login) {
			add(&counted, r)
		}
		for _, by := range r.CountedBy {
			if r == of {
				add(&counters, by.Counts.Rule)
			} else if by.Counts.Rule == of && !by.Counts.Regex {
				add(&counted, r)
			}
		}
	}
	return []relatives{
		{Title: "Parents", Text: "The rule is tried only on events that match one of these.", Rules: parents},
		{Title: "Children", Text: "If one of these matches too, it fires instead.", Rules: children},
		{Title: "Counts", Text: "The rule counts the events of these rules.", Rules: counted},
		{Title: "Counted by", Text: "These rules count its events.", Rules: counters},
	}
}

func sigmaRelatives(of *sigma.Rule) []relatives {
	var counted []ruleRow
	counters := make([]ruleRow, 0, len(of.Feeds))
	if c := of.Correlation; c != nil {
		for _, input := range c.Inputs {
			counted = append(counted, sigmaRow(input))
		}
	}
	for _, feed := range of.Feeds {
		counters = append(counters, sigmaRow(feed.To))
	}
	return []relatives{
		{Title: "Counts", Text: "The correlation counts the matches of these rules.", Rules: counted},
		{Title: "Counted by", Text: "These correlations count its matches.", Rules: counters},
	}
}
