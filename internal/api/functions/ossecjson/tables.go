package ossecjson

import (
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lazyregexp"
)

// kind specifies how repeated sections are combined.
type kind int

const (
	merges   kind = iota // all occurrences are merged into one object
	repeats              // each occurrence becomes an element of a list
	replaces             // only the last occurrence counts
)

type sectionRule struct {
	kind  kind
	lists []string // options that are lists
}

// sectionRules lists the sections that the API of 4.7.5 shows. Other sections are omitted.
var sectionRules = map[string]sectionRule{
	"active-response": {kind: repeats},
	"agentless":       {kind: repeats},
	"command":         {kind: repeats},
	"integration":     {kind: repeats},
	"labels":          {kind: repeats},
	"localfile":       {kind: repeats},
	"remote":          {kind: repeats},
	"syslog_output":   {kind: repeats},

	"cluster": {kind: replaces},

	"alerts":                 {},
	"auth":                   {},
	"cis-cat":                {lists: []string{"content"}},
	"client":                 {},
	"database_output":        {},
	"email_alerts":           {lists: []string{"email_to"}},
	"global":                 {lists: []string{"white_list"}},
	"open-scap":              {},
	"osquery":                {lists: []string{"pack"}},
	"reports":                {lists: []string{"email_to"}},
	"rootcheck":              {lists: []string{"rootkit_files", "rootkit_trojans", "windows_audit", "system_audit", "windows_apps", "windows_malware"}},
	"ruleset":                {lists: []string{"include", "rule", "rule_dir", "rule_exclude", "decoder", "decoder_dir", "decoder_exclude", "list"}},
	"sca":                    {},
	"syscheck":               {lists: []string{"ignore", "nodiff"}},
	"syscollector":           {},
	"vulnerability-detector": {lists: []string{"feed"}},
}

// ruleOf returns the conversion rule for a section. known is false if the API of the given
// release doesn't show the section.
func ruleOf(of wazuhversion.Release, section string) (rule sectionRule, known bool) {
	rule, known = sectionRules[section]
	switch section {
	case "vulnerability-detection", "indexer":
		return sectionRule{kind: replaces}, of.HasIndexer()
	case "anti_tampering":
		return sectionRule{kind: replaces}, of.HasUninstallRight()
	case "vulnerability-detector":
		known = !of.HasIndexer()
	case "database_output":
		known = of.HasDatabaseOutput()
	case "localfile":
		if of.HasLogFilters() {
			rule.lists = []string{"filter", "ignore"}
		}
	}
	return rule, known
}

// converters maps "section/option" to the conversion function, for the options that
// need special handling.
var converters = map[string]func(b *budget, into *object, option *ossecxml.Element){
	"cluster/nodes":                   childTexts,
	"cluster/haproxy_helper":          commaLists,
	"indexer/hosts":                   childTexts,
	"sca/policies":                    childTexts,
	"labels/label":                    label,
	"localfile/query":                 query,
	"open-scap/content":               content,
	"remote/protocol":                 protocol,
	"syscheck/directories":            directories,
	"syscheck/synchronization":        commaLists,
	"syscheck/whodata":                commaLists,
	"vulnerability-detector/provider": provider,
}

// childTexts converts an option to a list of its children's non-empty texts.
func childTexts(_ *budget, into *object, option *ossecxml.Element) {
	for _, child := range option.Children {
		if child.Text != "" {
			into.add(option.Name, child.Text)
		}
	}
}

// label converts a <label> to an object of its attributes, with its text as "value".
func label(_ *budget, into *object, option *ossecxml.Element) {
	o := new(object)
	o.set("value", textOf(option))
	for _, a := range option.Attrs {
		o.set(a.Name, a.Value)
	}
	into.add(option.Name, o)
}

// query keeps the content of <query> as an XML string, because agents pass it on
// unparsed.
func query(_ *budget, into *object, option *ossecxml.Element) {
	switch {
	case len(option.Children) > 0, strings.Contains(option.Inner, `\</`):
		into.put(option.Name, indentation.ReplaceAllString(bracketUnescaper.Replace(option.Inner), ""))
	case option.Text != "":
		into.put(option.Name, indentation.ReplaceAllString(xmlEscaper.Replace(option.Text), ""))
	}
}

