package dailybackup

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

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// master runs a Keeper in virtual time. The first backup by the clock is due after six hours.
type master struct {
	*Keeper
	t      *testing.T
	dir    string
	wanted config.DailyBackup
	health *status.Board
	stop   func()

	mu       sync.Mutex
	attempts int
	stores   []objectstore.Store // of all attempts
	work     func(context.Context) error
}

func newMaster(t *testing.T) *master {
	m := &master{t: t, dir: t.TempDir(), health: status.NewBoard(), work: context.Context.Err}
	m.wanted.Store.URL, m.wanted.Time = "file://"+t.TempDir(), time.Now().Add(6*time.Hour).Format("15:04")
	check.Must(t, os.MkdirAll(filepath.Join(m.dir, layout.DatabaseDir), 0o750))
	m.start()
	return m
}

func (m *master) start() {
	root, err := confine.Open(m.dir)
	check.Must(m.t, err)
	m.Keeper = New(Config{Home: root, Settings: m.wanted, Save: m.attempt, Log: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(m.t.Context())
	var running sync.WaitGroup
	running.Go(func() { m.RunMaster(ctx, m.health.Scope()) })
	m.stop = func() {
		cancel()
		running.Wait()
		root.Close()
	}
	m.t.Cleanup(m.stop)
}

func (m *master) attempt(ctx context.Context, job Job) (Saved, error) {
	m.mu.Lock()
	m.attempts++
	m.stores = append(m.stores, job.Store)
	work := m.work
	m.mu.Unlock()
	return Saved{URL: job.Settings.Store.URL + "/archive", Made: time.Now()}, work(ctx)
}

func (m *master) setWork(work func(context.Context) error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.work = work
}

// want lets time pass, and checks the attempts in it and the condition afterwards.
func (m *master) want(passing time.Duration, attempts int, condition string) {
	m.t.Helper()
	time.Sleep(passing)
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	raised := m.health.All()
	if m.attempts != attempts || (condition == "") != (len(raised) == 0) || !strings.Contains(fmt.Sprint(raised), condition) {
		m.t.Errorf("got %d attempts and %v, want %d and %q", m.attempts, raised, attempts, condition)
	}
	m.attempts = 0
}

func TestKeeper_BacksUpOnceADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMaster(t)
		m.want(time.Minute, 1, "")
		m.stop()
		m.start()
		m.want(5*time.Hour, 0, "")
		m.want(time.Hour, 1, "")
		m.want(72*time.Hour, 3, "")

		m.stop()
		if m.stores[1] != m.stores[4] {
			t.Error("each backup has a new store, which doesn't know the share's mount")
		}
		time.Sleep(50 * time.Hour)
		m.start()
		m.want(time.Minute, 1, "")
		m.wanted.Store.URL = "file://" + t.TempDir()
		m.Use(m.wanted)
		m.want(time.Second, 1, "")

		m.stop()
		time.Sleep(48 * time.Hour)
		check.Must(t, NoteRestore(m.dir, m.wanted))
		m.start()
		m.want(20*time.Hour, 0, "")
		if !m.Status().AwaitsTime {
			t.Error("the status doesn't say that the restored master waits")
		}
		m.want(4*time.Hour, 1, "")
	})
}

func TestKeeper_ReportsAndRetriesFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMaster(t)
		m.setWork(func(context.Context) error { return errors.New("no room") })
		m.want(time.Hour, 12, "has made none there yet: no room")
		m.setWork(context.Context.Err)
		m.Use(m.wanted)
		m.want(time.Second, 1, "")

		m.setWork(func(ctx context.Context) error {
			<-ctx.Done()
			return ctx.Err()
		})
		m.want(20*time.Hour, 1, "hasn't finished in 12 hours")
		if s := m.Status(); s.Failures["failed"] != 13 || s.Last.URL == "" {
			t.Errorf("got %+v", s)
		}
		m.Use(config.DailyBackup{})
		m.want(48*time.Hour, 0, "")
	})
}

func TestKeeper_ProbesAfterARestore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMaster(t)
		m.stop()
		m.wanted.Store.URL += "/missing"
		check.Must(t, NoteRestore(m.dir, m.wanted))
		m.start()
		m.want(time.Minute, 0, "missing doesn't exist")
		m.want(0, 0, "can't use file://")

		// In another store a backup is due, but begins only after a successful probe.
		other := filepath.Join(t.TempDir(), "other")
		m.wanted.Store.URL = "file://" + other
		m.Use(m.wanted)
		m.want(time.Minute, 0, "other doesn't exist")
		check.Must(t, os.Mkdir(other, 0o750))
		m.want(probeTime, 1, "")
	})
}

func TestKeeper_StartsWithoutItsShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMaster(t)
		m.want(time.Minute, 1, "")
		if text := m.Status().Explain().Text; !strings.Contains(text, localWarning) {
			t.Errorf("the status is %q", text)
		}
		m.stop()
		share := strings.TrimPrefix(m.wanted.Store.URL, "file://")
		check.Must(t, os.Rename(share, share+".away"), os.Mkdir(share, 0o750))
		m.start()
		m.want(7*time.Hour, 0, "is empty")
		check.Must(t, os.Remove(share), os.Rename(share+".away", share))
		m.want(probeTime, 1, "")
	})
}

func TestRecord_DistrustsTheFuture(t *testing.T) {
	settings, now := config.DailyBackup{Time: "03:30"}, time.Now()
	if r := (record{Store: storeOf(settings), Last: Saved{Made: now.AddDate(1, 0, 0)}}); !r.isDue(settings, now) {
		t.Error("a clock that was wrong stops the backups")
	}
}

func TestRecord_SupersedesAPostdatedBackupWhenItsDateComes(t *testing.T) {
	settings, now := config.DailyBackup{Time: "03:30"}, time.Date(2030, 1, 1, 12, 0, 0, 0, time.Local)
	r := record{}.followedBy(Saved{Made: now}, settings).followedBy(Saved{Made: now.Add(-time.Hour)}, settings)
	if r.isDue(settings, now.Add(-time.Minute)) || !r.isDue(settings, now) || r.followedBy(Saved{Made: now}, settings).isDue(settings, now) {
		t.Errorf("got %+v", r)
	}
}
