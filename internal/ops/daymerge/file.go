package daymerge

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"slices"
	"sync"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/blockgzip"
)

// lossMark ends a repaired file whose later records are unreadable. Searches report it as damage.
const lossMark = "The rest of this file was damaged, and a restore could not bring it back.\n"

// fileMerge brings the records of one file of the backup into the home.
type fileMerge struct {
	*Merge
	day    *day
	source *part

	records  *recordSet // of source
	size     int64      // of these records
	hasZeros bool       // a crash or a disk has overwritten some of them
	arrival  forward.Arrival
}

// overlap counts the records of a file of the home.
type overlap struct {
	*part
	shared  int // the source has them too
	own     int // the sound ones among the others
	damaged int // the unsound ones that the source can replace

	diverges bool // it has an own record before the source's end
}

func (o overlap) isDamaged() bool { return o.damaged > 0 || o.isBroken }

func (f *fileMerge) run(ctx context.Context) error {
	if err := f.readSource(ctx); err != nil {
		return err
	}
	twin, err := f.findTwin(ctx)
	if err != nil {
		return err
	}
	if !f.source.isAside {
		f.arrival.From = f.source.dayName()
	}

	missing := f.records.left
	switch {
	case f.source.isBroken && twin.shared > 0 && twin.isCompressed() && !twin.isDamaged():
		missing = 0 // the home's copy is whole, so the differences are damage
	case f.source.isBroken:
		f.Damaged = append(f.Damaged, f.source.name)
	case f.hasZeros && twin.shared > 0 && twin.fillsZerosOf(f.home, f.source, f.size):
		missing = 0
	}

	isAltered := f.day.isAltered && twin.own > 0 && twin.own <= missing
	switch {
	case twin.part == nil && missing == 0:
		return nil
	case twin.part == nil:
		return f.add(ctx)
	case missing == 0 && (!twin.isDamaged() || !f.isSourceFinal()):
		f.keep(twin)
		return nil
	case twin.own == 0, twin.isDamaged(), isAltered:
		return f.repair(ctx, twin, isAltered)
	}
	return f.add(ctx)
}

// isSourceFinal reports whether the source has all records that its file has ever had.
func (f *fileMerge) isSourceFinal() bool {
	isPast := f.day.date < dayfile.DayOf(f.backup.Made.Local())
	return !f.source.isBroken && (f.source.isCompressed() || isPast && !f.source.isAside)
}

func (f *fileMerge) readSource(ctx context.Context) error {
	var hashes []uint64
	err := f.source.eachRecord(ctx, f.home, func(record []byte, _ int64) error {
		if !isTorn(record) {
			hashes = append(hashes, hashOf(record))
			f.size += int64(len(record))
			f.hasZeros = f.hasZeros || bytes.IndexByte(record, 0) >= 0
		}
		return nil
	})
	f.records = newRecordSet(hashes)
	if f.source.isBroken && !f.source.isStaged() {
		f.Replaced = append(f.Replaced, f.source.name)
	}
	return err
}

// candidates returns the home's files that may have records of the source, the likeliest first.
// An equal line in the copy of another of the backup's files is another event.
func (f *fileMerge) candidates() (parts []*part) {
	for _, p := range slices.SortedFunc(slices.Values(f.day.parts), compareParts) {
		if p.copyOf == nil || p.copyOf.id == f.source.id || p.copyOf.isAside != f.source.isAside {
			parts = append(parts, p)
		}
	}
	namesake := slices.IndexFunc(parts, func(p *part) bool { return p.id == f.source.id })
	first := max(namesake, 0)
	return slices.Concat(parts[first:], parts[:first])
}

// findTwin takes the home's records out of f.records. It returns the home's copy of the source:
// the file that shares most records, or else an empty or ruined file with its number.
func (f *fileMerge) findTwin(ctx context.Context) (twin overlap, err error) {
	for _, p := range f.candidates() {
		if f.records.left == 0 {
			break
		}
		o, err := f.subtract(ctx, p)
		if err != nil {
			return twin, err
		}
		isFallback := twin.part == nil && p.id == f.source.id && !o.diverges
		if o.shared > twin.shared || isFallback {
			twin = o
		}
	}
	return twin, nil
}

// subtract takes the records of p out of f.records.
func (f *fileMerge) subtract(ctx context.Context, p *part) (overlap, error) {
	o := overlap{part: p}
	err := p.eachRecord(ctx, f.home, func(record []byte, offset int64) error {
		switch {
		case f.records.take(record):
			o.shared++
		case p.isSound(record):
			o.own++
			o.diverges = o.diverges || offset < f.size
		case offset < f.size && (o.own == 0 || !isTorn(record)): // the node mends the end of its own records
			o.damaged++
		}
		return nil
	})
	return o, err
}

