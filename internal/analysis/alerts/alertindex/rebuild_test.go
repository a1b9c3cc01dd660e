package alertindex

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/testkit/check"
)

// indexWithoutValues gives a plain file an index as Testudo 0.4 does.
func (f *fixture) indexWithoutValues(id dayfile.ID) {
	file, err := f.dir.Open(id)
	check.Must(f, err)
	defer file.Close()
	out, err := file.openIndex()
	check.Must(f, err)
	defer out.Close()
	var r Reader
	stream := file.From(0, false)
	for e, err := stream.Next(&r); err == nil; e, err = stream.Next(&r) {
		r.Build(&e)
		_, err = out.Write(appendRecord(nil, &e, r.body))
		check.Must(f, err)
	}
}

// expectValues checks which blocks of a file's index have values.
func (f *fixture) expectValues(id dayfile.ID, want ...bool) {
	f.Helper()
	file, err := f.dir.Open(id)
	check.Must(f, err)
	defer file.Close()
	file.ReadIndex()
	var got []bool
	for _, e := range file.Blocks {
		b, err := new(Reader).Load(file, e)
		check.Must(f, err)
		got = append(got, b.hasValues)
	}
	if !slices.Equal(got, want) {
		f.Errorf("the blocks with values are %v, want %v", got, want)
	}
}

func TestRebuild_OldIndexAnswersAndGrowsUntilItIsReplaced(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 2))
	f.indexWithoutValues(today)
	f.write(today, blocks(4, 1))
	_, err := f.indexer.update(t.Context(), f.dir)
	check.Must(t, err)
	f.expectValues(today, false, false, true)

	stopped, cancel := context.WithCancel(t.Context())
	cancel()
	if f.indexer.rebuild(stopped, f.indexer.state(f.dir, today)) == nil || len(f.indexes()) != 1 {
		t.Errorf("a cancelled rebuild succeeds, or leaves %v", f.indexes())
	}
	f.expectValues(today, false, false, true)

	check.Must(t, os.WriteFile(f.indexes()[0]+draftSuffix, []byte("left by a power cut"), 0o600))
	f.round()
	f.expectValues(today, true, true, true)
	f.expectAsParsed(3)
	if len(f.indexes()) != 1 {
		t.Errorf("the indexes are %v", f.indexes())
	}
}

func TestRebuild_KeepsTheBlocksThatCameMeanwhile(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 1))
	f.indexWithoutValues(today)
	file, err := f.dir.Open(today)
	check.Must(t, err)
	defer file.Close()
	file.ReadIndex()
	out, err := file.createIndex(f.indexes()[0] + draftSuffix)
	check.Must(t, err)
	defer out.Close()
	w := writer{file: file, out: out, progress: func(int64) {}}
	check.Must(t, w.rewrite(t.Context(), file.Blocks))

	f.write(today, blocks(2, 1))
	_, err = f.indexer.visit(t.Context(), f.indexer.state(f.dir, today), true)
	check.Must(t, err)
	check.Must(t, w.replaceIndex(t.Context()))
	f.expectValues(today, true, true)
	f.expectAsParsed(2)
}

func TestRebuild_FailureLeavesTheOldIndex(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 1))
	f.indexWithoutValues(today)
	check.Must(t, os.MkdirAll(filepath.Join(f.indexes()[0]+draftSuffix, "obstacle"), 0o750))
	f.round()
	f.expectValues(today, false)
	if len(f.indexer.filesToCheck()) > 0 {
		t.Error("the rebuild is retried at once")
	}
}

func TestTable_HasValuesAlthoughTheIndexLacksThem(t *testing.T) {
	f := newFixture(t)
	f.write(today, blocks(0, 1))
	f.indexWithoutValues(today)
	file, err := f.dir.Open(today)
	check.Must(t, err)
	defer file.Close()
	file.ReadIndex()
	var r Reader
	check.Must(t, r.ReadText(file, &file.Blocks[0]))
	if table := r.Table(file, file.Blocks[0], file.Indexed()); !bytes.Contains(table.Columns, []byte("user1")) {
		t.Errorf("the columns are %q", table.Columns)
	}
}
