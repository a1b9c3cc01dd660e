package forward

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"sort"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// testHome is a home in which a test writes alerts as the analysis does. The tests run in
// virtual time, which begins at midnight.
type testHome struct {
	t      *testing.T
	source Source
	home   confine.Dir
	health *status.Board
	groups GroupFinder
	author *Author
	pool   *Pool
	all    forwarders // of pool
	stop   func()
	log    bytes.Buffer // read it only after stop

	mu       sync.Mutex
	received []string // for each delivery, the descriptions of its alerts
	failure  func(description string) error
}

func newTestHome(t *testing.T, source Source) *testHome {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	s := &testHome{t: t, source: source, home: home, health: status.NewBoard(), stop: func() {}}
	t.Cleanup(func() {
		s.stop()
		home.Close()
	})
	s.rotate("2000/Jan/ossec-alerts-01")
	return s
}

// forBothSources runs a test in virtual time with each source.
func forBothSources(t *testing.T, test func(s *testHome)) {
	for _, source := range []Source{JSON, Text} {
		t.Run(string(source), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { test(newTestHome(t, source)) })
		})
	}
}

func (s *testHome) path(name string) string {
	return filepath.Join(s.home.Name(), "logs/alerts", name+"."+string(s.source))
}

// rotate creates an empty file with the given name and makes it the current alerts file.
func (s *testHome) rotate(name string) {
	check.Must(s.t, os.MkdirAll(filepath.Dir(s.path(name)), 0o750))
	check.Must(s.t, os.WriteFile(s.path(name), nil, 0o640))
	check.Must(s.t, os.Link(s.path(name), s.path("new")))
	check.Must(s.t, os.Rename(s.path("new"), s.path("alerts")))
}

func (s *testHome) compress(name string) {
	text, err := os.ReadFile(s.path(name))
	check.Must(s.t, err)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err = w.Write(text)
	check.Must(s.t, errors.Join(err, w.Close()))
	check.Must(s.t, errors.Join(os.WriteFile(s.path(name)+".gz", packed.Bytes(), 0o640), os.Remove(s.path(name))))
}

func record(source Source, level int, description string) string {
	now := time.Now()
	if source == JSON {
		return fmt.Sprintf(`{"timestamp":%q,"rule":{"level":%d,"description":%q,"id":"5712","mail":true,"groups":["sshd"]},`+
			`"agent":{"id":"000","name":"m"},"full_log":"a log","location":"/var/log/auth.log"}`+"\n", now.Format(jsonTime), level, description)
	}
	return fmt.Sprintf("** Alert %d.0: mail  - sshd,\n%s m->/var/log/auth.log\nRule: 5712 (level %d) -> '%s'\na log\n\nwith an empty line\n\n",
		now.Unix(), now.Format("2006 Jan 02 15:04:05"), level, description)
}

func (s *testHome) write(text string) {
	file, err := os.OpenFile(s.path("alerts"), os.O_WRONLY|os.O_APPEND, 0)
	check.Must(s.t, err)
	_, err = file.WriteString(text)
	check.Must(s.t, errors.Join(err, file.Close()))
}

// alert writes one alert for each description. The destination's filter accepts them all.
func (s *testHome) alert(descriptions ...string) {
	var text strings.Builder
	for _, description := range descriptions {
		text.WriteString(record(s.source, 10, description))
	}
	s.write(text.String())
}

// fail sets the function that decides the result of each delivery.
func (s *testHome) fail(failure func(description string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failure = failure
}

func (s *testHome) send(ctx context.Context, alerts []*Alert) error {
	MarkSending(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure != nil {
		if err := s.failure(alerts[0].Description); err != nil {
			return err
		}
	}
	descriptions := make([]string, len(alerts))
	for i, a := range alerts {
		descriptions[i] = a.Description
	}
	s.received = append(s.received, strings.Join(descriptions, "+"))
	return nil
}

// newPool returns a Pool that has restored the positions of the destinations, and doesn't run.
func (s *testHome) newPool(o Options, destinations ...Destination) *Pool {
	p := new(Pool)
	check.Must(s.t, p.Use(o, destinations))
	return p
}

// start stops any earlier forwarders and starts new ones. It sets each destination's name,
// source and filters.
func (s *testHome) start(destinations ...Destination) {
	s.stop()
	for i := range destinations {
		d := &destinations[i]
		d.Name, d.Source = "test", s.source
		d.WantsRule = func(_, level int, _ bool) bool { return level >= 7 }
		if d.AgentGroups == nil {
			d.Wants = func(a *Alert) bool { return a.Description != "unwanted" }
		}
		if d.Send == nil {
			d.Send = s.send
		}
	}
	log := slog.New(slog.NewTextHandler(&s.log, nil))
	pool := s.newPool(Options{Home: s.home, MaxAge: 3 * time.Hour, Log: log, Health: s.health, Groups: s.groups, Author: s.author}, destinations...)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = pool.Run(ctx) })
	s.pool, s.all, s.stop = pool, pool.all, func() {
		cancel()
		running.Wait()
	}
	synctest.Wait()
}

// expect lets time pass, and checks the deliveries since its last call.
func (s *testHome) expect(after time.Duration, want ...string) {
	s.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.received, want) {
		s.t.Fatalf("received %.40q, want %.40q", s.received, want)
	}
	s.received = nil
}

func (s *testHome) expectStatus(want Status, conditions ...string) {
	s.t.Helper()
	want.Name = "test"
	got := s.pool.Status()[0]
	if got.Behind > 0 && got.BacklogBytes > 0 && want.BacklogBytes == 0 { // the caller doesn't care for the size
		got.BacklogBytes = 0
	}
	if want.LastError == "" { // the caller doesn't care for earlier errors
		got.LastError, got.LastErrorAt = "", time.Time{}
	}
	if !reflect.DeepEqual(got, want) {
		s.t.Errorf("status is %+v, want %+v", got, want)
	}
	var names []string
	for _, c := range s.health.All() {
		names = append(names, c.Name)
	}
	sort.Strings(names)
	if !slices.Equal(names, conditions) {
		s.t.Errorf("conditions are %q, want %q", names, conditions)
	}
}
