package daymerge

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"testudo/internal/analysis/daily"
	"testudo/internal/analysis/dayfile"
)

type dayKey struct {
	series dayfile.Series
	date   int // as in dayfile.ID
}

// day holds the files of one series and date on both sides.
type day struct {
	dayKey
	parts   []*part // the home's files, including the staged ones
	sources []*part // the backup's files, and those that were set aside
	differs bool    // the records of both sides must be compared

	// The checksum files; "" if absent.
	ownSeal, archivedSeal, asideSeal daily.Seal
	seal                             daily.Seal // the checksum file after the merge

	isAltered bool // the home's files are altered: their checksum file covers the backup's text instead
}

func (d *day) path(number int) string {
	return d.series.Dir + "/" + d.series.Name(dayfile.ID{Day: d.date, Number: number})
}

func (d *day) hasAside() bool {
	return slices.ContainsFunc(d.sources, func(p *part) bool { return p.isAside })
}

// newPart returns a further file for the records of source, with the same number if that is free.
func (d *day) newPart(source *part) *part {
	id := source.id
	if slices.ContainsFunc(d.parts, func(p *part) bool { return p.id == id }) {
		id.Number = slices.MaxFunc(d.parts, compareParts).id.Number + 1
	}
	return &part{series: d.series, id: id, name: d.path(id.Number) + source.suffix, suffix: source.suffix}
}

// prepareDay stages a day's files. The earlier days must be prepared, because checksums are chained.
func (m *Merge) prepareDay(ctx context.Context, d *day) error {
	d.seal = cmp.Or(d.ownSeal, d.archivedSeal)
	if d.differs {
		if err := m.mergeDay(ctx, d); err != nil {
			return err
		}
	}
	if previous := m.days[dayKey{d.series, d.seal.PreviousDay()}]; previous != nil {
		d.seal = d.seal.Rechained(previous.ownSeal, previous.seal)
		d.seal = d.seal.Rechained(previous.asideSeal, previous.seal)
		if d.ownSeal == "" || previous.ownSeal == "" {
			d.seal = d.seal.Rechained(previous.archivedSeal, previous.seal)
		}
	}
	if d.seal == d.ownSeal {
		return nil
	}
	name := d.path(0) + ".sum"
	if d.ownSeal != "" {
		m.Replaced = append(m.Replaced, name)
	}
	return m.stage(name, strings.NewReader(string(d.seal)))
}

// mergeDay merges the day's files, and sets d.seal. It renews only checksums that were right, so
// that a restore doesn't cover up tampering.
func (m *Merge) mergeDay(ctx context.Context, d *day) error {
	own, err := m.digest(ctx, d, d.parts)
	if err != nil {
		return err
	}
	archived, err := m.digest(ctx, d, d.sources)
	if err != nil {
		return err
	}

	isOwnSeal := d.ownSeal != "" && !d.hasAside() // Testudo before 0.4 has copied the backup's
	d.isAltered = isOwnSeal && d.seal.Covers(archived) && !d.seal.Covers(own)
	isBackupAltered := d.archivedSeal != "" && !d.hasAside() && !d.archivedSeal.Covers(archived)
	hasOriginal := isBackupAltered && len(d.parts) > 0 && d.archivedSeal.Covers(own)
	for _, source := range d.sources {
		if hasOriginal {
			m.Ignored = append(m.Ignored, source.name)
			m.arrivals = append(m.arrivals, m.asPresent(source))
			continue
		}
		f := fileMerge{Merge: m, day: d, source: source}
		if err := f.run(ctx); err != nil {
			return err
		}
	}

	merged, err := m.digest(ctx, d, d.parts)
	if err != nil {
		return err
	}
	switch {
	case d.seal.Covers(merged): // it is still right
	case d.archivedSeal.Covers(merged):
		d.seal = d.archivedSeal
	case isBackupAltered: // a new checksum would cover that up
	case d.seal.Covers(own), d.seal.Covers(archived) && !isOwnSeal:
		d.seal = d.seal.Renewed(merged)
	}
	return nil
}

// digest returns the checksums of some files of a day. It reads nothing if the day has no checksum file.
func (m *Merge) digest(ctx context.Context, d *day, parts []*part) (daily.Digest, error) {
	digest := daily.NewDigest()
	if d.seal == "" {
		return digest, nil
	}
	parts = slices.SortedFunc(slices.Values(parts), compareParts)
	parts = slices.CompactFunc(parts, func(a, b *part) bool { return a.id == b.id })
	for _, p := range parts {
		err := p.read(m.home, func(text io.Reader) error {
			_, err := io.Copy(digest, text)
			return cmp.Or(err, ctx.Err())
		})
		if err != nil {
			return digest, err
		}
	}
	return digest, nil
}
