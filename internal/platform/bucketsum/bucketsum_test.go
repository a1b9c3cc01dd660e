package bucketsum_test

import (
	"bytes"
	"slices"
	"testing"

	"testudo/internal/platform/bucketsum"
)

func TestTable_FindsTheBucketsThatDiffer(t *testing.T) {
	var a, b bucketsum.Table
	for n := range 10_000 {
		bucketsum.Add(&a, n, "default")
		bucketsum.Add(&b, 9_999-n, []byte("default"))
	}
	if a.Total() != b.Total() || a.Differing(&b) != nil {
		t.Fatal("the order of changes matters")
	}
	// Two records of one bucket swap their contents, and a third one goes.
	bucketsum.Add(&a, 20_000, "web")
	bucketsum.Add(&a, 20_000+bucketsum.Buckets, "db")
	bucketsum.Add(&b, 20_000, "db")
	bucketsum.Add(&b, 20_000+bucketsum.Buckets, "web")
	bucketsum.Remove(&b, 7, "default")
	if got, want := a.Differing(&b), []int{7, 20_000 % bucketsum.Buckets}; !slices.Equal(got, want) || a.Total() == b.Total() {
		t.Errorf("buckets %v differ, want %v", got, want)
	}
}

func TestAdd_DoesNotAllocate(t *testing.T) {
	var table bucketsum.Table
	text := []byte("default,web")
	if n := testing.AllocsPerRun(10, func() { bucketsum.Add(&table, 1, text); bucketsum.Add(&table, 2, string(text[:7])) }); n > 0 {
		t.Errorf("%v allocations", n)
	}
}

func FuzzDecode(f *testing.F) {
	var table bucketsum.Table
	bucketsum.Add(&table, 1, "default")
	f.Add(table.Encode())
	f.Add([]byte("short"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := bucketsum.Decode(data); err == nil && !bytes.Equal(got.Encode(), data) {
			t.Error("the table encodes differently")
		}
	})
}
