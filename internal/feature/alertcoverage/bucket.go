package alertcoverage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/analysis/alerts/alertbucket"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/wakeup"
)

// A loss stays in the records although the bucket has its alerts, so that searches know when they need
// the bucket. Operators see only the part that the bucket lacks too.

const (
	recheckAfterFailure = 10 * time.Second
	recheckAfterRefusal = 2 * time.Minute

	checkTime    = 30 * time.Second
	checksAtOnce = 16
)

// rechecks spaces the checks of a loss. They repeat, because its node may still be uploading.
var rechecks = retry.Policy{First: 2 * time.Second, Max: time.Hour}

// longestPause returns the longest time between two checks of a loss. It grows with the loss's age from
// rechecks.Max to a day, because stores charge for each request.
func longestPause(l alertbucket.Lost) time.Duration {
	const ageFactor = 8
	age := time.Since(time.UnixMilli(l.Until))
	return min(max(age/ageFactor, rechecks.Max), 24*time.Hour)
}

// verdict says how much of a loss the bucket has.
type verdict struct {
	saved int64 // see alertbucket.Bucket.Saved
	due   time.Time
	pause time.Duration

	isProven   bool      // a check has succeeded
	wholeSince time.Time // when this master first found all of the loss in the bucket
}

// lossIn is a loss, and the bucket that may have its alerts.
type lossIn struct {
	bucket *alertbucket.Bucket
	alertbucket.Lost
}

// verdicts is safe for concurrent use. The next master checks all losses again.
type verdicts struct {
	due chan struct{}

	mu      sync.Mutex
	byLoss  map[lossIn]verdict
	checked wakeup.Broadcast
}

// inBucket returns the key of a loss's verdict. ok is false if no bucket can have its alerts.
func (m *Master) inBucket(node string, l loss) (_ lossIn, ok bool) {
	lost := alertbucket.Lost{
		Folder:  alertbucket.Folder{Node: node},
		From:    l.From,
		Until:   l.Until,
		Started: l.Started,
		Day:     l.File.Day,
		Key:     l.File.Key,
		Last:    l.File.Last,
	}
	in := lossIn{m.cfg.Bucket.Reader(), lost}
	return in, in.bucket != nil && l.Cause != alertsearch.Unanalysed && node != otherNodes
}

// savedOf returns the time up to which the bucket is known to have the alerts of a loss, or 0.
func (m *Master) savedOf(node string, l loss) int64 {
	in, ok := m.inBucket(node, l)
	if !ok {
		return 0
	}
	m.verdicts.mu.Lock()
	defer m.verdicts.mu.Unlock()
	return m.verdicts.byLoss[in].saved
}

// mayExpire reports whether a loss ends with the nodes' retention. Searches of a bucket reach back further.
func (m *Master) mayExpire(node string, l loss) bool {
	isInOverview := time.Since(timeOf(l.Until)) >= overviewTime
	return m.cfg.Bucket.Reader() == nil || m.savedOf(node, l) >= l.Until && isInOverview
}

// accepted returns a loss after an operator has accepted the part that the bucket lacks.
func (m *Master) accepted(node string, l loss) loss {
	var from int64
	if saved := m.savedOf(node, l); saved > 0 {
		from = saved + 1
	}
	if l.Accepted {
		from = min(from, l.AcceptedFrom)
	}
	l.Accepted = true
	l.AcceptedFrom = from
	return l
}

