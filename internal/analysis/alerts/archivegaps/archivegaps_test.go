package archivegaps

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func hour(n int) time.Time { return time.Date(2026, time.March, 3, n, 0, 0, 0, time.UTC) }

func write(t *testing.T, dir, name, text string) {
	t.Helper()
	path := filepath.Join(dir, name)
	check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
	check.Must(t, os.WriteFile(path, []byte(text), 0o600))
}

func wantGaps(t *testing.T, dir string, want ...Gap) {
	t.Helper()
	got, err := Load(dir)
	check.Must(t, err)
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestNote_BeginsAGapAtTheLastArchivedEvent(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, Note(dir, true, hour(0)))
	wantGaps(t, dir)

	write(t, dir, "logs/archives/2026/Mar/ossec-archive-03.json", `{"timestamp":"2026-03-03T02:00:00.000+0000","agent":{"id":"001"}}`+"\n")
	check.Must(t, Note(dir, false, hour(3)))
	check.Must(t, Note(dir, false, hour(4)))
	wantGaps(t, dir, Gap{From: hour(2)})
	check.Must(t, Note(dir, true, hour(5)))
	wantGaps(t, dir, Gap{hour(2), hour(5)})

	check.Must(t, Note(dir, false, hour(6)))
	check.Must(t, Note(dir, true, hour(1))) // the clock was set back
	wantGaps(t, dir, Gap{hour(2), hour(5)}, Gap{hour(1), hour(2)})
}

func TestNote_ReplacesADamagedFileButKeepsANewerOne(t *testing.T) {
	dir := t.TempDir()
	write(t, dir, layout.ArchiveGaps, "{")
	check.Must(t, Note(dir, true, hour(1)))
	wantGaps(t, dir, Gap{Until: hour(1)})

	write(t, dir, layout.ArchiveGaps, `{"version":2}`)
	if Note(dir, false, hour(2)) == nil {
		t.Error("a file of a later version was overwritten")
	}
}

func TestJoin(t *testing.T) {
	got := Join([]Gap{{hour(8), hour(9)}, {From: hour(7)}, {hour(2), hour(3)}, {hour(1), hour(4)}, {Until: hour(1)}, {hour(5), hour(6)}})
	want := []Gap{{Until: hour(4)}, {hour(5), hour(6)}, {From: hour(7)}}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
