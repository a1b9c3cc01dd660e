package journal

import (
	"time"

	"testudo/internal/analysis/spool"
)

// Files is a bit set of the files that a record can be written to.
type Files uint8

// The files, in the order in which they are written. The order ensures that after a
// crash every complete alert in alerts.json is also complete in alerts.log.
const (
	AlertsLog Files = 1 << iota
	AlertsJSON
	ArchivesLog
	ArchivesJSON
	FirewallLog
)

// Batch collects the records of one worker. To add a record, append it to Text and call
// End. Journal.Append consumes the records and empties the batch.
type Batch struct {
	Text        []byte
	OldestAlert time.Time // arrival time of the first alert's event, for Options.Metrics
	Position    int64     // set by Journal.Append: file offset of the last alert in this or an earlier batch
	Marked      []int64   // Journal.Append adds a position for each call of Mark
	records     []record

	// Finished and Changes are committed together with the records; see Options.Commit.
	Finished []spool.Ticket
	Changes  []byte
}

type record struct {
	files Files
	end   int // offset in Batch.Text at which the record ends
	gap   int // where in Batch.Text to insert the end of the alert id, or -1; see End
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
	b.records = append(b.records, record{files, len(b.Text), gap})
}

// Mark adds a record for no file, at which Journal.Append notes the position of the last alert.
func (b *Batch) Mark() { b.End(0, -1) }

// Cut discards the bytes appended to Text since the last End.
func (b *Batch) Cut() {
	end := 0
	if n := len(b.records); n > 0 {
		end = b.records[n-1].end
	}
	b.Text = b.Text[:end]
}

// IsEmpty reports whether Journal.Append would do nothing.
func (b *Batch) IsEmpty() bool { return len(b.records)+len(b.Finished)+len(b.Changes) == 0 }

// Len returns the number of bytes in the batch.
func (b *Batch) Len() int { return len(b.Text) }

// maxKept is the largest capacity that an emptied buffer keeps for reuse.
const maxKept = 2 * defaultBuffer

func (b *Batch) reset() {
	b.Text = emptied(b.Text)
	b.records, b.Finished, b.Changes = b.records[:0], b.Finished[:0], emptied(b.Changes)
	b.OldestAlert = time.Time{}
}

func emptied(buffer []byte) []byte {
	if cap(buffer) > maxKept {
		return nil
	}
	return buffer[:0]
}
