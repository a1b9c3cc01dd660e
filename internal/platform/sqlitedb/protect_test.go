package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// logLines is an io.Writer that sends each log line to the channel.
type logLines chan string

func (l logLines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}

// protected opens a database and calls Protect on it. The database has one row in the
// main file and one in the write-ahead log.
func protected(t *testing.T, board *status.Board) (*DB, logLines) {
	t.Helper()
	o := testOptions(t)
	o.Path, o.Rollback, o.LogPages = filepath.Join(t.TempDir(), "queue", "db", "pets.db"), true, 20
	check.Must(t, MakeDir(filepath.Dir(o.Path)))
	db := mustOpen(t, o)
	addPet(t, db, "in the file")
	check.Must(t, db.Close())
	check.Must(t, os.Chtimes(o.Path, time.Time{}, time.Unix(1, 0))) // so that any later write changes the mtime
	db, log := mustOpen(t, o), make(logLines, 100)
	check.Must(t, db.Protect(t.Context(), Protection{
		Log: slog.New(slog.NewTextHandler(log, nil)), Health: board, Refill: func(context.Context, string) error { return nil },
	}))
	addPet(t, db, "in the log")
	return db, log
}

// petsOnDisk returns the number of rows that a restart after kill -9 would find.
func petsOnDisk(t *testing.T, db *DB) int {
	t.Helper()
	o := testOptions(t)
	check.Must(t, os.CopyFS(filepath.Dir(o.Path), os.DirFS(filepath.Dir(db.Path()))))
	return countPets(t, mustOpen(t, o))
}

func TestProtect_LosesNothing(t *testing.T) {
	empty := mustOpen(t, testOptions(t))
	check.Must(t, empty.Close())
	other, err := os.ReadFile(empty.Path())
	check.Must(t, err)
	accidents := map[string]func(path string) error{
		"rm":           os.Remove,
		"rm wal":       func(p string) error { return os.Remove(p + "-wal") },
		"rm shm":       func(p string) error { return os.Remove(p + "-shm") },
		"rm queue":     func(p string) error { return os.RemoveAll(filepath.Join(p, "../..")) },
		"mv away":      func(p string) error { return os.Rename(p, p+".old") },
		"mv over":      func(p string) error { return errors.Join(os.WriteFile(p+"2", other, 0o600), os.Rename(p+"2", p)) },
		"cp over":      func(p string) error { return os.WriteFile(p, other, 0o600) },
		"truncate":     func(p string) error { return os.Truncate(p, 0) },
		"truncate wal": func(p string) error { return os.Truncate(p+"-wal", 0) },
		"truncate shm": func(p string) error { return os.Truncate(p+"-shm", 0) },
	}
	for name, accident := range accidents {
		for _, then := range []string{"write", "read", "close", "idle"} {
			t.Run(name+"/"+then, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					db, log := protected(t, nil)
					check.Must(t, accident(db.Path()))
					want := 2
					switch then {
					case "write":
						addPet(t, db, "afterwards")
						want++
					case "read":
						if got := countPets(t, db); got != want {
							t.Errorf("read %d pets", got)
						}
					case "close":
						check.Must(t, db.Close())
					}
					if line := <-log; !strings.Contains(line, "rebuilt it") {
						t.Error(line)
					}
					if got := petsOnDisk(t, db); got != want {
						t.Errorf("%d pets on the disk, want %d", got, want)
					}
					if kept, _ := filepath.Glob(db.Path() + ".replaced-*"); name == "mv over" && len(kept) != 1 {
						t.Errorf("the other file is kept as %v", kept)
					}
				})
			})
		}
	}
}

func TestProtect_OrdinaryUseIsNotTampering(t *testing.T) {
	db, log := protected(t, nil)
	addPet(t, mustOpen(t, db.o), "of another program")
	for i := range 70 { // enough writes to trigger several checkpoints
		addPet(t, db, fmt.Sprint(i))
	}
	check.Must(t, os.Chmod(db.Path(), 0o600))
	check.Must(t, db.WriteWithoutTx(t.Context(), func(c *Conn) error { return Exec(c, "VACUUM") }))
	addPet(t, db, "last")
	if len(log) > 0 {
		t.Error(<-log)
	}
}

