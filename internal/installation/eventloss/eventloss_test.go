package eventloss

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestRecord_OutlivesTheProcess(t *testing.T) {
	dir, log := t.TempDir(), check.NewLog()
	r := Open(dir, log.Logger)
	if r.EndHandover(false) || r.Latest() != (Period{}) {
		t.Errorf("a new home has the loss %v", r.Latest())
	}
	from := time.Now().Add(-time.Hour)
	r.NoteSince(from) // its directory is missing
	r.Note()
	log.Want(t, "Can't save")

	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
	r.Flush()
	if got := Open(dir, log.Logger).Latest(); got != r.Latest() || got.From != from.UnixMilli() {
		t.Errorf("got %v after a restart, and %v before", got, r.Latest())
	}
}

func TestRecord_Handover(t *testing.T) {
	for _, hasArrived := range []bool{true, false} {
		dir, log := t.TempDir(), check.NewLog()
		check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
		Open(dir, log.Logger).BeginHandover()
		isLost := Open(dir, log.Logger).EndHandover(hasArrived)
		later := Open(dir, log.Logger)
		if isLost == hasArrived || later.EndHandover(false) || (later.Latest().Until != 0) != isLost {
			t.Errorf("arrived: %t, lost: %t, record: %v", hasArrived, isLost, later.Latest())
		}
	}
}
