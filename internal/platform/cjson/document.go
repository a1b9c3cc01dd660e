package cjson

import (
	"iter"
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/fold"
	"testudo/internal/platform/jsontext"
)

// Document holds a parsed JSON text as a tree. Parsing the next text reuses its memory,
// and only strings with escapes are copied. The zero value is ready to use.
type Document struct {
	parser Parser
	nodes  []node // in the order of the text: an object or array precedes its content
}

// node is one value of a document.
type node struct {
	name string // "" unless the value is a member of an object
	text string // an unescaped string, or the literal of another scalar
	end  int32  // index of the first node after this value and its content
	kind byte   // '{', '[', or a kind of Parser.Scalar
}

// Parse reads the first value of text and ignores the rest. It returns false if the
// value is invalid. Values of earlier calls must not be used any more, but the strings
// that they returned stay valid.
func (d *Document) Parse(text string) (root Value, ok bool) {
	clear(d.nodes)
	d.nodes = d.nodes[:0]
	d.parser.Reset(text)
	if !d.read("") {
		return Value{}, false
	}
	return Value{d, 0}, true
}

// AtEnd reports whether only white space follows the value that Parse has read.
func (d *Document) AtEnd() bool { return d.parser.Peek() == 0 }

// HasBadEscape reports whether Parse has met a \u without four hexadecimal digits. Like
// cJSON, it reads that as a NUL character, which ends the string.
func (d *Document) HasBadEscape() bool { return d.parser.badEscape }

// HasCutString reports whether Parse has truncated a string at an escaped NUL character.
func (d *Document) HasCutString() bool { return d.parser.cutString }

// bytesPerValue is the assumed average length of a value in a dense text.
const bytesPerValue = 7

// grow makes room for the values of the text, estimated from its punctuation. It caps
// the estimate, so that a text full of commas doesn't cause a large allocation.
func (d *Document) grow() {
	text := d.parser.text
	// Count these characters for an upper bound: every value but the root follows one.
	most := 1 + strings.Count(text, ",") + strings.Count(text, "[") + strings.Count(text, "{")
	room := min(most, max(2*len(d.nodes), 16+len(text)/bytesPerValue))
	d.nodes = append(make([]node, 0, room), d.nodes...)
}

// read appends the nodes of the next value.
func (d *Document) read(name string) (ok bool) {
	p, at := &d.parser, len(d.nodes)
	n := node{name: name, kind: p.Peek()}
	if at == cap(d.nodes) {
		d.grow()
	}
	d.nodes = d.nodes[:at+1]
	switch n.kind {
	case '{':
		ok = p.List('}', d.readMember)
	case '[':
		ok = p.List(']', func() bool { return d.read("") })
	case '"', 't', 'f', 'n':
		n.text, n.kind = p.Scalar()
		ok = n.kind != 0
	default:
		n.text, n.kind = p.number(), '0'
		ok = n.text != ""
	}
	n.end = int32(len(d.nodes))
	d.nodes[at] = n
	return ok
}

func (d *Document) readMember() bool {
	name, ok := d.parser.Key()
	return ok && d.read(name)
}

// Value is a value in a Document. The zero Value stands for a missing value. All methods
// work on it, so lookups can be chained.
type Value struct {
	doc   *Document
	index int32
}

func (v Value) node() *node {
	if v.doc == nil {
		return &missing
	}
	return &v.doc.nodes[v.index]
}

// missing is the node of the zero Value. It is never written.
var missing node

// Exists reports whether v isn't the zero Value.
func (v Value) Exists() bool { return v.doc != nil }

// IsObject reports whether v is an object.
func (v Value) IsObject() bool { return v.node().kind == '{' }

// IsArray reports whether v is an array.
func (v Value) IsArray() bool { return v.node().kind == '[' }

// IsString reports whether v is a string.
func (v Value) IsString() bool { return v.node().kind == '"' }

