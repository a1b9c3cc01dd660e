package agentmodel

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"sort"
	"time"

	"testudo/internal/lab/eventmix"
	"testudo/internal/platform/sorted"
)

// Table is an agent's table of files, or one table of its inventory. It implements
// fakeagent.Rows. Several goroutines may use it while none calls Add, Modify or Delete.
type Table struct {
	kind *kind
	rows []row // sorted by key
	seed uint32
	next uint32 // number of the next new row
}

// row holds the three numbers from which a row's content is generated.
type row struct {
	seed    uint32 // the agent's seed
	number  uint32 // the row's key is derived from this number
	version uint32 // counts modifications
}

// Files returns a table of count monitored files.
func Files(seed uint32, count int) *Table { return newTable(files, seed, count) }

// MinRows is the minimum number of rows in an inventory, and in a Workload's table of
// files.
const MinRows = 25

// Inventory returns the nine inventory tables of a Linux host, with count rows in total.
// The tables for system, hardware, interface, protocol and address have one row each, and
// the one for hotfixes is empty. Of the other rows, 15% are processes, 5% ports and the
// rest packages.
func Inventory(seed uint32, count int) []*Table {
	single := []*kind{system, hardware, networkInterface, networkProtocol, networkAddress}
	rest := count - len(single)
	processCount, portCount := rest*15/100, rest*5/100
	tables := append(make([]*Table, 0, 4+len(single)),
		newTable(processes, seed, processCount), newTable(ports, seed, portCount),
		newTable(packages, seed, rest-processCount-portCount), newTable(hotfixes, seed, 0),
	)
	for _, k := range single {
		tables = append(tables, newTable(k, seed, 1))
	}
	return tables
}

func newTable(k *kind, seed uint32, count int) *Table {
	t := &Table{kind: k, seed: seed}
	byKey := make(map[string]row, count)
	for range count {
		r := t.newRow()
		byKey[k.key(r)] = r
	}
	for _, key := range sorted.Keys(byKey) {
		t.rows = append(t.rows, byKey[key])
	}
	return t
}

func (t *Table) newRow() row {
	t.next++
	return row{seed: t.seed, number: t.next}
}

// Component returns the table's name in the synchronisation, such as "fim_file".
func (t *Table) Component() string { return t.kind.component }

// Len returns the number of rows.
func (t *Table) Len() int { return len(t.rows) }

// Key returns the key of row i.
func (t *Table) Key(i int) string { return t.kind.key(t.rows[i]) }

// Checksum returns the checksum of row i.
func (t *Table) Checksum(i int) string { return t.rows[i].checksum() }

// Add adds a row and returns the event that reports it.
func (t *Table) Add() eventmix.Event {
	r := t.newRow()
	key := t.kind.key(r)
	t.rows = slices.Insert(t.rows, sort.Search(t.Len(), func(i int) bool { return t.Key(i) > key }), r)
	return t.kind.event(added, r)
}

// Modify changes row i and returns the event that reports it.
func (t *Table) Modify(i int) eventmix.Event {
	t.rows[i].version++
	return t.kind.event(modified, t.rows[i])
}

// SetTime gives all rows the version of the hour before a time, so that they look recent.
func (t *Table) SetTime(now time.Time) {
	for i := range t.rows {
		t.rows[i].version = uint32(max(now.Unix()-epoch, 0) / 3600)
	}
}

// Delete deletes row i and returns the event that reports it.
func (t *Table) Delete(i int) eventmix.Event {
	r := t.rows[i]
	t.rows = slices.Delete(t.rows, i, i+1)
	return t.kind.event(deleted, r)
}

// State returns the synchronisation message that holds row i.
func (t *Table) State(i int) eventmix.Event {
	timestamp := `""`
	if t.kind == files {
		timestamp = fmt.Sprint(t.rows[i].time())
	}
	data := t.kind.attributes([]byte(`{"attributes":`), t.rows[i])
	return t.message("state", fmt.Appendf(data, `,"index":%q,"timestamp":%s}`, t.Key(i), timestamp))
}

// message returns a synchronisation message of the given kind for this table.
func (t *Table) message(kind string, data []byte) eventmix.Event {
	location := "syscollector"
	if t.kind == files {
		location = files.component
	}
	text := fmt.Appendf(nil, `{"component":%q,"data":%s,"type":%q}`, t.kind.component, data, kind)
	return eventmix.Event{Queue: '5', Location: location, Text: text}
}

// epoch is the Unix time of the first version of every row.
const epoch = 1767225600

func (r row) time() int { return epoch + 3600*int(r.version) }

func (r row) checksum() string { return r.digest(0, 40) }

// id returns a hexadecimal key that is the same for all versions of the row.
func (r row) id() string { return row{number: r.number}.digest(1, 40) }

// digest returns a deterministic pseudo-random string of hexadecimal digits, seeded with
// the row and salt. The argument digits is its length, at most 64.
func (r row) digest(salt uint32, digits int) string {
	random := rand.NewPCG(uint64(r.seed)<<32|uint64(r.number), uint64(r.version)<<32|uint64(salt))
	var sum [32]byte
	for i := 0; i < len(sum); i += 8 {
		binary.BigEndian.PutUint64(sum[i:], random.Uint64())
	}
	return hex.EncodeToString(sum[:digits/2])
}

// below returns a number below limit that changes with the row's version.
func (r row) below(limit uint32) uint32 { return (r.seed + 7919*r.number + 104729*r.version) % limit }

// pick chooses one of names. The choice is the same for all versions of the row.
func (r row) pick(names ...string) string { return names[int(r.number)%len(names)] }
