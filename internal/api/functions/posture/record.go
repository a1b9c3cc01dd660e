package posture

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	// firstRound lets agents connect to a new master before they are recorded as disconnected.
	firstRound = 10 * time.Minute
	roundEvery = time.Hour

	// noon is the hour from which a day's record is final. Desktops are switched off at night.
	noon = 12

	// maxRows bounds the hosts of one day. A larger fleet has trends only for users of all agents.
	maxRows = 50_000
	// maxDays bounds the stored days while the clock isn't trusted.
	maxDays = 2 * Days
)

// Run records the posture of each day until ctx ends.
func (s *Service) Run(ctx context.Context) error {
	var failures logging.Recurring
	for wait := firstRound; lifecycle.Sleep(ctx, wait); wait = roundEvery {
		err := s.record(ctx, time.Now())
		isReported := errors.Is(err, ledger.ErrDeposed) || errors.Is(err, ledger.ErrUnreadable)
		if err != nil && ctx.Err() == nil && !isReported {
			failures.Fail(s.cfg.Log, slog.LevelWarn, "Can't record today's figures for the overview; retrying in an hour.", slog.Any("error", err))
		}
	}
	return nil
}

// record stores today's figures if they are due, and deletes those that no trend needs.
func (s *Service) record(ctx context.Context, now time.Time) error {
	records, err := s.cfg.Store.Load(ctx)
	if err != nil {
		return err
	}
	days := decodeTotals(records)
	changes := ledger.Records{}
	for _, key := range s.expiredDays(days) {
		changes[key] = nil
		changes[key+rowsSuffix] = nil
		delete(days, key)
	}
	if isDue(days, now) {
		v, err := s.survey(ctx, &dapi.Call{Node: s.cfg.Node, Master: true, Permissions: rbac.All()})
		if err != nil {
			return err
		}
		if err := v.encode(now, changes); err != nil {
			return err
		}
	}
	return s.cfg.Store.Commit(ctx, changes)
}

func decodeTotals(records ledger.Records) map[string]Totals {
	totals := maps.Clone(records)
	maps.DeleteFunc(totals, func(key string, _ []byte) bool { return strings.HasSuffix(key, rowsSuffix) })
	return ledger.DecodeJSON[Totals](totals)
}

// expiredDays returns the keys of the days that are surely too old, or were recorded by a clock that was ahead.
func (s *Service) expiredDays(days map[string]Totals) (keys []string) {
	const day = 24 * time.Hour
	oldest := s.cfg.Clock.Cutoff((Days + 1) * day)
	latest := s.cfg.Clock.Latest().Add(day)
	for i, key := range slices.Sorted(maps.Keys(days)) {
		taken := days[key].Taken
		if taken.Before(oldest) || taken.After(latest) || i < len(days)-maxDays {
			keys = append(keys, key)
		}
	}
	return keys
}

// isDue reports whether today lacks its final record. A clock that is behind records nothing,
// because it would put the present into a day of the past.
func isDue(days map[string]Totals, now time.Time) bool {
	for _, t := range days {
		if t.Taken.After(now) {
			return false
		}
	}
	today, isRecorded := days[keyOf(now)]
	hasFault := today.Sight.HasFault // a node was absent or behind
	isProvisional := today.Taken.In(now.Location()).Hour() < noon && now.Hour() >= noon
	return !isRecorded || hasFault || isProvisional
}

// encode adds the survey to changes, as the record of the day now.
func (v *survey) encode(now time.Time, changes ledger.Records) (err error) {
	key := keyOf(now)
	changes[key], err = json.Marshal(v.totals(now))
	if err != nil {
		return err
	}
	changes[key+rowsSuffix], err = json.Marshal(v.rows())
	return err
}

func (v *survey) rows() (day hostRows) {
	if len(v.hosts) > maxRows {
		return day
	}
	sets := map[string]int{}
	byID := func(a, b *host) int { return cmp.Or(cmp.Compare(a.id, b.id), cmp.Compare(a.name, b.name)) }
	for _, h := range slices.SortedFunc(maps.Values(v.hosts), byID) {
		name := strings.Join(h.cves, " ")
		if _, isKnown := sets[name]; !isKnown {
			sets[name] = len(day.CVESets)
			day.CVESets = append(day.CVESets, h.cves)
		}
		day.Rows = append(day.Rows, hostRow{
			idColumn:     uint32(h.id),
			nameColumn:   uint32(agent.HashName(h.name)),
			stateColumn:  uint32(h.state),
			failedColumn: uint32(h.failed),
			cveColumn:    uint32(sets[name]),
			lackColumn:   h.lacks,
		})
	}
	return day
}

// Encode returns the records of some days without the shares of hosts. The demo makes up its past with it.
func Encode(days ...Totals) (_ ledger.Records, err error) {
	records := ledger.Records{}
	for _, t := range days {
		if records[keyOf(t.Taken.Local())], err = json.Marshal(t); err != nil {
			return nil, err
		}
	}
	return records, nil
}
