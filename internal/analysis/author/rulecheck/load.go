package rulecheck

import (
	"cmp"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/lazyregexp"
)

// load compiles the ruleset and turns the compiler's errors and warnings into findings.
// Compiling stops at the first broken file, so load leaves that file out and tries
// again. It returns nil if a node would refuse the ruleset.
func (c *checker) load(source ruleset.Source) *ruleset.Ruleset {
	for complete := true; ; complete = false {
		loaded, problems, err := source.Compile()
		refusals := slices.DeleteFunc(slices.Clone(problems), func(p *ruleset.Problem) bool { return p.Warning })
		if err != nil && len(refusals) == 0 {
			refusals = append(refusals, &ruleset.Problem{Text: err.Error()})
		}
		if len(refusals) > 0 && (complete || refusals[0].File != "") {
			c.reportRefusal(refusals)
			if leaveOut(&source, refusals[0].File) {
				continue
			}
		}
		for _, p := range problems {
			if p.Warning {
				c.reportWarning(p)
			}
		}
		if !complete {
			return nil
		}
		return loaded
	}
}

// leaveOut removes a file from source without modifying the underlying slices. It
// returns false if there is no such file.
func leaveOut(source *ruleset.Source, name string) bool {
	isFile := func(f ruleset.File) bool { return f.Name == name }
	for _, files := range []*[]ruleset.File{&source.Decoders, &source.Lists, &source.Rules} {
		if slices.ContainsFunc(*files, isFile) {
			*files = slices.DeleteFunc(slices.Clone(*files), isFile)
			return true
		}
	}
	return false
}

// messageParts extracts the error number and the first quoted value from a loader
// message. These messages are Wazuh's, so their wording is stable.
var messageParts = lazyregexp.New(`^(?:\((\d+)\))?[^']*'?([^']*)`)

func splitMessage(text string) (code, value string) {
	parts := messageParts.FindStringSubmatch(text)
	return parts[1], parts[2]
}

// inRefusedFile reports whether any file that failed to load contains text. Callers use
// it to suppress follow-up errors: a name may be unknown only because the file that
// defines it was rejected.
func (c *checker) inRefusedFile(text string) bool {
	return slices.ContainsFunc(c.files, func(f *file) bool { return f.refused && strings.Contains(f.text, text) })
}

// reportRefusal turns a loader's messages about one rejected file into a finding.
func (c *checker) reportRefusal(problems []*ruleset.Problem) {
	at := Place{problems[0].File, problems[0].Line}
	code, value := splitMessage(problems[0].Text)
	unknownDecoder := code == "2101" || strings.HasPrefix(problems[0].Text, "Invalid decoder name")
	isConsequence := unknownDecoder && c.inRefusedFile(`"`+value+`"`)
	if f := c.file(at.File); f != nil {
		f.refused = true
	}
	if isConsequence {
		return
	}
	texts := make([]string, len(problems))
	for i, p := range problems {
		texts[i] = p.Text
	}
	f := c.report(loadError, at, "%s", strings.Join(texts, " ")).advise("%s", cmp.Or(problems[0].Advice, "Correct this first: nodes refuse the whole ruleset."))
	f.Fatal = true
	if d := c.definitionAt(at); d != nil && unknownDecoder {
		c.explainUnknownDecoder(f, d, value)
	}
}

// explainUnknownDecoder adds what the loader can't know: the decoders of later files and drafts.
func (c *checker) explainUnknownDecoder(f *Finding, user *definition, name string) {
	switch d := first(c.decoders, func(d *decoder) bool { return d.name == name && d.definition != user }); {
	case d == nil:
		names := make([]string, len(c.decoders))
		for i, other := range c.decoders {
			names[i] = other.name
		}
		names = slices.DeleteFunc(names, func(other string) bool { return other == user.name })
		f.advise("No file defines this decoder. %s", rulexml.Suggest(name, names, "Correct the name; if the decoder is a draft, name its file too."))
	case d.parent != "":
		f.advise("Decoder %s is a child and can't have children. Use its parent %s.", name, d.parent)
	default:
		f.advise("Decoder %s is defined at %s, which loads later. %s", name, d.place(), loadAfter(user, d.definition))
	}
}