// adoptCutOffs records the gaps that only searches have shown, because the node has crashed in an earlier
// cluster. It does nothing if the operator can mean one of the listed gaps.
func (m *Master) adoptCutOffs(ctx context.Context, node string, listed []alertsearch.Loss) error {
	isOpen := func(l alertsearch.Loss) bool { return l.Node == node && !l.Accepted }
	if node == "" || slices.ContainsFunc(listed, isOpen) {
		return nil
	}
	known := cmp.Or(m.current()[node], &record{facts: facts{HasLeft: true}})
	tails, err := m.cfg.Bucket.CutOffs(ctx, node, !known.HasLeft, known.periods(node))
	if err != nil {
		return fmt.Errorf("look for the node's gaps in the bucket: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, tail := range tails {
		next := cmp.Or(m.records[node], known).clone()
		next.Losses = append(next.Losses, loss{
			From:  tail.From.UnixMilli(),
			Until: tail.Until.UnixMilli(),
			Cause: alertsearch.Left,
		})
		next.tidy()
		m.records[node] = next
	}
	return nil
}

// unsavedOf returns a record without the lost alerts that the bucket is known to have. It reports whether
// all its losses are checked.
func (m *Master) unsavedOf(node string, r *record) (rest *record, isChecked bool) {
	m.verdicts.mu.Lock()
	defer m.verdicts.mu.Unlock()
	rest = r.clone()
	isChecked = true
	rest.Losses = nil
	for _, l := range r.Losses {
		in, mayBeSaved := m.inBucket(node, l)
		v, isKnown := m.verdicts.byLoss[in]
		if mayBeSaved && !isKnown {
			isChecked = false
			wakeup.Notify(m.verdicts.due)
		}
		if v.saved > 0 {
			l.From = max(l.From, v.saved+1)
		}
		if v.saved <= 0 || l.From <= l.Until {
			rest.Losses = append(rest.Losses, l)
		}
	}
	return rest, isChecked
}

// unsaved is like unsavedOf, for all nodes.
func (m *Master) unsaved(all records) (rest records, isChecked bool) {
	rest = records{}
	isChecked = true
	for node, r := range all {
		own, ok := m.unsavedOf(node, r)
		rest[node] = own
		isChecked = isChecked && ok
	}
	return rest, isChecked
}

// awaitUnsaved is like unsaved, but waits a moment for the checks of new losses.
func (m *Master) awaitUnsaved(ctx context.Context) records {
	ctx, cancel := context.WithTimeout(ctx, roundTime)
	defer cancel()
	for {
		m.verdicts.mu.Lock()
		checked := m.verdicts.checked.Next()
		m.verdicts.mu.Unlock()
		rest, isChecked := m.unsaved(m.current())
		if isChecked || !wakeup.Wait(ctx, checked) {
			return rest
		}
	}
}

// Saved returns what a search of the bucket needs to know about the nodes.
func (m *Master) Saved(ctx context.Context) *alertsearch.Saved {
	rest := m.awaitUnsaved(ctx)
	s := &alertsearch.Saved{Unsaved: rest.periods(), Started: map[string]int64{}}
	for node, r := range rest {
		s.Started[node] = r.Started
	}
	for node, r := range m.current() {
		whole := r.clone()
		for i := range whole.Losses {
			whole.Losses[i].AcceptedFrom = 0
		}
		for _, period := range whole.periods(node) {
			if period.Accepted {
				s.Accepted = append(s.Accepted, period)
			}
		}
	}
	return s
}

// watchBucket keeps the verdicts current until ctx ends.
func (m *Master) watchBucket(ctx context.Context) {
	for ctx.Err() == nil {
		next := m.checkLosses(ctx)
		wakeup.WaitUntil(ctx, m.verdicts.due, time.After(time.Until(next)))
	}
}

// checkLosses renews the verdicts that are due, and returns when the next one is.
func (m *Master) checkLosses(ctx context.Context) (next time.Time) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	var checks errgroup.Group
	checks.SetLimit(checksAtOnce)
	current := map[lossIn]bool{}
	for node, r := range m.current() {
		for _, l := range r.Losses {
			if in, ok := m.inBucket(node, l); ok {
				current[in] = true
				checks.Go(func() error { return m.verdicts.renew(ctx, in) })
			}
		}
	}
	if err := checks.Wait(); err != nil { // searches and the node's own check of the bucket report it
		m.cfg.Log.Debug("Can't check whether the bucket has lost alerts.", "error", err)
	}
	m.verdicts.mu.Lock()
	defer m.verdicts.mu.Unlock()
	next = time.Now().Add(rechecks.Max)
	for in, v := range m.verdicts.byLoss {
		if !current[in] {
			delete(m.verdicts.byLoss, in)
		} else if v.due.Before(next) {
			next = v.due
		}
	}
	m.verdicts.checked.Notify()
	return next
}

// caveat returns a sentence if every check of some loss has failed, and otherwise "".
func (all *verdicts) caveat() string {
	all.mu.Lock()
	defer all.mu.Unlock()
	for _, v := range all.byLoss {
		if !v.isProven {
			return "The bucket can't be read, and may have some or all of these alerts."
		}
	}
	return ""
}

// renew checks a loss if that is due. A failure keeps the earlier verdict.
func (all *verdicts) renew(ctx context.Context, in lossIn) error {
	all.mu.Lock()
	v := all.byLoss[in]
	all.mu.Unlock()
	if time.Now().Before(v.due) {
		return nil
	}
	saved, err := in.bucket.Saved(ctx, in.Lost)
	v.pause = rechecks.Grow(v.pause)
	switch {
	case ctx.Err() != nil || alertbucket.IsOutage(err):
		v.pause = min(v.pause, recheckAfterFailure)
	case err != nil:
		v.pause = min(v.pause, recheckAfterRefusal)
	case saved >= in.Until:
		v.saved = saved
		v.pause = longestPause(in.Lost)
		v.wholeSince = cmp.Or(v.wholeSince, time.Now())
	default:
		v.saved = saved
		v.wholeSince = time.Time{}
		if v.pause >= rechecks.Max {
			v.pause = longestPause(in.Lost)
		}
	}
	v.isProven = v.isProven || err == nil
	v.due = time.Now().Add(v.pause)
	all.mu.Lock()
	defer all.mu.Unlock()
	all.byLoss[in] = v
	return err
}
