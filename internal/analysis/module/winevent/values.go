package winevent

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// values implements event.WindowsValues.
type values struct {
	xml     *document
	message *message
	list    []event.DynamicField // the result of Values
	buffer  buffer

	isWanted func(name string) bool // the argument of Values
}

func (v *values) reset(xml *document, m *message) {
	v.xml, v.message, v.list, v.buffer = xml, m, v.list[:0], v.buffer[:0]
}

// leading lists the values that come first.
var leading = [...]string{"EventID", "Channel", "Computer", "Provider_Name"}

// maxSystemName bounds the name of an element in <System> whose attributes become values.
// The name is copied for each attribute, so a small event could otherwise become huge.
const maxSystemName = 64

// Values implements event.WindowsValues.
func (v *values) Values(isWanted func(name string) bool) []event.DynamicField {
	v.list, v.isWanted = v.list[:0], isWanted
	v.xml.inBlocks("System", v.addSystem)
	v.moveLeading()
	v.xml.inBlocks("EventData", v.addData)
	for i, block := range v.xml.children(0) {
		for j := i + 1; block.name == "UserData" && j < block.end; j++ {
			if e := &v.xml.elements[j]; e.end == j+1 {
				v.add(e.name, e.text)
			}
		}
	}
	if v.message.hasText && v.wants("Message") {
		v.list = append(v.list, event.DynamicField{Name: "Message", Value: v.message.text})
	}
	return v.list
}

func (v *values) wants(name string) bool { return v.isWanted == nil || v.isWanted(name) }

func (v *values) add(name, text string) {
	if v.wants(name) {
		v.list = append(v.list, event.DynamicField{Name: name, Value: v.resolve(text)})
	}
}

func (v *values) addSystem(e *element) {
	if e.text != "" || e.from == e.to {
		v.add(e.name, e.text)
	}
	if len(e.name) > maxSystemName {
		return
	}
	for _, a := range v.xml.attributesOf(e) {
		start := len(v.buffer)
		v.buffer = append(append(append(v.buffer, e.name...), '_'), a.name...)
		v.add(v.buffer.since(start), a.value)
	}
}

// moveLeading moves the leading values to the front, and keeps the order of the others.
func (v *values) moveLeading() {
	rest := v.list
	for _, name := range &leading {
		for i := range rest {
			if f := rest[i]; f.Name == name {
				copy(rest[1:], rest[:i])
				rest[0], rest = f, rest[1:]
				break
			}
		}
	}
}

func (v *values) addData(e *element) {
	name := e.name
	for _, a := range v.xml.attributesOf(e) {
		if a.name == "Name" && e.name == "Data" {
			name = a.value
			break
		}
	}
	v.add(name, e.text)
}

// resolve returns text with its JSON escapes and XML entities resolved.
func (v *values) resolve(text string) string {
	hasEntity := strings.IndexByte(text, '&') >= 0
	if !hasEntity && strings.IndexByte(text, '\\') < 0 {
		return text
	}
	start := len(v.buffer)
	b, rest := jsontext.UnescapeShort(v.buffer, text)
	if rest != "" {
		b, rest = jsontext.Unescape(b, rest)
		b = append(b, rest...)
	}
	if hasEntity {
		b = b[:start+resolveEntities(b[start:])]
	}
	v.buffer = b
	return v.buffer.since(start)
}

// resolveEntities resolves the entities of text in place, and returns the new length. An
// unknown entity stays as it is.
func resolveEntities(text []byte) (n int) {
	for rest := text; ; {
		plain := bytes.IndexByte(rest, '&')
		if plain < 0 {
			return n + copy(text[n:], rest)
		}
		n += copy(text[n:], rest[:plain])
		r, size := entity(rest[plain:])
		n, rest = n+utf8.EncodeRune(text[n:], r), rest[plain+size:]
	}
}

// entity decodes the entity at the start of text. If there is none, it returns the '&'.
func entity(text []byte) (r rune, size int) {
	const longest = len("&#x0010FFFF;")
	name, _, ok := bytes.Cut(text[1:min(len(text), longest)], []byte(";"))
	if !ok {
		return '&', 1
	}
	size = len(name) + len("&;")
	switch string(name) {
	case "lt":
		return '<', size
	case "gt":
		return '>', size
	case "amp":
		return '&', size
	case "quot":
		return '"', size
	case "apos":
		return '\'', size
	}
	if digits, isNumber := bytes.CutPrefix(name, []byte("#")); isNumber {
		base := 10
		if hex, isHex := bytes.CutPrefix(digits, []byte("x")); isHex {
			digits, base = hex, 16
		}
		if code, err := strconv.ParseUint(string(digits), base, 31); err == nil && utf8.ValidRune(rune(code)) {
			return rune(code), size
		}
	}
	return '&', 1
}
