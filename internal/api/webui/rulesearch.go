package webui

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/platform/sorted"
)

// ruleRow is a loaded rule of either language.
type ruleRow struct {
	*event.Rule
	File string
	xml  *rule.Rule // nil for a Sigma rule
}

func xmlRow(r *rule.Rule) ruleRow    { return ruleRow{&r.Rule, r.File, r} }
func sigmaRow(r *sigma.Rule) ruleRow { return ruleRow{&r.Rule, r.File, nil} }

// FileName returns the name of the rule's file, without its directory.
func (r ruleRow) FileName() string { return path.Base(r.File) }

// GroupNames returns the rule's groups.
func (r ruleRow) GroupNames() []string { return rule.SplitGroups(r.Groups) }

// Remark says why a rule never raises an alert, or returns "".
func (r ruleRow) Remark() string {
	switch {
	case r.xml != nil && r.xml.NoAlert:
		return "only its children fire"
	case r.Level == 0 || r.NoLog:
		return "raises no alert"
	}
	return ""
}

// words returns the texts in which a search looks, in lower case.
func (r ruleRow) words() string {
	texts := []string{r.Description, r.Groups, r.FileName()}
	for _, t := range r.Mitre {
		texts = append(texts, t.ID)
	}
	if s := r.Sigma; s != nil {
		return strings.ToLower(strings.Join(slices.Concat(texts, s.Tags, []string{s.UUID, s.Author, s.Description}), "\n"))
	}
	for i := range r.xml.Conditions {
		c := &r.xml.Conditions[i]
		texts = append(texts, c.Text)
		if c.Pattern != nil {
			texts = append(texts, c.Pattern.String())
		}
	}
	return strings.ToLower(strings.Join(texts, "\n"))
}

// ruleSearch is the data of rulesearch.html.
type ruleSearch struct {
	pager
	Rules   []ruleRow
	Partial bool // the user may not read some of the loaded rules

	Levels, Groups, Techniques, Languages []option
}

// readableRuleset returns the ruleset in use, if the user may read any rules.
func (h *Handler) readableRuleset(r *request) (*ruleset.Ruleset, error) {
	if !r.who.Permissions.AllowsAny(rulesRead) {
		return nil, denied("rules", rulesRead)
	}
	if set := h.loadedRules(); set != nil {
		return set, nil
	}
	return nil, h.errNoRuleset()
}

// readableRules removes the rules that the user may not read, and sorts the others by ID.
func (r *request) readableRules(rows []ruleRow) []ruleRow {
	allowed := map[string]bool{} // by file
	rows = slices.DeleteFunc(rows, func(row ruleRow) bool {
		if _, known := allowed[row.File]; !known {
			allowed[row.File] = r.mayReadRules(row.File)
		}
		return !allowed[row.File]
	})
	slices.SortStableFunc(rows, func(a, b ruleRow) int { return a.ID - b.ID })
	return rows
}

func (h *Handler) searchRules(r *request) (content, error) {
	set, err := h.readableRuleset(r)
	if err != nil {
		return content{}, err
	}
	p := &ruleSearch{pager: newPager(r, "q", "level", "group", "technique", "language")}
	matches, err := p.filter()
	if err != nil {
		return content{}, err
	}
	var rows []ruleRow
	for _, x := range set.Rules.Rules {
		rows = append(rows, xmlRow(x))
	}
	for _, s := range set.Sigma.Rules {
		rows = append(rows, sigmaRow(s))
	}
	loaded := len(rows)
	rows = r.readableRules(rows)
	p.Partial = len(rows) < loaded
	p.addOptions(rows)
	rows = slices.DeleteFunc(rows, func(row ruleRow) bool { return !matches(row) })
	p.Total = len(rows)
	if last := p.overrun(); last != "" {
		return content{redirect: last}, nil
	}
	p.Rules = rowsOfPage(&p.pager, rows)
	return content{template: "rulesearch", title: "Search rules", data: p, still: true}, nil
}

// maxSearchWords bounds the work of one search.
const maxSearchWords = 32

// filter returns the test that the request's parameters describe.
func (p *ruleSearch) filter() (func(ruleRow) bool, error) {
	words := strings.Fields(strings.ToLower(p.Text()))
	group, technique, language := p.Query.Get("group"), strings.ToUpper(p.Query.Get("technique")), p.Query.Get("language")
	level, err := strconv.Atoi(cmp.Or(p.Query.Get("level"), "0"))
	switch {
	case err != nil:
		return nil, badFilter("The level must be a number.")
	case language != "" && language != "xml" && language != "sigma":
		return nil, badFilter("The language must be xml or sigma.")
	case len(words) > maxSearchWords:
		return nil, badFilter("A search can have " + number(maxSearchWords) + " words.")
	}
	hasTechnique := func(t event.Technique) bool { return strings.HasPrefix(t.ID+".", technique+".") } // T1110 includes T1110.001
	return func(r ruleRow) bool {
		if r.Level < level || group != "" && !slices.Contains(r.GroupNames(), group) ||
			technique != "" && !slices.ContainsFunc(r.Mitre, hasTechnique) || language != "" && (language == "sigma") != (r.Sigma != nil) {
			return false
		}
		if len(words) == 0 {
			return true
		}
		id, text := strconv.Itoa(r.ID), r.words()
		return !slices.ContainsFunc(words, func(word string) bool { return word != id && !strings.Contains(text, word) })
	}, nil
}

// addOptions offers the groups and techniques that the rules have.
func (p *ruleSearch) addOptions(rows []ruleRow) {
	groups, techniques := map[string]bool{}, map[string]bool{}
	for _, row := range rows {
		for _, name := range row.GroupNames() {
			groups[name] = true
		}
		for _, t := range row.Mitre {
			techniques[t.ID] = true
		}
	}
	p.Groups = anyOf(p.Query.Get("group"), sorted.Keys(groups))
	p.Techniques = anyOf(p.Query.Get("technique"), sorted.Keys(techniques))
	p.Languages = choose(p.Query.Get("language"), option{Name: "Any"}, option{Value: "xml", Name: "XML"}, option{Value: "sigma", Name: "Sigma"})
	p.Levels = []option{{Name: "Any"}}
	for level := 1; level <= 15; level++ {
		p.Levels = append(p.Levels, option{Value: number(level), Name: number(level) + " and up"})
	}
	p.Levels = choose(p.Query.Get("level"), p.Levels...)
}
