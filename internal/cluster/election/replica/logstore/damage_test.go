package logstore_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/testkit/check"
)

const pageSize = 4096

// filled returns the directory of a closed store with entries 3 to 16, some free pages,
// and term 7.
func filled(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	s := open(t, dir, noSync)
	check.Must(t, s.StoreLogs(entries(1, 1, 15)))
	check.Must(t, s.DeleteRange(1, 2))
	check.Must(t, s.StoreLogs(entries(1, 16, 16)))
	check.Must(t, s.SetUint64([]byte("CurrentTerm"), 6))
	check.Must(t, s.SetUint64([]byte("CurrentTerm"), 7))
	check.Must(t, s.Close())
	return dir
}

func readFile(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	check.Must(t, err)
	return data
}

// flip inverts some bits of one byte in a file.
func flip(t *testing.T, path string, offset int, mask byte) {
	t.Helper()
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	check.Must(t, err)
	b := make([]byte, 1)
	_, err = f.ReadAt(b, int64(offset))
	check.Must(t, err)
	_, err = f.WriteAt([]byte{b[0] ^ mask}, int64(offset))
	check.Must(t, errors.Join(err, f.Close()))
}

// This test flips bits densely at the start of each page, which holds the tree's structure,
// and only samples the rest.
func TestOpen_FlippedBitsAreHarmlessOrDetected(t *testing.T) {
	dir := filled(t)
	path := filepath.Join(dir, logstore.LogFile)
	want, detected := entries(1, 3, 16), 0
	for offset := range len(bytes.TrimRight(readFile(t, path), "\x00")) {
		if offset%pageSize >= 80 && offset%509 != 0 {
			continue
		}
		mask := byte(1) << (offset / 8 % 3)
		flip(t, path, offset, mask)
		s, err := logstore.Open(dir, noSync)
		switch {
		case errors.Is(err, logstore.ErrDamaged):
			detected++
		case err != nil:
			t.Fatalf("byte %d: %v, want ErrDamaged", offset, err)
		default:
			wantLog(t, s, want)
			check.Must(t, s.Close())
		}
		flip(t, path, offset, mask)
	}
	if detected < 300 {
		t.Errorf("only %d flips were detected; the test misses the used pages", detected)
	}
}

func TestOpen_ReportsDamage(t *testing.T) {
	cut := func(size int64) func(string) error {
		return func(path string) error { return os.Truncate(path, size) }
	}
	flips := func(offsets ...int) func(string) error {
		return func(path string) error {
			for _, offset := range offsets {
				flip(t, path, offset, 1)
			}
			return nil
		}
	}
	for _, tt := range []struct {
		name, file string
		damage     func(path string) error
	}{
		{"log deleted", logstore.LogFile, os.Remove},
		{"log emptied", logstore.LogFile, cut(0)},
		{"log cut", logstore.LogFile, cut(5 * pageSize)},
		// bbolt alone would fall back to the other meta page, and lose entry 16.
		{"first meta page", logstore.LogFile, flips(64)},
		{"second meta page", logstore.LogFile, flips(pageSize + 64)},
		{"vote deleted", logstore.VoteFile, os.Remove},
		{"vote emptied", logstore.VoteFile, cut(0)},
		{"both copies of the vote", logstore.VoteFile, flips(10, pageSize+10)},
	} {
		t.Run(tt.name, func(t *testing.T) {
			dir := filled(t)
			path := filepath.Join(dir, tt.file)
			check.Must(t, tt.damage(path))
			for range 2 { // the first attempt must not cover up the damage
				if _, err := logstore.Open(dir, noSync); !errors.Is(err, logstore.ErrDamaged) || !strings.Contains(err.Error(), path) {
					t.Fatalf("Open: %v, want ErrDamaged with the file's path", err)
				}
			}
		})
	}
}

// A crash during an append can leave some new pages on disk while the meta pages are still
// the old ones. Open must drop the unfinished append.
func TestOpen_DropsATornTail(t *testing.T) {
	dir := filled(t)
	path := filepath.Join(dir, logstore.LogFile)
	before := readFile(t, path)
	s := open(t, dir, noSync)
	check.Must(t, s.StoreLogs(entries(1, 17, 30)))
	check.Must(t, s.Close())
	after := readFile(t, path)
	before = append(before, make([]byte, len(after)-len(before))...)
	for written := 2 * pageSize; written < len(after); written += 2*pageSize + 512 {
		check.Must(t, os.WriteFile(path, slices.Concat(before[:2*pageSize], after[2*pageSize:written], before[written:]), 0o600))
		s := open(t, dir, noSync)
		wantLog(t, s, entries(1, 3, 16))
		check.Must(t, s.StoreLogs(entries(1, 17, 18)))
		wantLog(t, s, entries(1, 3, 18))
		check.Must(t, s.Close())
	}
}

func TestOpen_FinishesAnInterruptedCreation(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, os.WriteFile(filepath.Join(dir, logstore.LogFile+".new"), []byte("torn"), 0o600))
	check.Must(t, open(t, dir, noSync).Close())
	check.Must(t, os.Remove(filepath.Join(dir, logstore.VoteFile)))
	wantNumber(t, open(t, dir, noSync), "CurrentTerm", 0)
}

func TestOpen_KeepsTheLatestVoteIfOneCopyIsDamaged(t *testing.T) {
	for slot := range 2 {
		dir := filled(t)
		path := filepath.Join(dir, logstore.VoteFile)
		flip(t, path, slot*pageSize+20, 4)
		s := open(t, dir, noSync)
		wantNumber(t, s, "CurrentTerm", 7)
		// The next change repairs the copy.
		check.Must(t, s.SetUint64([]byte("CurrentTerm"), 8))
		check.Must(t, s.Close())
		flip(t, path, (1-slot)*pageSize+20, 4)
		wantNumber(t, open(t, dir, noSync), "CurrentTerm", 8)
	}
}

func TestStore_FindsDamageWhileRunning(t *testing.T) {
	for name, damage := range map[string]func(t *testing.T, path string){
		"flipped bit": func(t *testing.T, path string) {
			flip(t, path, bytes.Index(readFile(t, path), []byte("entry 5 of")), 1)
		},
		"mapped pages vanish": func(t *testing.T, path string) { check.Must(t, os.Truncate(path, 2*pageSize)) },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := open(t, dir, noSync)
			check.Must(t, s.StoreLogs(entries(1, 1, 20)))
			damage(t, filepath.Join(dir, logstore.LogFile))
			if _, err := readAll(s); !errors.Is(err, logstore.ErrDamaged) {
				t.Fatalf("reading: %v, want ErrDamaged", err)
			}
			<-s.Damaged()
			if err := s.Problem(); !errors.Is(err, logstore.ErrDamaged) {
				t.Errorf("Problem() = %v", err)
			}
			if err := s.Set([]byte("LastVoteCand"), []byte("b")); !errors.Is(err, logstore.ErrStopped) {
				t.Errorf("voting with a damaged log: %v, want ErrStopped", err)
			}
		})
	}
}
