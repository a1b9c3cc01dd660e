package forward

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"time"
)

func TestResend_WithoutBulk(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.alert("early")
		s.pass(time.Hour)
		since := time.Now()
		s.alert("a", "unwanted", "bad")
		s.rotate("2000/Jan/ossec-alerts-02")
		s.alert("b")
		s.pass(100 * time.Hour)
		resend := func() (Status, error) {
			d := Destination{
				Source:    s.source,
				Send:      s.send,
				PerHour:   1,
				WantsRule: func(int, int, bool) bool { return true },
				Wants:     func(a *Alert) bool { return a.Description != "unwanted" },
			}
			return Resend(s.t.Context(), Options{Home: s.home, Log: slog.New(slog.DiscardHandler)}, d, since, time.Now())
		}
		s.fail(refuse(Ambiguous(errTest, time.Hour)))
		if got, err := resend(); err != nil || got.Delivered != 2 || got.Failed != 1 {
			s.t.Errorf("%+v, %v", got, err)
		}
		s.expect(0, "a", "b")

		s.fail(refuse(Unavailable(errTest, 0)))
		_, err := resend()
		stop, ok := errors.AsType[*StoppedError](err)
		if !ok || !stop.Oldest.Equal(since) || err.Error() != errTest.Error() {
			s.t.Errorf("the error is %#v", err)
		}
		s.expect(0, "a")
	})
}

// resendUntilStopped resends the last day to d, and returns the time from which to repeat that.
func (s *testHome) resendUntilStopped(d Destination) time.Time {
	d.Source = s.source
	d.Send = s.send
	d.WantsRule = func(int, int, bool) bool { return true }
	d.Wants = func(*Alert) bool { return true }
	o := Options{Home: s.home, Log: slog.New(slog.DiscardHandler)}
	_, err := Resend(s.t.Context(), o, d, time.Now().Add(-24*time.Hour), time.Now().Add(time.Hour))
	stop, ok := errors.AsType[*StoppedError](err)
	if !ok {
		s.t.Fatalf("the error is %#v", err)
	}
	return stop.Oldest
}

func TestResend_TheRestIncludesLateAlerts(t *testing.T) {
	for _, isRotated := range []bool{false, true} {
		inVirtualTime(t, func(s *testHome) {
			s.alert("sent")
			s.pass(time.Minute)
			late := record(JSON, 10, "late")
			want := time.Now()
			s.pass(time.Minute)
			s.alert("bad")
			if isRotated {
				s.rotate("2000/Jan/ossec-alerts-01-001")
			}
			s.write(late)
			s.fail(refuse(Unavailable(errTest, 0)))
			if got := s.resendUntilStopped(Destination{}); !got.Equal(want) {
				t.Errorf("the rest begins at %v, want %v", got, want)
			}
		})
	}
}

func TestResend_EndsIfAcknowledgementsFail(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		raised := time.Now()
		s.alert("a")
		poll := func(context.Context) (Acks, error) { return Acks{Pending: 1}, errTest }
		if got := s.resendUntilStopped(Destination{PollAcks: poll}); got.After(raised) {
			t.Errorf("the rest begins at %v, after the unacknowledged alert", got)
		}
	})
}
