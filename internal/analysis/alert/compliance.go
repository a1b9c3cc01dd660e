package alert

import (
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
)

// complianceField is the prefix of the fields that list the compliance requirements of
// a security configuration assessment (SCA) check.
const complianceField = "sca.check.compliance."

func isCompliance(field event.Named) bool { return strings.HasPrefix(field.Name, complianceField) }

func hasCompliance(fields []event.Named) bool { return slices.ContainsFunc(fields, isCompliance) }

// appendCompliance appends the JSON arrays that an alert derives from its rule's
// groups. It adds to them the compliance requirements that the event's fields list for
// an SCA check.
func appendCompliance(dst []byte, groups string, fields []event.Named) []byte {
	all := splitGroups(groups)
	for _, field := range fields {
		if !isCompliance(field) {
			continue
		}
		for value := range strings.SplitSeq(field.Value, ",") {
			if value = strings.TrimSpace(value); value != "" {
				all.add(field.Name[len(complianceField):], value)
			}
		}
	}
	return all.append(dst)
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
