package forward

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func TestForwarder_SendsOnlyNewAndWantedAlerts(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.alert("old")
		s.start(Destination{})
		s.alert("a", "unwanted")
		s.write(strings.Repeat(record(s.source, 3, "low"), maxUnwanted+1))
		s.alert("b")
		s.expect(time.Second, "a", "b")
		s.expectStatus(Status{Delivered: 2})
	})
}

func TestForwarder_StartsBeforeTheFirstFileExists(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		check.Must(s.t, s.home.RemoveAll("logs"))
		s.start(Destination{})
		s.expect(time.Second)
		s.rotate("2000/Jan/ossec-alerts-01")
		s.alert("a")
		s.expect(time.Second, "a")
		s.expectStatus(Status{Delivered: 1})
	})
}

func TestForwarder_FollowsRotationsAndRestarts(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.alert("a")
		s.rotate("2000/Jan/ossec-alerts-01-001")
		s.alert("b", "c")
		s.expect(time.Second, "a", "b", "c")

		s.stop()
		s.alert("d")
		for _, name := range []string{"2000/Jan/ossec-alerts-31", "2000/Feb/ossec-alerts-01", "2000/Feb/ossec-alerts-01-002", "2001/Jan/ossec-alerts-01"} {
			s.rotate(name)
			s.alert(name[:8])
		}
		s.compress("2000/Jan/ossec-alerts-01-001")
		s.compress("2000/Feb/ossec-alerts-01")
		s.start(Destination{})
		s.expect(time.Second, "d", "2000/Jan", "2000/Feb", "2000/Feb", "2001/Jan")
		s.expectStatus(Status{Delivered: 5})
	})
}

func TestForwarder_SavesItsPositionWhileRunning(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.alert("a", "b")
		s.expect(2*time.Second, "a", "b")
		atCrash, err := s.home.ReadFile(s.all[0].stateFile)
		check.Must(s.t, err)
		s.alert("c")
		s.expect(time.Second, "c")
		s.stop()
		check.Must(s.t, s.home.WriteFile(s.all[0].stateFile, atCrash, 0o640))
		s.start(Destination{})
		s.expect(time.Second, "c")
	})
}

// A crash repeats no delivery. The next start reports the one that was under way.
func TestForwarder_Crash(t *testing.T) {
	for name, test := range map[string]struct {
		isMarked, splits bool
		want             []string
	}{
		"while it connects": {want: []string{"c", "d"}},
		"while it sends":    {isMarked: true, want: []string{"d"}},
		"while it mails":    {isMarked: true, splits: true, want: []string{"d"}},
	} {
		t.Run(name, func(t *testing.T) {
			forBothSources(t, func(s *testHome) {
				var atCrash []byte
				attempts := 0
				s.start(Destination{Splits: test.splits, Retries: 1, Send: func(ctx context.Context, alerts []*Alert) (err error) {
					if alerts[0].Description != "c" {
						return s.send(ctx, alerts)
					}
					attempts++
					if attempts == 1 || test.isMarked {
						MarkSending(ctx)
					}
					if attempts == 1 {
						return errors.New("refused")
					}
					atCrash, err = s.home.ReadFile(s.all[0].stateFile)
					return err
				}})
				s.alert("a", "b", "c", "d")
				s.expect(5*time.Second, "a", "b", "d")
				s.stop()
				check.Must(s.t, s.home.WriteFile(s.all[0].stateFile, atCrash, 0o640))
				s.start(Destination{})
				s.expect(time.Second, test.want...)
				s.start(Destination{})
				s.stop()
				if n := strings.Count(s.log.String(), "crashed during a delivery"); n != 2-len(test.want) {
					s.t.Errorf("the log is:\n%s", &s.log)
				}
			})
		})
	}
}

func TestForwarder_ForgetsRemovedDestinations(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.start(Destination{})
		s.start()
		s.alert("while it wasn't configured")
		s.start(Destination{})
		s.expect(time.Second)
	})
}

func TestForwarder_KeepsTheBacklogOfAnUnusableDestination(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{})
		s.stop()
		s.alert("a")
		kept := s.newPool(Options{Home: s.home, Log: s.all[0].o.Log, HasUnusable: true})
		if got := kept.WaitingFor("logs/alerts/2000/Jan/ossec-alerts-01.json"); !slices.Equal(got, []string{s.all[0].d.Name}) || !kept.IsSettled() {
			t.Errorf("retention sees these waiting destinations: %q", got)
		}
		s.start(Destination{Settings: "mended"})
		s.expect(time.Second, "a")
	})
}

