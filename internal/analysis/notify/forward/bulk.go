package forward

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/platform/retry"
)

// bulkInterval is the shortest time between two deliveries of a Bulk that isn't full.
const bulkInterval = time.Second

// Bulk is a destination that takes every record, acknowledges each one separately, and
// recognises a record that it gets twice. So its records never become too old, and are
// never given up because of the destination's state. One goroutine calls its methods.
type Bulk interface {
	// Add copies a record for the next Flush. It returns the record's time, and whether
	// Flush is due. An error means that the record is damaged.
	Add(Record) (t time.Time, isFull bool, err error)
	// Flush sends the added records. After an error, the records that weren't acknowledged
	// remain for the next Flush; the Outcome is valid then too.
	Flush(context.Context) (Outcome, error)
}

// Record is one line of a day file.
type Record struct {
	File   string // as in "2026/Dec/ossec-alerts-25.json", also if the file is compressed
	Offset int64  // where the line begins in the uncompressed file
	Text   []byte // without the newline
}

// skipTornStart moves r to the next place where a record may begin, and reports whether
// there is one. After a crash, wazuh-analysisd appends its next record to the unfinished line.
func (r *Record) skipTornStart() bool {
	n := 1 + bytes.Index(r.Text[min(1, len(r.Text)):], []byte(`{"timestamp":"`))
	r.Text = r.Text[n:]
	r.Offset += int64(n)
	return n > 0
}

// Outcome counts the records that a Flush has finished with.
type Outcome struct {
	Delivered int
	Known     int // those of Delivered that the destination already had
	Faults
	Echoes Faults // those of alerts about a destination's trouble, which raise no condition; see FaultsOf
}

// Faults lists the records of an Outcome that weren't accepted as they are.
type Faults struct {
	Fallbacks []string // for each delivered record that was accepted only in a reduced form, the field at fault
	Refused   []string // for each record that was accepted in no form, its place and the reason
}

// runBulk delivers records to f.d.Bulk until ctx ends, or for Resend until the period ends.
// See deliver for the two contexts.
// A record counts as done only once it is acknowledged and on the node's disk.
func (f *Forwarder) runBulk(ctx, sending context.Context) error {
	var flushed time.Time
	for waiting := 0; ctx.Err() == nil; {
		added, isFull := f.fill(ctx)
		waiting += added
		isLast := f.period != nil && f.atEnd
		if waiting > 0 && (isFull || isLast || time.Since(flushed) >= bulkInterval) {
			flushed = time.Now()
			if err := f.flush(ctx, sending); err != nil {
				return err
			}
			waiting = 0
		}
		if waiting == 0 {
			f.advance()
		}
		if isLast {
			return nil
		}
		if f.atEnd {
			f.waitForAlerts(ctx)
		}
	}
	return ctx.Err()
}

// fill adds records to the Bulk until it is full, or there are no more, or it has read
// maxUnwanted of them.
func (f *Forwarder) fill(ctx context.Context) (added int, isFull bool) {
	for range maxUnwanted {
		text := f.read(ctx)
		if text == nil {
			break
		}
		r := Record{File: f.in.at.File, Offset: f.in.began.Offset, Text: text}
		t, isFull, err := f.d.Bulk.Add(r)
		if err != nil {
			f.lose(&f.status.Unreadable, loss{Unreadable: 1}, damagedRecord, fmt.Sprintf("%s at byte %d: %v", r.File, r.Offset, err))
		}
		for err != nil && r.skipTornStart() {
			t, isFull, err = f.d.Bulk.Add(r)
		}
		if err != nil {
			continue
		}
		added++
		f.unflushed.extend(spanOf(t, t))
		if f.oldest.IsZero() { // only this goroutine writes it
			f.setOldest(t, r.File, r.Offset)
		}
		if isFull {
			return added, true
		}
	}
	return added, false
}

// flush retries until every added record is finished, or ctx ends. Resend gives up at once
// if the destination has acknowledged nothing yet, because its settings are probably wrong.
func (f *Forwarder) flush(ctx, sending context.Context) error {
	// The jitter keeps the nodes of a cluster from returning at the same moment.
	backoff := retry.Policy{First: firstPause, Max: maxPause, Jitter: 0.5}.Start()
	for {
		outcome, err := f.d.Bulk.Flush(sending)
		if err != nil && ctx.Err() != nil {
			return ctx.Err()
		}
		f.reportOutcome(outcome)
		if err != nil && f.period != nil && f.status.Delivered == 0 {
			return err
		}
		f.reportSend(0, err)
		if err == nil {
			f.hasSent = true
			f.unflushed = span{}
			f.clearOldest()
			return nil
		}
		if outcome.Delivered > 0 { // the destination works, and only limits the rate
			backoff.Reset()
		}
		f.wait(ctx, max(backoff.Next(), firstPause))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// SendOne delivers one record of the destination's source at once, without retries,
// filters or a saved position.
func (d *Destination) SendOne(ctx context.Context, record string) error {
	if d.Bulk == nil {
		a, ok := d.Source.Parse(record)
		if !ok {
			return errors.New("the record isn't an alert")
		}
		return d.Send(ctx, []*Alert{a})
	}
	if _, _, err := d.Bulk.Add(Record{File: "sample", Text: []byte(record)}); err != nil {
		return err
	}
	outcome, err := d.Bulk.Flush(ctx)
	if err == nil && len(outcome.Refused) > 0 {
		return errors.New(outcome.Refused[0])
	}
	return err
}
