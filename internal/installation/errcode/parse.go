package errcode

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
)

// Limits on a peer's payload. JSON larger than maxJSON bytes is treated as plain text,
// and plain text is truncated to maxText bytes.
const (
	maxJSON = 256 << 10
	maxText = 4 << 10
	maxIDs  = 10000
)

// Parse decodes the payload of an `err` reply or an error notice. If the payload is an
// error in JSON, Parse returns that error. Any other payload, including JSON that is
// too large, too deep or of the wrong shape, becomes a RemoteText error whose extra
// message is the payload, truncated to 4 KiB. Parse never returns nil.
func Parse(payload []byte) *Error {
	if e, ok := parseJSON(payload); ok {
		return e
	}
	return New(RemoteText, strings.ToValidUTF8(string(truncate(payload)), "\uFFFD"))
}

// truncate shortens text to at most maxText bytes without splitting a character.
func truncate(text []byte) []byte {
	if len(text) <= maxText {
		return text
	}
	n := maxText
	for range utf8.UTFMax - 1 {
		if utf8.RuneStart(text[n]) {
			break
		}
		n--
	}
	return text[:n]
}

// parseJSON decodes an error in JSON. ok is false if the payload isn't one.
func parseJSON(payload []byte) (e *Error, ok bool) {
	payload = bytes.TrimSpace(payload)
	if len(payload) == 0 || payload[0] != '{' || len(payload) > maxJSON || tooDeep(payload) {
		return nil, false
	}
	doc, ok := decode(payload)
	if !ok {
		return nil, false
	}
	outer, _ := doc["__wazuh_exception__"].(map[string]any)
	return fromInner(outer, maxIDs)
}

// ParseInner decodes the output of InnerJSON. The parameter ids is the maximum number
// of the error's IDs to keep. ok is false if data has another shape or is nested too
// deeply. The caller must bound the size of data.
func ParseInner(data []byte, ids int) (e *Error, ok bool) {
	if tooDeep(data) {
		return nil, false
	}
	doc, ok := decode(data)
	if !ok {
		return nil, false
	}
	return fromInner(doc, ids)
}

func fromInner(outer map[string]any, ids int) (e *Error, ok bool) {
	name, _ := outer["__class__"].(string)
	fields, ok := outer["__object__"].(map[string]any)
	class := Class(name)
	if !ok || !class.Known() {
		return nil, false
	}
	return fromFields(class, fields, ids)
}

// decode decodes one JSON object and rejects trailing data.
func decode(payload []byte) (doc map[string]any, ok bool) {
	dec := json.NewDecoder(bytes.NewReader(payload))
	dec.UseNumber()
	if dec.Decode(&doc) != nil {
		return nil, false
	}
	_, err := dec.Token()
	return doc, errors.Is(err, io.EOF)
}

// toCode converts a decoded JSON number to a Code.
func toCode(v any) (code Code, ok bool) {
	number, _ := v.(json.Number)
	n, err := strconv.ParseUint(number.String(), 10, 16)
	return Code(n), err == nil
}

// fromFields builds an error from the members of the JSON object `__object__`, keeping
// at most ids of the error's IDs. ok is false if the code is missing or invalid.
// Unknown keys are ignored, since newer peers may send more.
func fromFields(class Class, fields map[string]any, ids int) (e *Error, ok bool) {
	code, ok := toCode(fields["code"])
	if !ok {
		return nil, false
	}
	e = &Error{
		Code:   code,
		Class:  class,
		Extra:  fields["extra_message"],
		Remedy: fields["extra_remediation"],
	}
	if title, _ := fields["title"].(string); title != class.Title() {
		e.Title = title
	}
	e.CommandError, _ = fields["cmd_error"].(bool)
	if nodes, _ := fields["dapi_errors"].(map[string]any); len(nodes) > 0 {
		e.NodeErrors = nodes
	}
	list, _ := fields["ids"].([]any)
	if class.hasIDs() {
		e.IDs = toIDs(list[:min(len(list), ids)])
	}
	return e, true
}

// toIDs converts the strings and integers in list to IDs and skips other values.
func toIDs(list []any) []ID {
	var out []ID
	for _, v := range list {
		if id, ok := toID(v); ok {
			out = append(out, id)
		}
	}
	return out
}

// tooDeep reports whether the JSON in payload is nested deeper than maxDepth, counting
// the two outer objects that wrap an error. It lets us reject deep nesting before
// decoding anything.
func tooDeep(payload []byte) bool { return jsontext.IsDeeper(payload, maxDepth) }
