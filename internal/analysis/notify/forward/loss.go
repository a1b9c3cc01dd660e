package forward

import (
	"fmt"
	"log/slog"
	"strings"
	"time"

	"testudo/internal/platform/terminal"
)

// This file reports the alerts that a destination has missed, and how to send them again.

const (
	// skippedTime is how long skipped alerts are shown. It outlasts a weekend, unlike the default
	// of Options.MaxAge. Other losses are shown for recentTime, because resending may not mend them.
	skippedTime = 72 * time.Hour
	// quietTime is how long no alert must be lost before the log gets the remedy.
	quietTime = time.Minute
)

// span holds the times of some alerts, in Unix milliseconds. It excludes Until.
type span struct {
	Since int64 `json:"since"`
	Until int64 `json:"until"` // 0 if the span is empty
}

func spanOf(first, last time.Time) span { return span{first.UnixMilli(), last.UnixMilli() + 1} }

func (s *span) extend(other span) {
	if s.Until == 0 {
		*s = other
	} else if other.Until != 0 {
		*s = span{min(s.Since, other.Since), max(s.Until, other.Until)}
	}
}

func (s *span) covers(other span) bool { return s.Since <= other.Since && other.Until <= s.Until }

func (s *span) includes(t int64) bool { return s.Since <= t && t < s.Until }

func formatMilli(t int64) string { return time.UnixMilli(t).UTC().Format(time.RFC3339Nano) }

// loss sums up what a destination has missed, except echoes.
type loss struct {
	span
	Alerts     int   `json:"alerts"`               // within span
	Undated    int   `json:"undated,omitempty"`    // further alerts, whose times are unknown
	Unreadable int   `json:"unreadable,omitempty"` // records and files
	SkippedAt  int64 `json:"skipped_at"`           // when an alert was last skipped, in Unix seconds; 0 if none was

	IsPartlyResent bool `json:"partly_resent,omitempty"` // Alerts is only an upper bound

	latest time.Time // time of the latest loss; zero after a restart
	cause  string    // cause of that loss
}

// end returns when the warning ends by itself.
func (l *loss) end() time.Time {
	forSkipped := time.Unix(l.SkippedAt, 0).Add(skippedTime)
	if forAny := l.latest.Add(recentTime); forAny.After(forSkipped) {
		return forAny
	}
	return forSkipped
}

func (l *loss) count() int { return l.Alerts + l.Undated + l.Unreadable }

func (l *loss) add(more loss) {
	l.extend(more.span)
	l.Alerts += more.Alerts
	l.Undated += more.Undated
	l.Unreadable += more.Unreadable
	l.SkippedAt = max(l.SkippedAt, more.SkippedAt)
	l.IsPartlyResent = l.IsPartlyResent || more.IsPartlyResent
}

// subtract removes a period that was sent again, unless lost alerts remain on both sides of it.
func (l *loss) subtract(resent span) {
	switch {
	case resent.covers(l.span):
		l.span = span{}
		l.Alerts = 0
		l.SkippedAt = 0
		l.IsPartlyResent = false
	case resent.includes(l.Since):
		l.Since = resent.Until
		l.IsPartlyResent = true
	case resent.includes(l.Until - 1):
		l.Until = resent.Since
		l.IsPartlyResent = true
	}
}

// inherit adds the loss in another disk's backup, unless it is old or l has it already.
func (l *loss) inherit(archived loss) {
	if time.Now().Before(archived.end()) && !l.covers(archived.span) {
		l.add(archived)
	}
}

// countLoss adds n to a counter of f.status, and logs the message with its cause.
func (f *Forwarder) countLoss(counter *uint64, n int, message, cause string) {
	f.mu.Lock()
	*counter += uint64(n)
	f.mu.Unlock()
	f.lossLog.Fail(f.log, slog.LevelWarn, message, slog.String("cause", cause))
}

