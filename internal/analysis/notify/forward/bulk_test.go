package forward

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// fakeBulk passes the descriptions of its records to a testHome, as one delivery. It is full
// with three records.
type fakeBulk struct {
	home    *testHome
	waiting []*Alert
	places  []string
}

func (b *fakeBulk) Add(r Record) (time.Time, bool, error) {
	a, ok := JSON.Parse(string(r.Text))
	if !ok || !json.Valid(r.Text) {
		return time.Time{}, false, errTest
	}
	b.waiting, b.places = append(b.waiting, a), append(b.places, fmt.Sprint(r.File, "@", r.Offset))
	return a.Time, len(b.waiting) == 3, nil
}

func (b *fakeBulk) Flush(ctx context.Context) (o Outcome, err error) {
	if err = b.home.send(ctx, b.waiting); err == nil {
		for _, a := range b.waiting {
			if field, ok := strings.CutPrefix(a.Description, "bad "); ok {
				faults := o.FaultsOf([]byte(a.Record))
				faults.Fallbacks = append(faults.Fallbacks, field)
			}
		}
		o.Delivered, b.waiting = len(b.waiting), nil
	}
	return o, err
}

func (s *testHome) startBulk() *fakeBulk {
	b := &fakeBulk{home: s}
	s.start(Destination{Bulk: b})
	return b
}

func TestBulk_SendsWhenFullOrAfterASecond(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.startBulk()
		s.alert("a", "b", "c", "d")
		s.expect(300*time.Millisecond, "a+b+c")
		s.write("damaged\n")
		s.alert("e")
		s.expect(time.Second, "d+e")
		s.expectStatus(Status{Delivered: 5, Unreadable: 1}, "alerts-lost:test")
	})
}

func TestBulk_KeepsItsBacklogForAnyTime(t *testing.T) {
	outage := long.Pick(2*time.Hour, 72*time.Hour)
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return WithRemedy(errTest, "Mend it.") })
		first := s.startBulk()
		s.alert("a", "b", "c", "d")
		s.rotate("2000/Jan/ossec-alerts-02")
		s.alert("e")
		s.expect(outage)
		s.compress("2000/Jan/ossec-alerts-01")
		got, size := s.pool.Status()[0], int64(len(record(JSON, 10, "a")))
		if got.Behind != outage.Seconds() || got.BacklogBytes != 5*size || float64(got.Errors) < outage.Minutes() ||
			!slices.ContainsFunc(s.health.All(), func(c status.Condition) bool { return c.Remedy == "Mend it." }) {
			t.Errorf("%+v, %+v", got, s.health.All())
		}
		s.stop()
		s.fail(nil)
		second := s.startBulk()
		s.expect(2*time.Second, "a+b+c", "d+e")
		s.stop()
		if !slices.Equal(first.places, second.places[:3]) || second.places[1] != fmt.Sprint("2000/Jan/ossec-alerts-01.json@", size) {
			t.Errorf("the places were %q, and are %q", first.places, second.places)
		}
		s.startBulk()
		s.expect(time.Minute)
	})
}

