package alertcoverage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
)

// This file decides whether a node can leave without a loss of alerts.

// Seal says that the node will write no further alert.
func (c *Catalogue) Seal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isFinal = true
}

// TakeFinalReport stores the report of a worker whose Catalogue is sealed.
func (m *Master) TakeFinalReport(ctx context.Context, s *session.Session) error {
	m.followRoster()
	for range maxRounds { // a round can overtake the check
		if err := m.check(ctx, s.Name(), askerOf(s)); err != nil {
			return err
		}
		if r := m.current()[s.Name()]; r != nil && r.IsFinal {
			return m.save(ctx)
		}
	}
	return errors.New("it is still writing alerts")
}

// CheckUploaded returns nil if the bucket has all alerts that would be lost if the node left now. Otherwise
// the error completes "It can't leave, because".
func (m *Master) CheckUploaded(ctx context.Context, node string) error {
	m.followRoster()
	r := m.current()[node]
	if r == nil {
		return errors.New("the master has no record of its alerts")
	}
	isLostAlready := func(l loss) bool { return slices.Contains(r.Losses, l) }
	losses := slices.DeleteFunc(r.left(time.Now().UnixMilli()).Losses, isLostAlready)
	var checks errgroup.Group
	checks.SetLimit(checksAtOnce)
	for _, l := range losses {
		checks.Go(func() error { return m.checkUploaded(ctx, node, l) })
	}
	return checks.Wait()
}

func (m *Master) checkUploaded(ctx context.Context, node string, l loss) error {
	in, hasBucket := m.inBucket(node, l)
	if !hasBucket {
		return errors.New("the master has no bucket, so its alerts exist only on its disk")
	}
	saved, err := in.bucket.Saved(ctx, in.Lost)
	if err != nil {
		return fmt.Errorf("the master can't read the bucket: %w", err)
	}
	if saved < l.Until {
		lacking := alertsearch.Loss{From: timeOf(max(l.From, saved)), Until: timeOf(l.Until)}
		return errors.New("the bucket lacks its alerts " + lacking.Period())
	}
	return nil
}

// HasMarkedLeft reports whether the bucket has the mark of an ephemeral worker that has finished.
func (m *Master) HasMarkedLeft(ctx context.Context, node string, key identity.Fingerprint) (bool, error) {
	bucket := m.cfg.Bucket.Reader()
	if bucket == nil {
		return false, nil
	}
	return bucket.HasLeft(ctx, node, string(key))
}

// HadLeft reports whether the stored records show that a node doesn't belong to the cluster. It is
// false if no records are stored, or if some may be missing.
func (m *Master) HadLeft(ctx context.Context, node string) bool {
	isWhole := m.caveat(ctx).Text == ""
	m.saving.Lock()
	defer m.saving.Unlock()
	r := m.saved[node]
	return isWhole && len(m.saved) > 0 && (r == nil || r.HasLeft)
}
