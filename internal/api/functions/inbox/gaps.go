package inbox

import (
	"errors"
	"io/fs"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// maxGaps bounds the gaps of a Book. Beyond it, a new gap widens an earlier one with the same cause.
const maxGaps = 16

// Cause says why entries may be missing.
type Cause string

// The causes.
const (
	Full      Cause = "full"
	Retention Cause = "retention"
	Restore   Cause = "restore"
	Promotion Cause = "promotion"
)

// Gap is a period whose entries may be missing.
type Gap struct {
	Cause Cause     `json:"cause"`
	From  time.Time `json:"from,omitzero"`
	Until time.Time `json:"until"`
}

// String returns a sentence for users.
func (g Gap) String() string {
	const minute = "2006-01-02 15:04 UTC"
	period := "until " + g.Until.Add(time.Minute).UTC().Format(minute)
	if !g.From.IsZero() {
		period = "from " + g.From.UTC().Format(minute) + " " + period
	}
	reasons := map[Cause]string{
		Full:      ", because it was full",
		Retention: ", because their alerts are past the retention",
		Restore:   ", because a backup was restored",
		Promotion: ", because a worker has replaced the master",
	}
	return "The inbox may lack the actions and notes " + period + reasons[g.Cause] + "."
}

// Affects reports whether the gap may concern stored alerts from a time on.
func (g Gap) Affects(since time.Time) bool { return g.Cause != Retention && !since.After(g.Until) }

// overlaps reports whether the gap touches a period. A zero until means no end.
func (g Gap) overlaps(since, until time.Time) bool {
	return !since.After(g.Until) && (until.IsZero() || g.From.Before(until))
}

// withGap returns a copy of h with a further gap, which it merges with an overlapping one.
func (h *head) withGap(g Gap) head {
	next := *h
	next.Gaps = slices.Clone(h.Gaps)
	i := slices.IndexFunc(h.Gaps, func(old Gap) bool {
		return old.Cause == g.Cause && (old.overlaps(g.From, g.Until) || len(h.Gaps) >= maxGaps)
	})
	if i < 0 {
		next.Gaps = append(next.Gaps, g)
		return next
	}
	merged := &next.Gaps[i]
	if g.From.Before(merged.From) {
		merged.From = g.From
	}
	if g.Until.After(merged.Until) {
		merged.Until = g.Until
	}
	return next
}

// gapSinceSaved returns the gap of a table that has missed all changes since its last commit.
func (h *head) gapSinceSaved(cause Cause) Gap { return Gap{cause, h.Saved, time.Now().UTC()} }

// Restored returns the value of a record when a backup replaces an elected master's table.
func Restored(key string, value []byte) []byte {
	if key != headKey {
		return value
	}
	var h head
	if _, err := unpack(new(unpacker), value, &h); err != nil {
		return value // the next master reports the damage
	}
	h = h.withGap(h.gapSinceSaved(Restore))
	value, _ = pack(&h)
	return value
}

// restoreNote tells a fixed master that its table comes from a backup.
type restoreNote struct {
	Version int `json:"version"`
	Gap
}

var restoreFile = statefile.File[restoreNote]{Name: layout.InboxRestore, Version: 1}

// RestoreNote returns the content of layout.InboxRestore for a backup that was made at a time.
func RestoreNote(made time.Time) []byte {
	gap := Gap{Restore, made.UTC(), time.Now().UTC()}
	text, _ := statefile.Encode(restoreFile, restoreNote{restoreFile.Version, gap}) // can't fail
	return text
}

// withNewGaps adds the gaps of a promotion and of a restore to a head that was just loaded.
func (b *Book) withNewGaps(h head) head {
	if b.cfg.IsPromoted {
		h = h.withGap(h.gapSinceSaved(Promotion))
	}
	note, err := statefile.Load(b.cfg.Home, restoreFile)
	if err == nil {
		return h.withGap(note.Gap)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		b.cfg.Log.Warn("Can't read when the inbox was restored, so its history may not name that gap; delete the file.",
			slog.Any("error", err))
	}
	return h
}
