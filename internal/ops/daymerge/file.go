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

// damageNotice ends a repaired file whose later records are lost. Searches report it as a damaged
// record.
const damageNotice = "The rest of this file was damaged, and a restore could not bring it back.\n"

// fileMerge brings the records of one file of the backup, the source, into the home.
type fileMerge struct {
	*Merge
	day    *day
	source *part

	records  *recordSet // the source's records that the home may lack
	size     int64      // the bytes of the source's records, without a truncated last one
	hasZeros bool       // the source is damaged: a crash or a disk has overwritten records with zeros
	arrival  forward.Arrival
}

// overlap compares the records of a file of the home with those of the source.
type overlap struct {
	*part
	shared  int // records that the source has too
	own     int // intact records that the source lacks
	damaged int // damaged records that the source can replace

	diverges bool // the file has an own record before the source's end
}

func (o overlap) isDamaged() bool { return o.damaged > 0 || o.hasBadGzip }

// run keeps or repairs the home's copy of the source, or adds a file with the missing records.
func (f *fileMerge) run(ctx context.Context) error {
	if err := f.readSource(ctx); err != nil {
		return err
	}
	homeCopy, err := f.findHomeCopy(ctx)
	if err != nil {
		return err
	}
	if !f.source.isAside {
		f.arrival.From = f.source.dayName()
	}

	missing := f.records.left
	switch {
	case f.source.hasBadGzip && homeCopy.shared > 0 && homeCopy.isCompressed() && !homeCopy.isDamaged():
		missing = 0 // the home's copy is intact, so the records that it lacks are damaged
	case f.source.hasBadGzip:
		f.Damaged = append(f.Damaged, f.source.name)
	case f.hasZeros && homeCopy.shared > 0 && homeCopy.fillsZerosOf(f.home, f.source, f.size):
		missing = 0
	}

	isAltered := f.day.isAltered && homeCopy.own > 0 && homeCopy.own <= missing
	switch {
	case homeCopy.part == nil && missing == 0:
		return nil
	case homeCopy.part == nil:
		return f.add(ctx)
	case missing == 0 && (!homeCopy.isDamaged() || !f.isSourceFinal()):
		f.keep(homeCopy)
		return nil
	case homeCopy.own == 0, homeCopy.isDamaged(), isAltered:
		return f.repair(ctx, homeCopy, isAltered)
	}
	return f.add(ctx)
}

// isSourceFinal reports whether the source has all records that its file has ever had.
func (f *fileMerge) isSourceFinal() bool {
	isPast := f.day.date < dayfile.DayOf(f.backup.Made.Local())
	return !f.source.hasBadGzip && (f.source.isCompressed() || isPast && !f.source.isAside)
}

func (f *fileMerge) readSource(ctx context.Context) error {
	var hashes []uint64
	err := f.source.eachRecord(ctx, f.home, func(record []byte, _ int64) error {
		if !isTruncated(record) {
			hashes = append(hashes, hashOf(record))
			f.size += int64(len(record))
			f.hasZeros = f.hasZeros || bytes.IndexByte(record, 0) >= 0
		}
		return nil
	})
	f.records = newRecordSet(hashes)
	if f.source.hasBadGzip && !f.source.isStaged() {
		f.Replaced = append(f.Replaced, f.source.name)
	}
	return err
}

// candidates returns the home's files that may have records of the source, the likeliest first.
// It leaves out the copies of the backup's other files, because an equal line there is another event.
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

// findHomeCopy takes the home's records out of f.records. It returns the home's copy of the source:
// the file that shares most records, or else the file with its number, if that is empty or
// damaged up to the source's end.
func (f *fileMerge) findHomeCopy(ctx context.Context) (homeCopy overlap, err error) {
	for _, p := range f.candidates() {
		if f.records.left == 0 {
			break
		}
		o, err := f.subtract(ctx, p)
		if err != nil {
			return homeCopy, err
		}
		isFallback := homeCopy.part == nil && p.id == f.source.id && !o.diverges
		if o.shared > homeCopy.shared || isFallback {
			homeCopy = o
		}
	}
	return homeCopy, nil
}

// subtract takes the records of p out of f.records.
func (f *fileMerge) subtract(ctx context.Context, p *part) (overlap, error) {
	o := overlap{part: p}
	err := p.eachRecord(ctx, f.home, func(record []byte, offset int64) error {
		switch {
		case f.records.take(record):
			o.shared++
		case p.isIntact(record):
			o.own++
			o.diverges = o.diverges || offset < f.size
		case offset < f.size && (o.own == 0 || !isTruncated(record)): // the node itself repairs a truncated record after its own
			o.damaged++
		}
		return nil
	})
	return o, err
}

// keep leaves the home as it is, because it has all records of the source.
func (f *fileMerge) keep(homeCopy overlap) {
	if homeCopy.own == 0 {
		homeCopy.copyOf = f.source
	}
	if homeCopy.hasBadGzip {
		f.Damaged = append(f.Damaged, homeCopy.name)
	}
	f.arrival.Size = f.size
	f.arrive(forward.Present, homeCopy.part)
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

// repair stages a replacement for the home's copy: the source, followed by the copy's newer records.
func (f *fileMerge) repair(ctx context.Context, homeCopy overlap, isAltered bool) error {
	f.records.refill()
	for _, p := range f.candidates() {
		if p.id == homeCopy.id {
			continue
		}
		if _, err := f.subtract(ctx, p); err != nil {
			return err
		}
	}

	if homeCopy.isDamaged() || isAltered {
		f.Repaired = append(f.Repaired, homeCopy.name)
		f.Replaced = append(f.Replaced, homeCopy.name)
	} else {
		f.Merged = append(f.Merged, homeCopy.name)
	}
	kind := forward.Repaired
	if homeCopy.shared == 0 && !homeCopy.isDamaged() { // the home's copy is empty
		kind = forward.Added
	}

	err := f.stagePart(homeCopy.part, func(w io.Writer) error {
		if err := f.copySource(ctx, w); err != nil || isAltered {
			return err
		}
		return f.copyNewer(ctx, w, homeCopy.part)
	})
	if homeCopy.own == 0 {
		homeCopy.copyOf = f.source
	}
	f.arrive(kind, homeCopy.part)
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
	if err == nil && f.source.hasBadGzip {
		_, err = io.WriteString(w, damageNotice)
	}
	return err
}

// copyNewer writes the records of the home's copy that the source lacks. Damaged records beyond the
// source's end stay, so that searches go on reporting them.
func (f *fileMerge) copyNewer(ctx context.Context, w io.Writer, homeCopy *part) error {
	f.records.refill()
	isFinal := f.isSourceFinal()
	staysDamaged := homeCopy.hasBadGzip && !isFinal
	err := homeCopy.eachRecord(ctx, f.home, func(record []byte, offset int64) error {
		overlapping := min(max(f.size-offset, 0), int64(len(record)))
		switch {
		case f.records.take(record):
			return nil
		case homeCopy.hasBadGzip && overlapping > 0: // a bad gzip stream can yield any text
			return nil
		case homeCopy.isIntact(record):
		case isFinal:
			return nil
		default:
			record = record[overlapping:]
			staysDamaged = staysDamaged || len(record) > 0 && !homeCopy.isIntact(record)
		}
		_, err := w.Write(record)
		return err
	})
	if staysDamaged {
		f.Damaged = append(f.Damaged, homeCopy.name)
	}
	if err == nil && staysDamaged && homeCopy.hasBadGzip {
		_, err = io.WriteString(w, damageNotice)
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
	p.hasBadGzip = false
	return err
}
