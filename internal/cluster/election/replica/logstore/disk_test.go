package logstore_test

import (
	"errors"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/filelimit"
)

// failing returns a store and a flag. While the flag is set, op fails with EIO.
func failing(t *testing.T, op string) (*logstore.Store, *atomic.Bool) {
	t.Helper()
	broken := new(atomic.Bool)
	return open(t, t.TempDir(), logstore.Options{NoSync: true, Fault: func(got string) error {
		if got == op && broken.Load() {
			return syscall.EIO
		}
		return nil
	}}), broken
}

func background(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}

// wantStalled checks that the write is still blocked after three seconds of virtual time,
// and that Stalled reports this.
func wantStalled(t *testing.T, s *logstore.Store, done <-chan error) {
	t.Helper()
	select {
	case err := <-done:
		t.Fatalf("the write ended with %v", err)
	case <-time.After(3 * time.Second):
	}
	if got := s.Stalled(); got != 3*time.Second {
		t.Errorf("Stalled() = %v, want 3s", got)
	}
}

func wantHealthy(t *testing.T, s *logstore.Store) {
	t.Helper()
	if s.Stalled() != 0 || s.Problem() != nil {
		t.Errorf("Stalled() = %v, Problem() = %v; want neither", s.Stalled(), s.Problem())
	}
}

func TestStore_FullDiskFailsAppendsButNotVotes(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		dir := t.TempDir()
		s := open(t, dir, logstore.Options{})
		check.Must(t, s.StoreLogs(entries(1, 1, 20)))
		limit(256<<10, func() {
			if err := s.StoreLogs(entries(1, 21, 2000)); err == nil || errors.Is(err, logstore.ErrDamaged) {
				t.Fatalf("append beyond the limit: %v, want an error other than damage", err)
			}
			check.Must(t, s.SetUint64([]byte("CurrentTerm"), 2))
		})
		if s.Problem() == nil {
			t.Error("a saved vote has cleared the problem of the log")
		}
		check.Must(t, s.StoreLogs(entries(1, 21, 22)))
		wantHealthy(t, s)
		check.Must(t, s.Close())
		wantLog(t, open(t, dir, noSync), entries(1, 1, 22))
	})
}

func TestStore_HungDiskBlocksOnlyWrites(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		release := make(chan struct{})
		s := open(t, t.TempDir(), logstore.Options{NoSync: true, Fault: func(string) error {
			<-release
			return nil
		}})
		appended := background(func() error { return s.StoreLogs(entries(1, 1, 2)) })
		voted := background(func() error { return s.SetUint64([]byte("CurrentTerm"), 2) })
		wantStalled(t, s, appended)
		wantLog(t, s, nil)
		wantNumber(t, s, "CurrentTerm", 0)
		close(release)
		check.Must(t, errors.Join(<-appended, <-voted))
		wantHealthy(t, s)
	})
}

func TestSet_RetriesUntilTheDiskWorks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, broken := failing(t, logstore.OpVote)
		broken.Store(true)
		done := background(func() error { return s.SetUint64([]byte("CurrentTerm"), 2) })
		wantStalled(t, s, done)
		if err := s.Problem(); !errors.Is(err, syscall.EIO) {
			t.Errorf("Problem() = %v", err)
		}
		broken.Store(false)
		check.Must(t, <-done)
		wantNumber(t, s, "CurrentTerm", 2)
		wantHealthy(t, s)
	})
}

func TestStopWrites_NeitherPanicsRaftNorGrantsAVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, broken := failing(t, logstore.OpVote)
		check.Must(t, s.StoreLogs(entries(1, 1, 2)))
		broken.Store(true)
		term := background(func() error { return s.SetUint64([]byte("CurrentTerm"), 2) })
		vote := background(func() error { return s.SetUint64([]byte("LastVoteTerm"), 2) })
		wantStalled(t, s, vote)
		s.StopWrites()
		check.Must(t, <-term)
		for _, err := range []error{<-vote, s.StoreLogs(entries(2, 3, 3)), s.DeleteRange(1, 1)} {
			if !errors.Is(err, logstore.ErrStopped) {
				t.Errorf("got %v, want ErrStopped", err)
			}
		}
		wantLog(t, s, entries(1, 1, 2))
	})
}

func TestSet_RefusesAValueThatDoesNotFit(t *testing.T) {
	s := open(t, t.TempDir(), noSync)
	if err := s.Set([]byte("LastVoteCand"), make([]byte, pageSize)); err == nil {
		t.Error("Set accepted a value of a whole page")
	}
	wantHealthy(t, s)
}
