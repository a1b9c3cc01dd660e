package healthalert

import (
	"encoding/json"
	"errors"
	"slices"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
)

const (
	// flapMemory is how long after its end a problem counts as a repetition.
	flapMemory = time.Hour
	// orphanTime is how long an alert stays open if the master doesn't know its nodes.
	orphanTime = 7 * 24 * time.Hour
	// maxRecords bounds the problems that are open or ended within flapMemory, and maxNodeRecords those
	// of one node, because a worker chooses the names of its conditions. Lost nodes are exempt.
	maxRecords     = 512
	maxNodeRecords = 40
	// maxStep bounds the time that one round adds to a problem's age, in case this process was suspended.
	maxStep = 2 * health.RoundInterval
)

var errTooMany = errors.New("there are too many problems to raise an alert for each")

// book decides which alerts are due. It does no I/O and reads no clock.
type book struct {
	records map[string]*record // the announced problems, by keyOf
	changed map[string]bool    // the keys of records that aren't saved yet
	// ages holds how long each problem has lasted. The age falls slowly while the problem is away, so
	// that a node that keeps crashing and returning is announced too.
	ages map[string]time.Duration

	last     view
	lastTime time.Time
}

func newBook() *book {
	return &book{records: map[string]*record{}, changed: map[string]bool{}, ages: map[string]time.Duration{}}
}

// add takes over the stored records of the problems that the book doesn't know.
func (b *book) add(stored ledger.Records) {
	for key, r := range ledger.DecodeJSON[record](stored) {
		if b.records[key] == nil && !b.changed[key] {
			b.records[key] = &r
		}
	}
}

// save passes the changed records to commit; nil stands for a deleted one.
func (b *book) save(commit func(ledger.Records) error) error {
	if len(b.changed) == 0 {
		return nil
	}
	changes := ledger.Records{}
	for key := range b.changed {
		changes[key] = nil
		if r := b.records[key]; r != nil {
			changes[key], _ = json.Marshal(r) // can't fail
		}
	}
	if err := commit(changes); err != nil {
		return err
	}
	clear(b.changed)
	return nil
}

// keyOf identifies a problem from round to round.
func keyOf(p health.Problem) string {
	if p.Shared {
		return " " + p.Name
	}
	return p.Node + " " + p.Name
}

// update submits the events that are due. A record changes only if its event was submitted.
func (b *book) update(now time.Time, v view, submit func(event.Health) error) error {
	exists := map[string]bool{}
	for _, p := range v.Problems {
		exists[keyOf(p)] = true
	}
	b.age(exists, min(now.Sub(b.lastTime), maxStep))
	for _, p := range v.Hidden {
		exists[keyOf(p)] = true
	}

	var failure error
	for _, p := range v.Problems {
		if err := b.begin(now, v, p, submit); err != nil {
			failure = err
		}
	}
	for _, key := range sorted.Keys(b.records) {
		if err := b.end(now, v, key, exists[key], submit); err != nil {
			failure = err
		}
	}
	b.last = v
	b.lastTime = now
	return failure
}

func (b *book) age(shown map[string]bool, step time.Duration) {
	for key, age := range b.ages {
		switch {
		case shown[key]:
			b.ages[key] = age + step
		case age <= 0:
			delete(b.ages, key)
		default:
			b.ages[key] = min(age, plannedAfter) - step/2
		}
	}
	for key := range shown {
		b.ages[key] = max(b.ages[key], 0)
	}
}

// begin announces a problem that has lasted, or that has become more severe than its alert said.
func (b *book) begin(now time.Time, v view, p health.Problem, submit func(event.Health) error) error {
	if p.Name == "sources-silent" { // sourcewatch announces each source
		return nil
	}
	key := keyOf(p)
	old := b.records[key]
	severity, isDue := v.rate(p, b.ages[key])
	isAnnounced := old.isOpen() && old.Severity >= severity
	if !isDue || isAnnounced {
		return nil
	}
	if old == nil && !b.hasRoom(p) {
		return errTooMany
	}
	r := newRecord(p, severity, now.Add(-b.ages[key]), old)
	if err := submit(r.began(p)); err != nil {
		return err
	}
	b.records[key] = r
	b.changed[key] = true
	return nil
}

func (b *book) hasRoom(p health.Problem) bool {
	ofNode := 0
	for _, r := range b.records {
		if slices.Contains(r.Nodes, p.Node) {
			ofNode++
		}
	}
	return isLoss(p.Name) || len(b.records) < maxRecords && ofNode < maxNodeRecords
}

// end announces that the problem of a record has stayed away, and later deletes the record.
func (b *book) end(now time.Time, v view, key string, exists bool, submit func(event.Health) error) error {
	r := b.records[key]
	isVisible := v.wouldShow(r, now)
	isOrphan := !exists && !v.lists(r.Nodes) && !isVisible
	r.isRemoved = isOrphan && (r.isRemoved || b.last.lists(r.Nodes))
	switch {
	case !r.isOpen():
		if now.Sub(r.Ended).Abs() > flapMemory {
			b.forget(key)
		}
	case isOrphan && !r.isRemoved && now.Sub(r.Since) > orphanTime:
		b.forget(key)
	case exists, !isVisible && !r.isRemoved: // the problem still exists, or its state is unknown
		r.awaySince = time.Time{}
	case r.awaySince.IsZero():
		r.awaySince = now
	case now.Sub(r.awaySince) >= r.quietTime():
		if err := submit(r.ended()); err != nil {
			return err
		}
		r.Ended = now
		b.changed[key] = true
		delete(b.ages, key)
	}
	return nil
}

func (b *book) forget(key string) {
	delete(b.records, key)
	b.changed[key] = true
}
