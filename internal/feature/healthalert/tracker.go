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

// tracker decides which alerts are due. It does no I/O and reads no clock.
type tracker struct {
	records map[string]*record // the announced problems, by keyOf
	changed map[string]bool    // the keys of records that aren't saved yet
	// ages holds how long each problem has lasted. The age falls slowly while the problem is away, so
	// that a node that keeps crashing and returning is announced too.
	ages map[string]time.Duration

	last     view
	lastTime time.Time
}

func newTracker() *tracker {
	return &tracker{records: map[string]*record{}, changed: map[string]bool{}, ages: map[string]time.Duration{}}
}

// add takes over the stored records of the problems that the tracker doesn't know.
func (t *tracker) add(stored ledger.Records) {
	for key, r := range ledger.DecodeJSON[record](stored) {
		if t.records[key] == nil && !t.changed[key] {
			t.records[key] = &r
		}
	}
}

// save passes the changed records to commit; nil stands for a deleted one.
func (t *tracker) save(commit func(ledger.Records) error) error {
	if len(t.changed) == 0 {
		return nil
	}
	changes := ledger.Records{}
	for key := range t.changed {
		changes[key] = nil
		if r := t.records[key]; r != nil {
			changes[key], _ = json.Marshal(r) // can't fail
		}
	}
	if err := commit(changes); err != nil {
		return err
	}
	clear(t.changed)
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
func (t *tracker) update(now time.Time, v view, submit func(event.Health) error) error {
	exists := map[string]bool{}
	for _, p := range v.Problems {
		exists[keyOf(p)] = true
	}
	t.age(exists, min(now.Sub(t.lastTime), maxStep))
	for _, p := range v.Hidden {
		exists[keyOf(p)] = true
	}

	var failure error
	for _, p := range v.Problems {
		if err := t.begin(now, v, p, submit); err != nil {
			failure = err
		}
	}
	for _, key := range sorted.Keys(t.records) {
		if err := t.end(now, v, key, exists[key], submit); err != nil {
			failure = err
		}
	}
	t.last = v
	t.lastTime = now
	return failure
}

func (t *tracker) age(shown map[string]bool, step time.Duration) {
	for key, age := range t.ages {
		switch {
		case shown[key]:
			t.ages[key] = age + step
		case age <= 0:
			delete(t.ages, key)
		default:
			t.ages[key] = min(age, plannedAfter) - step/2
		}
	}
	for key := range shown {
		t.ages[key] = max(t.ages[key], 0)
	}
}

// begin announces a problem that has lasted, or that has become more severe than its alert said.
func (t *tracker) begin(now time.Time, v view, p health.Problem, submit func(event.Health) error) error {
	if p.Name == "sources-silent" { // sourcewatch announces each source
		return nil
	}
	key := keyOf(p)
	old := t.records[key]
	severity, isDue := v.rate(p, t.ages[key])
	isAnnounced := old.isOpen() && old.Severity >= severity
	if !isDue || isAnnounced {
		return nil
	}
	if old == nil && !t.hasRoom(p) {
		return errTooMany
	}
	r := newRecord(p, severity, now.Add(-t.ages[key]), old)
	if err := submit(r.began(p)); err != nil {
		return err
	}
	t.records[key] = r
	t.changed[key] = true
	return nil
}

func (t *tracker) hasRoom(p health.Problem) bool {
	ofNode := 0
	for _, r := range t.records {
		if slices.Contains(r.Nodes, p.Node) {
			ofNode++
		}
	}
	return isLoss(p.Name) || len(t.records) < maxRecords && ofNode < maxNodeRecords
}

// end announces that the problem of a record has stayed away, and later deletes the record.
func (t *tracker) end(now time.Time, v view, key string, exists bool, submit func(event.Health) error) error {
	r := t.records[key]
	isVisible := v.wouldShow(r, now)
	isOrphan := !exists && !v.lists(r.Nodes) && !isVisible
	r.isRemoved = isOrphan && (r.isRemoved || t.last.lists(r.Nodes))
	switch {
	case !r.isOpen():
		if now.Sub(r.Ended).Abs() > flapMemory {
			t.forget(key)
		}
	case isOrphan && !r.isRemoved && now.Sub(r.Since).Abs() > orphanTime:
		t.forget(key)
	case exists, !isVisible && !r.isRemoved: // the problem still exists, or its state is unknown
		r.awaySince = time.Time{}
	case r.awaySince.IsZero():
		r.awaySince = now
	case now.Sub(r.awaySince) >= r.quietTime():
		if err := submit(r.ended()); err != nil {
			return err
		}
		r.Ended = now
		t.changed[key] = true
		delete(t.ages, key)
	}
	return nil
}

func (t *tracker) forget(key string) {
	delete(t.records, key)
	t.changed[key] = true
}
