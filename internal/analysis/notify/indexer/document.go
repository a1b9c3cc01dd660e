package indexer

import (
	"bytes"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"time"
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

const recordTime = "2006-01-02T15:04:05.000-0700"

// addressFields lists the fields that GeoLocation is taken from. A later one wins.
var addressFields = []string{
	"data.srcip", "data.win.eventdata.ipAddress", "data.aws.sourceIPAddress", "data.aws.client_ip",
	"data.aws.service.action.networkConnectionAction.remoteIpDetails.ipAddressV4", "data.aws.httpRequest.clientIp",
	"data.ms-graph.ipAddress", "data.ms-graph.actor.ipAddress", "data.gcp.jsonPayload.sourceIP", "data.office365.ClientIP",
}

// awsAliases lists the members of data.aws that the dashboard expects, each with the member
// that it is copied from if it is missing.
var awsAliases = [...]struct{ name, from string }{{"region", "awsRegion"}, {"accountId", "aws_account_id"}}

// converter turns a record into a document, in one pass. It adds the fields that Filebeat
// adds, and repairs what OpenSearch always refuses, without losing any text
// (docs/reference/opensearch.md#documents).
type converter struct {
	suffixField string   // the field whose value selects the index
	suffixes    []string // the values that have their own indices

	in   jsontext.Scanner[[]byte]
	out  []byte
	path []byte   // the full name of the field that is being copied
	keys [][]byte // the keys of all open objects
	found
}

// found holds what a converter has seen in the current record.
type found struct {
	time    time.Time
	address int // the index in addressFields of the last field with a public address, or -1
	suffix  int // the index in suffixes of the first value that the record has, or -1
	aws     [len(awsAliases)][]byte
}

// convert returns the document of a record, and fills c.found. The document is valid until
// the next call.
func (c *converter) convert(record []byte) ([]byte, error) {
	if !utf8.Valid(record) { // written by Wazuh or an earlier release
		record = jsontext.RepairUTF8(bytes.Clone(record), 0)
	}
	c.in, c.found = jsontext.NewScanner(record, jsontext.Strict), found{address: -1, suffix: -1}
	c.out, c.path = c.out[:0], c.path[:0]
	c.keys = append(c.keys[:0], ownKeys...)
	c.object(0, 0)
	if err := c.in.End(); err != nil {
		return nil, err
	}
	if c.time.IsZero() {
		return nil, errors.New("it has no timestamp")
	}
	c.out = c.time.UTC().AppendFormat(append(c.out[:len(c.out)-1], `,"@timestamp":"`...), "2006-01-02T15:04:05.000Z")
	c.out = append(c.out, `","input":{"type":"log"}}`...)
	return c.out, nil
}

// ownKeys are the keys that convert adds.
var ownKeys = [][]byte{[]byte("@timestamp"), []byte("input")}

// manyKeys bounds a linear search. Without it, one crafted alert would take as long as
// a hundred thousand others.
const manyKeys = 64

// object copies an object. c.keys[firstKey:] are the keys that it has already.
func (c *converter) object(depth, firstKey int) {
	parent := len(c.path)
	var many map[string]bool // holds c.keys[firstKey:] once they are too many to search
	isTaken := func(key []byte) bool {
		if len(c.keys)-firstKey < manyKeys {
			return slices.ContainsFunc(c.keys[firstKey:], func(other []byte) bool { return bytes.Equal(key, other) })
		}
		if many == nil {
			many = map[string]bool{}
		}
		for _, other := range c.keys[firstKey+len(many):] {
			many[string(other)] = true
		}
		return many[string(key)]
	}
	c.out = append(c.out, '{')
	for c.in.Enter('{'); c.in.More('}'); {
		key, isEscaped := c.in.RawString()
		if isEscaped {
			key = decode(key)
		}
		c.in.Colon()
		key, parts := repairKey(key, maxDepth-depth)
		for isTaken(key) {
			key = strconv.AppendInt(append(slices.Clip(key), '_'), int64(len(c.keys)-firstKey+1), 10)
		}
		c.keys = append(c.keys, key)
		if isEscaped {
			c.out = append(jsontext.AppendRaw(c.separated(), key), ':')
		} else { // no repair adds a character that needs an escape
			c.out = append(append(append(c.separated(), '"'), key...), '"', ':')
		}
		if c.path = c.path[:parent]; parent > 0 {
			c.path = append(c.path, '.')
		}
		c.path = append(c.path, key...)
		c.value(depth + parts)
	}
	if c.path = c.path[:parent]; string(c.path) == "data.aws" {
		c.addAWSAliases(c.keys[firstKey:])
	}
	c.out, c.keys = append(c.out, '}'), c.keys[:firstKey]
}

// separated returns c.out, with a comma unless an object or array has just begun.
func (c *converter) separated() []byte {
	if last := c.out[len(c.out)-1]; last == '{' || last == '[' {
		return c.out
	}
	return append(c.out, ',')
}

// repairKey fills the empty parts of a key with "_". If the key has more than maxParts
// parts, it joins the last ones with "_". It returns the key and the number of its parts.
func repairKey(key []byte, maxParts int) ([]byte, int) {
	if len(key) > 0 && key[0] > ' ' && key[0] < utf8.RuneSelf && bytes.IndexByte(key, '.') < 0 {
		return key, 1
	}
	parts := bytes.SplitN(key, []byte("."), maxParts)
	for i, part := range parts {
		if parts[i] = bytes.ReplaceAll(part, []byte("."), []byte("_")); len(bytes.TrimFunc(part, isBlank)) == 0 {
			parts[i] = append(parts[i], '_')
		}
	}
	return bytes.Join(parts, []byte(".")), len(parts)
}

func isBlank(r rune) bool { return r <= ' ' || unicode.IsSpace(r) }

// value copies a value whose field has depth parts. Arrays count as parts too.
func (c *converter) value(depth int) {
	switch first := c.in.Peek(); {
	case first == '"':
		c.text()
	case first != '{' && first != '[':
		c.out = append(c.out, c.in.Literal()...)
	case depth >= maxDepth:
		c.out = appendKeyword(c.out, c.in.Value(maxRecordDepth))
	case first == '{':
		c.object(depth, len(c.keys))
	default:
		c.out = append(c.out, '[')
		for c.in.Enter('['); c.in.More(']'); {
			c.out = c.separated()
			c.value(depth + 1)
		}
		c.out = append(c.out, ']')
	}
}

// text copies a string.
func (c *converter) text() {
	raw, isEscaped := c.in.RawString()
	if len(raw) > maxKeyword && string(c.path) != "full_log" { // that field is split into words
		c.out = appendKeyword(c.out, decode(raw))
		return
	}
	start := len(c.out)
	c.out = append(append(append(c.out, '"'), raw...), '"')
	switch {
	case string(c.path) == "timestamp":
		c.time, _ = time.Parse(recordTime, string(raw)) // convert checks it
	case string(c.path) == c.suffixField:
		if isEscaped {
			raw = decode(raw)
		}
		if i := slices.Index(c.suffixes, string(raw)); i >= 0 && (c.suffix < 0 || i < c.suffix) {
			c.suffix = i
		}
	case bytes.HasPrefix(c.path, []byte("data.")):
		c.noteData(raw, c.out[start:])
	}
}

// noteData looks at a string below "data", given without and with its quotes.
func (c *converter) noteData(raw, quoted []byte) {
	if i := slices.IndexFunc(addressFields, func(field string) bool { return field == string(c.path) }); i > c.address {
		if address, err := netip.ParseAddr(string(raw)); err == nil && address.IsGlobalUnicast() && !address.IsPrivate() {
			c.address = i
		}
	}
	if name, isAWS := bytes.CutPrefix(c.path, []byte("data.aws.")); isAWS {
		for i, alias := range awsAliases {
			if string(name) == alias.from {
				c.aws[i] = bytes.Clone(quoted)
			}
		}
	}
}

func (c *converter) addAWSAliases(keys [][]byte) {
	for i, alias := range awsAliases {
		if c.aws[i] != nil && !slices.ContainsFunc(keys, func(key []byte) bool { return string(key) == alias.name }) {
			c.out = append(append(jsontext.AppendRaw(c.separated(), alias.name), ':'), c.aws[i]...)
		}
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
