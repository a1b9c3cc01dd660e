package replica

import (
	"encoding/binary"
	"errors"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
)

// entryKind says what an entry does. It is also the version of the entry's format.
type entryKind byte

const (
	kindChange  entryKind = iota + 1 // applies the entry's changes
	kindStage                        // applies its changes to the staged tables of a restore
	kindDiscard                      // forgets the staged tables
	kindRestore                      // activates the staged tables, then applies its changes
)

// The flags of an encoded change.
const (
	flagDelete = 1 << iota
	flagContent
)

var errEntry = errors.New("the entry is malformed or comes from a later release")

// entry is one command in the log.
type entry struct {
	kind     entryKind
	lineage  uint64
	term     uint64 // the term in which the master decided the changes
	sequence uint64 // identifies the waiting caller within the term
	changes  []ledger.Change
}

func (e entry) encode() []byte {
	b := make([]byte, 0, 1+3*binary.MaxVarintLen64+sizeOf(e.changes))
	b = append(b, byte(e.kind))
	b = binary.AppendUvarint(b, e.lineage)
	b = binary.AppendUvarint(b, e.term)
	b = binary.AppendUvarint(b, e.sequence)
	for _, c := range e.changes {
		b = appendChange(b, c)
	}
	return b
}

func sizeOf(changes []ledger.Change) int {
	size := 0
	for _, c := range changes {
		size += c.Size()
	}
	return size
}

func appendChange(b []byte, c ledger.Change) []byte {
	var flags byte
	switch {
	case c.Delete:
		flags, c.Value = flagDelete, nil
	case !c.Content.IsZero():
		flags = flagContent
	}
	b = append(b, flags)
	b = append(binary.AppendUvarint(b, uint64(len(c.Table))), c.Table...)
	b = append(binary.AppendUvarint(b, uint64(len(c.Key))), c.Key...)
	b = append(binary.AppendUvarint(b, uint64(len(c.Value))), c.Value...)
	if flags == flagContent {
		b = append(b, c.Content[:]...)
	}
	return b
}

// decodeEntry returns an entry whose values point into data.
func decodeEntry(data []byte) (entry, error) {
	d := decoder{rest: data}
	e := entry{kind: entryKind(d.byte()), lineage: d.number(), term: d.number(), sequence: d.number()}
	for len(d.rest) > 0 {
		e.changes = append(e.changes, d.change())
	}
	if d.failed || e.kind < kindChange || e.kind > kindRestore {
		return entry{}, errEntry
	}
	return e, nil
}

// decoder reads the fields of entries and snapshots. After an error it discards the
// remaining input.
type decoder struct {
	rest   []byte
	failed bool
	table  ledger.Table // table of the last change; most changes reuse the string
}

func (d *decoder) fail() { d.rest, d.failed = nil, true }

func (d *decoder) take(n uint64) []byte {
	if n > uint64(len(d.rest)) {
		d.fail()
		return nil
	}
	b := d.rest[:n]
	d.rest = d.rest[n:]
	return b
}

func (d *decoder) byte() byte {
	if b := d.take(1); len(b) == 1 {
		return b[0]
	}
	return 0
}

func (d *decoder) number() uint64 {
	n, size := binary.Uvarint(d.rest)
	if size <= 0 {
		d.fail()
		return 0
	}
	d.rest = d.rest[size:]
	return n
}

func (d *decoder) change() ledger.Change {
	flags := d.byte()
	if name := d.take(d.number()); string(name) != string(d.table) {
		d.table = ledger.Table(name)
	}
	c := ledger.Change{Table: d.table, Delete: flags == flagDelete}
	c.Key = string(d.take(d.number()))
	if value := d.take(d.number()); len(value) > 0 {
		c.Value = value
	}
	switch flags {
	case 0, flagDelete:
	case flagContent:
		copy(c.Content[:], d.take(manifest.DigestSize))
	default:
		d.fail()
	}
	return c
}
