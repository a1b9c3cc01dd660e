package httpinput

import (
	"encoding/base64"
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

// maxNesting limits the levels of arrays and maps in a value.
const maxNesting = 200

var errNotOTLP = refuse(http.StatusBadRequest, "the body has no resourceLogs, so it isn't OTLP; send other logs to %s", EventsPath)

// field is a field of a message. Its wire type says whether it has a number or bytes.
type field struct {
	tag    tag
	number uint64
	bytes  []byte
}

// otlpReader keeps its first error, after which all messages seem empty.
type otlpReader struct {
	to      *writer
	records int // completely read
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
		switch {
		case r.err != nil:
			return fmt.Errorf("record %d: %w", r.records+1, r.err)
		case !isOTLP:
			return errNotOTLP
		}
		return nil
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
		r.err = refuse(http.StatusBadRequest, "the protobuf is damaged or cut off")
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
	r.to.fields = r.to.fields[:0]
	r.json = append(r.json[:0], '{')
	r.appendPairs(r.get(logs, tagResource).bytes, tagElement, 0)
	r.closeJSON('}')
	r.addFields()
	shared := len(r.to.fields)
	for scope := range r.all(logs, tagScopeLogs) {
		for record := range r.all(scope, tagLogRecord) {
			r.to.fields = r.to.fields[:shared]
			r.record(record)
			if r.err == nil {
				r.records++
			}
		}
	}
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

// hasRoom reports whether r.json may take n more bytes, and fails otherwise.
func (r *otlpReader) hasRoom(n int) bool {
	if r.err == nil && len(r.json)+n > maxEvent {
		r.err = errLargeEvent
	}
	return r.err == nil
}

func (r *otlpReader) appendString(text []byte) {
	if r.hasRoom(len(text)) {
		r.json = jsontext.AppendRaw(r.json, text)
	}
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
		r.err = refuse(http.StatusBadRequest, "a value has more than %d levels", maxNesting)
	}
	if !r.hasRoom(0) {
		return
	}
	switch v.tag {
	case tagString:
		r.appendString(v.bytes)
	case tagBytes:
		r.appendString(base64.StdEncoding.AppendEncode(nil, v.bytes))
	case tagBool:
		r.json = strconv.AppendBool(r.json, v.number != 0)
	case tagInt:
		r.json = strconv.AppendInt(r.json, int64(v.number), 10)
	case tagDouble:
		r.json = appendDouble(r.json, math.Float64frombits(v.number))
	case tagArray:
		r.json = append(r.json, '[')
		for element := range r.all(v.bytes, tagElement) {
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
