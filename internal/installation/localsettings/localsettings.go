// Package localsettings separates a node's own values from the settings that all nodes share, in the
// text of ossec.conf, testudo.yaml and api.yaml. Share removes the own values, and Merge puts
// another node's in their place. Comments and layout stay as they are, except that Share masks a <key>
// in a comment.
//
// Merge takes the own values out of the node's present file, and inserts each after the line that
// preceded it there. It then parses the result again: without the own values it must equal the shared
// form. Otherwise the values go to the start of their section. Repeated sections are paired from the
// end, because the last one counts. Sections for syslog are paired by protocol and port.
package localsettings

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

// ownSettings lists the settings that are a node's own, by their paths in "testudo node -t -v".
// A path includes everything below it.
var ownSettings = strings.Fields(`cluster remote.port remote.local_ip remote.ipv6
	auth.disabled auth.port auth.ipv6 auth.ssl_manager_cert auth.ssl_manager_key
	version masters services settings.follow metrics.address metrics.profiles enrolment.address executor.program
	api.host api.port api.https.key api.https.cert`)

// sharedExceptions lists the exceptions to ownSettings.
var sharedExceptions = []string{"cluster.hidden", "cluster.haproxy_helper"}

// IsOwn reports whether a setting, such as "auth.port", is a node's own. For <remote>, it answers
// for the agents' section.
func IsOwn(setting string) bool {
	covers := func(path string) bool { return strings.HasPrefix(setting+".", path+".") }
	return slices.ContainsFunc(ownSettings, covers) && !slices.ContainsFunc(sharedExceptions, covers)
}

// IsOwnInRemote reports whether an option of a <remote> section is a node's own. Syslog sections
// share their port, but not their address; an IPv6 local_ip works only together with ipv6.
func IsOwnInRemote(option string, isSyslog bool) bool {
	return IsOwn("remote."+option) && (!isSyslog || option != "port")
}

// Files returns the files that can hold own values, relative to the home.
func Files() []string { return []string{config.ConfPath, layout.Settings, config.APIConfPath} }

var errLayout = errors.New("can't tell the node's own values from the shared ones; put each setting on a line of its own")

// document is a parsed file.
type document struct {
	shared   string // the text without the own values
	sections []section
}

// section is a part of a file that can hold own values.
type section struct {
	kind   string // sections of one kind correspond to each other
	span          // its place in the file
	body   int    // the offset for an own value whose preceding line isn't found
	indent int    // in YAML, the indentation of its keys
	own    []value
}

type span struct{ start, end int }

// value is one own value with its key or tags. Its span covers whole lines, unless other text
// shares them.
type value struct {
	span
	name  string
	text  string
	after string // the shared text before it, from the last line that isn't blank
}

// edit replaces a span of a text.
type edit struct {
	span
	text string
}

func apply(text string, edits []edit) string {
	slices.SortStableFunc(edits, func(a, b edit) int { return cmp.Compare(a.start, b.start) })
	var b strings.Builder
	at := 0
	for _, e := range edits {
		b.WriteString(text[at:max(at, e.start)])
		b.WriteString(e.text)
		at = max(at, e.end)
	}
	return b.String() + text[at:]
}

// parse splits a file into its shared text and its own values. The spans refer to the normalised
// text, which parse also returns.
func parse(file, text string) (d document, normal string, err error) {
	if file == config.ConfPath {
		normal, d.sections, err = xmlSections(text)
	} else {
		normal, d.sections, err = yamlSections(prefixOf(file), text)
	}
	if err != nil {
		return d, "", err
	}
	var own []*value
	for i := range d.sections {
		for j := range d.sections[i].own {
			own = append(own, &d.sections[i].own[j])
		}
	}
	slices.SortFunc(own, func(a, b *value) int { return cmp.Compare(a.start, b.start) })
	var shared strings.Builder
	at := 0
	for _, v := range own {
		if v.start < at {
			return d, "", errLayout
		}
		shared.WriteString(normal[at:v.start])
		v.text, v.after, at = normal[v.start:v.end], lastLine(shared.String()), v.end
	}
	d.shared = shared.String() + normal[at:]
	return d, normal, nil
}

// lastLine returns the end of text, from its last line that isn't blank.
func lastLine(text string) string {
	const longest = 512
	text = text[max(0, len(text)-longest):]
	return text[strings.LastIndexByte(strings.TrimRight(text, " \t\n"), '\n')+1:]
}