func TestProtect_CheckpointOfAnotherProgram(t *testing.T) {
	const write = "INSERT INTO pet (name) VALUES (random())"
	for _, script := range [][]string{
		{"PRAGMA wal_checkpoint(PASSIVE)"},
		{"PRAGMA wal_checkpoint(TRUNCATE)"},
		{"PRAGMA wal_checkpoint(FULL)", write},
		{"PRAGMA wal_autocheckpoint = 1", write, write, "VACUUM"},
	} {
		t.Run(script[0], func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				db, log := protected(t, nil)
				check.Must(t, mustOpen(t, db.o).WriteWithoutTx(t.Context(), func(c *Conn) error { return ExecAll(c, script...) }))
				countPets(t, db)
				if len(log) > 0 {
					t.Fatal(<-log)
				}
				check.Must(t, os.Truncate(db.Path(), 0))
				countPets(t, db)
				if len(log) == 0 {
					t.Error("the checkpoint hides a later accident")
				}
			})
		})
	}
}

// TestProtect_LogRewound checks that Protect notices when someone restores a recent
// copy of the files with "cp -a". That changes neither the file sizes nor the main
// file's mtime.
func TestProtect_LogRewound(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log := protected(t, nil)
		earlier, err := os.ReadFile(db.Path() + "-shm")
		check.Must(t, err)
		addPet(t, db, "after the copy")
		check.Must(t, os.WriteFile(db.Path()+"-shm", earlier, 0o600))
		countPets(t, db)
		if len(log) == 0 {
			t.Error("a lost commit wasn't logged")
		}
	})
}

func TestProtect_KeepsFileThatArrivesDuringRebuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, _ := protected(t, nil)
		db.protector.Load().Refill = func(context.Context, string) error {
			return os.WriteFile(db.Path(), []byte("the only copy"), 0o600)
		}
		check.Must(t, errors.Join(os.Remove(db.Path()), os.Truncate(db.Path()+"-wal", 0)))
		addPet(t, db, "afterwards")
		if kept, _ := filepath.Glob(db.Path() + ".replaced-*"); len(kept) != 1 {
			t.Errorf("the other file is kept as %v", kept)
		}
	})
}

func TestProtect_RefillsAfterFailedRebuild(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, log := protected(t, nil)
		db.protector.Load().Refill = func(context.Context, string) error {
			if os.Remove(db.Path()) == nil { // fail the first rebuild and leave no file for the second one
				return errors.New("disk is full")
			}
			return nil
		}
		check.Must(t, os.Chtimes(db.Path(), time.Time{}, time.Unix(2, 0)))
		if db.Write(t.Context(), AnySchema) == nil {
			t.Fatal("the first attempt didn't fail")
		}
		<-log
		if line := <-log; !strings.Contains(line, "from memory") {
			t.Error(line)
		}
	})
}

func TestProtect_DeletedUnderLoad(t *testing.T) {
	db, log := protected(t, nil)
	ctx, stop := context.WithCancel(t.Context())
	var users sync.WaitGroup
	want := 2
	users.Go(func() {
		for ; ctx.Err() == nil; want++ {
			addPet(t, db, fmt.Sprint(want))
			countPets(t, db)
		}
	})
	for _, suffix := range []string{"", "-wal", "-shm", ""} {
		check.Must(t, os.Remove(db.Path()+suffix))
		<-log
	}
	stop()
	users.Wait()
	if got := petsOnDisk(t, db); got != want {
		t.Errorf("%d pets, want %d", got, want)
	}
}

func TestProtect_RefusesWritesUntilRebuilt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := status.NewBoard()
		db, log := protected(t, board)
		dir := filepath.Dir(db.Path())
		check.Must(t, errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)))
		if err := db.Write(t.Context(), AnySchema); !errors.Is(err, ErrVanished) || board.Worst() != status.Critical {
			t.Errorf("%v, %v", err, board.All())
		}
		<-log
		check.Must(t, os.Remove(dir))
		<-log
		addPet(t, db, "afterwards")
		if got := petsOnDisk(t, db); got != 3 || len(board.All()) > 0 {
			t.Errorf("%d pets, %v", got, board.All())
		}
	})
}

func TestGuard_TextInDoubleQuotes(t *testing.T) {
	db := mustOpen(t, testOptions(t))
	addPet(t, db, "rex")
	const query = `SELECT "name" || "'s" FROM pet WHERE name = "rex"`
	check.Must(t, db.Read(t.Context(), func(c *Conn) error {
		check.Must(t, Guard(c, func() error {
			got, err := selectStrings(c, query)
			if fmt.Sprint(got) != "[rex's]" {
				t.Error(got)
			}
			return err
		}))
		if _, err := selectStrings(c, query); err == nil {
			t.Error("double-quoted strings are allowed outside Guard")
		}
		return nil
	}))
}