// loadAfter returns advice on how to make d load after needed.
func loadAfter(d, needed *definition) string {
	if d.file == needed.file {
		return "Move this one below it."
	}
	return "Files load in the order of their names: give this file a name that sorts after " + filepath.Base(needed.file.name) + "."
}

// reportWarning turns a loader's warning into a finding.
func (c *checker) reportWarning(p *ruleset.Problem) {
	at := Place{p.File, p.Line}
	code, value := splitMessage(p.Text)
	id, _ := strconv.Atoi(value)
	switch d := c.definitionAt(at); {
	case p.Unreadable:
		c.report(loadError, at, "%s", p.Text).advise("Make the file readable.").Fatal = true
	case code == "1103":
		c.report(loadWarning, at, "%s", p.Text).advise("Create the file, or remove it from <ruleset> in ossec.conf.")
	case code == "7619", strings.Contains(p.Text, "same_agent"): // skip: warning 7617 covers the same problem as 7619, and checkAgents reports same_agent
	case code == "7612" && c.firstRule(id) != nil:
		original := c.firstRule(id).place()
		c.report(duplicateID, at, "Rule %d is skipped: its id is already used at %s.", id, original).
			advise(`Give one of them another id (own rules: from 100000), or add overwrite="yes" to replace the first.`).causedBy(original)
	case d != nil && (code == "7617" || code == "7620"):
		c.reportMissingRule(unknownParent, d, d.place("if_sid", "if_matched_sid"), id)
	case d != nil && code == "7610":
		c.reportMissingGroup(d, value)
	case code == "7611":
		if !c.inRefusedFile("<category>") {
			c.report(unknownParent, at, "The rule is skipped: no root rule (id below 10) of its category is loaded before it.").
				advise("Files load in the order of their names: give this file a name that sorts after the one with the root rules.")
		}
	case code == "7616":
		c.report(unknownList, at, "The rule is skipped: list %s isn't loaded.", value).advise("%s", p.Advice)
	case code == "7605":
		c.report(noEffect, at, "%s", p.Text).advise("%s", p.Advice)
	case code == "7613":
		if !c.inRefusedFile(`"` + value + `"`) {
			c.report(noEffect, at, "%s", p.Text).advise("%s", p.Advice)
		}
	case strings.HasSuffix(p.Text, "will be ignored.") && strings.HasPrefix(code, "76"), code == "5107", code == "1450", code == "1452":
		c.report(skippedRule, at, "%s", p.Text).advise("%s", p.Advice)
	default:
		c.report(loadWarning, at, "%s", p.Text).advise("%s", cmp.Or(p.Advice, "The file loads, but correct this."))
	}
}

// reportMissingRule reports why the rule with the given id didn't exist when d was
// loaded.
func (c *checker) reportMissingRule(name Name, d *definition, at Place, id int) {
	const needs = "Rule %d depends on rule %d, "
	switch other := c.firstRule(id); {
	case c.inRefusedFile(`"` + strconv.Itoa(id) + `"`):
	case other == nil:
		c.report(name, at, needs+"which no file defines.", d.id, id).advise("Correct the id, or add the file that has the rule.")
	case other == d:
		c.report(name, at, "Rule %d depends on itself.", id).advise("Name another rule.")
	case slices.Index(c.rules, other) > slices.Index(c.rules, d):
		c.report(name, at, needs+"which is defined at %s and loads later.", d.id, id, other.place()).advise("%s", loadAfter(d, other))
	case !c.inRefusedFile(""): // report this only if all files loaded; otherwise a rejected file may be the real cause
		c.report(name, at, needs+"which is skipped.", d.id, id).advise("Correct rule %d at %s first.", id, other.place())
	}
}

func (c *checker) reportMissingGroup(d *definition, group string) {
	if c.inRefusedFile(group) {
		return
	}
	f := c.report(unknownParent, d.place("if_group", "if_matched_group"), "Rule %d is skipped: no rule loaded before it has the group %q.", d.id, group).
		advise("Correct the name of the group. Separate several names with |.")
	words := match.CompileWords(group)
	inGroup := func(other *definition) bool { return words.Match(other.groups + other.text("group")) }
	if later := first(c.rules[slices.Index(c.rules, d)+1:], inGroup); later != nil {
		f.advise("Rule %d at %s has it, but loads later. %s", later.id, later.place(), loadAfter(d, later))
	}
}