// Each step names the day that the analysis switches to, and writes one alert there.
func TestBulk_ChangesOfTheClock(t *testing.T) {
	for name, test := range map[string]struct{ online, outage, last string }{
		"back":                       {online: "Feb/05 Feb/04 Feb/05 Feb/06"},
		"back before the history":    {online: "Feb/05 Jan/02 Feb/05"},
		"ahead":                      {online: "Feb/05 Dec/01 Feb/05 Feb/06"},
		"back during an outage":      {online: "Feb/04 Feb/05", outage: "Feb/05 Feb/04 Feb/04-001 Feb/05"},
		"ahead during an outage":     {outage: "Feb/05 Dec/01 Feb/05 Feb/06"},
		"ahead at the start":         {online: "Jan/25", outage: "Jan/25 Jan/26 Jan/27", last: "Jan/28"},
		"corrected during an outage": {online: "Feb/05 Dec/01", outage: "Dec/01 Dec/02 Feb/05 Feb/06"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				var want []string
				write := func(days string) {
					for day := range strings.FieldsSeq(days) {
						file := "2000/" + strings.Replace(day, "/", "/ossec-alerts-", 1)
						check.Must(t, os.Remove(s.path("alerts")))
						if os.Link(s.path(file), s.path("alerts")) != nil {
							s.rotate(file)
						}
						want = append(want, fmt.Sprint(len(want)))
						s.alert(want[len(want)-1])
						time.Sleep(1500 * time.Millisecond)
					}
				}
				for _, file := range []string{"2000/Jan/ossec-alerts-20", "2000/Feb/ossec-alerts-03"} {
					s.rotate(file)
					s.alert("history")
				}
				s.startBulk()
				write(test.online)
				s.fail(func(string) error { return errTest })
				write(test.outage)
				s.stop()
				s.fail(nil)
				s.compress("2000/Feb/ossec-alerts-03")
				s.startBulk()
				write(cmp.Or(test.last, "Feb/07"))
				s.stop()
				got := strings.Split(strings.Join(s.received, "+"), "+")
				sort.Strings(got)
				if !slices.Equal(got, want) || s.pool.Status()[0].Unreadable > 0 {
					t.Errorf("got %q, want %q; %+v", got, want, s.pool.Status())
				}
			})
		})
	}
}

func TestBulk_TornLineKeepsTheNextAlert(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.startBulk()
		for _, torn := range []string{"\n\x00\x00", record(JSON, 10, "torn")[:60], `{"timestamp":"x","data":{"timestamp":"y"}`} {
			s.write(torn)
			s.alert("a")
		}
		s.write("{") // a file that ends like this is finished nevertheless
		s.rotate("2000/Jan/ossec-alerts-02")
		s.expect(time.Second, "a+a+a")
		s.expectStatus(Status{Delivered: 3, Unreadable: 4}, "alerts-lost:test")
	})
}

func TestBulk_FallbackFieldsAreBounded(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.startBulk()
		for n := range maxFallbackFields + 10 {
			s.alert(fmt.Sprint("bad ", n), "bad 0")
		}
		time.Sleep(2 * time.Second)
		if got := s.pool.Status()[0].Fallbacks; len(got) != maxFallbackFields+1 || got["other"] != 10 || got["0"] != maxFallbackFields+11 {
			t.Errorf("%v", got)
		}
	})
}

func TestResend(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		start := time.Now()
		for day := 2; day <= 9; day++ {
			time.Sleep(24 * time.Hour)
			s.rotate(fmt.Sprintf("2000/Jan/ossec-alerts-%02d", day))
			s.alert(fmt.Sprint(day))
		}
		s.compress("2000/Jan/ossec-alerts-05")
		for _, outside := range []string{"01", "09"} { // reading these would count as a loss
			check.Must(t, os.WriteFile(s.path("2000/Jan/ossec-alerts-"+outside), []byte("damaged\n"), 0o640))
		}
		resend := func(from, to int) (Status, error) {
			o, d := Options{Home: s.home, Log: slog.New(slog.DiscardHandler)}, Destination{Source: JSON, Bulk: &fakeBulk{home: s}}
			return Resend(s.t.Context(), o, d, start.AddDate(0, 0, from-1), start.AddDate(0, 0, to-1))
		}
		if got, err := resend(4, 6); err != nil || got.Delivered != 2 || got.Unreadable != 0 {
			t.Errorf("%+v, %v", got, err)
		}
		s.expect(0, "4+5")
		if got, err := resend(20, 30); err != nil || got.Delivered != 0 {
			t.Errorf("%+v, %v", got, err)
		}
		s.rotate("2000/Jan/ossec-alerts-03-001") // the clock was set back
		check.Must(t, os.Truncate(s.path("2000/Jan/ossec-alerts-05")+".gz", 30))
		if got, err := resend(4, 7); err != nil || got.Delivered != 2 || got.Unreadable != 1 {
			t.Errorf("%+v, %v", got, err)
		}
		s.fail(func(string) error { return errTest })
		if _, err := resend(4, 6); !errors.Is(err, errTest) {
			t.Errorf("without a destination: %v", err)
		}
		if saved, _ := filepath.Glob(filepath.Join(s.home.Name(), "queue/*")); saved != nil {
			t.Errorf("it has saved %q", saved)
		}
	})
}
