package logging

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"time"

	"testudo/internal/platform/jsontext"
)

const timeFormat = "2006-01-02T15:04:05.000Z07:00"

// appendPair appends ` key=value`.
func appendPair(dst []byte, group, key string, v slog.Value) []byte {
	dst = append(dst, ' ')
	dst = appendValue(dst, group+key)
	dst = append(dst, '=')
	switch v.Kind() {
	case slog.KindString:
		return appendValue(dst, v.String())
	case slog.KindAny:
		return appendValue(dst, formatAny(v.Any()))
	}
	return appendScalar(dst, v)
}

// appendMember appends `,"key":value`.
func appendMember(dst []byte, group, key string, v slog.Value) []byte {
	dst = append(dst, ',')
	dst = appendJSONText(dst, group+key, maxValue)
	dst = append(dst, ':')
	switch v.Kind() {
	case slog.KindBool, slog.KindInt64, slog.KindUint64:
		return appendScalar(dst, v)
	case slog.KindFloat64:
		return appendJSONAny(dst, v.Float64())
	case slog.KindString:
		return appendJSONText(dst, v.String(), maxValue)
	case slog.KindAny:
		return appendJSONAny(dst, v.Any())
	}
	return appendJSONText(dst, string(appendScalar(nil, v)), maxValue)
}

// appendScalar appends a number, boolean, time or duration.
func appendScalar(dst []byte, v slog.Value) []byte {
	switch v.Kind() {
	case slog.KindBool:
		return strconv.AppendBool(dst, v.Bool())
	case slog.KindInt64:
		return strconv.AppendInt(dst, v.Int64(), 10)
	case slog.KindUint64:
		return strconv.AppendUint(dst, v.Uint64(), 10)
	case slog.KindFloat64:
		return strconv.AppendFloat(dst, v.Float64(), 'g', -1, 64)
	case slog.KindDuration:
		return append(dst, v.Duration().Round(time.Microsecond).String()...)
	case slog.KindTime:
		return v.Time().Local().AppendFormat(dst, timeFormat)
	}
	return append(dst, v.String()...)
}

// formatAny formats any value as text. It recovers if the value's own method panics, as
// Error may on a nil pointer, so that logging can't crash the node.
func formatAny(v any) (s string) {
	defer func() {
		if r := recover(); r != nil {
			s = fmt.Sprintf("!PANIC %T", v)
		}
	}()
	switch v := v.(type) {
	case error:
		return v.Error()
	case []byte:
		return string(v)
	case fmt.Stringer:
		return v.String()
	}
	return fmt.Sprintf("%+v", v)
}

// appendObject appends a record as one line of JSON.
func (h *handler) appendObject(dst []byte, r slog.Record, level string, attrs []byte) []byte {
	dst = append(dst, '{')
	if !r.Time.IsZero() {
		dst = append(dst, `"time":"`...)
		dst = r.Time.Local().AppendFormat(dst, timeFormat)
		dst = append(dst, `",`...)
	}
	dst = append(dst, `"level":"`...)
	dst = append(dst, level...)
	dst = append(dst, `","tag":`...)
	dst = appendJSONText(dst, h.tagName(), maxValue)
	dst = append(dst, `,"task":`...)
	dst = appendJSONText(dst, h.taskName(), maxValue)
	dst = append(dst, `,"msg":`...)
	dst = appendJSONText(dst, r.Message, maxMessage)
	dst = append(dst, attrs...)
	return append(dst, '}', '\n')
}

// appendJSONText appends at most limit bytes of s as a JSON string. A byte of invalid
// UTF-8 becomes text such as \xfc, as in the plain format.
func appendJSONText(dst []byte, s string, limit int) []byte {
	s, left := shorten(s, limit)
	if left > 0 {
		s += string(appendOmitted(nil, left))
	}
	if jsontext.IsPlainASCII(s) {
		return jsontext.AppendRaw(dst, s)
	}
	escaped := bytes.NewBuffer(dst)
	json.HTMLEscape(escaped, jsontext.AppendValid(nil, s)) // also escapes U+2028 and U+2029, which some readers take for line ends
	return escaped.Bytes()
}

// appendJSONAny appends v as JSON. It appends v's text as a string instead if v is an
// error, can't be encoded, or encodes to more than maxValue bytes.
func appendJSONAny(dst []byte, v any) []byte {
	if _, isError := v.(error); !isError {
		if encoded, ok := marshal(v); ok && len(encoded) <= maxValue {
			return jsontext.RepairUTF8(append(dst, encoded...), len(dst)) // a json.RawMessage keeps its bytes
		}
	}
	return appendJSONText(dst, formatAny(v), maxValue)
}

func marshal(v any) (encoded []byte, ok bool) {
	defer func() {
		if recover() != nil {
			ok = false
		}
	}()
	encoded, err := json.Marshal(v)
	return encoded, err == nil
}
