package forward

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/terminal"
)

const (
	watchInterval = 5 * time.Second
	farBehind     = 5 * time.Minute
	recentTime    = 10 * time.Minute // how long a fallback is shown
	namedFields   = 5                // the number of fields that a condition names
)

// watch updates the conditions that change between attempts, until ctx ends. It has a goroutine
// of its own, because a slow destination blocks the one that delivers.
func (f *Forwarder) watch(ctx context.Context) {
	var behindLog logging.Recurring
	var logged span
	for lifecycle.Sleep(ctx, lifecycle.Aligned(watchInterval)) {
		reduced := f.recentlyReduced()
		s, _ := f.snapshot()
		f.warnIfFailing()
		f.warnOfLosses()
		logged = f.logRemedy(logged)
		f.warnIfBehind(&s, &behindLog)
		f.warnOfFallbacks(reduced, s.Fallbacks)
	}
}

// recentlyReduced returns the fields that have caused a fallback within recentTime.
func (f *Forwarder) recentlyReduced() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	maps.DeleteFunc(f.reduced, func(_ string, at time.Time) bool { return time.Since(at) > recentTime })
	return slices.Collect(maps.Keys(f.reduced))
}

// warnIfBehind explains a backlog that neither a failure nor the hourly limit explains.
func (f *Forwarder) warnIfBehind(s *Status, log *logging.Recurring) {
	condition := alertsBehind.For(s.Name)
	limit := farBehind
	age := time.Duration(s.Behind) * time.Second
	if f.d.PerHour > 0 {
		limit += time.Hour
	}
	if age < limit || s.Error != "" {
		f.o.Health.Clear(condition)
		return
	}
	remedy := "If the age doesn't fall, make the destination faster."
	if f.d.expires() {
		remedy = fmt.Sprintf("If the age doesn't fall, make the destination faster or select fewer alerts for it; alerts older than %s are skipped.", f.o.MaxAge)
	}
	log.Fail(f.log, slog.LevelWarn, "A destination of alerts is far behind, although no attempt fails. "+remedy, slog.Duration("age", age))
	f.o.Health.Raise(condition, fmt.Sprintf("Alerts reach %s late: no attempt fails, but the oldest alert has waited for %s, and the backlog is %s.",
		s.Name, age, terminal.Size(f.report().BacklogBytes)), remedy)
}

// warnOfFallbacks names the most frequent of the fields that have recently caused a fallback.
func (f *Forwarder) warnOfFallbacks(fields []string, counts map[string]uint64) {
	condition := alertsReduced.For(f.d.Name)
	if len(fields) == 0 {
		f.o.Health.Clear(condition)
		return
	}
	slices.SortFunc(fields, func(a, b string) int { return cmp.Or(cmp.Compare(counts[b], counts[a]), cmp.Compare(a, b)) })
	for i, field := range fields {
		fields[i] = fmt.Sprintf("%.64s (%d)", field, counts[field])
	}
	if more := len(fields) - namedFields; more > 0 {
		fields = append(fields[:namedFields], fmt.Sprintf("and %d more", more))
	}
	f.o.Health.Raise(condition,
		fmt.Sprintf("Alerts reach %s only in a reduced form: these fields don't fit its mapping: %s.", f.d.Name, strings.Join(fields, ", ")),
		"Search the index for \"testudo.error:* OR message:*\" to see these alerts. Rename the field in its decoder, or change its type in the index template.")
}