// keep leaves the home as it is, because it has all records of the source.
func (f *fileMerge) keep(twin overlap) {
	if twin.own == 0 {
		twin.copyOf = f.source
	}
	if twin.isBroken {
		f.Damaged = append(f.Damaged, twin.name)
	}
	f.arrival.Size = f.size
	f.arrive(forward.Present, twin.part)
}

func (f *fileMerge) arrive(kind forward.ArrivalKind, p *part) {
	f.arrival.Kind = kind
	f.arrival.File = p.dayName()
	f.arrivals = append(f.arrivals, f.arrival)
}

// add stages a new file with the records that the home lacks.
func (f *fileMerge) add(ctx context.Context) error {
	p := f.day.newPart(f.source)
	if err := f.stagePart(p, func(w io.Writer) error { return f.copySource(ctx, w) }); err != nil {
		return err
	}
	p.copyOf = f.source
	f.day.parts = append(f.day.parts, p)
	f.Merged = append(f.Merged, p.name)
	f.arrive(forward.Added, p)
	return nil
}

// repair stages a replacement for the twin: the source, followed by the twin's newer records.
func (f *fileMerge) repair(ctx context.Context, twin overlap, isAltered bool) error {
	f.records.refill()
	for _, p := range f.candidates() {
		if p.id == twin.id {
			continue
		}
		if _, err := f.subtract(ctx, p); err != nil {
			return err
		}
	}

	if twin.isDamaged() || isAltered {
		f.Repaired = append(f.Repaired, twin.name)
		f.Replaced = append(f.Replaced, twin.name)
	} else {
		f.Merged = append(f.Merged, twin.name)
	}
	kind := forward.Repaired
	if twin.shared == 0 && !twin.isDamaged() { // it is empty
		kind = forward.Added
	}

	err := f.stagePart(twin.part, func(w io.Writer) error {
		if err := f.copySource(ctx, w); err != nil || isAltered {
			return err
		}
		return f.copyNewer(ctx, w, twin.part)
	})
	if twin.own == 0 {
		twin.copyOf = f.source
	}
	f.arrive(kind, twin.part)
	return err
}

// copySource writes the source's records that are left in f.records.
func (f *fileMerge) copySource(ctx context.Context, w io.Writer) error {
	err := f.source.eachRecord(ctx, f.home, func(record []byte, _ int64) error {
		if !f.records.take(record) {
			return nil
		}
		f.arrival.Size += int64(len(record))
		_, err := w.Write(record)
		return err
	})
	f.arrival.Omitted = f.size - f.arrival.Size
	if err == nil && f.source.isBroken {
		_, err = io.WriteString(w, lossMark)
	}
	return err
}

// copyNewer writes the twin's records that the source lacks. Damage beyond the source's end stays,
// so that searches go on reporting it.
func (f *fileMerge) copyNewer(ctx context.Context, w io.Writer, twin *part) error {
	f.records.refill()
	isFinal := f.isSourceFinal()
	hasLoss := twin.isBroken && !isFinal
	err := twin.eachRecord(ctx, f.home, func(record []byte, offset int64) error {
		overlapping := min(max(f.size-offset, 0), int64(len(record)))
		switch {
		case f.records.take(record):
			return nil
		case twin.isBroken && overlapping > 0: // a damaged compression can yield any text
			return nil
		case twin.isSound(record):
		case isFinal:
			return nil
		default:
			record = record[overlapping:]
			hasLoss = hasLoss || len(record) > 0 && !twin.isSound(record)
		}
		_, err := w.Write(record)
		return err
	})
	if hasLoss {
		f.Damaged = append(f.Damaged, twin.name)
	}
	if err == nil && hasLoss && twin.isBroken {
		_, err = io.WriteString(w, lossMark)
	}
	return err
}

// stagePart stages the text that write provides as the content of p.
func (f *fileMerge) stagePart(p *part, write func(io.Writer) error) error {
	from, to := io.Pipe()
	var writer sync.WaitGroup
	writer.Go(func() {
		buffered := bufio.NewWriterSize(to, 256<<10)
		err := write(buffered)
		if err == nil {
			err = buffered.Flush()
		}
		_ = to.CloseWithError(err) // the reader returns err
	})
	var content io.Reader = from
	if p.isCompressed() {
		content = blockgzip.Compress(from)
	}
	err := f.stage(p.name, content)
	_ = from.CloseWithError(err) // ends the writer
	writer.Wait()
	p.path = withPrefix(stagedPrefix, p.name)
	p.unwritten = nil
	p.isBroken = false
	return err
}
