package forward

import (
	"context"
	"slices"
	"time"
)

// period selects the records that Resend sends.
type period struct {
	since, until time.Time
	file         string // the file that was read last
}

// fileSlack is how far a record's time can be from the start of its file's day in UTC. Files
// are named in the time zone that the node had then.
const fileSlack = 48 * time.Hour

// Resend sends the records from since up to, but not including, until to d.Bulk. It
// neither reads nor changes a saved position, so a node may run meanwhile. The Status is
// valid after an error too.
func Resend(ctx context.Context, o Options, d Destination, since, until time.Time) (Status, error) {
	f := newForwarder(o, d)
	f.period = &period{since: since, until: until}
	defer f.stop()
	names, unreadable := listFiles(f.in.dir, d.Source)
	for _, dir := range unreadable {
		if dir.until.After(since.Add(-fileSlack)) && dir.from.Before(until.Add(fileSlack)) {
			return Status{}, dir.err
		}
	}
	first := slices.IndexFunc(names, func(name string) bool {
		day, _ := parseFileName(name)
		return day.After(since.Add(-fileSlack))
	})
	if first < 0 {
		return Status{Name: d.Name}, nil
	}
	f.in.at = position{File: names[first]}
	err := f.runBulk(ctx, ctx)
	return Forwarders{f}.Status()[0], err
}

// isInPeriod reports whether the record that was just read belongs to f.period. It sets
// f.atEnd if no later one can.
func (f *Forwarder) isInPeriod(record []byte) bool {
	p := f.period
	if p.file != f.in.at.File {
		p.file = f.in.at.File
		day, _ := parseFileName(p.file)
		if f.atEnd = day.After(p.until.Add(fileSlack)); f.atEnd {
			return false
		}
		f.log.Info("Reading " + p.file)
	}
	h, _ := f.d.Source.readHead(record) // a record without a time is left to the Bulk, which reports it
	return h.Time.IsZero() || !h.Time.Before(p.since) && h.Time.Before(p.until)
}
