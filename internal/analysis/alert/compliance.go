package alert

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
	"testudo/internal/platform/jsontext"
)

// complianceField is the prefix of the fields that list the compliance requirements of
// a security configuration assessment (SCA) check.
const complianceField = "sca.check.compliance."

// ruleMembers lists the members of an alert's rule that aren't arrays. A compliance
// standard can't have one of these names, or an agent could override the rule's level
// for readers that take the last of two equal keys.
var ruleMembers = []string{"level", "description", "id", "mitre", "cve", "info", "frequency", "firedtimes", "mail"}

// appendGroups appends the arrays that an alert derives from its rule's groups. It adds
// the compliance requirements that the event's fields list for an SCA check: to the
// rule's array of the same name, or else as a new array.
func appendGroups(dst []byte, groups []groupArray, fields []event.Named) []byte {
	var few [16]event.Named
	standards := appendStandards(few[:0], fields)
	for _, group := range groups {
		dst = append(dst, group.open...)
		if i := indexFold(standards, group.name); i >= 0 {
			dst = appendRequirements(dst, standards[i].Value)
			standards = slices.Delete(standards, i, i+1)
		}
		dst = append(dst, ']')
	}
	for _, standard := range standards {
		start := len(dst)
		dst = append(jsontext.AppendRaw(append(dst, ','), standard.Name), ":["...)
		if dst = appendRequirements(dst, standard.Value); dst[len(dst)-1] == '[' {
			dst = dst[:start]
		} else {
			dst = append(dst, ']')
		}
	}
	return dst
}

// appendStandards appends the compliance fields of an SCA check, without their prefix.
// Like Wazuh, it takes the first of two equal names, and skips names with a dot, which
// are nested objects in the alert's data.
func appendStandards(standards, fields []event.Named) []event.Named {
	for _, field := range fields {
		name, ok := strings.CutPrefix(field.Name, complianceField)
		if !ok || field.Value == "" || strings.Contains(name, ".") || indexFold(standards, name) >= 0 {
			continue
		}
		if !slices.ContainsFunc(ruleMembers, func(member string) bool { return fold.Equal(name, member) }) {
			standards = append(standards, event.Named{Name: name, Value: field.Value})
		}
	}
	return standards
}

// indexFold returns the index of the field with this name, ignoring case, or -1.
func indexFold(fields []event.Named, name string) int {
	return slices.IndexFunc(fields, func(f event.Named) bool { return fold.EqualFold(f.Name, name) })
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
		dst = jsontext.AppendRaw(dst, item)
	}
	return dst
}

// maxBenchmarks is the number of bytes of a rootcheck log that are searched for
// compliance data.
const maxBenchmarks = 1023

// appendBenchmarks appends the compliance data that a rootcheck log has in braces:
// `,"cis":["4.1 Debian","4.2"]` for "{CIS: 4.1 Debian, 4.2}". If the rule has a member
// of the same name, the key appears twice, as in Wazuh; most JSON readers use the last
// one.
func appendBenchmarks(dst []byte, full string) []byte {
	full = full[:min(len(full), maxBenchmarks)]
	for {
		_, rest, ok := strings.Cut(full, "{")
		if !ok {
			return dst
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
		var values []string
		for value := range strings.SplitSeq(list, ",") {
			if value = strings.TrimSpace(value); value != "" {
				values = append(values, value)
			}
		}
		dst = appendArray(dst, strings.ToLower(name), values)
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