func TestForwarder_SurvivesAccidents(t *testing.T) {
	const first, second = "2000/Jan/ossec-alerts-01", "2000/Jan/ossec-alerts-02"
	for name, test := range map[string]struct {
		accident   func(s *testHome)
		unreadable uint64
	}{
		"an unfinished record is truncated": {accident: func(s *testHome) {
			info, err := os.Stat(s.path(first))
			check.Must(s.t, err)
			s.write(record(s.source, 10, "half")[:50])
			s.expect(time.Second)
			check.Must(s.t, os.Truncate(s.path(first), info.Size()))
		}},
		"the file is emptied": {accident: func(s *testHome) { check.Must(s.t, os.Truncate(s.path(first), 0)) }},
		"the file is replaced": {accident: func(s *testHome) {
			check.Must(s.t, os.Remove(s.path(first)))
			s.rotate(first)
			s.alert("unwanted", "unwanted", "unwanted")
		}},
		"a power cut shortens the file": {accident: func(s *testHome) {
			info, err := os.Stat(s.path(first))
			check.Must(s.t, err)
			s.stop()
			check.Must(s.t, os.Truncate(s.path(first), info.Size()/2))
			s.start(Destination{})
		}},
		"the file is deleted while the node is down": {unreadable: 1, accident: func(s *testHome) {
			s.stop()
			s.rotate(second)
			check.Must(s.t, os.Remove(s.path(first)))
			s.start(Destination{})
		}},
		"the compressed file is damaged": {unreadable: 1, accident: func(s *testHome) {
			s.stop()
			s.rotate(second)
			s.compress(first)
			check.Must(s.t, os.Truncate(s.path(first)+".gz", 30))
			s.start(Destination{})
		}},
		"the position is damaged": {unreadable: 1, accident: func(s *testHome) {
			s.stop()
			check.Must(s.t, s.home.WriteFile(s.all[0].stateFile, []byte("{"), 0o640))
			s.start(Destination{})
		}},
		"the clock is set back": {unreadable: 1, accident: func(s *testHome) {
			s.rotate("1999/Dec/ossec-alerts-31")
			s.expect(time.Second)
		}},
		"a record is garbage": {unreadable: 1, accident: func(s *testHome) {
			s.write(map[Source]string{JSON: "{\n", Text: "what?\n\n"}[s.source])
		}},
	} {
		t.Run(name, func(t *testing.T) {
			forBothSources(t, func(s *testHome) {
				s.start(Destination{})
				s.alert("a", "b")
				s.expect(time.Second, "a", "b")
				test.accident(s)
				s.alert("c")
				s.expect(time.Second, "c")
				if got := s.pool.Status()[0].Unreadable; got != test.unreadable {
					s.t.Errorf("%d records or files are unreadable, want %d", got, test.unreadable)
				}
			})
		})
	}
}

func TestForwarder_WaitsForAnUnreadableDirectory(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		// Make a directory unreadable with a symlink to itself, which works even for root.
		breakDir := func(dir string) { check.Must(s.t, os.Symlink(dir, dir)) }
		february := filepath.Dir(s.path("2000/Feb/x"))
		breakDir(filepath.Dir(s.path("1999/x"))) // older than the saved position
		breakDir(filepath.Dir(s.path("2001/x"))) // after the newest file
		s.start(Destination{})
		s.stop()
		s.alert("a")
		s.rotate("2000/Feb/ossec-alerts-01")
		s.alert("b")
		s.rotate("2000/Mar/ossec-alerts-01")
		s.alert("c")
		check.Must(s.t, os.Rename(february, february+".away"))
		breakDir(february)

		s.start(Destination{})
		s.expect(time.Second, "a")
		s.expectStatus(Status{Delivered: 1}, "alerts-unread:test")
		check.Must(s.t, os.Remove(february), os.Symlink("unmounted", february))
		s.expect(time.Second)
		check.Must(s.t, errors.Join(os.Remove(february), os.Rename(february+".away", february)))
		s.expect(time.Second, "b", "c")
		s.expectStatus(Status{Delivered: 3})
	})
}
