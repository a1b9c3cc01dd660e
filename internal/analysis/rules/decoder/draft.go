package decoder

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rulexml"
)

// wazuhText is the length in bytes beyond which Wazuh drops a pattern or name, after repeated
// elements have been concatenated.
const wazuhText = 1023

// elementNames lists the elements of a decoder.
var elementNames = []string{"parent", "program_name", "prematch", "regex", "order", "fts", "ftscomment", "accumulate",
	"use_own_name", "plugin_decoder", "json_null_field", "json_array_structure", "type"}

// draft collects the elements of one <decoder> while it is being parsed.
type draft struct {
	*file
	name string

	parent, ftsComment joinedText
	program            expression
	prematch, regex    expression

	order  []target
	fts    *event.FTS
	plugin plugin
	from   offset // the "offset" attribute of <plugin_decoder>

	pluginName string
	kind       string
	json       jsonOptions
	ownName    bool
	accumulate bool // the decoder has <accumulate>
}

// joinedText is the concatenated text of an element that may be repeated.
type joinedText struct {
	text    string
	present bool
}

// expression is a pattern that may be spread over several elements.
type expression struct {
	joinedText
	language match.Language
	from     offset
}

// add appends the text of another element to w.
func (d *draft) add(w *joinedText, e *rulexml.Element) {
	if len(w.text)+len(e.Text) > wazuhText {
		d.Differs("<%s> has more than %d bytes, so a 4.7.5 node drops it from the decoder; for such nodes, shorten it or split the decoder.", e.Name, wazuhText)
	}
	w.text += e.Text
	w.present = true
}

// element reads one element of a decoder.
func (d *draft) element(e *rulexml.Element) error {
	name := strings.ToLower(e.Name)
	switch name {
	case "parent":
		d.add(&d.parent, e)
	case "program_name":
		d.program.language = d.language(e, match.OSMatch)
		d.add(&d.program.joinedText, e)
	case "prematch":
		return d.expression(&d.prematch, name, e)
	case "regex":
		return d.expression(&d.regex, name, e)
	case "order":
		return d.setOrder(e.Text)
	case "fts":
		return d.setFTS(e.Text)
	case "ftscomment":
		d.add(&d.ftsComment, e)
	case "accumulate":
		d.accumulate = true
	case "use_own_name":
		d.ownName = d.ownName || e.Text == "true"
	case "plugin_decoder":
		return d.setPlugin(e)
	case "json_null_field":
		d.setNulls(e.Text)
	case "json_array_structure":
		d.setArrays(e.Text)
	default:
		if e.Name == "type" {
			return d.setType(e.Text)
		}
		return d.Advise("%s", rulexml.OneOf(e.Name, elementNames...)).Refuse(fmt.Sprintf("Invalid element '%s' for decoder 'decoder'", e.Name))
	}
	return nil
}

// expression reads a prematch or regex element.
func (d *draft) expression(x *expression, name string, e *rulexml.Element) error {
	from, known := offsetOf(e)
	if !known {
		r := d.badOffset(e)
		note := r.Warn
		if x == &d.prematch {
			note = r.Fault
		}
		note("(7601): Invalid value for attribute 'offset' in '%s' option (decoder `%s`). Default value will be used.", name, d.name)
	}
	if from != wholeLog {
		if x.present {
			return d.Advise("The <%s> elements of a decoder are joined into one pattern, and only the first can have an offset. For a second pattern, add a decoder.", name).
				Refuse(fmt.Sprintf("(2109): Duplicated offsets for same regex: '%s'.", d.name), d.misconfigured())
		}
		x.from = from
	}
	x.language = d.language(e, match.OSRegex)
	d.add(&x.joinedText, e)
	return nil
}

// badOffset returns a reporter with advice on the unknown offset of e.
func (d *draft) badOffset(e *rulexml.Element) *rulexml.Reporter {
	word, _ := e.Attr("offset")
	return d.Advise("The offset %.40q is unknown. %s", word, rulexml.OneOf(word, offsetNames[afterParent:]...))
}

// offsetOf parses the offset attribute. It returns known == false for an invalid value.
func offsetOf(e *rulexml.Element) (from offset, known bool) {
	word, ok := e.Attr("offset")
	switch {
	case !ok:
		return wholeLog, true
	case strings.EqualFold(word, "after_parent"):
		return afterParent, true
	case strings.EqualFold(word, "after_prematch"):
		return afterPrematch, true
	case strings.EqualFold(word, "after_regex"):
		return afterRegex, true
	}
	return wholeLog, false
}

// language returns the pattern language that e's type attribute names. It returns the
// default, normal, if the attribute is missing or invalid. Only <program_name> may use the
// OS_Match syntax.
func (d *draft) language(e *rulexml.Element, normal match.Language) match.Language {
	word, ok := e.Attr("type")
	if !ok {
		return normal
	}
	language, known := match.ParseLanguage(word)
	if !known || language == match.OSMatch && normal != match.OSMatch {
		d.Advise(`Write type="osregex" or type="pcre2".`).Warn("(7601): Invalid value for attribute 'type' in '%s' option (decoder `%s`). Default value will be used.", strings.ToLower(e.Name), d.name)
		return normal
	}
	return language
}

func (d *draft) setPlugin(e *rulexml.Element) error {
	run, known := plugins[e.Text]
	if !known && d.plugin == nil {
		return d.Advise("%s", rulexml.OneOf(e.Text, slices.Collect(maps.Keys(plugins))...)).
			Refuse(fmt.Sprintf("(2110): Invalid decoder argument for %s: '%s'.", e.Name, e.Text))
	}
	if known {
		d.plugin, d.pluginName = run, e.Text
	}
	if d.from, known = offsetOf(e); !known {
		return d.badOffset(e).Refuse(d.misconfigured())
	}
	return nil
}

// types lists the valid values of <type>.
var types = map[string]bool{
	"firewall": true, "ids": true, "web-log": true, "syslog": true, "squid": true,
	"windows": true, "host-information": true, "ossec": true,
}

func (d *draft) setType(text string) error {
	if !types[text] {
		return d.Advise("%s", rulexml.OneOf(text, slices.Collect(maps.Keys(types))...)).Refuse(fmt.Sprintf("Invalid decoder type '%s'.", text))
	}
	d.kind = text
	return nil
}

func (d *draft) setNulls(text string) {
	d.json.dropNull = strings.EqualFold(text, "discard")
	d.checkOption(text, "json_null_field", "discard", "string")
}

func (d *draft) setArrays(text string) {
	d.json.csv = strings.EqualFold(text, "csv")
	d.checkOption(text, "json_array_structure", "csv", "array")
}

// checkOption adds a warning if text is neither of the element's two valid values.
func (d *draft) checkOption(text, element, first, second string) {
	switch {
	case strings.EqualFold(text, first) || strings.EqualFold(text, second):
	case element == "json_null_field" && strings.EqualFold(text, "empty"):
		d.Advise("Write %s or %s.", first, second).Warn("(7603): Deprecated value '%s' in '%s' option (decoder `%s`). Default value will be used.", text, element, d.name)
	default:
		d.Advise("Write %s or %s.", first, second).Warn("(7602): Invalid value '%s' in '%s' option (decoder `%s`). Default value will be used.", text, element, d.name)
	}
}

// misconfigured returns the message that Wazuh logs last for most decoder errors.
func (d *draft) misconfigured() string {
	return fmt.Sprintf("(2107): Decoder configuration error: '%s'.", d.name)
}
