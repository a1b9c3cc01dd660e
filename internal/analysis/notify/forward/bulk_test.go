package forward

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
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
	if !ok {
		return time.Time{}, false, errTest
	}
	b.waiting, b.places = append(b.waiting, a), append(b.places, fmt.Sprint(r.File, "@", r.Offset))
	return a.Time, len(b.waiting) == 3, nil
}

func (b *fakeBulk) Flush(ctx context.Context) (o Outcome, err error) {
	if err = b.home.send(ctx, b.waiting); err == nil {
		for _, a := range b.waiting {
			if field, ok := strings.CutPrefix(a.Description, "bad "); ok {
				o.Fallbacks = append(o.Fallbacks, field)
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
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return WithRemedy(errTest, "Mend it.") })
		first := s.startBulk()
		s.alert("a", "b", "c", "d")
		s.rotate("2000/Jan/ossec-alerts-02")
		s.alert("e")
		s.expect(72 * time.Hour)
		s.compress("2000/Jan/ossec-alerts-01")
		got, size := s.all.Status()[0], int64(len(record(JSON, 10, "a")))
		if got.Behind != 72*3600 || got.BacklogBytes != 5*size || got.Errors < 72*60 ||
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

func TestBulk_ClockSetBackLosesNothing(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.rotate("2000/Jan/ossec-alerts-05")
		s.startBulk()
		s.alert("a")
		s.expect(2*time.Second, "a")
		s.rotate("2000/Jan/ossec-alerts-04")
		s.alert("b")
		s.expect(2*time.Second, "b")
		s.expectStatus(Status{Delivered: 2})
	})
}

func TestBulk_FallbackFieldsAreBounded(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.startBulk()
		for n := range maxFallbackFields + 10 {
			s.alert(fmt.Sprint("bad ", n), "bad 0")
		}
		time.Sleep(2 * time.Second)
		if got := s.all.Status()[0].Fallbacks; len(got) != maxFallbackFields+1 || got["other"] != 10 || got["0"] != maxFallbackFields+11 {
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
			return Resend(t.Context(), o, d, start.AddDate(0, 0, from-1), start.AddDate(0, 0, to-1))
		}
		if got, err := resend(4, 6); err != nil || got.Delivered != 2 || got.Unreadable != 0 {
			t.Errorf("%+v, %v", got, err)
		}
		s.expect(0, "4+5")
		if got, err := resend(20, 30); err != nil || got.Delivered != 0 {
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
