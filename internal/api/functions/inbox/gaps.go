package inbox

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// The causes of gaps that only the inbox has.
const (
	Full      ledger.Cause = "full"
	Retention ledger.Cause = "retention"
)

// Gap is a period whose entries may be missing.
type Gap ledger.Gap

// String returns a sentence for users.
func (g Gap) String() string {
	reason := g.Cause.Reason()
	switch g.Cause {
	case Full:
		reason = "it was full"
	case Retention:
		reason = "their alerts are past the retention"
	}
	return "The inbox may lack the actions and notes " + ledger.Gap(g).Period() + ", because " + reason + "."
}

// Affects reports whether the gap may concern stored alerts from a time on.
func (g Gap) Affects(since time.Time) bool { return g.Cause != Retention && !since.After(g.Until) }

// gapsWithin returns the gaps that touch a period. A zero until means no end.
func (h *head) gapsWithin(since, until time.Time) (gaps []Gap) {
	for _, g := range h.Gaps {
		if g.Overlaps(since, until) {
			gaps = append(gaps, Gap(g))
		}
	}
	return gaps
}

// withGap returns a copy of h with a further gap.
func (h *head) withGap(g ledger.Gap) head {
	next := *h
	next.Gaps = h.Gaps.With(g)
	return next
}

// restoreNote is the gap that a restore of release 0.4 has left in layout.InboxRestore.
type restoreNote struct {
	Version int `json:"version"`
	ledger.Gap
}

var restoreFile = statefile.File[restoreNote]{Name: layout.InboxRestore, Version: 1}

// withNewGaps adds the gaps of accidents to a head that was just loaded.
func (s *Store) withNewGaps(ctx context.Context, h head) head {
	gaps := s.table.Gaps(ctx)
	note, err := statefile.Load(s.cfg.Home, restoreFile)
	if err == nil {
		gaps = append(gaps, note.Gap)
	} else if !errors.Is(err, fs.ErrNotExist) {
		s.cfg.Log.Warn("Can't read when the inbox was restored, so its history may not name that gap; delete the file.",
			slog.Any("error", err))
	}
	for _, g := range gaps {
		isKnown := func(own ledger.Gap) bool { return own.Cause == g.Cause && own.Until.Equal(g.Until) }
		if slices.ContainsFunc(h.Gaps, isKnown) {
			continue
		}
		if g.From.IsZero() && h.Saved.Before(g.Until) { // the table has all changes until its last commit
			g.From = h.Saved
		}
		h = h.withGap(g)
	}
	return h
}
