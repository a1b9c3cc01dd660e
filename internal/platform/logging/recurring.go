package logging

import (
	"context"
	"log/slog"
	"sync"
	"time"
)

const (
	repeatEvery = 10 * time.Minute
	// maxMessages bounds the distinct messages that a Recurring tracks.
	maxMessages = 16
)

// Recurring logs a failure that may repeat on every attempt. It logs the first
// occurrence immediately, and then every ten minutes with a count. The zero value is
// ready to use, and it is safe for concurrent use.
type Recurring struct {
	mu       sync.Mutex
	since    time.Time
	total    int
	messages map[string]*repetition
}

type repetition struct {
	since time.Time
	next  time.Time // occurrences before this time are only counted
	count int       // occurrences since the message was last logged
}

// Fail records a failure. It logs the failure if it is new or was last logged at least
// ten minutes ago. Failures are identified by msg alone, so details that vary belong in
// attrs.
func (r *Recurring) Fail(log *slog.Logger, level slog.Level, msg string, attrs ...slog.Attr) {
	repeated, since, due := r.note(msg, time.Now())
	if !due {
		return
	}
	if repeated > 1 {
		attrs = append(attrs[:len(attrs):len(attrs)], slog.Int("repeated", repeated), slog.Time("since", since))
	}
	log.LogAttrs(context.Background(), level, msg, attrs...)
}

func (r *Recurring) note(msg string, now time.Time) (repeated int, since time.Time, due bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.total == 0 {
		r.since = now
	}
	r.total++
	m := r.messages[msg]
	if m == nil {
		if r.messages == nil {
			r.messages = make(map[string]*repetition)
		}
		if len(r.messages) >= maxMessages {
			r.forgetOldestLocked()
		}
		m = &repetition{since: now}
		r.messages[msg] = m
	}
	m.count++
	if now.Before(m.next) {
		return 0, m.since, false
	}
	repeated = m.count
	m.count, m.next = 0, now.Add(repeatEvery)
	return repeated, m.since, true
}

func (r *Recurring) forgetOldestLocked() {
	var oldest string
	for msg, m := range r.messages {
		if o := r.messages[oldest]; o == nil || m.next.Before(o.next) {
			oldest = msg
		}
	}
	delete(r.messages, oldest)
}

// Recovered resets r, so that the next Fail is logged immediately. If there were
// failures, it logs msg at info level with their number and the time of the first.
func (r *Recurring) Recovered(log *slog.Logger, msg string, attrs ...slog.Attr) {
	r.mu.Lock()
	total, since := r.total, r.since
	r.total, r.messages = 0, nil
	r.mu.Unlock()
	if total == 0 {
		return
	}
	attrs = append(attrs[:len(attrs):len(attrs)], slog.Int("failures", total), slog.Time("since", since))
	log.LogAttrs(context.Background(), slog.LevelInfo, msg, attrs...)
}
