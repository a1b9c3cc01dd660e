package sums_test

import (
	"bytes"
	"slices"
	"testing"

	"testudo/internal/platform/sums"
)

func TestTable_FindsTheBucketsThatDiffer(t *testing.T) {
	var a, b sums.Table
	for n := range 10_000 {
		sums.Add(&a, n, "default")
		sums.Add(&b, 9_999-n, []byte("default"))
	}
	if a.Total() != b.Total() || a.Differing(&b) != nil {
		t.Fatal("the order of changes matters")
	}
	// Two records of one bucket swap their contents, and a third one goes.
	sums.Add(&a, 20_000, "web")
	sums.Add(&a, 20_000+sums.Buckets, "db")
	sums.Add(&b, 20_000, "db")
	sums.Add(&b, 20_000+sums.Buckets, "web")
	sums.Remove(&b, 7, "default")
	if got, want := a.Differing(&b), []int{7, 20_000 % sums.Buckets}; !slices.Equal(got, want) || a.Total() == b.Total() {
		t.Errorf("buckets %v differ, want %v", got, want)
	}
}

func TestAdd_DoesNotAllocate(t *testing.T) {
	var table sums.Table
	text := []byte("default,web")
	if n := testing.AllocsPerRun(10, func() { sums.Add(&table, 1, text); sums.Add(&table, 2, string(text[:7])) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzDecode(f *testing.F) {
	var table sums.Table
	sums.Add(&table, 1, "default")
	f.Add(table.Encode())
	f.Add([]byte("short"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := sums.Decode(data); err == nil && !bytes.Equal(got.Encode(), data) {
			t.Error("the table encodes differently")
		}
	})
}
