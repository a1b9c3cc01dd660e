// Package winevent decodes events of the Windows event channel. It converts their XML to
// the JSON object "win", whose members become the fields that rules use
// (docs/reference/modules.md#windows-events).
package winevent

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// Decoder implements module.Decoder.
type Decoder struct {
	info   event.Decoder
	doc    cjson.Document
	fields *decoder.JSONFields
	win    win
	buffer []byte
}

// New returns a Decoder that stores at most maxFields fields in an event.
func New(maxFields int) *Decoder {
	return &Decoder{info: event.Decoder{Name: "windows_eventchannel", Type: module.Type}, fields: decoder.NewJSONFields(maxFields)}
}

// Decode parses {"Message":TEXT,"Event":XML} and replaces the event's log with the JSON
// object "win". If the XML is unreadable, the event still goes to the rules, but only with
// TEXT.
func (d *Decoder) Decode(_ context.Context, e *event.Event) (toRules bool, err error) {
	root, _ := d.doc.Parse(e.Log)
	xml := root.Get("Event")
	if !xml.Exists() {
		return false, errors.New(`expected JSON with a member "Event"`)
	}
	// Like Wazuh, parse the XML without decoding its JSON escapes. Rules rely on the
	// doubled backslashes in paths.
	d.buffer = xml.Append(d.buffer[:0])
	roots, err := rulexml.ParseText(string(d.buffer))
	if err != nil {
		err = fmt.Errorf("the event's XML is unreadable: %w", err)
	}
	d.win.reset()
	if len(roots) > 0 {
		d.win.read(roots[0])
	}
	if len(d.win.eventData) >= maxEventData {
		e.Cut |= event.CutFields
	}
	if message := root.Get("Message"); message.Exists() {
		d.win.system.add("message", messageText(message))
	}
	d.buffer = d.win.appendTo(d.buffer[:0])
	e.Decoder, e.Full = &d.info, string(d.buffer)
	e.Log = e.Full
	d.fields.Read(e)
	return true, err
}

// unescape resolves the escapes of JSON, except \u.
var unescape = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\b`, "\b", `\f`, "\f", `\n`, "\n", `\r`, "\r", `\t`, "\t")

// messageText returns the value of win.system.message, which includes the quotes.
func messageText(message cjson.Value) string {
	if text := message.Text(); message.IsString() && !needsUnicodeEscape(text) {
		return `"` + text + `"` // fast path: the same result as below, several times faster
	}
	return unescape.Replace(string(message.Append(nil)))
}

// needsUnicodeEscape reports whether text has a control character that JSON writes as \u.
func needsUnicodeEscape(text string) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' && (c < '\b' || c == '\v' || c > '\r') {
			return true
		}
	}
	return false
}

// object holds the members of a JSON object, separated by commas.
type object []byte

// add appends a member. A name may occur twice; rules and alerts then see the first.
func (o *object) add(name, value string) {
	b := *o
	if len(b) > 0 {
		b = append(b, ',')
	}
	*o = jsontext.AppendRaw(append(jsontext.AppendRaw(b, name), ':'), value)
}
