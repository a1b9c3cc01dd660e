package content

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"

	"golang.org/x/sync/errgroup"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func wantError(t *testing.T, err, want error) {
	t.Helper()
	if !errors.Is(err, want) {
		t.Fatalf("got %v, want %v", err, want)
	}
}

func open(t *testing.T, dir string, opts Options) *Store {
	t.Helper()
	s, err := Open(dir, opts)
	check.Must(t, err)
	return s
}

func digestOf(text string) Digest { return manifest.DigestOf([]byte(text)) }

// put stores the texts and returns their digests.
func put(t *testing.T, s *Store, texts ...string) []Digest {
	t.Helper()
	digests := make([]Digest, len(texts))
	for i, text := range texts {
		digests[i] = digestOf(text)
		check.Must(t, s.Put(digests[i], strings.NewReader(text)))
	}
	return digests
}

// wantFiles checks that the store and its directory hold exactly these texts.
func wantFiles(t *testing.T, s *Store, texts ...string) {
	t.Helper()
	for _, text := range texts {
		r, err := s.Open(digestOf(text))
		check.Must(t, err)
		got, err := io.ReadAll(r)
		check.Must(t, errors.Join(err, r.Close()))
		if string(got) != text {
			t.Errorf("read %.20q, want %.20q", got, text)
		}
	}
	entries, err := os.ReadDir(s.dir)
	check.Must(t, err)
	if len(entries) != len(texts) {
		t.Errorf("the directory holds %d files, want %d", len(entries), len(texts))
	}
}

func TestStore_OnlySyncedFilesSurviveARestart(t *testing.T) {
	s := open(t, t.TempDir(), Options{})
	digests := put(t, s, "rules", "", "maybe torn")
	check.Must(t, s.Sync(digests[:2]...))
	wantFiles(t, s, "rules", "", "maybe torn")

	s = open(t, s.dir, Options{})
	wantFiles(t, s, "rules", "")
	wantError(t, s.Sync(digests...), ErrMissing)
	put(t, s, "rules", "lists")
	check.Must(t, s.Sync())
	wantFiles(t, open(t, s.dir, Options{}), "rules", "", "lists")
}

func TestStore_ConcurrentCallsForOneFile(t *testing.T) {
	s := open(t, t.TempDir(), Options{})
	var group errgroup.Group
	for range 8 {
		group.Go(func() error {
			return errors.Join(s.Put(digestOf("rules"), strings.NewReader("rules")), s.Sync(digestOf("rules")))
		})
	}
	check.Must(t, group.Wait())
	wantFiles(t, open(t, s.dir, Options{}), "rules")
}

func TestPut_LeavesNothingAfterAFailure(t *testing.T) {
	full := func(string) error { return syscall.ENOSPC }
	for _, tt := range []struct {
		name string
		opts Options
		from io.Reader
		want error
	}{
		{"changed meanwhile", Options{}, strings.NewReader("other"), ledger.ErrMismatch},
		{"unreadable", Options{}, iotest.ErrReader(syscall.EIO), syscall.EIO},
		{"too large", Options{MaxSize: 4}, strings.NewReader("rules"), ledger.ErrTooLarge},
		{"disk full", Options{Fault: full}, strings.NewReader("rules"), syscall.ENOSPC},
	} {
		t.Run(tt.name, func(t *testing.T) {
			s := open(t, t.TempDir(), tt.opts)
			wantError(t, s.Put(digestOf("rules"), tt.from), tt.want)
			wantFiles(t, s)
		})
	}
}

func TestOpen_DropsADamagedFile(t *testing.T) {
	for _, damaged := range []string{"rulez", "rul", "rules and more", ""} {
		s := open(t, t.TempDir(), Options{NoSync: true})
		digest := put(t, s, "rules")[0]
		check.Must(t, os.WriteFile(s.path(digest, false), []byte(damaged), 0o600))
		r, err := s.Open(digest)
		if damaged == "" {
			wantError(t, err, ErrMissing)
		} else {
			// Read exactly the file's size: the damage must be reported even to a caller
			// that never reaches io.EOF.
			_, err = io.CopyN(new(bytes.Buffer), r, int64(len(damaged)))
			wantError(t, err, ledger.ErrMismatch)
			check.Must(t, r.Close())
		}
		wantFiles(t, s)
		put(t, s, "rules")
		wantFiles(t, s, "rules")
	}
}

func TestHas_NoticesAFileDeletedByHand(t *testing.T) {
	s := open(t, t.TempDir(), Options{NoSync: true})
	digest := put(t, s, "rules")[0]
	check.Must(t, os.Remove(s.path(digest, false)))
	if s.Has(digest) {
		t.Error("Has reports the deleted file")
	}
}

func TestCollect_SparesAFileTwiceAfterItsLastUse(t *testing.T) {
	s := open(t, t.TempDir(), Options{NoSync: true})
	none := func(Digest) bool { return false }
	put(t, s, "named", "asked for", "unused")
	check.Must(t, s.Collect(none))
	check.Must(t, s.Collect(func(d Digest) bool { return d == digestOf("named") }))
	s.Has(digestOf("asked for"))
	for round, want := range []int{2, 2, 0} {
		check.Must(t, s.Collect(none))
		if entries, _ := os.ReadDir(s.dir); len(entries) != want {
			t.Errorf("round %d leaves %d files, want %d", round, len(entries), want)
		}
	}
}
