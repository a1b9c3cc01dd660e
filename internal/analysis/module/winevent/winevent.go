// Package winevent decodes events of the Windows event channel. It converts their XML to
// the fields below "win.", which rules use (docs/reference/modules.md#windows-events).
//
// Decoding a usual event allocates nothing. Its strings point into the agent's message, or
// into buffers that the next event overwrites.
package winevent

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"unsafe"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
)

// Decoder implements module.Decoder.
type Decoder struct {
	info    event.Decoder
	doc     cjson.Document
	message message
	xml     document
	win     win
	values  values
	buffer  buffer
	fields  *decoder.JSONFields // nil until Restore is called
}

// message holds the two parts of an agent's message.
type message struct {
	// xml keeps the escapes of JSON, as cJSON prints them. Wazuh parses that form, and rules
	// rely on the doubled backslashes in paths.
	xml string

	text    string // the rendered message
	field   string // the value of win.system.message: text in quotes; "" if there is none
	hasText bool
}

// New returns a Decoder.
func New() *Decoder {
	return &Decoder{info: event.Decoder{Name: "windows_eventchannel", Type: module.Type}}
}

// Decode parses {"Message":TEXT,"Event":XML}. It replaces the event's log with the JSON
// object "win", but defers building it; see [event.Event.BuildText]. If the XML is
// unreadable, the event still goes to the rules, but only with TEXT.
func (d *Decoder) Decode(_ context.Context, e *event.Event) (toRules bool, err error) {
	if !d.splitUsual(e.Log) && !d.splitAny(e) {
		return false, errors.New(`expected JSON with a member "Event"`)
	}
	if err = d.xml.parse(d.message.xml); err != nil {
		err = fmt.Errorf("the event's XML is unreadable: %w", err)
	}
	d.win.read(e, &d.xml, d.message.field)
	d.values.reset(&d.xml, &d.message)
	e.Decoder, e.Windows = &d.info, &d.values
	e.DeferText(&d.win)
	return true, err
}

// Restore decodes an event whose log is the JSON object "win", as archives have it. The event gets
// the decoder and the fields that Decode gave it.
func (d *Decoder) Restore(e *event.Event) {
	if d.fields == nil {
		d.fields = decoder.NewJSONFields()
	}
	d.fields.Read(e)
	e.Decoder = &d.info
}

// splitUsual is the fast path of splitAny, for a message exactly as agents write it. It
// returns false for any other.
func (d *Decoder) splitUsual(log string) bool {
	d.message = message{}
	rest, ok := strings.CutPrefix(log, `{"Message":"`)
	if ok {
		d.buffer, rest = jsontext.UnescapeShort(append(d.buffer[:0], '"'), rest)
		d.buffer = append(d.buffer, '"')
		field := d.buffer.since(0)
		d.message = message{field: field, text: field[1 : len(field)-1], hasText: true}
		rest, ok = strings.CutPrefix(rest, `","Event":"`)
	} else {
		rest, ok = strings.CutPrefix(log, `{"Event":"`)
	}
	for n := 0; ok; n += 2 {
		n += jsontext.PlainPrefix(rest[n:])
		if n+1 >= len(rest) {
			return false
		}
		if rest[n] != '\\' {
			d.message.xml = rest[:n]
			return rest[n:n+2] == `"}`
		}
		switch rest[n+1] {
		case '\\', '"', 'r', 'n', 't', 'b', 'f':
		default:
			return false
		}
	}
	return false
}

// splitAny fills d.message from the event's log. It returns false if that is no JSON object
// with a member "Event".
func (d *Decoder) splitAny(e *event.Event) bool {
	root, _ := module.ParseLog(e, &d.doc)
	xml, text := root.Get("Event"), root.Get("Message")
	d.buffer = xml.Append(d.buffer[:0])
	d.message = message{xml: d.buffer.since(0), text: text.Text(), hasText: text.IsString()}
	if text.Exists() {
		d.message.field = messageField(text)
	}
	return xml.Exists()
}

// unescape resolves the escapes of JSON, except \u.
var unescape = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\b`, "\b", `\f`, "\f", `\n`, "\n", `\r`, "\r", `\t`, "\t")

// messageField returns the value of win.system.message, which includes the quotes.
func messageField(message cjson.Value) string { return unescape.Replace(string(message.Append(nil))) }

// buffer holds strings that are built for one event.
type buffer []byte

// since returns the bytes from start on without copying them. The string is valid until the
// buffer is emptied.
func (b buffer) since(start int) string {
	return unsafe.String(unsafe.SliceData(b[start:]), len(b)-start) //nolint:gosec // bytes are only appended until the next event
}
