package config

import (
	"fmt"
	"slices"
	"strings"
)

const referenceHead = `# Settings of Testudo itself. The cluster's key, port and master are set in
# ossec.conf; intervals and synchronised directories are set in
# cluster.json. A line that is commented out shows the default; remove its #
# to change it. "backup.url: URL" is short for "url: URL" in a section "backup:".
#
# Sizes: bytes, or with KiB, MiB, GiB, TiB. Times: 500ms, 30s, 10m, 1h.
# An unknown key is an error. "testudo node -t -v" shows the effective settings.
`

// headlessSections have no heading in a new file; their keys are written as whole paths. A heading
// would clash with the section that a script appends, and a node of the release before, which follows
// this file, refuses a section that it doesn't know. Add each new section here.
var headlessSections = []string{"backup", "bucket", "heartbeat", "sigma", "sources", "sso", "vulnerabilities"}

// Reference returns a testudo.yaml that documents every setting. Settings whose path is
// in set get the given YAML value. All others are commented out, each on one line that works by itself.
func Reference(set map[string]string) string {
	var b strings.Builder
	b.WriteString(referenceHead)
	defaults := Default("")
	previous := ""
	fields := settingFields()
	for i := range fields {
		f := &fields[i]
		section := parentOf(f.path)
		hasHeading := section != "" && !slices.Contains(headlessSections, section)
		if section != previous || section == "" {
			b.WriteString("\n")
		}
		if section != previous && hasHeading {
			b.WriteString(section + ":\n")
		}
		previous = section

		name, indent := f.path, ""
		if hasHeading {
			name, indent = f.path[len(section)+1:], "  "
		}
		for _, line := range wrapComment(f.doc) {
			fmt.Fprintf(&b, "%s# %s\n", indent, line)
		}
		if value, ok := set[f.path]; ok {
			fmt.Fprintf(&b, "%s%s: %s\n", indent, name, value)
			continue
		}
		fmt.Fprintf(&b, "%s#%s: %s\n", indent, name, show(f.at(defaults)))
	}
	b.WriteString(listsReference)
	b.WriteString(mastersReference(set[MastersSetting]))
	return b.String()
}

// wrapComment breaks a text into lines at spaces. Only a single word makes a line longer than the limit.
func wrapComment(text string) (lines []string) {
	const width = 86
	for word := range strings.FieldsSeq(text) {
		last := len(lines) - 1
		if last >= 0 && len(lines[last])+len(" ")+len(word) <= width {
			lines[last] += " " + word
		} else {
			lines = append(lines, word)
		}
	}
	return lines
}
