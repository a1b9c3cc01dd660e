package sourcewatch

import (
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/installation/config"
)

const (
	day = 24 * time.Hour

	// A source is hardly understood if it has minLines, and less than one in minShare is understood.
	minLines = 100
	minShare = 10

	// A source is steady once it has been watched steadyFactor times as long as its longest pause. So a
	// source that rests at night is watched for a week, which shows whether it also rests at weekends.
	steadyFactor = 14
	// silenceFactor is the multiple of the longest pause that counts as silence.
	silenceFactor = 3
	// doubtFactor prolongs that time if the source may have moved to a node that can't be asked.
	doubtFactor = 4

	// pauseMemory is the least time for which a pause is remembered. It covers a weekly rhythm.
	pauseMemory = 15 * day

	// How long a record is kept after its source's last line.
	keepSteady   = 90 * day
	keepAccepted = 400 * day
)

// record is the master's knowledge of a source. The exported fields are stored
// (docs/internals/formats.md#the-masters-table-of-sources). Durations count only the time in which a line would have
// been noticed, so the outages of nodes and agents are neither pauses nor silence.
type record struct {
	source.Source
	Node  string    `json:"node"` // has received the last line
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`

	Age    time.Duration    `json:"age"`              // from the first line to the last
	Pauses [2]time.Duration `json:"pauses"`           // the longest, in this pauseMemory of Age and in the previous one
	Outage time.Duration    `json:"outage,omitempty"` // the length of the latest silence, while it is remembered
	Ended  time.Time        `json:"ended,omitzero"`   // the end of that silence

	IsSilent   bool `json:"silent,omitempty"`
	IsUnknown  bool `json:"unknown,omitempty"` // it is hardly understood
	IsAccepted bool `json:"accepted,omitempty"`
	// IsFoldAccepted means that the acceptance named the source's whole fold, so it covers later members.
	IsFoldAccepted bool `json:"fold_accepted,omitempty"`

	Wider string `json:"wider,omitempty"` // see source.Row

	IsSuccessor bool `json:"successor,omitempty"` // it has replaced another source, and can replace no second one

	quiet    time.Duration // since the last line, or since this master has begun
	orphaned time.Duration // since the removal of its agent, or of the node that has the log
}

func (r *record) pause() time.Duration { return max(r.Pauses[0], r.Pauses[1]) }

func (r *record) isSteady(set config.SourceSettings) bool {
	return r.Age >= max(set.LearnTime, steadyFactor*r.pause())
}

func (r *record) state(set config.SourceSettings) source.State {
	switch {
	case r.IsSilent:
		return source.Silent
	case r.IsUnknown && r.IsAccepted:
		return source.Accepted
	case r.IsUnknown:
		return source.NotUnderstood
	case r.isSteady(set):
		return source.Steady
	}
	return source.Unwatched
}

// hear notes that the source has sent lines in a round of the given length. One silence doesn't count
// as a pause, or it would hide the next. A silence that recurs does.
func (r *record) hear(now time.Time, step time.Duration) {
	pause := r.quiet
	if r.IsSilent {
		if now.Sub(r.Ended) > pauseMemory {
			r.Outage = 0
		}
		pause = min(pause, r.Outage)
		r.Outage = r.quiet
		r.Ended = now
	}
	age := r.Age + pause + step
	if age/pauseMemory != r.Age/pauseMemory {
		r.Pauses = [2]time.Duration{0, r.Pauses[0]}
	}
	r.Pauses[0] = max(r.Pauses[0], pause)
	r.Age = age
	r.IsSilent = false
	r.quiet = 0
}

// retire forgets that the source was steady.
func (r *record) retire() {
	*r = record{
		Source:         r.Source,
		Node:           r.Node,
		First:          r.First,
		Last:           r.Last,
		IsAccepted:     r.IsAccepted,
		IsFoldAccepted: r.IsFoldAccepted,
		IsSuccessor:    r.IsSuccessor,
		Wider:          r.Wider,
	}
}

// judge decides whether the source is hardly understood. With too few lines, its pool's total helps.
// If that has too few as well, as after a restart, the verdict stays.
func (r *record) judge(row source.Row, pool source.Counts) {
	isJudged := r.Kind != source.Channel && r.Kind != source.Module
	switch {
	case row.MissedLogins >= minLines: // however many other lines are understood
		r.IsUnknown = true
	case !isJudged, row.IsSystemLog, row.IsImproved:
		r.IsUnknown = false
	case row.Recent >= minLines:
		r.IsUnknown = isHardlyUnderstood(row.Counts)
	case pool.Recent >= minLines && isHardlyUnderstood(pool):
		r.IsUnknown = isHardlyUnderstood(row.Counts)
	case pool.Recent >= minLines && !isHardlyUnderstood(row.Counts):
		r.IsUnknown = false
	}
}

func isHardlyUnderstood(c source.Counts) bool { return c.Understood*minShare < c.Recent }

// keepTime returns how long the record is kept after the source's last line.
func (r *record) keepTime(set config.SourceSettings) time.Duration {
	switch {
	case r.IsAccepted:
		return keepAccepted
	case r.isSteady(set):
		return keepSteady
	}
	return min(r.Age, keepSteady) + time.Hour
}

// differs reports whether r has a change that must be stored at once.
func (r *record) differs(saved *record, set config.SourceSettings) bool {
	hasLongerPause := r.pause() > saved.pause()*5/4 && r.pause()*silenceFactor > set.SilenceTime
	hasOtherState := r.state(set) != saved.state(set) || r.isSteady(set) != saved.isSteady(set)
	return hasOtherState || hasLongerPause || r.IsAccepted != saved.IsAccepted
}

// progressSince returns how much r has aged since it was stored: in hours, or while it is learnt,
// in 24ths of that time.
func (r *record) progressSince(saved *record, set config.SourceSettings) float64 {
	unit := set.LearnTime / 24
	if r.isSteady(set) {
		unit = time.Hour
	}
	return float64(r.Age-saved.Age) / float64(max(unit, 1))
}

// family is equal for a source and its likely successors: a file with another number, or a device
// with another address or sender.
func (r *record) family() source.Source {
	s := r.Source
	s.Address = ""
	s.Log = withoutNumbers(s.Log)
	if s.Kind == source.File {
		s.Name = withoutNumbers(s.Name)
	}
	return s
}

func withoutNumbers(path string) string {
	isOfNumber := func(c rune) bool { return c == '.' || '0' <= c && c <= '9' }
	return strings.Join(strings.FieldsFunc(path, isOfNumber), "")
}

// successor returns the first source of the family that has begun when r ended, or nil.
func (r *record) successor(family []*record) (next *record) {
	ended := r.Last.Add(-min(successorLead, r.Age/2))
	for _, other := range family {
		follows := !other.IsSuccessor && other.First.After(r.First) && other.First.After(ended)
		if follows && (next == nil || other.First.Before(next.First)) {
			next = other
		}
	}
	return next
}

// handOver makes a successor steady in place of r, so that its silence raises the alert.
func (r *record) handOver(next *record) {
	next.IsSuccessor = true
	next.Age = max(next.Age, r.Age)
	next.Pauses[0] = max(next.Pauses[0], r.pause())
	r.retire()
}

func (r *record) event(state event.HealthState, summary string) event.Health {
	e := event.Health{
		State:     state,
		Severity:  "warning",
		Condition: "source-silent:" + r.Key(),
		Node:      r.Node,
		Summary:   summary,
		Since:     r.Last,
	}
	if r.HasAgent() {
		e.AgentID = r.AgentID
		e.AgentName = r.AgentName
	}
	return e
}

// silence returns the event that announces the silence. blind lists the nodes that couldn't be asked.
func (r *record) silence(blind []string) event.Health {
	e := r.event(event.HealthBegan, "A source has fallen silent: "+r.Title())
	e.Detail = fmt.Sprintf("It has sent nothing for at least %s; its longest usual pause is %s.",
		r.quiet.Round(time.Second), r.pause().Round(time.Second))
	if len(blind) > 0 {
		e.Detail += " It may have moved to a node whose sources are unknown: " + enumerate(blind) + "."
	}
	e.Remedy = fmt.Sprintf("Check the sender and the network. If the source is gone on purpose, run 'testudo sources accept %s'.", r.Key())
	return e
}
