package alertindex

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/testkit/check"
)

const excerptLevel = 7

// mixedFile writes and opens an indexed file with one block, which has all levels and a damaged line.
func (f *fixture) mixedFile(id dayfile.ID) *File {
	var text strings.Builder
	for n := range 300 {
		fmt.Fprintf(&text, `{"timestamp":"2026-05-14T10:00:00.%03dZ","rule":{"level":%d,"id":"%d","groups":["g%d"]},`+
			`"agent":{"id":"%03d","name":"host-%[5]d"},"data":{"srcip":"192.0.2.%d","dstuser":"u%d"}}`+"\n", n, n%16, n%5, n%3, n%23, n%11, n%7)
		if n == 100 {
			text.WriteString("damaged\n")
		}
	}
	f.write(id, text.String()+strings.Repeat(" ", blockgzip.BlockSize)+record(0)) // fills the block
	f.round()
	file, err := f.dir.Open(id)
	check.Must(f, err)
	f.Cleanup(file.Close)
	file.ReadIndex()
	return file
}

// describeRows returns all that a block says about its damaged rows, and about those from excerptLevel on.
func describeRows(b *Block) (rows []string) {
	for row := range b.Rows() {
		rule, level := b.Rule(b.Kind(row))
		if b.Kind(row) == Damaged {
			rows = append(rows, fmt.Sprint("damaged", b.Offset(row), b.End(row)))
		}
		if level < excerptLevel {
			continue
		}
		text := fmt.Sprint(b.Time(row), rule, level, b.Agent(b.Source(row)), string(b.Name(b.Source(row))), b.Offset(row), b.End(row))
		for column := range alertquery.Columns {
			values, _ := indexedValues(b, column, row)
			text += values
		}
		rows = append(rows, text)
	}
	return rows
}

func TestExcerpt_SaysTheSameAsItsBlock(t *testing.T) {
	f := newFixture(t)
	file := f.mixedFile(dayfile.ID{Day: 20200101})
	var r Reader
	whole, err := r.Load(file, file.Blocks[0])
	check.Must(t, err)
	want := describeRows(whole)
	present := alertquery.AppendWords(nil, []byte("u3"))
	absent := alertquery.AppendWords(nil, []byte("xylophone"))

	cache := NewExcerptCache(excerptLevel, 1<<20)
	for _, reader := range []*Reader{&r, new(Reader), &r} {
		b, err := cache.Load(reader, file, file.Blocks[0])
		check.Must(t, err)
		if got := describeRows(b); b.Rows() != len(want) || !slices.Equal(got, want) {
			t.Errorf("got %d rows: %q, want %q", b.Rows(), got, want)
		}
		if !b.MayHave(present) || b.MayHave(absent) {
			t.Error("the excerpt doesn't use its block's filter")
		}
	}
	whole, err = r.Load(file, file.Blocks[0])
	check.Must(t, err)
	if !slices.Equal(describeRows(whole), want) {
		t.Error("an excerpt has left traces in its reader")
	}

	check.Must(t, os.Truncate(f.dir.indexPath(file.ID, false), 0))
	b, err := cache.Load(&r, file, file.Blocks[0])
	check.Must(t, err)
	if b.Rows() != len(want) || b.Values(alertquery.Addresses) != nil || !b.MayHave(absent) {
		t.Error("without the index, an excerpt must keep its rows, and leave the rest to the lines")
	}
}

func TestExcerptCache_KeepsTheNewestFiles(t *testing.T) {
	f := newFixture(t)
	cache := NewExcerptCache(excerptLevel, 1)
	for _, step := range []struct{ day, kept int }{{20200102, 20200102}, {20200101, 20200102}, {20200103, 20200103}} {
		file := f.mixedFile(dayfile.ID{Day: step.day})
		b, err := cache.Load(new(Reader), file, file.Blocks[0])
		check.Must(t, err)
		own := cache.files[dayfile.ID{Day: step.kept}]
		if len(describeRows(b)) == 0 || len(cache.files) != 1 || own == nil || own.size != cache.size {
			t.Errorf("after %d, the cache has %d bytes in %v", step.day, cache.size, cache.files)
		}
	}
}
