package inbox

import (
	"math"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
)

// Selection describes the alerts of a group that a user has seen.
type Selection struct {
	Spans   []Span `json:"spans"`
	Lowest  int    `json:"lowest"` // level
	Highest int    `json:"highest"`

	// Query is the user's search, if it can tell the group's alerts apart. Groups lists the agent's
	// groups that the query names, so that moving the agent later changes nothing.
	Query  string   `json:"query,omitempty"`
	Groups []string `json:"groups,omitempty"`
	// IsLimited says that the user may read only some agents, so Query mustn't see what an alert
	// quotes of others.
	IsLimited bool `json:"limited,omitempty"`
}

// Period returns the times of the first and the last alert, in Unix milliseconds.
func (sel *Selection) Period() (first, last int64) {
	first, last = math.MaxInt64, math.MinInt64
	for i := range sel.Spans {
		first = min(first, sel.Spans[i].First)
		last = max(last, sel.Spans[i].Last)
	}
	return first, last
}

// endBy limits the spans in the files of t's day and later to the alerts up to t. It spares a
// span within one existing file, since a clock that was ahead may have dated its alerts. hasDay may be nil.
func (sel *Selection) endBy(t time.Time, hasDay func(node string, day int) bool) {
	for i := range sel.Spans {
		s := &sel.Spans[i]
		exists := s.From == s.To && hasDay != nil && hasDay(s.Node, int(s.To/filesPerDay))
		if !exists && s.To >= FileOf(dayfile.DayOf(t), 0) {
			s.Last = min(s.Last, t.UnixMilli())
		}
	}
}

// has reports whether an alert lies within the selection's levels and spans. It ignores sel.Query.
func (sel *Selection) has(a *Alert) bool {
	return sel.Lowest <= a.Level && a.Level <= sel.Highest && slices.ContainsFunc(sel.Spans, func(s Span) bool { return s.has(a) })
}

func (sel *Selection) hasNode(name string) bool {
	return slices.ContainsFunc(sel.Spans, func(s Span) bool { return s.Node == name })
}

// File numbers a node's files of alerts in the order in which it writes them.
type File int64

// LastFile follows all files. A span from 0 to LastFile goes by time alone.
const LastFile File = 1e14

const filesPerDay = 100_000

// FileOf returns the File with a sequence number of a day such as 20260514.
func FileOf(day, number int) File {
	return File(day)*filesPerDay + File(min(number, filesPerDay-1))
}

// Alert is the place, the time and the level of one alert.
type Alert struct {
	Node   string
	File   File
	Offset int64
	Time   int64 // in Unix milliseconds
	Level  int
}

// Span is a stretch of one node's files, usually within one file. All its limits are inclusive. The
// offset excludes a late alert with an old time. The times exclude a new alert at an old offset,
// as after the loss of a disk.
type Span struct {
	Node  string `json:"node"`
	From  File   `json:"from"`
	To    File   `json:"to"`
	End   int64  `json:"end"` // the offset of the last alert in To
	First int64  `json:"first"`
	Last  int64  `json:"last"`
}

// SpanOf returns the span of one alert.
func SpanOf(a *Alert) Span {
	return Span{Node: a.Node, From: a.File, To: a.File, End: a.Offset, First: a.Time, Last: a.Time}
}

// Extend makes s include another alert of its node.
func (s *Span) Extend(a *Alert) {
	if s.endsBefore(a) {
		s.To, s.End = a.File, a.Offset
	}
	s.From = min(s.From, a.File)
	s.First = min(s.First, a.Time)
	s.Last = max(s.Last, a.Time)
}

func (s *Span) endsBefore(a *Alert) bool { return a.File > s.To || a.File == s.To && a.Offset > s.End }

func (s *Span) has(a *Alert) bool {
	return s.First <= a.Time && a.Time <= s.Last && s.From <= a.File && !s.endsBefore(a) && s.Node == a.Node
}
