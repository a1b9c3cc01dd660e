package alert

import (
	"bytes"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/platform/jsontext"
)

// Outline describes a JSON record as it is rendered, so that the search index needn't parse it.
type Outline struct {
	Time        int64 // in milliseconds, as a reader of the timestamp gets it
	HasRule     bool
	Rule, Level int
	Agent       string // its id
	Name        string // name of the agent or the device

	// Parts cover every value that searches look at. They are cut so that many records have the
	// same ones. A part that begins within a string ends with it at the latest.
	Parts []Part

	// Tags is a JSON object like "rule", with the record's alertquery.Tags; empty without a rule. The
	// records of a rule share one string, unless HasOwnTags is set.
	Tags       string
	HasOwnTags bool
	// Members cover the values of the other indexed fields.
	Members []Member

	next int // where the next part begins
}

// Part is a range of the buffer to which the record was appended.
type Part struct{ Start, End int }

// Member is the JSON of a value, with the path of its field.
type Member struct {
	Path []byte
	Part
}

// noteMember makes the end of text a member, from an offset on. path is nil if it isn't indexed.
func (o *Outline) noteMember(path, text []byte, start int) {
	if path != nil {
		o.Members = append(o.Members, Member{path, Part{start, len(text)}})
	}
}

// indexedPath returns a copy of path if its value may be indexed, and otherwise nil.
func indexedPath(path []byte) []byte {
	if !alertquery.MayBeIndexed(path) {
		return nil
	}
	return bytes.Clone(path)
}

// cut ends a part at the end of text, and begins the next.
func (o *Outline) cut(text []byte) {
	if len(text) > o.next {
		o.Parts = append(o.Parts, Part{o.next, len(text)})
	}
	o.next = len(text)
}

// cutLog is like cut for a single string. If that holds JSON, each member becomes a part.
func (o *Outline) cutLog(text []byte) {
	for at := o.next; ; {
		comma := bytes.IndexByte(text[at:], ',')
		if comma < 0 {
			break
		}
		at += comma + 1
		if text[at] == '\\' {
			o.cut(text[:at])
		}
	}
	o.cut(text)
}

// skip leaves the text since the last cut out of the parts.
func (o *Outline) skip(text []byte) { o.next = len(text) }

// appendMember is like the function of that name, and makes the value a part. The text since the last
// cut must have no values.
func (o *Outline) appendMember(dst []byte, name, value string) []byte {
	dst = append(dst, name...)
	o.skip(dst)
	dst = jsontext.AppendValid(dst, value)
	o.cut(dst)
	return dst
}
