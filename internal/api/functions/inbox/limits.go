package inbox

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
)

// Limits of one act.
const (
	MaxGroups = 1000
	MaxText   = 4000 // in characters
)

// limits bounds a Book.
type limits struct {
	entries, bytes int
	// dailyBytes keeps a user of some agents from pushing out the entries of all others.
	dailyBytes int
}

var defaultLimits = limits{entries: 300_000, bytes: 128 << 20, dailyBytes: 4 << 20}

// checkQuota fails if a further act would take a user beyond dailyBytes. The caller holds b.writing.
func (b *Book) checkQuota(next *act) error {
	used := next.size
	for _, a := range slices.Backward(b.log.acts) {
		if next.Time.Sub(a.Time) > 24*time.Hour {
			break
		}
		if a.User == next.User {
			used += a.size
		}
	}
	if used > b.limits.dailyBytes {
		return errcode.New(errcode.InvalidAct,
			"you have used your share of the inbox for 24 hours; go on later, or ask a user who may read all agents")
	}
	return nil
}

// makeRoom drops the oldest acts of a full book. It frees a twentieth, because the workers then
// fetch all marks again. The caller holds b.writing.
func (b *Book) makeRoom(ctx context.Context) error {
	entries := len(b.log.entries)
	size := b.log.size
	if entries < b.limits.entries && size < b.limits.bytes {
		return nil
	}
	var oldest []*act
	for _, a := range b.log.acts {
		if entries <= b.limits.entries/20*19 && size <= b.limits.bytes/20*19 {
			break
		}
		entries -= len(a.Groups)
		size -= a.size
		oldest = append(oldest, a)
	}
	if err := b.drop(ctx, oldest, Full); err != nil {
		return err
	}
	b.cfg.Log.Warn("The inbox is full, and has dropped its oldest entries; their alerts count as open again. "+
		"A shorter retention of alerts avoids that.",
		slog.Time("until", oldest[len(oldest)-1].Time))
	return nil
}

// prune drops the acts whose alerts are beyond the retention and gone. Both must hold: a bucket
// keeps alerts for longer, and a restore can bring lost ones back.
func (b *Book) prune(ctx context.Context) error {
	days := b.cfg.RetentionDays()
	end := time.Now().AddDate(0, 0, -days)
	b.mu.RLock()
	acts := b.log.acts
	b.mu.RUnlock()
	if days == 0 || !slices.ContainsFunc(acts, func(a *act) bool { return a.newest().Before(end) }) {
		return nil
	}
	if oldest := b.cfg.OldestAlert(ctx); oldest.Before(end) {
		end = oldest
	}
	b.writing.Lock()
	defer b.writing.Unlock()
	expired := expiredActs(b.log.acts, end)
	if len(expired) == 0 {
		return nil
	}
	return b.drop(ctx, expired, Retention)
}

// expiredActs returns the acts whose alerts all precede a time. It keeps an act if dropping it would
// give a group back to an earlier owner.
func expiredActs(acts []*act, end time.Time) (expired []*act) {
	isTaken := map[Key]bool{} // by an act that stays
	for _, a := range acts {
		hasOwner := func(s Sight) bool { return isTaken[s.Key] }
		endsTake := (a.Action == Close || a.Action == Release) && slices.ContainsFunc(a.Groups, hasOwner)
		switch {
		case a.newest().Before(end) && !endsTake:
			expired = append(expired, a)
		case a.Action == Take:
			for i := range a.Groups {
				isTaken[a.Groups[i].Key] = true
			}
		}
	}
	return expired
}

// drop deletes one or more acts, notes the gap, and begins a new epoch. The caller holds b.writing.
func (b *Book) drop(ctx context.Context, acts []*act, cause ledger.Cause) error {
	h := b.head.withGap(ledger.Gap{Cause: cause, Until: acts[len(acts)-1].Time})
	deletions := map[string][]byte{}
	isDropped := map[*act]bool{}
	for _, a := range acts {
		deletions[a.key()] = nil
		isDropped[a] = true
	}
	kept := slices.DeleteFunc(slices.Clone(b.log.acts), func(a *act) bool { return isDropped[a] })
	if err := b.commit(ctx, h, deletions); err != nil {
		return err
	}
	next := newLog(kept)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.head = h
	b.log = next
	return nil
}
