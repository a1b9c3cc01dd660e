package wdb

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

// errJSON is returned for text that isn't valid in the socket's JSON dialect
// (docs/internals/agentdb-socket.md#json).
var errJSON = errors.New("not JSON")

// maxDepth limits the nesting of lists and objects.
const maxDepth = 1000

type kind uint8

const (
	kindNull kind = iota
	kindFalse
	kindTrue
	kindNumber
	kindString
	kindList
	kindObject
)

// bytesPerNode is the assumed average length of a JSON value in bytes, used to size the
// first allocation. A set-agent-groups request has 7.6 bytes per value.
const bytesPerNode = 7

// document is a parsed JSON argument. All its values are in one slice, in text order
// and with the root first, so parsing needs only a few allocations.
type document struct {
	nodes    []node
	maxNodes int // upper bound on the number of values
}

type node struct {
	kind   kind
	next   int32 // index of the next sibling in the list or object; 0 for none
	child  int32 // index of the first member; 0 for none
	number float64
	key    string
	text   string
}

// value refers to one node of a document. The zero value stands for a missing JSON
// member.
type value struct {
	d *document
	n int32
}

// newDocument returns an empty document with capacity for the values of text, estimated
// from its punctuation. The estimate is capped by bytesPerNode, so that a text full of
// commas doesn't cause a large allocation.
func newDocument(text string) *document {
	// Every value except the root follows one of these characters.
	maxNodes := 1 + strings.Count(text, ",") + strings.Count(text, "[") + strings.Count(text, "{")
	return &document{nodes: make([]node, 0, min(maxNodes, 16+len(text)/bytesPerNode)), maxNodes: maxNodes}
}

// decode parses a complete JSON text. Like Wazuh, it accepts numbers with leading
// zeros, control characters and invalid UTF-8 in strings, and any control character as
// white space (docs/internals/agentdb-socket.md#json).
func decode(text string) (value, error) {
	p := newParser(text)
	if p.value(0); p.End() != nil {
		return value{}, errJSON
	}
	return value{p.document, 0}, nil
}

// decodePrefix is like decode, but ignores any text after the first value.
func decodePrefix(text string) (value, error) {
	p := newParser(text)
	if p.value(0); !p.OK() {
		return value{}, errJSON
	}
	return value{p.document, 0}, nil
}

func (v value) node() *node { return &v.d.nodes[v.n] }

func (v value) is(k kind) bool { return v.d != nil && v.node().kind == k }

// get returns the first member of an object with the given name, ignoring ASCII case.
// It returns the zero value if there is none.
func (v value) get(name string) value {
	if !v.is(kindObject) {
		return value{}
	}
	for member := range v.each {
		if equalFold(member.node().key, name) {
			return member
		}
	}
	return value{}
}

// each iterates over the members of a list or an object.
func (v value) each(yield func(value) bool) {
	if v.d == nil {
		return
	}
	for n := v.node().child; n != 0; n = v.d.nodes[n].next {
		if !yield(value{v.d, n}) {
			return
		}
	}
}

// text returns the value of a string, and false for any other kind.
func (v value) text() (string, bool) {
	if !v.is(kindString) {
		return "", false
	}
	return v.node().text, true
}

// optional returns a pointer to the value of a string, or nil for any other kind.
func (v value) optional() *string {
	if s, ok := v.text(); ok {
		return &s
	}
	return nil
}

// int returns the integer part of a number, clamped to 32 bits, and false for any other
// kind.
func (v value) int() (int32, bool) {
	if !v.is(kindNumber) {
		return 0, false
	}
	return int32(min(max(v.node().number, math.MinInt32), math.MaxInt32)), true
}

func equalFold(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	for i := range len(a) {
		if lower(a[i]) != lower(b[i]) {
			return false
		}
	}
	return true
}

func lower(c byte) byte {
	if c >= 'A' && c <= 'Z' {
		return c + 'a' - 'A'
	}
	return c
}

// parser builds a document.
type parser struct {
	*document
	jsontext.Scanner[string]
}

func newParser(text string) parser {
	return parser{newDocument(text), jsontext.NewScanner(text, jsontext.Lenient)}
}

// add appends a zero node and returns its index.
func (p *parser) add() int32 {
	n := len(p.nodes)
	if n == cap(p.nodes) {
		p.nodes = append(make([]node, 0, max(min(2*n, p.maxNodes), n+1)), p.nodes...)
	}
	p.nodes = p.nodes[:n+1]
	return int32(n)
}

// value reads a value that is depth levels deep, and returns the index of its node.
func (p *parser) value(depth int) int32 {
	n := p.add()
	switch c, v := p.Peek(), &p.nodes[n]; {
	case c == '"':
		v.kind, v.text = kindString, p.string()
	case c == 'n' && p.Accept("null"):
		v.kind = kindNull
	case c == 'f' && p.Accept("false"):
		v.kind = kindFalse
	case c == 't' && p.Accept("true"):
		v.kind = kindTrue
	case c == '[' && depth < maxDepth:
		v.kind = kindList
		p.members(n, '[', ']', depth+1)
	case c == '{' && depth < maxDepth:
		v.kind = kindObject
		p.members(n, '{', '}', depth+1)
	default:
		v.kind = kindNumber
		if number := p.Number(); p.OK() {
			v.number, _ = strconv.ParseFloat(number, 64) // infinite if out of range
		}
	}
	return n
}

// members reads a list or an object, and makes its members the children of the node at
// index parent.
func (p *parser) members(parent int32, opening, closing byte, depth int) {
	last := parent
	for p.Enter(opening); p.More(closing); {
		key := ""
		if opening == '{' {
			key = p.string()
			p.Colon()
		}
		n := p.value(depth)
		if key != "" {
			p.nodes[n].key = key
		}
		if last == parent {
			p.nodes[parent].child = n
		} else {
			p.nodes[last].next = n
		}
		last = n
	}
}

// string reads a string. As in C, \u0000 ends it. An unpaired surrogate is an error.
func (p *parser) string() string {
	raw, escaped := p.RawString()
	if !escaped {
		return raw
	}
	decoded, rest := jsontext.Unescape(make([]byte, 0, len(raw)), raw)
	if rest != "" {
		p.Fail(errJSON)
	}
	s, _, _ := strings.Cut(string(decoded), "\x00")
	return s
}
