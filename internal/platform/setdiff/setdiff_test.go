package setdiff_test

import (
	"bytes"
	"slices"
	"testing"

	"testudo/internal/platform/setdiff"
)

func TestTable_FindsTheBucketsThatDiffer(t *testing.T) {
	var a, b setdiff.Table
	for n := range 10_000 {
		setdiff.Add(&a, n, "default")
		setdiff.Add(&b, 9_999-n, []byte("default"))
	}
	if a.Total() != b.Total() || a.Differing(&b) != nil {
		t.Fatal("the order of changes matters")
	}
	// Two records of one bucket swap their contents, and a third one goes.
	setdiff.Add(&a, 20_000, "web")
	setdiff.Add(&a, 20_000+setdiff.Buckets, "db")
	setdiff.Add(&b, 20_000, "db")
	setdiff.Add(&b, 20_000+setdiff.Buckets, "web")
	setdiff.Remove(&b, 7, "default")
	if got, want := a.Differing(&b), []int{7, 20_000 % setdiff.Buckets}; !slices.Equal(got, want) || a.Total() == b.Total() {
		t.Errorf("buckets %v differ, want %v", got, want)
	}
}

func TestAdd_DoesNotAllocate(t *testing.T) {
	var table setdiff.Table
	text := []byte("default,web")
	if n := testing.AllocsPerRun(10, func() { setdiff.Add(&table, 1, text); setdiff.Add(&table, 2, string(text[:7])) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzDecode(f *testing.F) {
	var table setdiff.Table
	setdiff.Add(&table, 1, "default")
	f.Add(table.Encode())
	f.Add([]byte("short"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := setdiff.Decode(data); err == nil && !bytes.Equal(got.Encode(), data) {
			t.Error("the table encodes differently")
		}
	})
}