// IsNumber reports whether v is a number.
func (v Value) IsNumber() bool { return v.node().kind == '0' }

// IsBool reports whether v is true or false.
func (v Value) IsBool() bool { return v.IsTrue() || v.node().kind == 'f' }

// IsTrue reports whether v is true.
func (v Value) IsTrue() bool { return v.node().kind == 't' }

// IsNull reports whether v is null.
func (v Value) IsNull() bool { return v.node().kind == 'n' }

// Name returns the name of a member, and "" for other values.
func (v Value) Name() string { return v.node().name }

// Text returns the content of a string, and "" for other values.
func (v Value) Text() string {
	if n := v.node(); n.kind == '"' {
		return n.text
	}
	return ""
}

// Field returns a scalar as text, formatted as the JSON decoder formats field values; see
// [Parser.Scalar]. It returns "" for other values.
func (v Value) Field() string {
	if v.IsNumber() {
		return numberField(v.node().text)
	}
	return v.node().text
}

// Digits returns a number as written, if it is an integer of at most limit digits.
func (v Value) Digits(limit int) (string, bool) {
	if n := v.node(); n.kind == '0' && isInteger(n.text, limit) {
		return n.text, true
	}
	return "", false
}

// Float returns the value of a number, and 0 for other values.
func (v Value) Float() float64 {
	if !v.IsNumber() {
		return 0
	}
	value, _ := strconv.ParseFloat(v.node().text, 64) // out-of-range values become infinite, as in C
	return value
}

// Int returns a number without its fraction, clamped to 32 bits. As in cJSON, it
// returns 1 for true and 0 for all other values.
func (v Value) Int() int {
	if v.IsTrue() {
		return 1
	}
	return int(max(math.MinInt32, min(v.Float(), math.MaxInt32)))
}

// All returns the members of an object or the elements of an array.
func (v Value) All() iter.Seq[Value] {
	return func(yield func(Value) bool) {
		for i, end := v.index+1, v.node().end; i < end; i = v.doc.nodes[i].end {
			if !yield(Value{v.doc, i}) {
				return
			}
		}
	}
}

// Len returns the number of members or elements.
func (v Value) Len() (n int) {
	for range v.All() {
		n++
	}
	return n
}

// Get returns the first member with this name in any ASCII letter case.
func (v Value) Get(name string) Value {
	if v.IsObject() {
		nodes := v.doc.nodes[:v.node().end]
		for i := int(v.index) + 1; i < len(nodes); i = int(nodes[i].end) {
			// Compare the length and the first letter first, which rules out most names
			// cheaply.
			if other := nodes[i].name; len(other) == len(name) && (name == "" || other[0]|0x20 == name[0]|0x20) &&
				(other == name || fold.EqualFold(other, name)) {
				return Value{v.doc, int32(i)}
			}
		}
	}
	return Value{}
}

// Append appends v to dst as [Parser.Print] prints it, but rounds numbers as cJSON does. It
// appends nothing for the zero Value.
func (v Value) Append(dst []byte) []byte {
	switch n := v.node(); n.kind {
	case '{':
		return v.appendList(append(dst, '{'), Value.AppendMember, '}')
	case '[':
		return v.appendList(append(dst, '['), Value.Append, ']')
	case '"':
		return jsontext.AppendRaw(dst, n.text)
	case '0':
		return appendNumber(dst, n.text)
	default:
		return append(dst, n.text...)
	}
}

// AppendMember appends the name of a member, a colon and the value to dst.
func (v Value) AppendMember(dst []byte) []byte {
	return v.Append(append(jsontext.AppendRaw(dst, v.Name()), ':'))
}

func (v Value) appendList(dst []byte, appendItem func(Value, []byte) []byte, end byte) []byte {
	start := len(dst)
	for item := range v.All() {
		if len(dst) > start {
			dst = append(dst, ',')
		}
		dst = appendItem(item, dst)
	}
	return append(dst, end)
}
