// Package week makes up a week in a small firm: first policy scans, office hours, a patch day,
// bots, the firm's own scanner, and one break-in over two hosts. The shipped decoders and rules
// turn its events into alerts, which it writes into homes as ordinary day files.
//
// Everything derives from a seed. All outside addresses are reserved for documentation.
package week

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Length is the time that a Week covers.
const Length = 7 * 24 * time.Hour

// Options configures New.
type Options struct {
	Hosts int       // between MinHosts and MaxHosts
	Seed  uint64    // chooses the times, the addresses, the failing checks and the intruder's accounts
	End   time.Time // no event is later; its zone is that of the office and of the day files
}

// Week is a firm and its events.
type Week struct {
	Start, End time.Time
	Hosts      []*Host // ordered by id, from 001
	BreakIn    BreakIn
	PatchDay   time.Time // the midnight before the updates

	random *rand.Rand
	events []message // ordered by time
}

// message is an event as it reaches a node.
type message struct {
	at       time.Time
	host     *Host
	queue    byte
	location string
	text     string
}

// New makes up a week. The same options give the same week.
func New(o Options) (*Week, error) {
	if o.Hosts < MinHosts || o.Hosts > MaxHosts {
		return nil, fmt.Errorf("a made-up firm has between %d and %d hosts, not %d", MinHosts, MaxHosts, o.Hosts)
	}
	w := &Week{Start: o.End.Add(-Length), End: o.End, Hosts: newHosts(o.Hosts)}
	w.random = rand.New(rand.NewPCG(o.Seed, 1)) //nolint:gosec // made-up data
	w.planBreakIn()
	w.addPolicyScans()
	w.addOfficeHours()
	w.addPatchDay()
	w.addBots()
	w.addScanner()
	w.addBreakIn()
	slices.SortStableFunc(w.events, func(a, b message) int { return cmp.Compare(a.at.UnixNano(), b.at.UnixNano()) })
	return w, nil
}

// add adds an event, unless it lies outside the week.
func (w *Week) add(at time.Time, h *Host, queue byte, location, text string) {
	if !at.Before(w.Start) && at.Before(w.End) {
		w.events = append(w.events, message{at, h, queue, location, text})
	}
}

// midnight returns the start of the day that lies this many days before the last one.
func (w *Week) midnight(daysAgo int) time.Time {
	year, month, day := w.End.Date()
	return time.Date(year, month, day-daysAgo, 0, 0, 0, 0, w.End.Location())
}

// Days returns the midnights of the eight days that the week touches.
func (w *Week) Days() (midnights []time.Time) {
	for daysAgo := 7; daysAgo >= 0; daysAgo-- {
		midnights = append(midnights, w.midnight(daysAgo))
	}
	return midnights
}

func isWeekend(day time.Time) bool {
	return day.Weekday() == time.Saturday || day.Weekday() == time.Sunday
}

// between returns a random time between two hours of a day.
func (w *Week) between(day time.Time, from, to int) time.Time {
	span := time.Duration(to-from) * time.Hour
	return day.Add(time.Duration(from)*time.Hour + time.Duration(w.random.Int64N(int64(span))))
}

// after returns a random time that is later than t by more than a tenth of most, and up to most.
func (w *Week) after(t time.Time, most time.Duration) time.Time {
	return t.Add(most - time.Duration(w.random.Int64N(int64(most-most/10))))
}

// oneIn returns true once in n calls, on average.
func (w *Week) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func pick[T any](w *Week, from ...T) T { return from[w.random.IntN(len(from))] }
