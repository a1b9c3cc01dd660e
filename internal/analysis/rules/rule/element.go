package rule

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rulexml"
)

// wazuhText is the length in bytes beyond which Wazuh drops the text of an element. When the
// texts of repeated elements are concatenated, the earlier text and the new text may each have
// wazuhText+1 bytes, and their sum isn't limited.
const wazuhText = 2047

// The elements of a rule besides textElements and comparisons, by the method that reads them.
var (
	conditionElements = []string{"decoded_as", "field", "srcip", "dstip", "time", "weekday", "compiled_rule", "list", "check_diff", "if_fts"}
	relationElements  = []string{"if_sid", "if_level", "if_group", "if_matched_sid", "if_matched_group", "if_matched_regex",
		"scenario", "global_frequency", "same_agent", "not_same_agent", "same_field", "different_field", "not_same_field"}
	descriptionElements = []string{"description", "group", "cve", "info", "mitre", "category", "options", "ignore", "check_if_ignored"}
)

// textElements lists the elements that hold a pattern, in the order in which Wazuh
// compiles them.
var textElements = [...]struct {
	name     string
	subject  Subject
	language match.Language
}{
	{"regex", Log, match.OSRegex},
	{"match", Log, match.OSMatch},
	{"id", Subject(event.ID), match.OSMatch},
	{"srcport", Subject(event.SrcPort), match.OSMatch},
	{"dstport", Subject(event.DstPort), match.OSMatch},
	{"status", Subject(event.Status), match.OSMatch},
	{"hostname", Hostname, match.OSMatch},
	{"data", Subject(event.Data), match.OSMatch},
	{"extra_data", Subject(event.ExtraData), match.OSMatch},
	{"program_name", Program, match.OSMatch},
	{"user", User, match.OSMatch},
	{"srcgeoip", SrcGeoIP, match.OSMatch},
	{"dstgeoip", DstGeoIP, match.OSMatch},
	{"url", Subject(event.URL), match.OSMatch},
	{"location", Location, match.OSMatch},
	{"action", Subject(event.Action), match.OSMatch}, // compared as plain text unless it has a type attribute
	{"protocol", Subject(event.Protocol), match.OSMatch},
	{"system_name", Subject(event.SystemName), match.OSMatch},
}

// PatternLanguage returns the default pattern language of a rule element, given its
// lower-case name. It returns false unless the element holds a pattern for a predefined
// field, as <match> and <url> do.
func PatternLanguage(element string) (match.Language, bool) {
	for _, e := range textElements {
		if e.name == element {
			return e.language, true
		}
	}
	return 0, false
}

// elements parses the elements of a rule. It returns use == false if the rule must be
// skipped.
func (f *file) elements(d *draft, elements []*rulexml.Element) (use bool, err error) {
	use = true
	for i := 0; i < len(elements) && use; i++ {
		e := elements[i]
		f.Line = e.Line
		if e.Is("mitre") && len(e.Children) == 0 {
			f.Advise(mitreForm).Warn("Empty Mitre information for rule '%d'", d.id)
			continue
		}
		if use, err = f.element(d, e); err != nil {
			return false, err
		}
	}
	if d.ifSID != nil && !isIDList(strings.TrimSuffix(*d.ifSID, "\n")) {
		f.At(f.current, "if_sid").Advise("Write the ids on one line, with commas between them.").
			Warn("(7618): Invalid 'if_sid' value: '%s'. Rule '%d' will be ignored.", *d.ifSID, d.id)
		use = false
	}
	return use, nil
}

// isIDList reports whether an if_sid consists only of digits, commas and spaces.
func isIDList(text string) bool { return text != "" && strings.Trim(text, "0123456789, ") == "" }

// element reads one element of a rule.
func (f *file) element(d *draft, e *rulexml.Element) (use bool, err error) {
	name := strings.ToLower(e.Name)
	for i := range textElements {
		if textElements[i].name == name {
			f.text(d, i, e)
			return true, nil
		}
	}
	if c, ok := comparisons[name]; ok {
		if c.exact && name != e.Name {
			f.Warn("%q is read as %q, but a 4.7.5 node refuses the file; write it in lower case.", e.Name, name)
		}
		d.compare(c)
		return true, nil
	}
	switch {
	case slices.Contains(conditionElements, name):
		return f.condition(d, name, e)
	case slices.Contains(relationElements, name):
		return f.relation(d, name, e)
	}
	return true, f.description(d, name, e)
}

// text parses an element that holds a pattern. i is its index in textElements.
func (f *file) text(d *draft, i int, e *rulexml.Element) {
	t := &d.texts[i]
	f.join(&t.text, e, e.Text)
	t.negate = f.negate(d, e)
	t.language, t.plain = f.language(d, e, textElements[i].language)
	t.plain = t.plain && e.Is("action")
}

// joinedText collects the texts of a rule's elements that have the same name.
type joinedText struct {
	strings.Builder
	hasWarned bool
}

