package alert

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// complianceField is the prefix of the fields that list the compliance requirements of
// a security configuration assessment (SCA) check.
const complianceField = "sca.check.compliance."

// ruleMembers lists the JSON keys of an alert's "rule" object that aren't compliance
// standards. These names are reserved. Otherwise an agent could report a standard called
// "level" and override the rule's level, because many JSON readers take the last of two
// equal keys.
var ruleMembers = []string{"level", "description", "id", "mitre", "cve", "info", "frequency", "firedtimes", "mail", "groups"}

// appendTags appends an alert's groups and compliance standards, and sets o.Tags.
func (t *ruleText) appendTags(dst []byte, e *event.Event, o *Outline) []byte {
	var few [16]event.DynamicField
	standards := appendStandards(few[:0], e.Dynamic)
	if t.rootcheck {
		e.BuildText()
		standards = appendBenchmarks(standards, e.Full)
	}
	if len(standards) == 0 {
		o.Tags = t.tags
		return append(dst, t.groupsText...)
	}
	start := len(dst)
	dst = appendGroups(dst, t.groups, standards, t.rootcheck)
	o.Tags = tagsObject(t.mitre, string(dst[start:]))
	o.HasOwnTags = true
	return dst
}

// appendGroups appends the arrays that an alert derives from its rule's groups, and one
// array for each compliance standard that the event lists.
//
// If both the rule and the event list a standard, it still gets one array: an SCA check
// adds to the rule's requirements, and a rootcheck finding replaces them. (Wazuh writes the
// key twice, and JSON readers then take the last one or fail.)
func appendGroups(dst []byte, groups []groupArray, standards []event.DynamicField, isRootcheck bool) []byte {
	for _, group := range groups {
		i := indexFold(standards, group.name)
		if i >= 0 && isRootcheck {
			dst = append(jsontext.AppendValid(append(dst, ','), group.name), ":["...)
		} else {
			dst = append(dst, group.open...)
		}
		if i >= 0 {
			dst = appendRequirements(dst, standards[i].Value)
			standards = slices.Delete(standards, i, i+1)
		}
		dst = append(dst, ']')
	}
	for _, standard := range standards {
		start := len(dst)
		dst = append(jsontext.AppendValid(append(dst, ','), standard.Name), ":["...)
		if dst = appendRequirements(dst, standard.Value); dst[len(dst)-1] == '[' {
			dst = dst[:start]
		} else {
			dst = append(dst, ']')
		}
	}
	return dst
}

// maxStandards bounds the standards that an event adds to the rule of its alert, because each is
// compared with all others. The alert's data still has all.
const maxStandards = 256

// appendStandards appends the compliance fields of an SCA check, without their prefix. Like
// Wazuh, it keeps only the first of two equal names. It skips names that contain a dot,
// because those are nested objects, not standards.
func appendStandards(standards, fields []event.DynamicField) []event.DynamicField {
	for _, field := range fields {
		if name, ok := strings.CutPrefix(field.Name, complianceField); ok && !strings.Contains(name, ".") && len(standards) < maxStandards {
			standards = appendStandard(standards, name, field.Value)
		}
	}
	return standards
}

// appendStandard appends a compliance standard with its comma-separated requirements. It
// skips a standard without requirements, a duplicate, and a reserved name (see
// ruleMembers).
func appendStandard(standards []event.DynamicField, name, requirements string) []event.DynamicField {
	isReserved := slices.ContainsFunc(ruleMembers, func(member string) bool { return fold.Equal(name, member) })
	if requirements == "" || isReserved || indexFold(standards, name) >= 0 {
		return standards
	}
	return append(standards, event.DynamicField{Name: name, Value: requirements})
}

// indexFold returns the index of the field with this name, ignoring case, or -1.
func indexFold(fields []event.DynamicField, name string) int {
	return slices.IndexFunc(fields, func(f event.DynamicField) bool { return fold.EqualFold(f.Name, name) })
}

// appendRequirements appends the items of a comma-separated list to the unclosed JSON
// array at the end of dst.
func appendRequirements(dst []byte, list string) []byte {
	for item := range strings.SplitSeq(list, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		if dst[len(dst)-1] != '[' {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendValid(dst, item)
	}
	return dst
}

// maxBenchmarks is the number of bytes of a rootcheck log that are searched for
// compliance data.
const maxBenchmarks = 1023

// appendBenchmarks appends the compliance standards that appear in braces in a rootcheck
// log, such as "{CIS: 4.1 Debian, 4.2}".
func appendBenchmarks(standards []event.DynamicField, full string) []event.DynamicField {
	full = full[:min(len(full), maxBenchmarks)]
	for {
		_, rest, ok := strings.Cut(full, "{")
		if !ok {
			return standards
		}
		full = rest
		name, rest, ok := strings.Cut(rest, ": ")
		if !ok || name == "" || !consistsOf(name, isWord) {
			continue
		}
		list, rest, ok := strings.Cut(rest, "}")
		if !ok || !consistsOf(list, isListed) {
			continue
		}
		standards = appendStandard(standards, strings.ToLower(name), list)
		full = rest
	}
}

func consistsOf(s string, fits func(c byte) bool) bool {
	for i := range len(s) {
		if !fits(s[i]) {
			return false
		}
	}
	return true
}

func isWord(c byte) bool {
	return c == '_' || c >= '0' && c <= '9' || fold.IsLetter(fold.Lower[c])
}

func isListed(c byte) bool { return isWord(c) || c == '.' || c == ',' || c == ' ' }
