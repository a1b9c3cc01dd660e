package winevent

import (
	"strings"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/jsontext"
)

// win builds the JSON object "win" from the XML of one event.
type win struct {
	system, eventData object
	other             object // texts of all other blocks, such as UserData
	otherName         string
	unnamed           []string // texts of <Data> without attributes

	level, keywords, category, subcategory, changes optional
}

// optional is a text that may be missing.
type optional struct {
	text string
	ok   bool
}

func (w *win) reset() {
	*w = win{system: w.system[:0], eventData: w.eventData[:0], other: w.other[:0]}
}

// read reads the blocks of an <Event>.
func (w *win) read(event *rulexml.Element) {
	for _, block := range event.Children {
		for _, e := range block.Children {
			switch block.Name {
			case "System":
				w.readSystem(e)
			case "EventData":
				w.readData(e)
			default:
				w.readOther(e)
			}
		}
	}
	w.addNames()
	if len(w.unnamed) > 0 {
		w.eventData.add("data", strings.Join(w.unnamed, ", "))
	}
}

// systemAttributes maps the attributes of each element in <System> to the names of their
// JSON members.
var systemAttributes = map[string]map[string]string{
	"Provider":    {"Name": "providerName", "Guid": "providerGuid", "EventSourceName": "eventSourceName"},
	"TimeCreated": {"SystemTime": "systemTime"},
	"Execution":   {"ProcessID": "processID", "ThreadID": "threadID"},
}

func (w *win) readSystem(e *rulexml.Element) {
	if names := systemAttributes[e.Name]; names != nil && len(e.Attrs) > 0 {
		for _, a := range e.Attrs {
			if name := names[a.Name]; name != "" {
				w.system.add(name, a.Value)
			}
		}
		return
	}
	switch e.Name {
	case "Correlation", "Security":
		return
	case "Level":
		w.level = optional{e.Text, true}
	case "Keywords":
		w.keywords = optional{e.Text, true}
	case "Channel":
	default:
		if e.Text == "" {
			return
		}
	}
	w.system.add(lowerFirst(e.Name), e.Text)
}

func (w *win) readData(e *rulexml.Element) {
	text, ok := textOf(e)
	switch {
	case !ok:
		return
	case e.Name != "Data":
		w.eventData.add(lowerFirst(e.Name), text)
		return
	case len(e.Attrs) == 0:
		w.unnamed = append(w.unnamed, text)
	}
	for _, a := range e.Attrs {
		if a.Name == "Name" {
			w.addNamed(lowerFirst(a.Value), text)
			return
		}
		if len(w.eventData) < maxEventData { // like Wazuh, also add the text under the value of each attribute that precedes Name
			w.eventData.add(lowerFirst(a.Value), text)
		}
	}
}

func (w *win) addNamed(name, text string) {
	switch name {
	case "categoryId":
		w.category = optional{text, true}
	case "subcategoryId":
		w.subcategory = optional{text, true}
	case "auditPolicyChanges":
		w.changes, name = optional{text, true}, "auditPolicyChangesId"
	}
	w.eventData.add(name, text)
}

// maxEventData limits the size of win.eventdata in bytes. An element's text is stored once
// for each of its attributes, so a small event could otherwise become huge.
const maxEventData = 256 << 10

func (w *win) readOther(e *rulexml.Element) {
	w.otherName = lowerFirst(e.Name)
	for _, child := range e.Children {
		if text, ok := textOf(child); ok {
			w.other.add(lowerFirst(child.Name), text)
		}
	}
}

// textOf returns an element's text without trailing white space; the first character is
// never trimmed. It returns false for "", "-" and "(NULL)", which Windows uses for a
// missing value.
func textOf(e *rulexml.Element) (string, bool) {
	if e.Text == "" || e.Text == "-" || e.Text == "(NULL)" {
		return "", false
	}
	return e.Text[:1+len(strings.TrimRight(e.Text[1:], " \t\n\v\f\r"))], true
}

func lowerFirst(name string) string {
	if name == "" || name[0] < 'A' || name[0] > 'Z' {
		return name
	}
	return string(name[0]-'A'+'a') + name[1:]
}

func (w *win) appendTo(dst []byte) []byte {
	dst = append(append(append(dst, `{"win":{"system":{`...), w.system...), '}')
	if len(w.eventData) > 0 {
		dst = append(append(append(dst, `,"eventdata":{`...), w.eventData...), '}')
	}
	if w.otherName != "" {
		dst = append(jsontext.AppendRaw(append(dst, ','), w.otherName), ":{"...)
		dst = append(append(dst, w.other...), '}')
	}
	return append(dst, "}}"...)
}
