package indexer

import (
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
)

// addressFields lists the fields that GeoLocation is taken from. A later one wins.
var addressFields = strings.Fields("data.srcip data." + strings.Join(event.ClientFields, " data."))

// awsAliases lists the members of data.aws that the dashboard expects, each with the member
// that it is copied from if it is missing.
var awsAliases = [...]struct{ name, from string }{{"region", "awsRegion"}, {"accountId", "aws_account_id"}}

// field is a node in the tree of the few fields whose meaning matters to a converter.
type field struct {
	name    string
	members []*field

	role   role
	index  int      // in addressFields or awsAliases
	values []string // for the role suffixSource: the values that have their own indices
}

type role int

const (
	_ role = iota
	timestamp
	words // OpenSearch splits the field into words, so its length has no limit
	suffixSource
	address
	ownPlace
	awsObject
	awsSource
)

// newFields returns the root of the tree. suffixField selects the index, unless it is "".
func newFields(suffixField string, suffixes []string) *field {
	root := new(field)
	add := func(path string, r role, index int) *field {
		f := root
		for name := range strings.SplitSeq(path, ".") {
			if f.member([]byte(name)) == nil {
				f.members = append(f.members, &field{name: name})
			}
			f = f.member([]byte(name))
		}
		f.role, f.index = r, index
		return f
	}
	add("timestamp", timestamp, 0)
	add("full_log", words, 0)
	add("GeoLocation.ip", ownPlace, 0)
	add("data.aws", awsObject, 0)
	for i, path := range addressFields {
		add(path, address, i)
	}
	for i, alias := range awsAliases {
		add("data.aws."+alias.from, awsSource, i)
	}
	if suffixField != "" {
		add(suffixField, suffixSource, 0).values = suffixes
	}
	return root
}

// member returns the field below f with the given name, or nil. f may be nil.
func (f *field) member(name []byte) *field {
	if f != nil {
		for _, m := range f.members {
			if m.name == string(name) {
				return m
			}
		}
	}
	return nil
}

// found holds what a converter has seen in the current record.
type found struct {
	time    time.Time
	address int                     // the index in addressFields of the last field with a public address, or -1
	suffix  int                     // the index of the first listed value that the record has, or -1
	aws     [len(awsAliases)][]byte // the sources of the aliases, as raw strings
}

// note looks at a string of field f, given without its quotes.
func (n *found) note(f *field, raw []byte, isEscaped bool) {
	switch f.role {
	case timestamp:
		n.time = parseTime(raw)
	case suffixSource:
		if isEscaped {
			raw = decode(raw)
		}
		if i := slices.Index(f.values, string(raw)); i >= 0 && (n.suffix < 0 || i < n.suffix) {
			n.suffix = i
		}
	case address:
		if a, err := netip.ParseAddr(string(raw)); err == nil && a.IsGlobalUnicast() && !a.IsPrivate() {
			n.address = max(n.address, f.index)
		}
	case ownPlace: // it follows data; a pipeline would replace the node's GeoLocation
		n.address = -1
	case awsSource:
		n.aws[f.index] = raw
	}
}

// parseTime reads a time such as 2026-05-14T10:00:00.250+0200, or returns the zero time. It
// and appendUTC go by way of RFC 3339, for which package time is several times faster.
func parseTime(text []byte) (t time.Time) {
	const colon = len("2006-01-02T15:04:05.000-07")
	if len(text) != colon+2 {
		return t
	}
	var buffer [colon + 3]byte
	if t.UnmarshalText(append(append(append(buffer[:0], text[:colon]...), ':'), text[colon:]...)) != nil {
		return time.Time{}
	}
	return t
}

// appendUTC appends a time such as 2026-05-14T08:00:00.250Z.
func appendUTC(dst []byte, t time.Time) []byte {
	dst, ms := t.UTC().AppendFormat(dst, time.RFC3339), t.Nanosecond()/1e6
	return append(dst[:len(dst)-len("Z")], '.', '0'+byte(ms/100), '0'+byte(ms/10%10), '0'+byte(ms%10), 'Z')
}
