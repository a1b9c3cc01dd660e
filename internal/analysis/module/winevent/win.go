package winevent

import (
	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// win builds the fields below "win." from the XML of one event, and on demand their JSON
// object. A name may occur twice; rules and alerts then see the first.
type win struct {
	event   *event.Event
	xml     *document
	budget  event.FieldBudget
	prefix  string // name prefix of the fields that are being added
	names   buffer
	unnamed buffer // texts of <Data> without attributes, joined by commas
	json    buffer // empty until Text is called

	// The fields of the three objects in "win". The last has the texts of all other blocks,
	// such as UserData.
	system, eventData, other []event.DynamicField
	otherName                string

	level, keywords                optional
	category, subcategory, changes string
}

// optional is a text that may be missing.
type optional struct {
	text string
	ok   bool
}

const (
	systemPrefix = "win.system."
	dataPrefix   = "win.eventdata."
)

// read adds the fields of an <Event> to e, and the message unless that is "".
func (w *win) read(e *event.Event, xml *document, message string) {
	*w = win{event: e, xml: xml, prefix: systemPrefix, names: w.names[:0], unnamed: w.unnamed[:0], json: w.json[:0]}
	systemAt := len(e.Dynamic)
	xml.inBlocks("System", w.readSystem)
	if w.level.ok && w.keywords.ok {
		w.add("severityValue", severity(number(w.level.text), w.keywords.text))
	}
	if message != "" {
		w.add("message", message)
	}

	dataAt := len(e.Dynamic)
	w.prefix = dataPrefix
	xml.inBlocks("EventData", w.readData)
	w.addPolicyNames()
	if len(w.unnamed) > 0 {
		w.add("data", w.unnamed.since(len(", ")))
	}

	otherAt := len(e.Dynamic)
	w.readOthers()
	w.system, w.eventData, w.other = e.Dynamic[systemAt:dataAt], e.Dynamic[dataAt:otherAt], e.Dynamic[otherAt:]
}

// add adds a field to the current object.
func (w *win) add(name, value string) {
	if len(w.names) > event.MaxFieldBytes {
		w.event.Cut |= event.CutFields
		return
	}
	w.budget.Add(w.event, w.join(w.prefix, name), value)
}

// join returns prefix and name, the latter with a small first letter.
func (w *win) join(prefix, name string) string {
	start := len(w.names)
	names := append(append(w.names, prefix...), name...)
	if first := start + len(prefix); first < len(names) {
		names[first] = fold.Lower[names[first]]
	}
	w.names = names
	return names.since(start)
}

func (w *win) readSystem(e *element) {
	switch e.name {
	case "Provider", "TimeCreated", "Execution":
		if attributes := w.xml.attributesOf(e); len(attributes) > 0 {
			for _, a := range attributes {
				if name := systemAttribute(e.name, a.name); name != "" {
					w.add(name, a.value)
				}
			}
			return
		}
	case "Correlation", "Security":
		return
	case "Level":
		w.level = optional{e.text, true}
	case "Keywords":
		w.keywords = optional{e.text, true}
	}
	if e.text != "" || e.name == "Level" || e.name == "Keywords" || e.name == "Channel" {
		w.add(e.name, e.text)
	}
}

// systemAttribute returns the name of the field for an attribute in <System>, or "".
func systemAttribute(element, name string) string {
	switch {
	case element == "Provider" && name == "Name":
		return "providerName"
	case element == "Provider" && name == "Guid":
		return "providerGuid"
	case element == "Provider" && name == "EventSourceName",
		element == "TimeCreated" && name == "SystemTime",
		element == "Execution" && (name == "ProcessID" || name == "ThreadID"):
		return name
	}
	return ""
}

func (w *win) readData(e *element) {
	text := trimmed(e.text)
	switch {
	case text == "":
		return
	case e.name != "Data":
		w.add(e.name, text)
		return
	case e.from == e.to:
		w.unnamed = append(append(w.unnamed, ", "...), text...)
	}
	for _, a := range w.xml.attributesOf(e) {
		if a.name == "Name" {
			w.addNamed(a.value, text)
			return
		}
		w.add(a.value, text) // like Wazuh, also add the text under the value of each attribute that precedes Name
	}
}

func (w *win) addNamed(name, text string) {
	switch name {
	case "CategoryId", "categoryId":
		w.category = text
	case "SubcategoryId", "subcategoryId":
		w.subcategory = text
	case "AuditPolicyChanges", "auditPolicyChanges":
		w.changes, name = text, "auditPolicyChangesId"
	}
	w.add(name, text)
}

// readOthers reads the blocks other than System and EventData. The texts of their
// grandchildren go into one object, which is named after their last child.
func (w *win) readOthers() {
	visit := func(child func(int32, *element)) {
		for i, block := range w.xml.children(0) {
			if block.name != "System" && block.name != "EventData" {
				for j, e := range w.xml.children(i) {
					child(j, e)
				}
			}
		}
	}
	visit(func(_ int32, e *element) { w.otherName = e.name })
	if w.otherName == "" {
		return
	}
	start := len(w.names)
	w.otherName = w.join("win.", w.otherName)[len("win."):]
	w.names = append(w.names, '.')
	w.prefix = w.names.since(start)
	visit(func(i int32, _ *element) {
		for _, e := range w.xml.children(i) {
			if text := trimmed(e.text); text != "" {
				w.add(e.name, text)
			}
		}
	})
}

// trimmed returns a text without trailing blanks; the first character is never trimmed. It
// returns "" for "-" and "(NULL)", which Windows uses for a missing value.
func trimmed(text string) string {
	if text == "-" || text == "(NULL)" {
		return ""
	}
	for len(text) > 1 && text[len(text)-1] == ' ' {
		text = text[:len(text)-1]
	}
	return text
}

// Text implements event.TextSource. It returns the JSON object "win".
func (w *win) Text() string {
	if len(w.json) == 0 {
		dst := appendObject(append(w.json, `{"win":{"system":`...), w.system, systemPrefix)
		if len(w.eventData) > 0 {
			dst = appendObject(append(dst, `,"eventdata":`...), w.eventData, dataPrefix)
		}
		if w.otherName != "" {
			dst = appendObject(append(jsontext.AppendRaw(append(dst, ','), w.otherName), ':'), w.other, w.prefix)
		}
		dst = append(dst, "}}"...)
		w.json = dst
	}
	return w.json.since(0)
}

// appendObject appends fields as a JSON object, without the prefix of their names.
func appendObject(dst []byte, fields []event.DynamicField, prefix string) []byte {
	dst = append(dst, '{')
	for i, f := range fields {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendRaw(append(jsontext.AppendRaw(dst, f.Name[len(prefix):]), ':'), f.Value)
	}
	return append(dst, '}')
}
