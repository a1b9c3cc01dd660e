package config

import (
	"fmt"
	"strings"
)

const referenceHead = `# Settings of Testudo itself. The cluster's key, port and master are set in
# ossec.conf; intervals and synchronised directories are set in
# cluster.json. A line that is commented out shows the default.
#
# Sizes: bytes, or with KiB, MiB, GiB, TiB. Times: 500ms, 30s, 10m, 1h.
# An unknown key is an error. "testudo node -t -v" shows the effective settings.
`

// Reference returns a testudo.yaml that documents every setting. Settings whose path is
// in set get the given YAML value; all others are commented out.
func Reference(set map[string]string) string {
	var b strings.Builder
	b.WriteString(referenceHead)
	defaults := Default("")
	section := ""
	fields := settingFields()
	for i := range fields {
		f := &fields[i]
		parent, name, indent := parentOf(f.path), f.path, ""
		if parent != "" {
			name, indent = f.path[len(parent)+1:], "  "
		}
		if parent != section {
			section = parent
			fmt.Fprintf(&b, "\n%s:\n", heading(section, set))
		} else if parent == "" {
			b.WriteString("\n")
		}
		for line := range strings.SplitSeq(f.doc, "\n") {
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

// heading returns a section's name, commented out if it is recent and unused. Workers of earlier
// releases follow this file, and refuse a section that they don't know, even an empty one.
func heading(section string, set map[string]string) string {
	for path := range set {
		if parentOf(path) == section {
			return section
		}
	}
	switch section {
	case "backup", "bucket", "heartbeat", "sigma", "sources", "sso", "vulnerabilities":
		return "#" + section
	}
	return section
}
