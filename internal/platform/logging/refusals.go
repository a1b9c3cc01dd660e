package logging

import (
	"context"
	"log/slog"
	"strings"
	"sync"
	"time"
)

const (
	// refusalInterval is the minimum time between two identical lines.
	refusalInterval = 10 * time.Minute
	// maxRefusals bounds the distinct lines tracked during one refusalInterval.
	maxRefusals = 64
)

// Refusals logs the errors that peers cause, without letting them flood the log. It
// logs each distinct line immediately, and then every ten minutes with a count. It
// tracks at most 64 distinct lines at a time; further lines share one counter. The zero
// value is ready to use, and it is safe for concurrent use.
type Refusals struct {
	mu       sync.Mutex
	lines    map[string]*refusal
	overflow refusal // counts all further lines once the map holds maxRefusals
}

type refusal struct {
	due   time.Time // earliest time at which the line may be logged again
	count int       // occurrences since the line was last logged
}

// Log logs line unless it was logged in the last ten minutes. Details that vary belong
// in attrs.
func (r *Refusals) Log(log *slog.Logger, level slog.Level, line string, attrs ...slog.Attr) {
	r.LogByKey(log, level, line, line, attrs...)
}

// LogByKey is like Log, but detects repeats by key instead of by the line's text. It
// reports whether it logged the line.
func (r *Refusals) LogByKey(log *slog.Logger, level slog.Level, key, line string, attrs ...slog.Attr) bool {
	line, repeated, write := r.note(key, line, time.Now())
	if !write {
		return false
	}
	if repeated > 1 {
		attrs = append(attrs[:len(attrs):len(attrs)], slog.Int("repeated", repeated))
	}
	log.LogAttrs(context.Background(), level, line, attrs...)
	return true
}

func (r *Refusals) note(key, line string, now time.Time) (shown string, repeated int, write bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.lines[key]
	if known == nil && len(r.lines) >= maxRefusals {
		r.forgetLocked(now)
	}
	switch {
	case known != nil:
	case len(r.lines) < maxRefusals:
		if r.lines == nil {
			r.lines = make(map[string]*refusal)
		}
		known = new(refusal)
		r.lines[strings.Clone(key)] = known // clone the key, so that the map doesn't keep a large buffer alive
	default:
		known, line = &r.overflow, "Too many different peer errors to log them all. One of them: "+line
	}
	known.count++
	if now.Before(known.due) {
		return "", 0, false
	}
	repeated = known.count
	known.count, known.due = 0, now.Add(refusalInterval)
	return line, repeated, true
}

// forgetLocked deletes the lines that were last logged at least refusalInterval ago.
func (r *Refusals) forgetLocked(now time.Time) {
	for line, known := range r.lines {
		if !now.Before(known.due) {
			delete(r.lines, line)
		}
	}
}
