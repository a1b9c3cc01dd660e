package agentapi

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf8"

	"testudo/internal/api/call/query"
	"testudo/internal/platform/jsontext"
)

// maxTimestamp is the last second of the year 9999. Later timestamps are omitted.
const maxTimestamp = 253402300799

// rowWriter encodes agent rows as JSON objects.
type rowWriter struct {
	members []rowMember
	nullAs  string // the text that stands for NULL; "" omits the member
	times   timeEncoder
	scratch []byte
}

// rowMember describes the JSON member for one column.
type rowMember struct {
	query.Field
	label  string // the quoted name and a colon
	nested bool   // belongs in the nested object "os"
}

func newRowWriter(fields []*query.Field) *rowWriter {
	w := new(rowWriter)
	for _, f := range fields {
		m := rowMember{Field: *f}
		name, nested := strings.CutPrefix(f.Name, "os.")
		m.nested, m.label = nested, `"`+name+`":`
		w.members = append(w.members, m)
	}
	return w
}

// withNullAs makes w encode NULL as the given text, and returns w.
func (w *rowWriter) withNullAs(text string) *rowWriter {
	w.nullAs = text
	return w
}

// append appends r to dst as a JSON object, omitting columns without a value.
func (w *rowWriter) append(dst []byte, r Row) []byte {
	dst = append(dst, '{')
	nested, first := false, true
	for i := range w.members {
		m := &w.members[i]
		if nested && !m.nested {
			dst, nested, first = append(dst, '}'), false, false
		}
		before := len(dst)
		if !first {
			dst = append(dst, ',')
		}
		if m.nested && !nested {
			dst = append(dst, `"os":{`...)
		}
		dst = append(dst, m.label...)
		value := len(dst)
		if dst = w.value(dst, m, r, i); len(dst) == value {
			dst = dst[:before]
			continue
		}
		nested, first = m.nested, false
	}
	if nested {
		dst = append(dst, '}')
	}
	return append(dst, '}')
}

// value appends the value of a column. It appends nothing if the member is to be
// omitted.
func (w *rowWriter) value(dst []byte, m *rowMember, r Row, column int) []byte {
	if m.Kind == query.Text {
		start := len(dst) + 1
		dst = r.AppendText(append(dst, '"'), column)
		switch {
		case len(dst) == start && r.Null(column): // NULL appends no text, so call r.Null only if nothing was appended
			return w.appendNull(dst[:start-1])
		case isPlain(dst[start:]):
			return append(dst, '"')
		}
		w.scratch = append(w.scratch[:0], dst[start:]...)
		return appendText(dst[:start-1], w.scratch)
	}
	if r.Null(column) {
		if w.nullAs != "" && m.Kind == query.Names {
			return append(w.appendNull(append(dst, '[')), ']')
		}
		return w.appendNull(dst)
	}
	switch {
	case m.Name == "id":
		return append(appendID(append(dst, '"'), r.Int64(column)), '"')
	case m.Kind == query.Number:
		return strconv.AppendInt(dst, r.Int64(column), 10)
	case m.Kind == query.Names:
		w.scratch = r.AppendText(w.scratch[:0], column)
		return appendNames(dst, w.scratch)
	}
	at := r.Int64(column)
	if at < 0 || at > maxTimestamp || at == 0 && m.Name == "disconnection_time" {
		return dst
	}
	return w.times.append(dst, at)
}

// appendID appends an agent ID in the format of agent.ID.String.
func appendID(dst []byte, id int64) []byte {
	if id >= 0 && id < 100 {
		return twoDigits(append(dst, '0'), id)
	}
	return strconv.AppendInt(dst, id, 10)
}

// appendNull appends the representation of NULL: w.nullAs or nothing.
func (w *rowWriter) appendNull(dst []byte) []byte {
	if w.nullAs != "" {
		return jsontext.AppendASCII(dst, w.nullAs)
	}
	return dst
}

// isPlain reports whether text can go into a JSON string without escaping.
func isPlain(text []byte) bool {
	return jsontext.IsPlainASCII(text) || jsontext.IsPlain(text) && utf8.Valid(text)
}

// appendText appends text as a JSON string.
func appendText(dst, text []byte) []byte {
	if isPlain(text) {
		return append(append(append(dst, '"'), text...), '"')
	}
	return jsontext.AppendUTF8(dst, text)
}

// appendNames appends a comma-separated list as a JSON array of strings.
func appendNames(dst, text []byte) []byte {
	dst = append(dst, '[')
	for i := 0; len(text) > 0; i++ {
		if i > 0 {
			dst = append(dst, ',')
		}
		var name []byte
		name, text, _ = bytes.Cut(text, []byte(","))
		dst = appendText(dst, name)
	}
	return append(dst, ']')
}
