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
	records map[ledger.Table]map[string]ledger.Record
}

func newTables() *tables {
	return &tables{records: map[ledger.Table]map[string]ledger.Record{}}
}

func (t *tables) clone() *tables {
	c := newTables()
	c.lineage, c.index = t.lineage, t.index
	for name, table := range t.records {
		c.records[name] = maps.Clone(table)
	}
	return c
}

func (t *tables) change(c ledger.Change) {
	table := t.records[c.Table]
	switch {
	case c.Delete:
		delete(table, c.Key)
	case table == nil:
		t.records[c.Table] = map[string]ledger.Record{c.Key: c.Record}
	default:
		table[c.Key] = c.Record
	}
}

// reporter receives a change of one record; see ledger.Observer.
type reporter = func(table ledger.Table, before, after *ledger.Record)

func (t *tables) reportChange(c *ledger.Change, report reporter) {
	var before, after *ledger.Record
	if old, ok := t.records[c.Table][c.Key]; ok {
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
		next := map[ledger.Table]map[string]ledger.Record{}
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
	maps.DeleteFunc(t.records, func(name ledger.Table, _ map[string]ledger.Record) bool {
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
	return func(yield func(ledger.Change) bool) {
		for name, table := range t.records {
			for _, record := range table {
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
	for c := range t.all() {
		if !c.Content.IsZero() && !slices.Contains(dropped, c.Table) && !has(c.Content) {
			dropped = append(dropped, c.Table)
		}
	}
	for _, name := range dropped {
		delete(t.records, name)
		t.change(ledger.Reimport(name))
	}
}

// write writes the magic line, the lineage, the index and all records.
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

func readTables(r io.Reader) (*tables, error) {
	data, err := io.ReadAll(r)
	if err != nil {
		return nil, err
	}
	d := decoder{rest: data}
	if string(d.take(uint64(len(tablesMagic)))) != tablesMagic {
		return nil, errTables
	}
	t := newTables()
	t.lineage, t.index = d.number(), d.number()
	for len(d.rest) > 0 {
		t.change(d.change())
	}
	if d.failed {
		return nil, errTables
	}
	return t, nil
}
