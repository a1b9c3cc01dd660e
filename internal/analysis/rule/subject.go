package rule

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/fold"
)

// Subject identifies the part of an event that a condition tests. Values below
// event.FieldCount are static fields. Values from FirstDynamic up are dynamic fields,
// whose names are in Tree.Subjects.
type Subject int

// Subjects that aren't a single decoded field.
const (
	Log Subject = Subject(event.FieldCount) + iota
	Program
	Hostname
	Location
	User    // dstuser, else srcuser
	SrcUser // srcuser, else dstuser
	Absent  // GeoIP fields, which only Wazuh builds with GeoIP have; always missing
	FirstDynamic
)

// staticFields maps the names of the static fields to their subjects.
var staticFields = map[string]Subject{
	"srcip": Subject(event.SrcIP), "dstip": Subject(event.DstIP),
	"srcport": Subject(event.SrcPort), "dstport": Subject(event.DstPort),
	"srcuser": Subject(event.SrcUser), "dstuser": Subject(event.DstUser),
	"protocol": Subject(event.Protocol), "action": Subject(event.Action),
	"id": Subject(event.ID), "url": Subject(event.URL),
	"data": Subject(event.Data), "extra_data": Subject(event.ExtraData),
	"status": Subject(event.Status), "system_name": Subject(event.SystemName),
}

// otherSubjects holds the names of the subjects that aren't decoded fields.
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

// subjects assigns a Subject to each dynamic field name, ignoring case.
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

// StaticField returns the static field with a lower-case name. It returns false if the
// name is that of a dynamic field.
func StaticField(name string) (event.Field, bool) {
	s, ok := staticFields[name]
	return event.Field(s), ok
}
