package rulesetapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/ossecxml"
)

// rule is one parsed rule. It is shared between requests and must not be modified.
type rule struct {
	file         file
	id           int64
	level        int
	isLeftOut    bool // a Sigma rule that can't be used
	groups       []string
	requirements [len(requirements)][]string
	json         json.RawMessage
}

// shownFile returns the rule's file with the rule's status.
func (r *rule) shownFile() file {
	f := r.file
	f.disabled = f.disabled || r.isLeftOut
	return f
}

// requirements are the compliance standards that rules refer to through groups such as
// "pci_dss_10.2.5". Error messages list them in this order.
var requirements = [...]string{"pci_dss", "gdpr", "hipaa", "nist_800_53", "gpg13", "tsc", "mitre"}

// requirementOrder lists the compliance standards in the order in which a rule's JSON
// shows them. Its values are indices into requirements.
var requirementOrder = [...]int{0, 4, 1, 2, 3, 5, 6}

// patterns are the child elements of a rule that contain a pattern. They may have the
// attributes "type" and "negate".
var patterns = map[string]bool{
	"match": true, "regex": true, "action": true, "dstgeoip": true, "dstport": true, "extra_data": true,
	"hostname": true, "id": true, "location": true, "program_name": true, "protocol": true, "srcgeoip": true,
	"srcport": true, "status": true, "system_name": true, "url": true, "user": true,
}

// parseRules parses a rule file.
func parseRules(f file, text []byte) ([]rule, error) {
	roots, err := parseXML(text)
	if err != nil {
		return nil, err
	}
	variables := variablesOf(roots)
	var rules []rule
	for _, group := range roots {
		if group.Name != "group" {
			continue
		}
		groups, _ := group.Attr("name")
		for _, e := range group.Children {
			if e.Name != "rule" {
				continue
			}
			r, err := readRule(f, e, splitList(groups), variables)
			if err != nil {
				return nil, err
			}
			rules = append(rules, r)
		}
	}
	return rules, nil
}

// variablesOf returns the values of the <var name="X"> elements, keyed by "$X".
func variablesOf(roots []*ossecxml.Element) map[string]string {
	variables := map[string]string{}
	for _, e := range roots {
		if name, ok := e.Attr("name"); ok && e.Name == "var" {
			variables["$"+name] = e.Text
		}
	}
	return variables
}

// numberOf parses an attribute that is a non-negative number or a variable that holds
// one.
func numberOf(e *ossecxml.Element, attr string, bits int, variables map[string]string) (int64, error) {
	text, _ := e.Attr(attr)
	n, err := strconv.ParseInt(strings.TrimSpace(cmp.Or(variables[text], text)), 10, bits)
	if err != nil || n < 0 {
		return 0, &ossecxml.SyntaxError{Line: e.Line, Text: fmt.Sprintf("attribute %s of <rule> is %.40q, not a number", attr, text)}
	}
	return n, nil
}

func readRule(f file, e *ossecxml.Element, outer []string, variables map[string]string) (rule, error) {
	r := rule{file: f}
	var err error
	if r.id, err = numberOf(e, "id", 64, variables); err != nil {
		return r, err
	}
	level, err := numberOf(e, "level", 16, variables)
	if err != nil {
		return r, err
	}
	r.level = int(level)
	var d details
	for _, a := range e.Attrs {
		if a.Name != "id" && a.Name != "level" {
			d.addText(a.Name, a.Value)
		}
	}
	var groups []string
	var description strings.Builder
	for _, c := range e.Children {
		switch c.Name {
		case "group":
			groups = append(groups, splitList(c.Text)...)
		case "description":
			description.WriteString(c.Text)
		case "mitre":
			for _, id := range c.Children {
				if id.Name == "id" {
					r.addRequirement(len(requirements)-1, strings.TrimSpace(id.Text))
				}
			}
		default:
			addDetail(&d, c, variables)
		}
	}
	r.addGroups(append(groups, outer...))
	r.json = r.encode(d.append(nil), description.String())
	return r, nil
}

// addDetail adds a child element of a rule to the rule's details.
func addDetail(d *details, e *ossecxml.Element, variables map[string]string) {
	text := e.Text
	if v, ok := variables[text]; ok {
		text = v
	}
	switch {
	case e.Name == "list" || e.Name == "info":
		d.addNamed(e.Name, e.Text, e.Attrs)
	case e.Name == "field":
		name, attrs := e.Name, e.Attrs
		if v, ok := e.Attr("name"); ok {
			name = v
			attrs = slices.DeleteFunc(slices.Clone(attrs), func(a ossecxml.Attr) bool { return a.Name == "name" })
		}
		d.addPattern(name, text, attrs)
	case patterns[e.Name]:
		d.addPattern(e.Name, text, e.Attrs)
	default:
		d.addText(e.Name, e.Text)
	}
}

// addGroups adds groups to the rule. A group with the prefix of a compliance standard
// is added to the rule's requirements instead.
func (r *rule) addGroups(groups []string) {
next:
	for _, g := range groups {
		for i, prefix := range requirements {
			if value, ok := strings.CutPrefix(g, prefix+"_"); ok {
				r.addRequirement(i, value)
				continue next
			}
		}
		r.groups = append(r.groups, g)
	}
}

func (r *rule) addRequirement(i int, value string) {
	if !slices.Contains(r.requirements[i], value) {
		r.requirements[i] = append(r.requirements[i], value)
	}
}

// splitList splits a comma-separated list and drops empty elements.
func splitList(text string) (list []string) {
	for part := range strings.SplitSeq(text, ",") {
		if part = strings.TrimSpace(part); part != "" {
			list = append(list, part)
		}
	}
	return list
}

// encode returns the rule as the JSON item of an API reply.
func (r *rule) encode(details []byte, description string) json.RawMessage {
	dst := appendFile([]byte{'{'}, r.file, false)
	dst = fmt.Appendf(dst, `, "id": %d, "level": %d, "status": "%s", "details": `, r.id, r.level, r.shownFile().status())
	dst = append(dst, details...)
	for _, i := range requirementOrder {
		dst = append(append(dst, `, "`...), requirements[i]...)
		dst = appendTexts(append(dst, `": `...), r.requirements[i])
	}
	dst = appendTexts(append(dst, `, "groups": `...), r.groups)
	dst = appendText(append(dst, `, "description": `...), description)
	return slices.Clip(append(dst, '}'))
}

// appendFile appends the JSON members "filename" and "relative_dirname", and optionally
// "status".
func appendFile(dst []byte, f file, status bool) []byte {
	dst = appendText(append(dst, `"filename": `...), f.name)
	dst = appendText(append(dst, `, "relative_dirname": `...), f.dir)
	if status {
		dst = append(append(append(dst, `, "status": "`...), f.status()...), '"')
	}
	return dst
}

// orderRules sorts rules by ID. Rules with the same ID stay in file order; IDs repeat
// when a later rule overwrites an earlier one.
func orderRules(rules []rule) {
	slices.SortStableFunc(rules, func(a, b rule) int { return cmp.Compare(a.id, b.id) })
}
