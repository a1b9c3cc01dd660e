package webui

import (
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/platform/lazyregexp"
)

const (
	rulesPath = prefix + "rules"
	rulesRead = "rules:read"
)

// rulePath returns the URL of a rule's view.
func rulePath(id int) string { return rulesPath + "/" + strconv.Itoa(id) }

// ruleSource is a rule as it is written in its file: {{template "rule-source" .}}.
type ruleSource struct {
	ID   int
	File string
	// Parts holds runs of consecutive lines. For an XML rule, the variables that it uses and the
	// start of its <group> come before the rule itself.
	Parts [][]clusterview.Line
}

// loadedRules returns the ruleset that this node uses, or nil if it has none.
func (h *Handler) loadedRules() *ruleset.Ruleset {
	if h.cfg.Analysis == nil {
		return nil
	}
	return h.cfg.Analysis.Rules()
}

// mayReadRules reports whether the user may read the rules in a file.
func (r *request) mayReadRules(file string) bool {
	return editapi.MayQuote(r.who.Permissions, file)
}

// ruleSource returns the text of a rule, or nil if the rule is gone or the user may not read it.
func (h *Handler) ruleSource(r *request, id int) *ruleSource {
	file, line := h.locateRule(r, id)
	if file == "" || !r.mayReadRules(file) {
		return nil
	}
	text, ok := h.ruleFileText(r, file)
	if !ok {
		return nil
	}
	lines, find := strings.Split(strings.TrimRight(text, "\r\n"), "\n"), xmlSpans
	if ruleset.IsSigma(file) {
		find = sigmaSpans
	}
	s := &ruleSource{ID: id, File: file}
	for _, span := range find(lines, id, line) {
		var part []clusterview.Line
		for n := span.first; n <= min(span.last, len(lines)); n++ {
			part = append(part, clusterview.Line{Number: n, Text: strings.TrimSuffix(lines[n-1], "\r")})
		}
		s.Parts = append(s.Parts, part)
	}
	if s.Parts == nil {
		return nil
	}
	return s
}

// ruleFileText returns the master's copy of a rule file, or the text of the built-in rules.
func (h *Handler) ruleFileText(r *request, file string) (text string, ok bool) {
	if text, ok := rule.BuiltInText(file); ok {
		return text, true
	}
	target := "/rules/files/" + url.PathEscape(path.Base(file)) + "?raw=true"
	if !path.IsAbs(file) {
		target += "&relative_dirname=" + url.QueryEscape(path.Dir(file))
	}
	err := h.get(r, target, &text)
	return text, err == nil
}

// locateRule returns the file that defines a rule, or "". The line is 0 if it is unknown.
func (h *Handler) locateRule(r *request, id int) (file string, line int) {
	if set := h.loadedRules(); set != nil {
		if found := findRule(set, id); found != nil {
			return found.File, found.Line
		}
		if found := set.Sigma.Find(strconv.Itoa(id)); found != nil {
			return found.File, found.Line
		}
		return "", 0
	}
	var found affected[struct {
		Filename string
		Folder   string `json:"relative_dirname"`
	}]
	if h.get(r, "/rules?status=enabled&rule_ids="+strconv.Itoa(id), &found) != nil || len(found.Data.Items) == 0 {
		return "", 0
	}
	last := found.Data.Items[len(found.Data.Items)-1] // a later definition overwrites an earlier one
	return last.Folder + "/" + last.Filename, 0
}

// findRule returns the XML rule with an id, or nil.
func findRule(set *ruleset.Ruleset, id int) *rule.Rule {
	if i := slices.IndexFunc(set.Rules.All, func(r *rule.Rule) bool { return r.ID == id }); i >= 0 {
		return set.Rules.All[i]
	}
	return nil
}

// span is a range of lines. The first line of a file is 1.
type span struct{ first, last int }

var (
	ruleEnd  = lazyregexp.New(`(?i)</rule\s*>`)
	variable = lazyregexp.New(`(?i)^\s*<var\s+name=["']([^"']+)`)
)

// xmlSpans returns the lines of an XML rule and those that it depends on. If the file defines the
// id twice, the definition at the given line is preferred to the last one.
func xmlSpans(lines []string, id, line int) (spans []span) {
	groups, _ := rulexml.Parse("", []byte(strings.Join(lines, "\n"))) // a broken file has no rules
	var group, found *rulexml.Element
	for _, g := range groups {
		for _, e := range g.Children {
			text, _ := e.Attr("id")
			if n, _ := strconv.Atoi(text); n == id && (found == nil || found.Line != line) {
				group, found = g, e
			}
		}
	}
	if found == nil {
		return nil
	}
	last := found.Line
	for _, child := range found.Children {
		last = child.Line
	}
	for last < len(lines) && !ruleEnd.MatchString(lines[last-1]) {
		last++
	}
	written := strings.ToLower(strings.Join(lines[found.Line-1:min(last, len(lines))], "\n"))
	for i, text := range lines[:found.Line-1] {
		if m := variable.FindStringSubmatch(text); i+1 == group.Line || m != nil && strings.Contains(written, "$"+strings.ToLower(m[1])) {
			spans = append(spans, span{i + 1, i + 1})
		}
	}
	return append(spans, span{found.Line, last})
}

// sigmaSpans returns the lines of the YAML document that holds a Sigma rule.
func sigmaSpans(lines []string, id, _ int) []span {
	rules := sigma.Describe(sigma.File{Text: []byte(strings.Join(lines, "\n"))}).Rules
	i := slices.IndexFunc(rules, func(r *sigma.Rule) bool { return r.ID == id })
	if i < 0 {
		return nil
	}
	s := span{rules[i].Line, rules[i].Line}
	for s.first > 1 && !strings.HasPrefix(lines[s.first-2], "---") {
		s.first--
	}
	for s.last < len(lines) && !strings.HasPrefix(lines[s.last], "---") {
		s.last++
	}
	return []span{s}
}