// bracketUnescaper removes the backslashes that hide a query's markup from the agent's
// parser.
var bracketUnescaper = strings.NewReplacer(`\<`, "<", `\>`, ">")

var indentation = lazyregexp.New(`\n +`)

// xmlEscaper escapes &, < and >, which Wazuh's configuration files allow unescaped but
// XML doesn't. The parser leaves "&lt;" and "&gt;" as written, so they aren't escaped
// again.
var xmlEscaper = strings.NewReplacer("&lt;", "&lt;", "&gt;", "&gt;", "&", "&amp;", "<", "&lt;", ">", "&gt;")

// content converts OpenSCAP's <content> to its attributes and a list of "profiles".
func content(_ *budget, into *object, option *ossecxml.Element) {
	if len(option.Attrs) == 0 && len(option.Children) == 0 {
		if option.Text != "" {
			into.add(option.Name, option.Text)
		}
		return
	}
	o, profiles := attributes(option), []any{}
	if text := strings.TrimSpace(option.Text); text != "" {
		profiles = append(profiles, text)
	}
	for _, child := range option.Children {
		if child.Text != "" {
			profiles = append(profiles, child.Text)
		}
	}
	o.set("profiles", profiles)
	into.add(option.Name, o)
}

// protocol converts a comma-separated <protocol> to a list.
func protocol(b *budget, into *object, option *ossecxml.Element) {
	if option.Text == "" {
		return
	}
	b.split(option.Text, 1, func(part string) { into.add(option.Name, strings.TrimSpace(part)) })
}

// directories converts a comma-separated <directories> to one object per path, each
// with all the attributes.
func directories(b *budget, into *object, option *ossecxml.Element) {
	if option.Text == "" {
		return
	}
	b.split(option.Text, 1+len(option.Attrs), func(part string) {
		o := attributes(option)
		o.set("path", strings.TrimSpace(part))
		into.add(option.Name, o)
	})
}

// commaLists converts an option to an object with one member per child element. A child
// whose text contains commas becomes a list, and so do the children of <excluded_nodes>.
func commaLists(b *budget, into *object, option *ossecxml.Element) {
	if len(option.Children) == 0 {
		return
	}
	o := new(object)
	for _, child := range option.Children {
		value := valueOf(child, "")
		if text, ok := value.(string); ok && strings.Contains(text, ",") {
			var list []any
			b.split(text, 1, func(part string) { list = append(list, part) })
			value = list
		}
		if child.Name == "excluded_nodes" && len(child.Children) > 0 {
			nodes := new(object)
			nodes.set(child.Name, []any{})
			childTexts(b, nodes, child)
			value = nodes.get(child.Name)
		}
		if value != nil {
			o.put(child.Name, value)
		}
	}
	into.put(option.Name, o)
}

// provider converts a <provider>, collecting its <os> children in a list.
func provider(_ *budget, into *object, option *ossecxml.Element) {
	if value := valueOf(option, "os"); value != nil {
		into.add(option.Name, value)
	}
}

// maxParts limits the number of values that splitting at commas may create in one file.
const maxParts = 200_000

// budget is the number of values that splitting at commas may still create; it starts
// at maxParts. It is negative once the limit is exceeded.
type budget int

// split calls f for each comma-separated part of text. The parameter values is the cost of
// one part, which is charged to the budget. If the budget can't cover all parts, split
// doesn't call f at all.
func (b *budget) split(text string, values int, f func(part string)) {
	*b -= budget(values * (1 + strings.Count(text, ",")))
	if *b < 0 {
		return
	}
	for part := range strings.SplitSeq(text, ",") {
		f(part)
	}
}

// Known reports whether the API of a release shows the named section.
func Known(of wazuhversion.Release, section string) bool {
	_, known := ruleOf(of, section)
	return known
}
