package moduleapi

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/platform/jsontext"
)

// A view describes a list in an agent's database.
type view struct {
	from   string // content of the FROM clause
	key    string // SQL expression that identifies a row; it breaks ties in sorting
	fields []query.Field

	order      string            // the field to sort by if the request names none
	descending bool              // default sort direction, used if the request has no sort argument
	always     []string          // fields added to every selection, except in a distinct query
	aliases    map[string]string // alternative field names that filters may use
	formats    map[string]format // output format of each field; other fields are returned as stored
	flat       bool              // return a field "a.b" under that name, not as member b of an object a
	loneFlat   bool              // like flat, but only if "a.b" is the item's sole field under "a", and "a" isn't "scan"
	optional   bool              // databases of earlier releases lack the table
	keepEmpty  bool              // with "distinct", keep the rows in which a selected field is empty
}

// A format converts a stored value to its form in an answer. Both are JSON.
type format func(stored json.RawMessage) json.RawMessage

// fields builds fields from a list of names that are separated by spaces. A field's
// column has the same name, with "_" in place of ".". The suffix "#" marks a number, and
// "@" a Unix time.
func fields(names string) (list []query.Field) {
	for name := range strings.FieldsSeq(names) {
		f := query.Field{Name: strings.TrimRight(name, "#@")}
		f.Column = "`" + strings.ReplaceAll(f.Name, ".", "_") + "`"
		switch name[len(name)-1] {
		case '#':
			f.Kind = query.Number
		case '@':
			f.Kind = query.Timestamp
		}
		list = append(list, f)
	}
	return list
}

// item converts a row to an item of an answer. It omits the fields without a value.
// Members of the same nested object must be adjacent in selected.
func (v *view) item(selected []*query.Field, row []json.RawMessage) result.Object {
	item := make(result.Object, 0, len(selected)+1)
	var nested result.Object
	for i, f := range selected {
		value := row[i]
		if isMissing(value) {
			continue
		}
		if convert := v.formats[f.Name]; convert != nil {
			value = convert(value)
		}
		outer, inner, isNested := strings.Cut(f.Name, ".")
		if !isNested || v.flat || v.loneFlat && outer != "scan" && countMembers(outer, selected, row) == 1 {
			item = append(item, result.Member{Name: f.Name, Value: value})
			continue
		}
		if len(item) == 0 || item[len(item)-1].Name != outer {
			item, nested = append(item, result.Member{Name: outer}), nil
		}
		nested = append(nested, result.Member{Name: inner, Value: value})
		item[len(item)-1].Value = nested.JSON()
	}
	return item
}

// isMissing reports whether a stored value is NULL, or a text that Wazuh treats as NULL.
func isMissing(stored json.RawMessage) bool { return stored == nil || string(stored) == `"(null)"` }

// countMembers returns how many of the selected fields named "outer.NAME" have a value in
// row.
func countMembers(outer string, selected []*query.Field, row []json.RawMessage) (n int) {
	for i, f := range selected {
		if rest, ok := strings.CutPrefix(f.Name, outer); ok && strings.HasPrefix(rest, ".") && !isMissing(row[i]) {
			n++
		}
	}
	return n
}

// maxSeconds is the last second of the year 9999. Python can't represent later times.
const maxSeconds = 253402300799

// unixTime parses a stored Unix time. It returns false for a value that isn't a whole
// number of seconds between 1970 and 9999.
func unixTime(stored json.RawMessage) (time.Time, bool) {
	n, err := strconv.ParseInt(string(stored), 10, 64)
	return time.Unix(n, 0).UTC(), err == nil && n >= 0 && n <= maxSeconds
}

// typedTime encodes a time so that Wazuh's API reads it as a date.
func typedTime(at time.Time) json.RawMessage {
	return json.RawMessage(`{"__wazuh_datetime__": "` + result.Time(at).String() + `"}`)
}

var null = json.RawMessage("null")

// asTime formats a Unix time as a typed date.
func asTime(stored json.RawMessage) json.RawMessage {
	if at, ok := unixTime(stored); ok {
		return typedTime(at)
	}
	return null
}

// asTimeOrNull is like asTime, but treats 0 as an unknown time.
func asTimeOrNull(stored json.RawMessage) json.RawMessage {
	if string(stored) == "0" {
		return null
	}
	return asTime(stored)
}

// asTimeText formats a Unix time as a string.
func asTimeText(stored json.RawMessage) json.RawMessage {
	if at, ok := unixTime(stored); ok {
		return at.AppendFormat(nil, `"2006-01-02T15:04:05Z"`)
	}
	return null
}

// fromDateText formats a text such as "2024/03/01 12:00:00" as a typed date. It leaves
// other values unchanged.
func fromDateText(stored json.RawMessage) json.RawMessage {
	if at, err := time.Parse(`"2006/01/02 15:04:05"`, string(stored)); err == nil && at.Year() > 0 {
		return typedTime(at)
	}
	return stored
}

// maxEmbeddedDepth limits the nesting of JSON that an agent has stored as text.
const maxEmbeddedDepth = 8

// fromJSONText returns the JSON value that a text contains. It leaves the text
// unchanged if it isn't JSON or isn't safe to embed in a result.
func fromJSONText(stored json.RawMessage) json.RawMessage {
	var text string
	if json.Unmarshal(stored, &text) != nil || jsontext.Validate(text, maxEmbeddedDepth) != nil || result.HasTypeMarker([]byte(text)) {
		return stored
	}
	return json.RawMessage(strings.TrimSpace(text))
}
