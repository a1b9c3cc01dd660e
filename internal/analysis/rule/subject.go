package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
)

// Subject is a text of an event that conditions look at. Values below
// event.FieldCount are static fields; from FirstDynamic on they are dynamic
// fields, whose names are in Tree.Subjects.
type Subject int

// Subjects without a field.
const (
	Log Subject = Subject(event.FieldCount) + iota
	Program
	Hostname
	Location
	User    // dstuser, else srcuser
	SrcUser // srcuser, else dstuser
	Absent  // fields that only builds with GeoIP have: never present
	FirstDynamic
)

// staticFields are the names of the fields that have a slot in every event.
var staticFields = map[string]Subject{
	"srcip": Subject(event.SrcIP), "dstip": Subject(event.DstIP),
	"srcport": Subject(event.SrcPort), "dstport": Subject(event.DstPort),
	"srcuser": Subject(event.SrcUser), "dstuser": Subject(event.DstUser),
	"protocol": Subject(event.Protocol), "action": Subject(event.Action),
	"id": Subject(event.ID), "url": Subject(event.URL),
	"data": Subject(event.Data), "extra_data": Subject(event.ExtraData),
	"status": Subject(event.Status), "system_name": Subject(event.SystemName),
}

// otherSubjects are the names of the subjects without a field.
var otherSubjects = map[Subject]string{
	Log: "log", Program: "program_name", Hostname: "hostname", Location: "location", User: "user", SrcUser: "user", Absent: "geoip",
}

// SubjectName returns the name of a subject, in lower case.
func (t *Tree) SubjectName(s Subject) string {
	if s >= FirstDynamic {
		return t.Subjects[s-FirstDynamic]
	}
	for name, static := range staticFields {
		if static == s {
			return name
		}
	}
	return otherSubjects[s]
}

// subjects gives each dynamic field name, in any letter case, one number.
type subjects struct {
	numbers map[string]Subject
	names   []string
}

// dynamic returns the subject of a dynamic field.
func (s *subjects) dynamic(name string) Subject {
	name = fold.ToLower(name)
	if number, ok := s.numbers[name]; ok {
		return number
	}
	if s.numbers == nil {
		s.numbers = make(map[string]Subject)
	}
	number := FirstDynamic + Subject(len(s.names))
	s.numbers[name] = number
	s.names = append(s.names, name)
	return number
}

// StaticField returns the slot of a field by its name in lower case, false for a
// dynamic field.
func StaticField(name string) (event.Field, bool) {
	s, ok := staticFields[name]
	return event.Field(s), ok
}
