package backup

import (
	"log/slog"
	"path/filepath"
	"testing"

	"testudo/internal/analysis/spool"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

// The node has crashed between the commit of an alert and its write.
func TestRestore_KeepsTheLastCommit(t *testing.T) {
	dir := fill(t, month{"01.json": records("a")}.home(t), layout.EventSpoolDir+"/other", "")
	start := func() *spool.Spool {
		s, err := spool.Open(spool.Options{Home: dir, MaxBytes: 64 << 20, Workers: 1, Log: slog.New(slog.DiscardHandler)})
		check.Must(t, err)
		check.Must(t, s.Recover())
		return s
	}
	s := start()
	check.Must(t, s.Commit(nil, nil, []spool.Output{{Path: filepath.Join(dir, january+"01.json"), Offset: int64(len(records("a"))), Data: []byte(records("x"))}}))
	check.Must(t, s.Close())
	restore(t, month{"01.json": records("ab")}.archive(t), Target{Dir: dir})
	check.Must(t, start().Close())
	month{"01.json": records("ax"), "01-001.json": records("b")}.expectIn(t, dir)
}
