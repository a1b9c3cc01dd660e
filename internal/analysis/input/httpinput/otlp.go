package httpinput

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"iter"
	"math"
	"net/http"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"testudo/internal/platform/jsontext"
)

// This file walks through OTLP's messages in place. Their generated types would need up to a hundred
// times the memory of a body, and would refuse a whole batch for one line that isn't UTF-8.

// tag is a field's number and wire type, as protobuf encodes them.
type tag uint64

const (
	varint    = tag(protowire.VarintType)
	fixed64   = tag(protowire.Fixed64Type)
	delimited = tag(protowire.BytesType)
)

// The fields that are read, from logs.proto, resource.proto and common.proto of opentelemetry-proto.
const (
	tagResourceLogs = 1<<3 | delimited // of LogsData

	tagResource  = 1<<3 | delimited // of ResourceLogs
	tagScopeLogs = 2<<3 | delimited

	tagLogRecord = 2<<3 | delimited // of ScopeLogs

	tagTime      = 1<<3 | fixed64 // of LogRecord
	tagSeverity  = 3<<3 | delimited
	tagBody      = 5<<3 | delimited
	tagAttribute = 6<<3 | delimited
	tagEventName = 12<<3 | delimited
	tagFlaw      = 2047<<3 | delimited // not in OTLP: why the converter from JSON couldn't read the record

	tagElement = 1<<3 | delimited // of Resource, ArrayValue and KeyValueList

	tagKey   = 1<<3 | delimited // of KeyValue
	tagValue = 2<<3 | delimited

	tagString = 1<<3 | delimited // of AnyValue
	tagBool   = 2<<3 | varint
	tagInt    = 3<<3 | varint
	tagDouble = 4<<3 | fixed64
	tagArray  = 5<<3 | delimited
	tagMap    = 6<<3 | delimited
	tagBytes  = 7<<3 | delimited
)

// A value is cut beyond these limits.
const (
	maxNesting = 200           // levels of arrays and maps
	maxJSON    = 16 * maxEvent // bytes as JSON, before its strings are shortened
)

var (
	errNotOTLP = refuse(http.StatusBadRequest, "the body has no resourceLogs, so it isn't OTLP; send other logs to %s", EventsPath)
	errDamaged = errors.New("the protobuf is damaged or cut off")
)

// field is a field of a message. Its wire type says whether it has a number or bytes.
type field struct {
	tag    tag
	number uint64
	bytes  []byte
}

// otlpReader keeps its first error, after which all messages seem empty. skipDamage ends that.
type otlpReader struct {
	to      *writer
	records int // read so far
	json    []byte
	err     error
}

func otlpBatch(logsData []byte) batch {
	return func(w *writer) error {
		r := otlpReader{to: w}
		isOTLP := len(logsData) == 0
		for logs := range r.all(logsData, tagResourceLogs) {
			isOTLP = true
			r.resourceLogs(logs)
		}
		if r.err == nil && !isOTLP {
			return errNotOTLP
		}
		r.to.trailer = trailer{}
		r.skipDamage()
		if r.err != nil {
			return fmt.Errorf("%s: %w", r.position(), r.err)
		}
		return nil
	}
}

func (r *otlpReader) position() string { return fmt.Sprint("record ", r.records+1) }

// skipDamage counts a damaged message as one unreadable record, so that the reader goes on after it.
// After a wrong length, the rest of the enclosing message is one such record.
func (r *otlpReader) skipDamage() {
	if errors.Is(r.err, errDamaged) {
		r.err = r.to.keepUnreadable("A record of OTLP can't be read.", errDamaged.Error(), r.position)
	}
}

// next cuts the first field off a message. It returns false at the end, and after an error.
func (r *otlpReader) next(message *[]byte, f *field) bool {
	if len(*message) == 0 || r.err != nil {
		return false
	}
	number, kind, n := protowire.ConsumeTag(*message)
	rest := (*message)[max(n, 0):]
	*f = field{tag: tag(protowire.EncodeTag(number, kind))}
	switch {
	case n < 0:
	case kind == protowire.BytesType:
		f.bytes, n = protowire.ConsumeBytes(rest)
	case kind == protowire.VarintType:
		f.number, n = protowire.ConsumeVarint(rest)
	case kind == protowire.Fixed64Type:
		f.number, n = protowire.ConsumeFixed64(rest)
	default:
		n = protowire.ConsumeFieldValue(number, kind, rest)
	}
	if n < 0 {
		r.err = errDamaged
		return false
	}
	*message = rest[n:]
	return true
}

// all yields the values of a repeated field.
func (r *otlpReader) all(message []byte, t tag) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for f := (field{}); r.next(&message, &f); {
			if f.tag == t && !yield(f.bytes) {
				return
			}
		}
	}
}

// get returns a singular field, or the zero value.
func (r *otlpReader) get(message []byte, t tag) (last field) {
	for f := (field{}); r.next(&message, &f); {
		if f.tag == t {
			last = f
		}
	}
	return last
}

// choice returns the field that is set in an AnyValue, or the zero value.
func (r *otlpReader) choice(value []byte) (last field) {
	for f := (field{}); r.next(&value, &f); {
		if f.tag <= tagBytes {
			last = f
		}
	}
	return last
}

