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

// limits bounds a Store.
type limits struct {
	entries, bytes int
	// dailyBytes keeps a user of some agents from pushing out the entries of all others.
	dailyBytes int
}

var defaultLimits = limits{entries: 300_000, bytes: 128 << 20, dailyBytes: 4 << 20}

// checkQuota fails if a further act would take a user beyond dailyBytes. The caller holds s.writing.
func (s *Store) checkQuota(next *act) error {
	used := next.size
	for _, a := range slices.Backward(s.log.acts) {
		if next.Time.Sub(a.Time).Abs() > 24*time.Hour {
			break
		}
		if a.User == next.User {
			used += a.size
		}
	}
	if used > s.limits.dailyBytes {
		return errcode.New(errcode.InvalidAct,
			"you have used your share of the inbox for 24 hours; go on later, or ask a user who may read all agents")
	}
	return nil
}

// makeRoom drops the oldest acts of a full store. It frees a twentieth, because the workers then
// fetch all states again. The caller holds s.writing.
func (s *Store) makeRoom(ctx context.Context) error {
	entries := len(s.log.entries)
	size := s.log.size
	if entries < s.limits.entries && size < s.limits.bytes {
		return nil
	}
	var oldest []*act
	for _, a := range s.log.acts {
		if entries <= s.limits.entries/20*19 && size <= s.limits.bytes/20*19 {
			break
		}
		entries -= len(a.Groups)
		size -= a.size
		oldest = append(oldest, a)
	}
	if err := s.drop(ctx, oldest, Full); err != nil {
		return err
	}
	s.cfg.Log.Warn("The inbox is full, and has dropped its oldest entries; their alerts count as open again. "+
		"A shorter retention of alerts avoids that.",
		slog.Time("until", oldest[len(oldest)-1].Time))
	return nil
}

// prune drops the acts whose alerts are beyond the retention and gone. Both must hold: a bucket
// keeps alerts for longer, and a restore can bring lost ones back.
func (s *Store) prune(ctx context.Context) error {
	days := s.cfg.RetentionDays()
	end := time.Now().AddDate(0, 0, -days)
	s.mu.RLock()
	acts := s.log.acts
	s.mu.RUnlock()
	if days == 0 || !slices.ContainsFunc(acts, func(a *act) bool { return a.newest().Before(end) }) {
		return nil
	}
	if oldest := s.cfg.OldestAlert(ctx); oldest.Before(end) {
		end = oldest
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	expired := expiredActs(s.log.acts, end)
	if len(expired) == 0 {
		return nil
	}
	return s.drop(ctx, expired, Retention)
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

// drop deletes one or more acts, notes the gap, and begins a new epoch. The caller holds s.writing.
func (s *Store) drop(ctx context.Context, acts []*act, cause ledger.Cause) error {
	h := s.head.withGap(ledger.Gap{Cause: cause, Until: acts[len(acts)-1].Time})
	deletions := map[string][]byte{}
	isDropped := map[*act]bool{}
	for _, a := range acts {
		deletions[a.key()] = nil
		isDropped[a] = true
	}
	kept := slices.DeleteFunc(slices.Clone(s.log.acts), func(a *act) bool { return isDropped[a] })
	if err := s.commit(ctx, h, deletions); err != nil {
		return err
	}
	next := newLog(kept)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.head = h
	s.log = next
	return nil
}