// lose is like countLoss, but also adds to the condition alertsLost.
func (f *Forwarder) lose(counter *uint64, more loss, message, cause string) {
	f.countLoss(counter, more.count(), message, cause)
	f.mu.Lock()
	defer f.mu.Unlock()
	l := &f.lost
	l.add(more)
	l.latest = time.Now()
	l.cause = cause
	if counter == &f.status.Skipped {
		l.SkippedAt = l.latest.Unix()
	}
}

// currentLoss returns f.lost, which it resets once it is mended or old.
func (f *Forwarder) currentLoss() loss {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.lost.count() == 0 || !time.Now().Before(f.lost.end()) {
		f.lost = loss{}
	}
	return f.lost
}

// lossToSave returns the loss if it must outlast a restart.
func (f *Forwarder) lossToSave() loss {
	if l := f.currentLoss(); l.SkippedAt != 0 {
		return l
	}
	return loss{}
}

// warnOfLosses raises, updates or clears the condition alertsLost.
func (f *Forwarder) warnOfLosses() {
	f.warning.Lock()
	defer f.warning.Unlock()
	l := f.currentLoss()
	if l == f.shown {
		return
	}
	f.shown = l
	condition := alertsLost.For(f.d.Name)
	if l.count() == 0 {
		f.o.Health.Clear(condition)
		return
	}
	f.o.Health.Raise(condition, f.describeLoss(&l), f.remedyOf(&l))
}

func (f *Forwarder) describeLoss(l *loss) string {
	var parts []string
	if alerts := l.Alerts + l.Undated; alerts > 0 {
		parts = append(parts, terminal.Plural(alerts, "alert"))
	}
	if l.Unreadable > 0 {
		parts = append(parts, terminal.Plural(l.Unreadable, "unreadable part")+" of "+f.d.Source.dir())
	}
	text := strings.Join(parts, " and ") + " didn't reach " + f.d.Name
	if l.IsPartlyResent {
		text = "Up to " + text
	}
	if l.cause != "" {
		text += "; the latest: " + l.cause
	}
	return text + "."
}

func (f *Forwarder) remedyOf(l *loss) string {
	end := l.end().UTC().Format(time.RFC3339)
	const lookUp = "look them up in %s; the log has their places or times. See 'testudo alerts resend --help' on that node. This warning ends by %s."
	switch {
	case f.d.Mirror != nil:
		return "If a backup has the file, restore it; the node then uploads it. This warning ends at " + end + "."
	case l.Alerts == 0:
		return fmt.Sprintf("To send them again, "+lookUp, f.d.Source.dir(), end)
	case l.Alerts < l.count():
		return fmt.Sprintf("%s As for those of unknown time, "+lookUp, f.resendAdvice(l.span), f.d.Source.dir(), end)
	}
	return f.resendAdvice(l.span) + " This warning ends then, or at " + end + "."
}

func (f *Forwarder) resendAdvice(s span) string {
	return "After mending the cause, run " + f.resendCommand(s) + " on that node."
}

// resendCommand returns the quoted command that sends the alerts of s again.
func (f *Forwarder) resendCommand(s span) string {
	return fmt.Sprintf("'testudo alerts resend %s --since %s --until %s'", f.nameInCommand(), formatMilli(s.Since), formatMilli(s.Until))
}

// nameInCommand returns the destination's name as arguments for a shell.
func (f *Forwarder) nameInCommand() string {
	words := strings.Fields(f.d.Name)
	for i, word := range words {
		words[i] = terminal.EscapeArg(word)
	}
	return strings.Join(words, " ")
}

// logRemedy logs the command for the lost alerts once no more are lost, unless it has logged that
// span already. It returns the latest span in the log.
func (f *Forwarder) logRemedy(logged span) span {
	l := f.currentLoss()
	if l.Alerts == 0 || l.span == logged || time.Since(l.latest) < quietTime {
		return logged
	}
	f.log.Warn("A destination has missed alerts of this node. After mending the cause, run "+f.resendCommand(l.span)+".", "alerts", l.Alerts)
	return l.span
}
