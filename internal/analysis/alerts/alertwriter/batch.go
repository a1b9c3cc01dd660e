package alertwriter

import (
	"slices"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/spool"
)

// Files is a bit set of the files that a record can be written to.
type Files uint8

// The files. Without Options.Commit they are written in this order, so that after a crash every
// complete alert in alerts.json is also complete in alerts.log.
const (
	AlertsLog Files = 1 << iota
	AlertsJSON
	ArchivesLog
	ArchivesJSON
	FirewallLog
)

// Batch collects the records of one worker. To add a record, append it to Text and call
// End. Writer.Append consumes the records and empties the batch.
type Batch struct {
	Text        []byte
	OldestAlert time.Time // arrival time of the first alert's event, for Options.Metrics
	Position    int64     // set by Writer.Append: file offset of the last alert in this or an earlier batch
	Marked      []int64   // Writer.Append adds a position for each call of Mark

	// Finished and Changes are committed together with the records; see Options.Commit.
	Finished []spool.Ticket
	Changes  []byte

	records          []record
	files            Files // output files of all records
	alerts, archives alertindex.Draft
	places           []place
}

type record struct {
	files      Files
	start, end int // in Batch.Text
	gap        int // where in Batch.Text to insert the end of the alert id, or -1; see End

	position int64
	size     int // with the position
}

func (r *record) setPosition(position int64) {
	r.position = position
	r.size = r.end - r.start
	if r.gap < 0 {
		return
	}
	r.size++
	for limit := uint64(10); limit <= uint64(position); limit *= 10 {
		r.size++
	}
}

// End completes a record, which consists of the bytes appended to Text since the last
// End, including the newline. The record is written to each of files.
//
// An alert's id ends with a file offset, called its position, which the caller doesn't
// know yet. The position is inserted later, in decimal, at index gap of Text. Pass -1
// as gap to insert nothing.
//
// An alert is a record for AlertsLog followed by one for AlertsJSON; both get the same
// position. Archive records get the position of the preceding alert.
func (b *Batch) End(files Files, gap int) {
	b.records = append(b.records, record{files: files, start: b.ended(), end: len(b.Text), gap: gap})
	b.files |= files
}

// EndJSON is like End for a record of the JSON files, and also drafts its index.
func (b *Batch) EndJSON(files Files, gap int, outline *alert.Outline) {
	for _, kind := range [...]Files{AlertsJSON, ArchivesJSON} {
		if files&kind != 0 {
			b.draft(kind).Add(b.Text, outline)
		}
	}
	b.End(files, gap)
}

func (b *Batch) draft(kind Files) *alertindex.Draft {
	if kind == ArchivesJSON {
		return &b.archives
	}
	return &b.alerts
}

// measure returns the number and the size of the records for a file, which have their positions.
func (b *Batch) measure(kind Files) (count, size int) {
	for i := range b.records {
		if r := &b.records[i]; r.files&kind != 0 {
			count++
			size += r.size
		}
	}
	return count, size
}

// Mark adds a record for no file, at which Writer.Append notes the position of the last alert.
func (b *Batch) Mark() { b.End(0, -1) }

// Cut discards the bytes appended to Text since the last End.
func (b *Batch) Cut() { b.Text = b.Text[:b.ended()] }

// ended returns where the last record ends in Text.
func (b *Batch) ended() int {
	if len(b.records) == 0 {
		return 0
	}
	return b.records[len(b.records)-1].end
}

// IsEmpty reports whether Writer.Append would do nothing.
func (b *Batch) IsEmpty() bool { return len(b.records)+len(b.Finished)+len(b.Changes) == 0 }

// Len returns the number of bytes in the batch.
func (b *Batch) Len() int { return len(b.Text) }

// maxKept is the largest capacity that an emptied buffer keeps for reuse.
const maxKept = 2 * defaultBuffer

func (b *Batch) reset() {
	b.Text = emptied(b.Text)
	b.records, b.Finished, b.Changes = b.records[:0], b.Finished[:0], emptied(b.Changes)
	b.OldestAlert = time.Time{}
	b.files = 0
	b.places = slices.Delete(b.places, 0, len(b.places))
	b.alerts.Reset()
	b.archives.Reset()
}

func emptied(buffer []byte) []byte {
	if cap(buffer) > maxKept {
		return nil
	}
	return buffer[:0]
}
