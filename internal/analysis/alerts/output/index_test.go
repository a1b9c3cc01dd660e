package output

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/analysis/spool"
	"testudo/internal/testkit/check"
)

// The files are spoilt while the Indexer runs, so their index can only come from the workers.
func TestWorkers_IndexWhatTheyRender(t *testing.T) {
	home := t.TempDir()
	o := options(home)
	o.Files.Index = &alertindex.Indexer{Home: home}
	o.Files.Commit = func([]spool.Ticket, []byte, []spool.Output) error { return nil }
	out, err := Open(o, hits{})
	check.Must(t, err)
	var done sync.WaitGroup
	for i := range 4 {
		done.Go(func() {
			w := out.Worker()
			for n := range 800 {
				writeSome(w, i, n)
			}
			w.Flush()
		})
	}
	done.Wait()
	check.Must(t, out.Close())
	swap := func(from, to string) {
		for _, name := range []string{"alerts/alerts.json", "archives/archives.json"} {
			path := filepath.Join(home, "logs", name)
			text, err := os.ReadFile(path)
			check.Must(t, err)
			text = bytes.Replace(text, []byte(from), []byte(to), 1)
			check.Must(t, os.WriteFile(path, text, 0o600))
		}
	}
	swap("quoted", "spoilt")
	_, err = o.Files.Index.Round(t.Context())
	check.Must(t, err)
	swap("spoilt", "quoted")
	for _, d := range []alertindex.Dir{{Home: home}, {Home: home, Archives: true}} {
		listing, err := d.List()
		check.Must(t, err)
		f, err := d.Open(listing.Files[0])
		check.Must(t, err)
		t.Cleanup(f.Close)
		f.ReadIndex()
		if len(f.Blocks) == 0 {
			t.Fatalf("%s has no index", d)
		}
		var r alertindex.Reader
		block, err := r.Load(f, f.Blocks[0])
		check.Must(t, err)
		check.Must(t, r.ReadText(f, &f.Blocks[0]))
		words := alertquery.AppendWords(nil, []byte("quoted web-01"))
		if block.Rows() != bytes.Count(r.Text(), []byte("\n")) || !block.MayHave(words) {
			t.Errorf("the index of %s lacks rows or words", d)
		}
	}
}
