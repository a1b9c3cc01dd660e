package keystore

import (
	"hash/maphash"
	"maps"
	"slices"
	"sync"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/setdiff"
)

// Committed indexes the ledger's lines of client.keys. A standby keeps it up to date as a
// ledger.Observer, so that its takeover compares one sum instead of every key. It is safe for
// concurrent use.
type Committed struct {
	mu          sync.Mutex
	sums        setdiff.Table
	buckets     [setdiff.Buckets][]committedLine // by keytable.BucketOf
	undelivered map[uint64]bool                  // serial numbers
	serial      uint64                           // the highest serial number seen
}

type committedLine struct{ hash, serial uint64 }

var lineSeed = maphash.MakeSeed()

// Observe returns a Committed that follows a node's copy of the ledger.
func Observe(feed *ledger.Feed) *Committed {
	c := new(Committed)
	feed.Observe(ledger.Keys, c)
	return c
}

// Reset implements ledger.Observer.
func (c *Committed) Reset() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sums, c.undelivered, c.serial = setdiff.Table{}, nil, 0
	clear(c.buckets[:])
}

// Changed implements ledger.Observer.
func (c *Committed) Changed(before, after *ledger.Record) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if l, ok := parseRecord(before); ok {
		n := keytable.BucketOf(l.Text.Reveal())
		setdiff.Remove(&c.sums, n, l.Text.Reveal())
		c.buckets[n] = slices.DeleteFunc(c.buckets[n], func(other committedLine) bool { return other.serial == l.Serial })
		delete(c.undelivered, l.Serial)
	}
	l, ok := parseRecord(after)
	c.serial = max(c.serial, l.Serial)
	if !ok {
		return
	}
	n := keytable.BucketOf(l.Text.Reveal())
	setdiff.Add(&c.sums, n, l.Text.Reveal())
	c.buckets[n] = append(c.buckets[n], committedLine{maphash.String(lineSeed, l.Text.Reveal()), l.Serial})
	if l.Undelivered {
		if c.undelivered == nil {
			c.undelivered = map[uint64]bool{}
		}
		c.undelivered[l.Serial] = true
	}
}

// parseRecord parses a record, which may be nil. It returns false unless that is a line which
// keytable.Text.Sums counts.
func parseRecord(r *ledger.Record) (agentrecord.Line, bool) {
	if r == nil {
		return agentrecord.Line{}, false
	}
	l, ok := agentrecord.ParseLine(*r)
	return l, ok && keytable.KindOf(l.Text.Reveal()) != keytable.Dead
}

// state returns the highest serial number, and the sorted ones of the undelivered keys.
func (c *Committed) state() (serial uint64, undelivered []uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.serial, slices.Sorted(maps.Keys(c.undelivered))
}

// serialOf returns the serial number of a line that isn't in taken, or 0. A file may repeat a line.
func (c *Committed) serialOf(text string, taken map[uint64]bool) uint64 {
	hash := maphash.String(lineSeed, text)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, l := range c.buckets[keytable.BucketOf(text)] {
		if l.hash == hash && !taken[l.serial] {
			return l.serial
		}
	}
	return 0
}

// compare returns the lines of t that the ledger lacks, and the sorted serial numbers of the
// ledger's lines that t lacks. It matches lines only in the buckets whose sums differ.
func (c *Committed) compare(t *keytable.Text) (extra []keytable.Line, absent []uint64) {
	own := t.Sums()
	c.mu.Lock()
	defer c.mu.Unlock()
	if own.Total() == c.sums.Total() {
		return nil, nil
	}
	var differs [setdiff.Buckets]bool
	unmatched := map[uint64][]uint64{} // serial numbers by the hash of their lines
	for _, n := range c.sums.Differing(own) {
		differs[n] = true
		for _, l := range c.buckets[n] {
			unmatched[l.hash] = append(unmatched[l.hash], l.serial)
		}
	}
	for l := range t.Lines() {
		if !differs[keytable.BucketOf(l.Text)] {
			continue
		}
		if hash := maphash.String(lineSeed, l.Text); len(unmatched[hash]) > 0 {
			unmatched[hash] = unmatched[hash][1:]
		} else {
			extra = append(extra, l)
		}
	}
	for _, serials := range unmatched {
		absent = append(absent, serials...)
	}
	slices.Sort(absent)
	return extra, absent
}
