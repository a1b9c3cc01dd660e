package alertsearch

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/terminal"
)

// This file names the alerts that a wrong clock has dated outside a search's period
// (docs/reference/clocks.md#alerts-with-wrong-times).

const (
	// A clock's error matters from a tenth of the period, or from a day. A smaller error only moves
	// alerts across the period's edge.
	errorShare = 10
	largeError = day

	// A period that has ended more than misdatedMemory ago isn't checked. A node can't tell a pause of its
	// machine from a clock that was behind, so it mustn't doubt the earlier times for ever.
	misdatedMemory = week

	maxMisdated = 3 // ranges that one answer names
)

// misdating is a range of times that a wrong clock has given to alerts of a period.
type misdating struct {
	since, until time.Time
	off          time.Duration
}

// leadOver returns how far this node's clock is ahead of the asking node's. sent is request.Sent.
func leadOver(sent time.Time) time.Duration {
	lead := time.Since(sent)
	if sent.IsZero() || lead.Abs() < 2*time.Minute { // a small lead may be only the request's delay
		return 0
	}
	return lead
}

// misdatings returns the ranges outside a request's period that hold alerts of that period. If the clock
// was ahead, it also sets f.until to the present for a period such as "24h". Otherwise the postdated
// alerts would stay on top until their date.
func (s *Store) misdatings(r *request, f *filter) (found []misdating) {
	end := r.Now
	if !f.until.IsZero() && f.until.Before(end) {
		end = f.until
	}
	if f.since.IsZero() || r.Now.Sub(end) > misdatedMemory {
		return nil
	}
	lead := leadOver(r.Sent)
	least := min(end.Sub(f.since)/errorShare, largeError)
	spells := slices.DeleteFunc(s.cfg.Clock.Spells(lead), func(s trustedtime.Spell) bool { return s.Off.Abs() < least })

	present := later(time.Now(), time.Now().Add(-lead)).Round(0).Add(time.Minute)
	isPostdated := func(s trustedtime.Spell) bool { return s.To.After(present) }
	if f.until.IsZero() && alertquery.IsRelative(r.Since) && slices.ContainsFunc(spells, isPostdated) {
		f.until = present
	}

	for _, spell := range spells {
		m := misdating{since: later(f.since.Add(spell.Off), spell.From), until: spell.To, off: spell.Off}
		if r.Until != "" {
			m.until = earlier(m.until, f.until.Add(spell.Off))
		}
		switch {
		case spell.Off < 0:
			m.until = earlier(m.until, f.since)
		case f.until.IsZero():
			continue
		default:
			m.since = later(m.since, f.until)
		}
		if m.since.Before(m.until) {
			found = append(found, m)
		}
	}
	return found
}

func earlier(a, b time.Time) time.Time { return slices.MinFunc([]time.Time{a, b}, time.Time.Compare) }
func later(a, b time.Time) time.Time   { return slices.MaxFunc([]time.Time{a, b}, time.Time.Compare) }

// checkMisdated reports the matches that the job has missed because of their times.
func (j *job) checkMisdated(ctx context.Context) {
	reported := 0
	for _, m := range j.misdated {
		if reported == maxMisdated {
			j.scan.report("Its clock was wrong at further times.")
			return
		}
		if n := j.countIn(ctx, m); n > 0 {
			reported++
			since := m.since.UTC().Format(time.RFC3339)
			until := m.until.Add(time.Second).UTC().Format(time.RFC3339)
			j.scan.report("Compared with the time of this search, its clock was %s, so %s may belong to this period. "+
				"To check, search since %s until %s.",
				trustedtime.Describe(m.off), terminal.Plural(int(n), "further result"), since, until)
		}
	}
}

// countIn counts the matches of the job's query in another period.
func (j *job) countIn(ctx context.Context, m misdating) int64 {
	own := j.scan.filter
	f := &filter{
		dir:         own.dir,
		node:        own.node,
		query:       own.query,
		since:       m.since,
		until:       m.until,
		level:       j.tally.Level,
		visible:     own.visible,
		members:     own.members,
		groupStates: own.groupStates,
		store:       own.store,
	}
	var count atomic.Int64
	other := j.store.newScan(f, func(sc *scanner) (err error) {
		if f.groupStates != nil {
			err = sc.selectState(j.tally.State)
		}
		count.Add(int64(len(sc.rows)))
		return err
	})
	other.wait = j.waitWhilePaused
	other.run(ctx)
	return count.Load()
}

// addStepDays adds the files of the days on which the clock was set. The writer changes its file up
// to a second later, and events may have waited in the spool, so these files can hold any time.
func (s *scan) addStepDays(clock *trustedtime.Clock) {
	for _, t := range clock.StepTimes() {
		s.stepDays = append(s.stepDays, dayfile.DayOf(t.Local()))
	}
	for _, id := range s.listing.Files {
		if slices.Contains(s.stepDays, id.Day) && !slices.Contains(s.files, id) {
			s.files = append(s.files, id)
		}
	}
	slices.SortFunc(s.files, func(a, b dayfile.ID) int { return b.Compare(a) })
}
