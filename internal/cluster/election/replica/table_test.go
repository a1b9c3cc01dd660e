package replica

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"reflect"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"testing/iotest"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func TestTable_AndItsClonesActLikeMaps(t *testing.T) {
	type pair struct {
		table *table
		model map[string]ledger.Record
	}
	random := rand.New(rand.NewPCG(1, 2))
	pairs := []pair{{new(table), map[string]ledger.Record{}}}
	for step := range 20000 {
		p := pairs[random.IntN(len(pairs))]
		if step%2500 == 0 {
			pairs = append(pairs, pair{p.table.clone(), maps.Clone(p.model)})
		}
		key := strconv.Itoa([]int{step, random.IntN(300), random.IntN(step + 1)}[random.IntN(3)])
		c := ledger.Put(ledger.Keys, key, nil)
		switch random.IntN(40) {
		case 0:
			c.Value = bytes.Repeat([]byte{byte(step)}, random.IntN(2*pageBytes)+1)
		case 1:
			c.Content = manifest.DigestOf([]byte(key))
		case 2:
			c.Key = ""
		default:
			c.Value, c.Delete = fmt.Appendf(nil, "%050d", step), random.IntN(3) == 0
		}
		p.table.change(c)
		p.model[c.Key] = c.Record
		if c.Delete {
			delete(p.model, c.Key)
		}
		if got, ok := p.table.get(c.Key); ok == c.Delete || !reflect.DeepEqual(got, p.model[c.Key]) {
			t.Fatalf("step %d: key %q has %+v", step, c.Key, got)
		}
	}
	for i, p := range pairs {
		records, contents := slices.Collect(p.table.all()), 0
		for _, r := range records {
			if found, _ := p.table.get(r.Key); !reflect.DeepEqual(r, p.model[r.Key]) || !reflect.DeepEqual(r, found) {
				t.Fatalf("table %d: key %q has %+v", i, r.Key, r)
			} else if !r.Content.IsZero() {
				contents++
			}
		}
		if len(records) != len(p.model) || contents != p.table.contents {
			t.Errorf("table %d: %d records, want %d; %d contents, counted %d", i, len(records), len(p.model), contents, p.table.contents)
		}
	}
}

// fleet returns the tables of n agents, inserted in the given order, and the records' bytes.
func fleet(order []int) (t *tables, size int) {
	t = newTables()
	for _, id := range order {
		key := strconv.Itoa(id)
		t.change(ledger.Put(ledger.Keys, key, make([]byte, 104)))
		t.change(ledger.Put(ledger.Members, key, []byte("default")))
		size += 2*len(key) + 104 + 7
	}
	return t, size
}

func memory() (m runtime.MemStats) {
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m
}

func TestTables_CostLittleMoreThanTheirBytes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2)).Perm(30000) // the order in snapshots of Testudo 0.2
	for name, order := range map[string][]int{"random": random, "ascending": slices.Sorted(slices.Values(random))} {
		before := memory()
		all, size := fleet(order)
		filled := memory()
		if used := int(filled.HeapAlloc - before.HeapAlloc); used > size*5/4 {
			t.Errorf("%s: %d bytes of records take %d", name, size, used)
		}
		check.Must(t, all.clone().write(io.Discard))
		if allocated := int(memory().TotalAlloc - filled.TotalAlloc); allocated > size/5 {
			t.Errorf("%s: a snapshot of %d bytes allocates %d", name, size, allocated)
		}
	}
}

func FuzzReadTables(f *testing.F) {
	f.Add([]byte(tablesMagic + "\x01\x02" + "\x00\x04keys\x012\x01b" + "\x00\x04keys\x011\x00" + "\x01\x04keys\x012\x00"))
	f.Add([]byte(tablesMagic + "\x01\x02\x00\x04ke"))
	f.Add([]byte(tablesMagic))
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := readTables(iotest.OneByteReader(bytes.NewReader(data)))
		rest, isTables := bytes.CutPrefix(data, []byte(tablesMagic))
		d, want := decoder{rest: rest}, newTables()
		for want.lineage, want.index = d.number(), d.number(); len(d.rest) > 0; {
			want.change(d.change())
		}
		if !isTables || d.failed {
			if !errors.Is(err, errTables) {
				t.Fatalf("malformed tables give %v", err)
			}
			return
		}
		check.Must(t, err)
		_, gotDigest := got.measure()
		if _, wantDigest := want.measure(); gotDigest != wantDigest {
			t.Error("reading in pieces gives other tables")
		}
	})
}

func TestReadTables_ReportsAFailedRead(t *testing.T) {
	all, _ := fleet([]int{1, 2})
	var encoded bytes.Buffer
	check.Must(t, all.write(&encoded))
	if _, err := readTables(io.MultiReader(&encoded, iotest.ErrReader(io.ErrUnexpectedEOF))); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("got %v", err)
	}
}

func BenchmarkReadTables(b *testing.B) {
	all, _ := fleet(slices.Sorted(slices.Values(rand.Perm(100000))))
	var encoded bytes.Buffer
	check.Must(b, all.write(&encoded))
	b.ReportAllocs()
	for b.Loop() {
		_, err := readTables(bytes.NewReader(encoded.Bytes()))
		check.Must(b, err)
	}
}
