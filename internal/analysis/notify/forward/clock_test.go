package forward

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/testkit/check"
)

// Each number is the day to which the date moves. The analysis writes one alert there.
func TestForwarder_FollowsTheWriterThroughChangesOfTheDate(t *testing.T) {
	for name, days := range map[string][]int{
		"a zone in the west": {1, 0, 1, 2},
		"ahead":              {0, 365, 366, 0, 1, 365},
		"behind":             {0, 1, 2, -365, -364, 2, 3},
		"behind over a day":  {0, 1, 2, 3, 0, 1, 3, 4},
	} {
		for _, mode := range []string{"online", "down", "bulk", "bulk down"} {
			t.Run(name+", "+mode, func(t *testing.T) {
				inVirtualTime(t, func(s *testHome) {
					logs, first := filepath.Join(s.home.Name(), "logs"), time.Date(2000, 1, 1, 12, 0, 0, 0, time.UTC)
					w, err := alertwriter.Open(alertwriter.Options{Dir: logs, Use: alertwriter.AlertsJSON, Zone: time.UTC}, first)
					check.Must(s.t, err)
					defer w.Close()
					start := func() { s.start(Destination{}) }
					if strings.HasPrefix(mode, "bulk") {
						start = func() { s.startBulk() }
					}
					start()
					if strings.HasSuffix(mode, "down") {
						s.stop()
					}

					var want []string
					for i, day := range days {
						w.Rotate(first.AddDate(0, 0, day))
						want = append(want, fmt.Sprint(i))
						b := alertwriter.Batch{Text: []byte(record(JSON, 10, want[i]))}
						b.End(alertwriter.AlertsJSON, -1)
						w.Append(&b)
						time.Sleep(2 * time.Second)
					}
					start()
					time.Sleep(time.Minute)
					s.stop()
					got := strings.Split(strings.Join(s.received, "+"), "+")
					if state := s.pool.Status()[0]; !slices.Equal(got, want) || state.BacklogBytes > 0 || len(s.health.All()) > 0 {
						s.t.Errorf("got %q, want %q; %+v, %v", got, want, state, s.health.All())
					}
				})
			})
		}
	}
}

func TestForwarder_SkipsNoAlertForAWrongClock(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		const off = 48 * time.Hour
		stamp := time.Now().Add(-off - time.Second)
		clocks := []*trustedtime.Clock{trustedtime.Jumped(off), trustedtime.Stepped(-off, time.Minute)}
		for _, isOld := range []bool{false, true} {
			for i, clock := range clocks {
				if o := (Options{MaxAge: time.Hour, Clock: clock}); o.isTooOld(stamp) != isOld {
					s.t.Errorf("clock %d: want too old: %t", i, isOld)
				}
			}
			time.Sleep(time.Hour)
		}
	})
}

// The files are deleted while the node is stopped, together with the record of their order.
func TestForwarder_SendsAllOfANewFileWithAnEarlierName(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		logs, first := filepath.Join(s.home.Name(), "logs"), time.Date(2000, 1, 1, 12, 0, 0, 0, time.UTC)
		write := func(at time.Time, text string) {
			w, err := alertwriter.Open(alertwriter.Options{Dir: logs, Use: alertwriter.AlertsJSON, Zone: time.UTC}, at)
			check.Must(s.t, err)
			b := alertwriter.Batch{Text: []byte(record(JSON, 10, text))}
			b.End(alertwriter.AlertsJSON, -1)
			w.Append(&b)
			check.Must(s.t, w.Close())
		}
		s.start(Destination{})
		write(first.AddDate(0, 0, 1), "old")
		time.Sleep(time.Minute)
		s.stop()
		check.Must(s.t, os.RemoveAll(filepath.Join(logs, "alerts")))
		write(first, "new")
		s.start(Destination{})
		time.Sleep(time.Minute)
		s.stop()
		if want := []string{"old", "new"}; !slices.Equal(s.received, want) {
			s.t.Errorf("got %q, want %q", s.received, want)
		}
	})
}

func TestForwarder_WaitsForAnUnreadableOrder(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		logs, first := filepath.Join(s.home.Name(), "logs"), time.Date(2000, 1, 1, 12, 0, 0, 0, time.UTC)
		w, err := alertwriter.Open(alertwriter.Options{Dir: logs, Use: alertwriter.AlertsJSON, Zone: time.UTC}, first.AddDate(0, 0, 1))
		check.Must(s.t, err)
		write := func(text string) {
			b := alertwriter.Batch{Text: []byte(record(JSON, 10, text))}
			b.End(alertwriter.AlertsJSON, -1)
			w.Append(&b)
			time.Sleep(time.Minute)
		}
		s.start(Destination{})
		write("old")
		s.stop()
		w.Rotate(first)
		write("new")
		check.Must(s.t, w.Close())

		order := filepath.Join(logs, "alerts", ".order-json")
		check.Must(s.t, os.Rename(order, order+".aside"), os.Symlink(order, order))
		s.start(Destination{})
		time.Sleep(time.Minute)
		if len(s.pool.WaitingFor("logs/alerts/2000/Jan/ossec-alerts-01.json")) == 0 {
			s.t.Error("the retention may delete the undelivered file")
		}
		check.Must(s.t, os.Rename(order+".aside", order))
		time.Sleep(10 * time.Minute)
		s.stop()
		if want := []string{"old", "new"}; !slices.Equal(s.received, want) {
			s.t.Errorf("got %q, want %q", s.received, want)
		}
	})
}
