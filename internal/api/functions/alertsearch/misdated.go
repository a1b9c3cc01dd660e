package alertsearch

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/terminal"
	"testudo/internal/platform/timeorder"
)

// This file names the alerts that a wrong clock has dated outside a search's period
// (docs/reference/settings.md#alerts-with-wrong-times).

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

// Spell is a stretch in which a node has raised alerts with a wrong clock. The master remembers it for
// the time when that node can't answer.
type Spell struct {
	Node string `json:"node"`
	trustedtime.Spell
	HasLeft bool `json:"has_left,omitempty"` // a member with this name is another node
}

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

// presentOf returns a time just after the present, by the later of two clocks. lead is from leadOver.
func presentOf(lead time.Duration) time.Time {
	return time.Now().Round(0).Add(max(-lead, 0) + time.Minute)
}

// isOpenEnded reports whether the period is like "24h", and has no end.
func (r *request) isOpenEnded() bool { return r.Until == "" && alertquery.IsRelative(r.Since) }

// misdatings returns the ranges outside the request's period that hold alerts of that period, and the
// period's end. If the clock was ahead, an open-ended period ends in the present. Otherwise the alerts
// of that time would stay on top until their date.
func (r *request) misdatings(spells []trustedtime.Spell, present time.Time) (found []misdating, until time.Time) {
	since, until := r.bounds()
	end := r.Now
	if !until.IsZero() && until.Before(end) {
		end = until
	}
	if since.IsZero() || r.Now.Sub(end) > misdatedMemory {
		return nil, until
	}
	least := min(end.Sub(since)/errorShare, largeError)
	spells = slices.DeleteFunc(spells, func(s trustedtime.Spell) bool { return s.Off.Abs() < least })

	isPostdated := func(s trustedtime.Spell) bool { return s.To.After(present) }
	if r.isOpenEnded() && slices.ContainsFunc(spells, isPostdated) {
		until = present
	}

	for _, spell := range spells {
		m := misdating{since: timeorder.Later(since.Add(spell.Off), spell.From), until: spell.To, off: spell.Off}
		if r.Until != "" {
			m.until = timeorder.Earlier(m.until, until.Add(spell.Off))
		}
		switch {
		case spell.Off < 0:
			m.until = timeorder.Earlier(m.until, since)
		case until.IsZero():
			continue
		default:
			m.since = timeorder.Later(m.since, until)
		}
		if m.since.Before(m.until) {
			found = append(found, m)
		}
	}
	return found, until
}

// describe returns the sentences about the results that may be in m, such as "2 further results".
func (m misdating) describe(results string) string {
	since := m.since.UTC().Format(time.RFC3339)
	until := m.until.Add(time.Second).UTC().Format(time.RFC3339)
	return fmt.Sprintf("Compared with the time of this search, its clock was %s, so %s may belong to this period. "+
		"To check, search since %s until %s.", trustedtime.Describe(m.off), results, since, until)
}

// unansweredSpells returns the spells that no answering node has checked, if the bucket or the indexer
// can have their alerts.
func (r *round) unansweredSpells() []Spell {
	if !r.HasBucket && !r.Handover {
		return nil
	}
	query, _ := alertquery.Parse(r.Text)
	return slices.DeleteFunc(slices.Clone(r.spells), func(s Spell) bool {
		hasAnswered := slices.ContainsFunc(r.parts, func(p part) bool { return p.node.Name == s.Node && p.err == nil })
		isChecked := hasAnswered && !s.HasLeft
		return isChecked || !mayMatchOn(query, s.Node)
	})
}

// misdatedGaps names the alerts of absent and former nodes that a wrong clock may have hidden. Unlike
// checkMisdated, it doesn't count them.
func (r *round) misdatedGaps() (gaps []Gap) {
	for _, s := range r.unansweredSpells() {
		found, _ := r.misdatings([]trustedtime.Spell{s.Spell}, presentOf(0))
		if len(found) == 0 {
			continue
		}
		if len(gaps) == maxMisdated {
			return append(gaps, Gap{Node: OtherNodes, Partial: true, Reason: "Their clocks were wrong too, so their results may be missing."})
		}
		reason := found[0].describe("further results")
		if s.HasLeft {
			reason += howToAccept(s.Node)
		}
		gaps = append(gaps, Gap{Node: s.Node, Partial: true, Reason: reason})
	}
	return gaps
}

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
			j.scan.report("%s", m.describe(terminal.Plural(int(n), "further result")))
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
	for _, problem := range other.all() {
		j.scan.report("%s", problem)
	}
	return count.Load()
}

// addStepDays adds the files of the days on which the clock was set. The writer changes its file up
// to a second later, and events may have waited in the spool, so these files can hold any time.
func (s *scan) addStepDays(clock *trustedtime.Clock) {
	for _, t := range clock.StepTimes() {
		for _, zone := range []time.Duration{-12 * time.Hour, 0, 14 * time.Hour} { // the node's zone may have changed since
			s.stepDays = append(s.stepDays, dayfile.DayOf(t.UTC().Add(zone)))
		}
	}
	for _, id := range s.listing.Files {
		if slices.Contains(s.stepDays, id.Day) && !slices.Contains(s.files, id) {
			s.files = append(s.files, id)
		}
	}
	slices.SortFunc(s.files, func(a, b dayfile.ID) int { return b.Compare(a) })
}