func (r *otlpReader) resourceLogs(logs []byte) {
	r.to.trailer = trailer{fields: r.to.fields[:0]}
	r.json = append(r.json[:0], '{')
	r.appendPairs(r.get(logs, tagResource).bytes, tagElement, 0)
	r.closeJSON('}')
	r.addFields()
	if errors.Is(r.err, errDamaged) { // the records go without their resource
		r.err = nil
		r.to.isCut = true
	}
	shared := r.to.trailer
	for scope := range r.all(logs, tagScopeLogs) {
		for record := range r.all(scope, tagLogRecord) {
			r.record(record)
			r.skipDamage()
			r.to.trailer = shared
			if r.err == nil {
				r.records++
			}
		}
		r.skipDamage()
	}
	r.skipDamage()
}

// addFields adds the object in r.json to the next event's fields.
func (r *otlpReader) addFields() {
	if r.hasMembers() {
		_, r.err = r.to.addFields(string(r.json), "")
	}
}

func (r *otlpReader) hasMembers() bool { return r.err == nil && len(r.json) > len("{}") }

// record emits a LogRecord. Without a body, its attributes are the event.
func (r *otlpReader) record(record []byte) {
	if bytes.HasPrefix(record, flawPrefix) {
		r.flawedRecord(record)
		return
	}
	r.to.written = r.get(record, tagTime).number
	r.json = append(r.json[:0], '{')
	r.appendPairs(record, tagAttribute, 0)
	r.appendText(`"severity_text":`, r.get(record, tagSeverity).bytes)
	r.appendText(`"event_name":`, r.get(record, tagEventName).bytes)
	r.closeJSON('}')
	body := r.choice(r.get(record, tagBody).bytes)
	if body.tag == 0 {
		if r.hasMembers() {
			r.err = r.to.object(string(r.json))
		}
		return
	}
	r.addFields()
	text := body.bytes
	if body.tag != tagString && body.tag != tagBytes {
		r.json = r.json[:0]
		r.appendValue(body, 0)
		text = r.json
	}
	switch {
	case r.err != nil:
	case body.tag == tagMap:
		r.err = r.to.object(string(text))
	default:
		r.err = r.to.line(string(text))
	}
}

// flawPrefix begins the LogRecord that stands for an unreadable record of OTLP's JSON.
var flawPrefix = protowire.AppendVarint(nil, uint64(tagFlaw))

// flawedRecord emits such a record. Its body is the record's JSON.
func (r *otlpReader) flawedRecord(record []byte) {
	cause := r.get(record, tagFlaw).bytes
	text := r.get(record, tagBody).bytes
	if r.err == nil {
		r.err = r.to.keepUnreadable(string(text), cutText(string(cause), maxCutValue), r.position)
	}
}

// isFull reports whether r.json takes no further value, and then marks the event as cut.
func (r *otlpReader) isFull() bool {
	if len(r.json) <= maxJSON {
		return false
	}
	r.to.isCut = true
	return true
}

func (r *otlpReader) appendString(text []byte) {
	if len(text) > maxEvent {
		r.to.isCut = true
		text = text[:maxEvent]
	}
	r.json = jsontext.AppendRaw(r.json, text)
}

// appendText appends a member and a comma, unless the text is empty.
func (r *otlpReader) appendText(name string, text []byte) {
	if len(text) > 0 {
		r.json = append(r.json, name...)
		r.appendString(text)
		r.json = append(r.json, ',')
	}
}

// appendPairs appends a member and a comma for each KeyValue in a repeated field.
func (r *otlpReader) appendPairs(message []byte, t tag, depth int) {
	for pair := range r.all(message, t) {
		if r.isFull() {
			return
		}
		r.appendString(r.get(pair, tagKey).bytes)
		r.json = append(r.json, ':')
		r.appendValue(r.choice(r.get(pair, tagValue).bytes), depth+1)
		r.json = append(r.json, ',')
	}
}

// closeJSON ends an object or an array, in place of its last comma.
func (r *otlpReader) closeJSON(bracket byte) {
	if last := len(r.json) - 1; r.json[last] == ',' {
		r.json = r.json[:last]
	}
	r.json = append(r.json, bracket)
}

// appendValue appends the choice of an AnyValue as plain JSON.
func (r *otlpReader) appendValue(v field, depth int) {
	if depth > maxNesting {
		r.to.isCut = true
		v = field{}
	}
	switch v.tag {
	case tagString:
		r.appendString(v.bytes)
	case tagBytes:
		r.appendString(base64.StdEncoding.AppendEncode(nil, v.bytes[:min(len(v.bytes), maxEvent)]))
	case tagBool:
		r.json = strconv.AppendBool(r.json, v.number != 0)
	case tagInt:
		r.json = strconv.AppendInt(r.json, int64(v.number), 10)
	case tagDouble:
		r.json = appendDouble(r.json, math.Float64frombits(v.number))
	case tagArray:
		r.json = append(r.json, '[')
		for element := range r.all(v.bytes, tagElement) {
			if r.isFull() {
				break
			}
			r.appendValue(r.choice(element), depth+1)
			r.json = append(r.json, ',')
		}
		r.closeJSON(']')
	case tagMap:
		r.json = append(r.json, '{')
		r.appendPairs(v.bytes, tagElement, depth)
		r.closeJSON('}')
	default:
		r.json = append(r.json, "null"...)
	}
}

// appendDouble writes whole numbers without an exponent, because the Collector parses all numbers
// of a JSON log as doubles.
func appendDouble(dst []byte, f float64) []byte {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return fmt.Appendf(dst, `"%v"`, f)
	case f == math.Trunc(f) && math.Abs(f) < 1e21:
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
	return strconv.AppendFloat(dst, f, 'g', -1, 64)
}
