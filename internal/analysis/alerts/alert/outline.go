package alert

import (
	"bytes"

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

	next int // where the next part begins
}

// Part is a range of the buffer to which the record was appended.
type Part struct{ Start, End int }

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