// join appends text, from the element e, to the text of earlier elements with the same name.
func (f *file) join(to **string, e *rulexml.Element, text string) {
	limit := wazuhText + 1
	if *to == nil {
		limit = wazuhText
		f.joined[to] = new(joinedText)
	}
	all := f.joined[to]
	if max(len(text), all.Len()) > limit && !all.hasWarned {
		all.hasWarned = true
		f.Differs("<%s> has more than %d bytes, so a 4.7.5 node drops it from the rule; for such nodes, shorten it or split the rule.", e.Name, wazuhText)
	}
	all.WriteString(text)
	f.size += len(text)
	*to = new(all.String())
}

func (f *file) negate(d *draft, e *rulexml.Element) bool {
	value, ok := e.Attr("negate")
	if ok && !strings.EqualFold(value, "yes") && !strings.EqualFold(value, "no") {
		f.Advise(`The condition isn't negated; write negate="yes" or negate="no".`).Warn("(7600): Invalid value '%s' for attribute 'negate' in rule %d.", value, d.id)
	}
	return strings.EqualFold(value, "yes")
}

// language returns the pattern language named by the element's type attribute. If the
// attribute is missing or invalid, it returns the default language, normal, and sets
// isDefault.
func (f *file) language(d *draft, e *rulexml.Element, normal match.Language) (language match.Language, isDefault bool) {
	value, ok := e.Attr("type")
	if !ok {
		return normal, true
	}
	if language, ok = match.ParseLanguage(value); !ok {
		f.Advise("The attribute is ignored. %s", rulexml.OneOf(value, "osmatch", "osregex", "pcre2")).
			Warn("(7600): Invalid value '%s' for attribute 'type' in rule %d.", value, d.id)
		return normal, true
	}
	return language, false
}

// description parses the elements that are neither conditions nor references to other
// rules. Most of them only affect how alerts look.
func (f *file) description(d *draft, name string, e *rulexml.Element) error {
	switch name {
	case "description":
		f.join(&d.description, e, strings.Replace(e.Text, "\n", " ", 1))
	case "group":
		if len(d.groups) > maxShown {
			break // complete refuses the rule
		}
		if len(e.Text) > wazuhText+1 || len(d.groups) > wazuhText+1 {
			f.Differs("The rule's groups have more than %d bytes, so a 4.7.5 node refuses the file; for such nodes, remove some.", wazuhText+1)
		}
		d.groups += e.Text
		if f.options.JoinGroups {
			d.groups = strings.ReplaceAll(d.groups, "\n", "")
		}
	case "cve":
		f.join(&d.cve, e, e.Text)
	case "info":
		f.info(d, e)
	case "mitre":
		f.mitre(d, e)
	case "category":
		if !slices.Contains(categories, e.Text) {
			return f.Advise("%s", rulexml.OneOf(e.Text, categories...)).RefuseWithOwnText("(1273): Invalid category '%s' chosen.", e.Text)
		}
		d.category = e.Text
	case "options":
		apply, known := options[e.Text]
		if !known {
			return f.Advise("Each <options> holds one value. %s", rulexml.OneOf(e.Text, slices.Collect(maps.Keys(options))...)).
				Refuse(fmt.Sprintf("(1235): Invalid value for element 'options': %s.", e.Text), fmt.Sprintf("Invalid option '%s' for rule '%d'.", e.Name, d.id))
		}
		apply(&d.shown)
	case "ignore", "check_if_ignored":
		return f.ignore(name, e)
	default:
		return f.Advise("%s", unknownElement(e)).Refuse(fmt.Sprintf("Invalid option '%s' for rule '%d'.", e.Name, d.id))
	}
	return nil
}

// categories lists the valid values of <category>, which are decoder types.
var categories = []string{"syslog", "firewall", "ids", "web-log", "squid", "windows", "ossec"}

// options maps the values of <options> to their effects. If two conflict, the later one wins.
var options = map[string]func(r *event.Rule){
	"alert_by_email": func(r *event.Rule) { r.Mail, r.NoMail = true, false },
	"no_email_alert": func(r *event.Rule) { r.Mail, r.NoMail = false, true },
	"log_alert":      func(r *event.Rule) { r.AlwaysLog, r.NoLog = true, false },
	"no_log":         func(r *event.Rule) { r.AlwaysLog, r.NoLog = false, true },
	"no_ar":          func(r *event.Rule) { r.NoAR = true },
	"no_full_log":    func(r *event.Rule) { r.NoFullLog = true },
	"no_counter":     func(r *event.Rule) { r.NoCounter = true },
}

// ignore validates <ignore> and <check_if_ignored>. They have no effect, because in
// Wazuh <check_if_ignored> never finds the entries that <ignore> writes.
func (f *file) ignore(name string, e *rulexml.Element) error {
	for word := range strings.SplitSeq(e.Text, ",") {
		if strings.Trim(word, " ") == "" {
			return f.Advise("Remove the element, which has no effect.").Refuse(fmt.Sprintf("Wrong %s option: '%s'", name, e.Text))
		}
	}
	return nil
}
