package localsettings

import (
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// The kinds of <remote>. That of a syslog section continues with its protocol and port.
const (
	secureKind = "remote"
	syslogKind = "syslog "
)

// strayKey matches a cluster's key in a comment or in a misplaced section.
var strayKey = lazyregexp.New(`(?i)<key>\s*\w{32}\s*</key>`)

// topSections returns the sections in all <ossec_config> blocks.
func topSections(text string) (sections []*ossecxml.Element, err error) {
	roots, err := ossecxml.Parse(strings.NewReader(text), ossecxml.Limits{})
	for _, root := range roots {
		if root.Name == "ossec_config" {
			sections = append(sections, root.Children...)
		}
	}
	return sections, err
}

func childText(e *ossecxml.Element, name string) string {
	if child := e.Child(name); child != nil {
		return strings.TrimSpace(child.Text)
	}
	return ""
}

// xmlSections finds the sections of ossec.conf that can hold own values. It normalises the line
// ends, and expands an empty tag such as <auth/> to a start tag and an end tag.
func xmlSections(text string) (normal string, sections []section, err error) {
	text = textfile.UnixLines(text)
	elements, err := topSections(text)
	var emptyTags []edit
	for _, e := range elements {
		if e.Name != "cluster" && e.Name != "auth" && e.Name != "remote" {
			continue
		}
		if strings.HasSuffix(text[:e.End], "/>") {
			emptyTags = append(emptyTags, edit{span{e.Start, e.End}, "<" + e.Name + "></" + e.Name + ">"})
			continue
		}
		s := section{kind: e.Name, span: wholeLines(text, e), body: strings.LastIndex(text[:e.End], "</") - len(e.Inner)}
		if text[s.body] == '\n' {
			s.body++
		}
		isSyslog := e.Name == "remote" && childText(e, "connection") == "syslog"
		if isSyslog {
			s.kind = syslogKind + childText(e, "protocol") + " " + childText(e, "port")
		}
		for _, option := range e.Children {
			if IsOwn(e.Name+"."+option.Name) && (e.Name != "remote" || IsOwnInRemote(option.Name, isSyslog)) {
				s.own = append(s.own, value{span: wholeLines(text, option), name: option.Name})
			}
		}
		sections = append(sections, s)
	}
	if emptyTags != nil {
		return xmlSections(apply(text, emptyTags))
	}
	return text, sections, err
}

// wholeLines returns the span of an element, with its indentation and line end if it is alone on
// its lines.
func wholeLines(text string, e *ossecxml.Element) span {
	before, after := strings.TrimRight(text[:e.Start], " \t"), strings.TrimLeft(text[e.End:], " \t")
	if strings.HasSuffix(before, "\n") && strings.HasPrefix(after, "\n") {
		return span{len(before), len(text) - len(after) + 1}
	}
	return span{e.Start, e.End}
}

// fitXML adds or removes <cluster>, <auth> and the agents' <remote>, so that a text has the same of
// these sections as the node's file. Each node chooses which of these services it offers.
func fitXML(text string, sections, own []section, ownText string) string {
	var edits []edit
	for _, kind := range []string{"cluster", "auth", secureKind} {
		shared, mine := ofKind(sections, kind), ofKind(own, kind)
		if len(mine) == 0 {
			for _, s := range shared {
				edits = append(edits, edit{span: s.span})
			}
		} else if len(shared) == 0 {
			last := mine[len(mine)-1]
			block := "\n<ossec_config>\n" + strings.TrimRight(ownText[last.start:last.end], "\n") + "\n</ossec_config>\n"
			edits = append(edits, edit{span{len(text), len(text)}, block})
		}
	}
	return apply(text, edits)
}

// WithoutHAProxy returns an ossec.conf without <haproxy_helper>, whose password only a node that
// can be the master needs.
func WithoutHAProxy(conf []byte) []byte {
	text := textfile.UnixLines(string(conf))
	sections, _ := topSections(text) // a text with errors has no sections
	var edits []edit
	for _, s := range sections {
		for _, e := range s.Children {
			if e.Name == "haproxy_helper" {
				edits = append(edits, edit{span: wholeLines(text, e)})
			}
		}
	}
	return []byte(apply(text, edits))
}
