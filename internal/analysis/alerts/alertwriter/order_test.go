package alertwriter

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/testkit/check"
)

// The files in their Order hold the records as they were written, however the date moves.
func TestWriter_RecordsTheOrderOfItsFiles(t *testing.T) {
	parent := t.TempDir()
	rapid.Check(t, func(r *rapid.T) {
		dir, err := os.MkdirTemp(parent, "")
		check.Must(t, err)
		o := Options{Dir: dir, Use: AlertsJSON}
		w := open(t, o, evening)
		var want strings.Builder
		for i, days := range rapid.SliceOfN(rapid.SampledFrom([]int{-365, -1, 0, 1, 2, 365}), 1, 8).Draw(r, "days") {
			now := evening.AddDate(0, 0, days)
			if rapid.Bool().Draw(r, "restarts") {
				closeWriter(t, w)
				if rapid.Bool().Draw(r, "loses its link") {
					check.Must(t, os.Remove(filepath.Join(dir, "alerts", "alerts.json")))
				}
				w = open(t, o, now)
			}
			w.Rotate(now)
			if rapid.Bool().Draw(r, "writes") {
				b := Batch{Text: []byte(strconv.Itoa(i) + "\n")}
				want.Write(b.Text)
				b.End(AlertsJSON, -1)
				w.Append(&b)
			}
		}
		closeWriter(t, w)

		alerts := filepath.Join(dir, "alerts")
		files := dayfile.AlertsJSON.Files(alerts)
		order, err := dayfile.AlertsJSON.Order(alerts)
		check.Must(t, err)
		slices.SortFunc(files, order.Compare)
		var got strings.Builder
		for _, id := range files {
			text, err := os.ReadFile(filepath.Join(alerts, dayfile.AlertsJSON.Name(id)))
			check.Must(t, err)
			got.Write(text)
		}
		if got.String() != want.String() {
			r.Fatalf("the files %v hold %q, want %q", files, got.String(), want.String())
		}
	})
}

func TestOpen_KeepsAnUnreadableOrder(t *testing.T) {
	o := Options{Dir: t.TempDir(), Use: AlertsJSON}
	closeWriter(t, open(t, o, evening))
	path := filepath.Join(o.Dir, "alerts", dayfile.AlertsJSON.OrderFile().Name)
	check.Must(t, os.Symlink(path, path))
	if w, err := Open(o, evening.AddDate(0, 0, -1)); err == nil {
		closeWriter(t, w)
		t.Error("got no error")
	}
	_, err := os.Readlink(path)
	check.Must(t, err)
}