// parseShared parses the shared form of a text, so that the spans refer to document.shared.
func parseShared(file, text string) (document, error) {
	first, _, err := parse(file, text)
	if err != nil {
		return first, err
	}
	d, normal, err := parse(file, first.shared)
	if err != nil || d.shared != normal || normal != first.shared {
		return d, errLayout
	}
	return d, nil
}

// Share returns the shared form of one of Files: its text without the own values.
func Share(file string, text []byte) ([]byte, error) {
	d, err := parseShared(file, string(text))
	if file == config.ConfPath {
		d.shared = strayKey.ReplaceAllString(d.shared, "<key>***</key>")
	}
	return []byte(d.shared), err
}

// Merge inserts a node's own values into the shared form of a file. It takes them from present,
// the node's version of the same file.
func Merge(file string, shared, present []byte) ([]byte, error) {
	if same, err := Share(file, present); err != nil || string(same) == string(shared) {
		return present, err
	}
	own, ownText, _ := parse(file, string(present)) // Share has just parsed it
	base, err := parseShared(file, string(shared))
	if err != nil {
		return nil, err
	}
	if file == config.ConfPath {
		base, err = parseShared(file, fitXML(base.shared, base.sections, own.sections, ownText))
	} else {
		base, err = parseShared(file, fitYAML(base.shared, base.sections, own.sections))
	}
	if err != nil {
		return nil, errLayout
	}
	// A value's old neighbour may now be in a comment or another element, so check the result.
	for _, byNeighbour := range []bool{true, false} {
		var edits []edit
		for i := range base.sections {
			edits = append(edits, base.place(i, ownFor(base.sections, i, own.sections), file == config.ConfPath, byNeighbour)...)
		}
		text := apply(base.shared, edits)
		if got, _, err := parse(file, text); err == nil && got.shared == base.shared && got.count() == len(edits) && keepsValues(file, text, shared, present) {
			return []byte(text), nil
		}
	}
	return nil, errLayout
}

// keepsValues reports whether a merged YAML text has exactly the own values of present and the
// other values of shared. Unusual YAML, such as a stray tag, can change the meaning of a line.
func keepsValues(file, text string, shared, present []byte) bool {
	if file == config.ConfPath {
		return true
	}
	got, ofMaster, ofNode := ValuesOf(file, []byte(text)), ValuesOf(file, shared), ValuesOf(file, present)
	return !slices.ContainsFunc(got.Differences(ofNode), IsOwn) &&
		!slices.ContainsFunc(got.Differences(ofMaster), func(path string) bool { return !IsOwn(path) })
}

func (d *document) count() (values int) {
	for i := range d.sections {
		values += len(d.sections[i].own)
	}
	return values
}

// ownFor returns the own values that belong in sections[i]. Sections of a kind are paired from the
// end, because the last section counts. A new syslog section gets the address of another syslog
// section, or else of the agents' section.
func ownFor(sections []section, i int, own []section) []value {
	kind := sections[i].kind
	later, pairs := len(ofKind(sections[i+1:], kind)), ofKind(own, kind)
	if later < len(pairs) {
		return pairs[len(pairs)-1-later].own
	}
	if !strings.HasPrefix(kind, syslogKind) {
		return nil
	}
	for _, prefix := range []string{syslogKind, secureKind} {
		for _, s := range own {
			address := slices.DeleteFunc(slices.Clone(s.own), func(v value) bool { return !IsOwnInRemote(v.name, true) })
			if len(address) > 0 && strings.HasPrefix(s.kind, prefix) {
				return address
			}
		}
	}
	return nil
}

func ofKind(sections []section, kind string) (found []section) {
	for _, s := range sections {
		if s.kind == kind {
			found = append(found, s)
		}
	}
	return found
}

// place returns the edits that insert values into section i, in their order. With byNeighbour, each
// value goes after the line that preceded it in the node's file, if the section has that line.
func (d *document) place(i int, values []value, isXML, byNeighbour bool) (edits []edit) {
	s := &d.sections[i]
	at, from := s.body, s.start
	for _, v := range values {
		if found := strings.Index(d.shared[from:s.end], v.after); byNeighbour && found >= 0 && v.after != "" {
			if end := from + found + len(v.after); len(edits) == 0 || end >= at {
				from, at = from+found, end
			}
		}
		text := v.text
		switch {
		case !isXML:
			text = reindent(text, s.indent)
		case at == s.body && d.shared[at-1] != '\n':
			text = strings.TrimSpace(text)
		case at == s.body && !strings.HasSuffix(text, "\n"):
			text = "    " + text + "\n"
		}
		edits = append(edits, edit{span{at, at}, text})
	}
	return edits
}
