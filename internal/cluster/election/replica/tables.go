package replica

import (
	"bufio"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hashicorp/raft"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
)

// The tables that this package owns. A restore leaves them alone.
const (
	tableCluster ledger.Table = "masters.cluster" // keyReady, keyEpoch, keyMarks
	tableRemoved ledger.Table = "masters.removed" // names of the members that an operator has removed
	tableChanges ledger.Table = "masters.changes" // a Change in JSON, by term

	// keyReady is the key of a record that exists once the founder has imported all tables.
	keyReady = "ready"
	// keyEpoch is the key of the record that holds Lease.Epoch in decimal. The record is
	// absent while the epoch is 0.
	keyEpoch = "epoch"
	// keyMarks is the key of the record that holds the members' marks in JSON.
	keyMarks = "marks"

	ownPrefix    = "masters."
	stagedPrefix = "masters.staged."
)

const tablesMagic = "testudo tables 1\n"

var errTables = errors.New("the tables are malformed or come from a later release")

// tables is the replicated state. It isn't safe for concurrent use.
type tables struct {
	lineage uint64
	index   uint64 // index of the last entry applied
	records map[ledger.Table]*table
}

func newTables() *tables {
	return &tables{records: map[ledger.Table]*table{}}
}

// clone returns independent tables that share the records' memory with t.
func (t *tables) clone() *tables {
	c := newTables()
	c.lineage, c.index = t.lineage, t.index
	for name, table := range t.records {
		c.records[name] = table.clone()
	}
	return c
}

func (t *tables) change(c ledger.Change) {
	if t.records[c.Table] == nil {
		t.records[c.Table] = new(table)
	}
	t.records[c.Table].change(c)
}

// reporter receives a change of one record; see ledger.Observer.
type reporter = func(table ledger.Table, before, after *ledger.Record)

func (t *tables) reportChange(c *ledger.Change, report reporter) {
	var before, after *ledger.Record
	if old, ok := t.records[c.Table].get(c.Key); ok {
		before = &old
	}
	if !c.Delete {
		after = &c.Record
	}
	report(c.Table, before, after)
}

// apply applies an entry that was logged at index in term. It ignores an entry that was
// proposed in another term, and returns false. That happens if the master lost and regained
// the lease in between. report, unless nil, receives the changes of a kindChange.
func (t *tables) apply(e entry, index, term uint64, report reporter) bool {
	t.index = index
	if e.term != term || e.lineage != t.lineage {
		return false
	}
	switch e.kind {
	case kindChange:
		for i, c := range e.changes {
			if report != nil {
				t.reportChange(&e.changes[i], report)
			}
			t.change(c)
		}
	case kindStage:
		for _, c := range e.changes {
			c.Table = stagedPrefix + c.Table
			t.change(c)
		}
	case kindDiscard:
		t.discardStaged()
	case kindRestore:
		next := map[ledger.Table]*table{}
		for name, table := range t.records {
			if target, staged := strings.CutPrefix(string(name), stagedPrefix); staged {
				next[ledger.Table(target)] = table
			} else if isOwn(name) {
				next[name] = table
			}
		}
		t.records = next
		for _, c := range e.changes {
			t.change(c)
		}
	}
	return true
}

// newEpoch returns a change that sets the ledger's epoch to a new random value.
func newEpoch() ledger.Change {
	var random [8]byte
	_, _ = rand.Read(random[:]) // never fails
	return ledger.Put(tableCluster, keyEpoch, strconv.AppendUint(nil, binary.BigEndian.Uint64(random[:])|1, 10))
}

func isOwn(table ledger.Table) bool { return strings.HasPrefix(string(table), ownPrefix) }

func (t *tables) discardStaged() {
	maps.DeleteFunc(t.records, func(name ledger.Table, _ *table) bool {
		return strings.HasPrefix(string(name), stagedPrefix)
	})
}

// replay applies the rest of a log, whether it is committed or not.
func (t *tables) replay(logs raft.LogStore) error {
	last, err := logs.LastIndex()
	if err != nil {
		return err
	}
	for index := t.index + 1; index <= last; index++ {
		var logged raft.Log
		if err := logs.GetLog(index, &logged); err != nil {
			return fmt.Errorf("read log entry %d: %w", index, err)
		}
		if logged.Type != raft.LogCommand {
			continue
		}
		e, err := decodeEntry(logged.Data)
		if err != nil {
			return fmt.Errorf("read log entry %d: %w", index, err)
		}
		t.apply(e, index, logged.Term, nil)
	}
	return nil
}

