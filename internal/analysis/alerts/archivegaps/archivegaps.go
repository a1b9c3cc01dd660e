// Package archivegaps records the periods in which a node has written no archives.json, so that a
// search can name them (docs/reference/search.md#periods-without-archives). The analysis calls Note when
// it starts or reloads (docs/internals/formats.md#the-record-of-periods-without-archives).
package archivegaps

import (
	"errors"
	"io/fs"
	"math"
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

const (
	version = 1

	// maxGaps bounds the file. Beyond it, the oldest two gaps become one.
	maxGaps = 1000
)

var file = statefile.File[record]{Name: layout.ArchiveGaps, Mode: 0o640, Version: version}

type record struct {
	Version int   `json:"version"`
	Gaps    []Gap `json:"gaps"` // in the order in which they were noted
}

// Gap is a period without archives.
type Gap struct {
	From  time.Time `json:"from,omitzero"`  // zero if there were no archives before
	Until time.Time `json:"until,omitzero"` // zero while the archives are off
}

// Overlaps reports whether g reaches into the times from since to just before until. Zero is no limit.
func (g Gap) Overlaps(since, until time.Time) bool {
	return (g.Until.IsZero() || g.Until.After(since)) && (until.IsZero() || g.From.Before(until))
}

// Load returns the gaps of a home. A home without the file has none.
func Load(dir string) ([]Gap, error) {
	stored, err := statefile.LoadFrom(dir, file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return stored.Gaps, err
}

// Note records whether the node writes archives from now on. It writes only after a change.
//
// A gap begins at the last archived event, because events that still wait in the spool are older
// than now. A damaged file is replaced by one gap up to now.
func Note(dir string, isOn bool, now time.Time) error {
	gaps, err := Load(dir)
	if statefile.MustKeep(err) {
		return err
	}
	isDamaged := err != nil
	if isDamaged {
		gaps = []Gap{{}}
	}
	last := len(gaps) - 1
	wasOn := last < 0 || !gaps[last].Until.IsZero()
	switch {
	case isOn == wasOn && !isDamaged:
		return nil
	case isOn && now.Before(gaps[last].From): // the clock was set back
		gaps[last] = Gap{now.UTC(), gaps[last].From}
	case isOn:
		gaps[last].Until = now.UTC()
	case wasOn:
		gaps = append(gaps, Gap{From: lastArchived(dir, now)})
	}
	if len(gaps) > maxGaps {
		gaps[1].From = gaps[0].From
		gaps = gaps[1:]
	}
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return statefile.Save(root, file, record{version, gaps})
}

// lastArchived returns the time of the last archived event, at most now. It is zero if there is none.
func lastArchived(dir string, now time.Time) time.Time {
	archives := alertindex.Dir{Home: dir, Archives: true}
	listing, _ := archives.List() // an unreadable month only makes the gap longer
	for _, id := range slices.Backward(listing.Files) {
		f, err := archives.Open(id)
		if err != nil {
			continue
		}
		last, err := f.LastBefore(math.MaxInt64)
		f.Close()
		if errors.Is(err, alertindex.ErrNoIndex) {
			last.Time = id.Date().UnixMilli()
		} else if err != nil {
			continue
		}
		return time.UnixMilli(min(last.Time, now.UnixMilli())).UTC()
	}
	return archives.Pruned().Until
}

// Join returns the gaps in the order of time, with overlapping ones joined.
func Join(gaps []Gap) (joined []Gap) {
	for _, g := range slices.SortedFunc(slices.Values(gaps), func(a, b Gap) int { return a.From.Compare(b.From) }) {
		last := len(joined) - 1
		switch {
		case last >= 0 && joined[last].Until.IsZero():
		case last < 0 || joined[last].Until.Before(g.From):
			joined = append(joined, g)
		case g.Until.IsZero() || g.Until.After(joined[last].Until):
			joined[last].Until = g.Until
		}
	}
	return joined
}
