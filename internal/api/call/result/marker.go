package result

import (
	"bytes"
	"encoding/json"
	"slices"

	"testudo/internal/platform/jsontext"
)

// A type marker is a member name that makes Wazuh's Python code turn a JSON object into
// another value (docs/internals/dapi.md#results). Code markers are the type markers that
// make Wazuh import or call whatever the object names.
var (
	codeMarkers = []string{"__callable__", "__wazuh_exception__", "__wazuh_result__", "__unhandled_exc__"}
	typeMarkers = append([]string{"__wazuh_datetime__"}, codeMarkers...)
)

// HasTypeMarker reports whether the JSON value has a member, at any depth, whose name is
// a type marker. JSON from an agent or a user must not become part of a result if it has
// one.
func HasTypeMarker(value []byte) bool { return hasMember(value, typeMarkers) }

// HasCode reports whether the data of a result has a member that a Wazuh node would run
// as code. Such a result must not be sent.
func (o Outcome) HasCode() bool {
	hasCode := func(value json.RawMessage) bool { return hasMember(value, codeMarkers) }
	switch r := o.Result.(type) {
	case *Plain:
		return hasCode(r.Body)
	case *Affected:
		return slices.ContainsFunc(r.Items, hasCode) || hasCode(r.Extra.JSON())
	}
	return false
}

// AnswerHasCode is like [Outcome.HasCode] for an encoded answer. It decodes the answer only
// if it has a code marker besides the outermost one. It returns true if decoding fails.
func AnswerHasCode(answer []byte, l Limits) bool {
	if _, rest, _ := nextString(answer); !hasMember(rest, codeMarkers) {
		return false
	}
	o, err := Decode(answer, l)
	return err != nil || o.HasCode()
}

// hasMember reports whether JSON text has a member with one of the names, which start
// with "__".
func hasMember(text []byte, names []string) bool {
	if !mayMention(text, names) {
		return false
	}
	for {
		name, rest, found := nextString(text)
		if !found {
			return false
		}
		if text = bytes.TrimLeft(rest, " \t\r\n"); !bytes.HasPrefix(text, []byte(":")) {
			continue
		}
		if decoded, invalid := jsontext.Unescape(nil, name); len(invalid) == 0 && slices.Contains(names, string(decoded)) {
			return true
		}
	}
}

// mayMention reports whether text contains one of the names, or an escape sequence that
// could hide a name. This quick check lets most results skip the slower search for members.
func mayMention(text []byte, names []string) bool {
	if bytes.Contains(text, []byte(`\u00`)) {
		return true
	}
	for {
		i := bytes.Index(text, []byte("__"))
		if i < 0 {
			return false
		}
		for _, name := range names {
			if len(text)-i >= len(name) && string(text[i:i+len(name)]) == name {
				return true
			}
		}
		text = text[i+2:]
	}
}

// nextString returns the undecoded content of the first string in JSON text, and the text
// after it. Unlike a scanner, it doesn't stop at syntax that only Python accepts.
func nextString(text []byte) (content, rest []byte, found bool) {
	_, text, _ = bytes.Cut(text, []byte(`"`))
	for i := 0; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[:i], text[i+1:], true
		}
	}
	return nil, nil, false
}
