package indexer

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
)

// Limits of OpenSearch and of the records.
const (
	maxKeyword     = 32766 // bytes
	maxDepth       = 20    // parts of a field's name
	maxRecordDepth = 1000  // levels of objects and arrays in a record
)

// converter turns a record into a document, in one pass. It adds the fields that Filebeat
// adds, and repairs what OpenSearch always refuses, without losing any text
// (docs/reference/opensearch.md#documents).
type converter struct {
	root *field // the fields that fill found

	in     jsontext.Scanner[[]byte]
	record []byte
	out    []byte // the document of record[:copied]
	copied int
	keys   [][]byte // the keys of all open objects
	found
}

// convert appends the document of a record to dst, and fills c.found.
func (c *converter) convert(dst, record []byte) ([]byte, error) {
	if !utf8.Valid(record) { // written by Wazuh or Testudo 0.2
		record = jsontext.RepairUTF8(bytes.Clone(record), 0)
	}
	c.in, c.found = jsontext.NewScanner(record, jsontext.Strict), found{address: -1, suffix: -1}
	c.record, c.out, c.copied = record, dst, 0
	c.keys = append(c.keys[:0], ownKeys...)
	c.object(c.root, 0, 0)
	end := c.in.Offset()
	if err := c.in.End(); err != nil {
		return nil, err
	}
	if c.time.IsZero() {
		return nil, errors.New("it has no timestamp")
	}
	c.cut(end-len("}"), end)
	return append(appendUTC(append(c.out, `,"@timestamp":"`...), c.time), `","input":{"type":"log"}}`...), nil
}

// ownKeys are the keys that convert adds.
var ownKeys = [][]byte{[]byte("@timestamp"), []byte("input")}

// cut copies the record up to the offset from, and omits the text from there to the offset
// to. The caller appends what replaces it to c.out.
func (c *converter) cut(from, to int) {
	c.out, c.copied = append(c.out, c.record[c.copied:from]...), to
}

// cutString cuts out the string that was just read, given without its quotes.
func (c *converter) cutString(raw []byte) {
	end := c.in.Offset()
	if c.in.OK() {
		c.cut(end-len(raw)-len(`""`), end)
	}
}

// object reads the object of field f, which may be nil. c.keys[firstKey:] are the keys that
// the object has already.
func (c *converter) object(f *field, depth, firstKey int) {
	var (
		many map[string]bool
		seen uint64 // a bit for each key's fingerprint, which spares most searches
	)
	for _, key := range c.keys[firstKey:] {
		seen |= fingerprint(key)
	}
	for c.in.Enter('{'); c.in.More('}'); {
		raw, isEscaped := c.in.RawString()
		key, parts := raw, 1
		if isEscaped {
			key = decode(raw)
		}
		if len(key) == 0 || key[0] <= ' ' || key[0] >= utf8.RuneSelf || slices.Contains(key, '.') {
			key, parts = repairKey(key, maxDepth-depth)
		}
		for seen&fingerprint(key) != 0 && isTaken(key, c.keys[firstKey:], &many) {
			key = strconv.AppendInt(append(slices.Clip(key), '_'), int64(len(c.keys)-firstKey+1), 10)
		}
		if isEscaped || string(key) != string(raw) {
			c.cutString(raw)
			c.out = jsontext.AppendRaw(c.out, key)
		}
		c.keys, seen = append(c.keys, key), seen|fingerprint(key)
		c.in.Colon()
		c.value(f.member(key), depth+parts)
	}
	if f != nil && f.role == awsObject && c.in.OK() {
		c.addAWSAliases(c.keys[firstKey:])
	}
	c.keys = c.keys[:firstKey]
}

// fingerprint returns one of 64 bits for a key that isn't empty.
func fingerprint(key []byte) uint64 {
	return 1 << ((len(key)*9 + int(key[0]) + int(key[len(key)-1])*5) % 64)
}

// manyKeys bounds a linear search. Without it, one crafted alert would take as long as
// a hundred thousand others.
const manyKeys = 64

// isTaken reports whether keys has key. Once they are too many to search, it keeps them in
// many.
func isTaken(key []byte, keys [][]byte, many *map[string]bool) bool {
	if len(keys) < manyKeys {
		return slices.ContainsFunc(keys, func(other []byte) bool { return string(key) == string(other) })
	}
	if *many == nil {
		*many = map[string]bool{}
	}
	for _, other := range keys[len(*many):] {
		(*many)[string(other)] = true
	}
	return (*many)[string(key)]
}

// repairKey fills the empty parts of a key with "_". If the key has more than maxParts
// parts, it joins the last ones with "_". It returns the key and the number of its parts.
func repairKey(key []byte, maxParts int) ([]byte, int) {
	parts := bytes.SplitN(key, []byte("."), maxParts)
	for i, part := range parts {
		parts[i] = bytes.ReplaceAll(part, []byte("."), []byte("_"))
		if len(bytes.TrimFunc(part, isBlank)) == 0 {
			parts[i] = append(parts[i], '_')
		}
	}
	return bytes.Join(parts, []byte(".")), len(parts)
}

func isBlank(r rune) bool { return r <= ' ' || unicode.IsSpace(r) }

// value reads a value of field f, whose name has depth parts. Arrays count as parts too.
func (c *converter) value(f *field, depth int) {
	switch first := c.in.Peek(); {
	case first == '"':
		raw, isEscaped := c.in.RawString()
		if len(raw) > maxKeyword && (f == nil || f.role != words) {
			c.cutString(raw)
			c.out = appendKeyword(c.out, decode(raw))
		} else if f != nil {
			c.note(f, raw, isEscaped)
		}
	case first != '{' && first != '[':
		c.in.Literal()
	case depth >= maxDepth:
		start := c.in.Offset()
		text := c.in.Value(maxRecordDepth)
		c.cut(start, c.in.Offset())
		c.out = appendKeyword(c.out, text)
	case first == '{':
		c.object(f, depth, len(c.keys))
	default:
		for c.in.Enter('['); c.in.More(']'); {
			c.value(f, depth+1)
		}
	}
}

// addAWSAliases adds the missing aliases to the object that was just read.
func (c *converter) addAWSAliases(keys [][]byte) {
	for i, alias := range awsAliases {
		if c.aws[i] != nil && !slices.ContainsFunc(keys, func(key []byte) bool { return string(key) == alias.name }) {
			c.cut(c.in.Offset()-len("}"), c.in.Offset()-len("}"))
			c.out = fmt.Appendf(c.out, `,"%s":"%s"`, alias.name, c.aws[i])
		}
		c.aws[i] = nil
	}
}

// decode returns the text of a valid JSON string that is given without its quotes.
func decode(raw []byte) []byte {
	in := jsontext.NewScanner(slices.Concat([]byte(`"`), raw, []byte(`"`)), jsontext.Strict)
	return in.String()
}

// appendKeyword appends text as a JSON string. If it is too long for a keyword, it appends
// an array of pieces that aren't.
func appendKeyword(dst, text []byte) []byte {
	if len(text) <= maxKeyword {
		return jsontext.AppendRaw(dst, text)
	}
	for separator := byte('['); len(text) > 0; separator = ',' {
		n := min(len(text), maxKeyword)
		for n < len(text) && !utf8.RuneStart(text[n]) {
			n--
		}
		dst, text = jsontext.AppendRaw(append(dst, separator), text[:n]), text[n:]
	}
	return append(dst, ']')
}