// all returns one ledger.Change for each record. Applying the changes recreates the
// records.
func (t *tables) all() iter.Seq[ledger.Change] {
	return t.recordsOf(func(*table) bool { return true })
}

// withContents is like all, but skips the tables in which no record has a content.
func (t *tables) withContents() iter.Seq[ledger.Change] {
	return t.recordsOf(func(table *table) bool { return table.contents > 0 })
}

func (t *tables) recordsOf(isWanted func(*table) bool) iter.Seq[ledger.Change] {
	return func(yield func(ledger.Change) bool) {
		for _, name := range slices.Sorted(maps.Keys(t.records)) {
			if !isWanted(t.records[name]) {
				continue
			}
			for record := range t.records[name].all() {
				if !yield(ledger.Change{Table: name, Record: record}) {
					return
				}
			}
		}
	}
}

// digests returns the distinct digests of the contents that the changes refer to.
func digests(changes iter.Seq[ledger.Change]) []manifest.Digest {
	var set map[manifest.Digest]bool
	for c := range changes {
		if c.Delete || c.Content.IsZero() {
			continue
		}
		if set == nil {
			set = map[manifest.Digest]bool{}
		}
		set[c.Content] = true
	}
	return slices.Collect(maps.Keys(set))
}

// dropIncomplete empties each table that refers to a content missing on this node, so that
// a backup has no dangling references. The master that restores the backup imports those
// tables from its own files.
func (t *tables) dropIncomplete(has func(manifest.Digest) bool) {
	t.discardStaged()
	var dropped []ledger.Table
	for c := range t.withContents() {
		if !c.Content.IsZero() && !slices.Contains(dropped, c.Table) && !has(c.Content) {
			dropped = append(dropped, c.Table)
		}
	}
	for _, name := range dropped {
		delete(t.records, name)
		t.change(ledger.Reimport(name))
	}
}

// write writes the magic line, the lineage, the index and all records, always in the same
// order.
func (t *tables) write(to io.Writer) error {
	w := bufio.NewWriterSize(to, 64<<10)
	b := binary.AppendUvarint(binary.AppendUvarint([]byte(tablesMagic), t.lineage), t.index)
	if _, err := w.Write(b); err != nil {
		return err
	}
	for c := range t.all() {
		b = appendChange(b[:0], c)
		if _, err := w.Write(b); err != nil {
			return err
		}
	}
	return w.Flush()
}

// measure returns the size and the digest of the output of write.
func (t *tables) measure() (size int64, d manifest.Digest) {
	hasher := manifest.NewHasher()
	_ = t.stream(func(r io.Reader) (err error) { // neither end can fail
		size, err = io.Copy(hasher, r)
		return err
	})
	return size, hasher.Digest()
}

// stream lets read consume the output of write, which is never in memory as a whole.
func (t *tables) stream(read func(io.Reader) error) error { return pipe(t.write, read) }

// pipe connects write to read, and returns the error of read.
func pipe(write func(io.Writer) error, read func(io.Reader) error) error {
	r, w := io.Pipe()
	var writing sync.WaitGroup
	defer writing.Wait()
	writing.Go(func() { w.CloseWithError(write(w)) })
	defer r.CloseWithError(io.ErrClosedPipe)
	return read(r)
}

// readTables reads the output of write, one record at a time.
func readTables(r io.Reader) (*tables, error) {
	var d decoder
	var c ledger.Change
	t, begun := newTables(), false
	scanner := bufio.NewScanner(r)
	scanner.Buffer(make([]byte, 64<<10), ledger.MaxCommit)
	scanner.Split(func(data []byte, atEOF bool) (int, []byte, error) {
		d.rest = data
		d.failed = false
		switch {
		case begun:
			c = d.change()
		case string(d.take(uint64(len(tablesMagic)))) == tablesMagic:
			t.lineage = d.number()
			t.index = d.number()
		default:
			d.fail()
		}
		switch {
		case !d.failed:
			return len(data) - len(d.rest), data, nil
		case atEOF && (len(data) > 0 || !begun):
			return 0, nil, errTables
		}
		return 0, nil, nil
	})
	for ; scanner.Scan(); begun = true {
		if begun {
			t.change(c)
		}
	}
	if errors.Is(scanner.Err(), bufio.ErrTooLong) {
		return nil, errTables
	}
	return t, scanner.Err()
}
