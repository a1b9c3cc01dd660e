package forward

import (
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
				Source: s.source, Send: s.send, PerHour: 1,
				WantsRule: func(int, int, bool) bool { return true }, Wants: func(a *Alert) bool { return a.Description != "unwanted" },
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
		if stop, ok := errors.AsType[*StoppedError](err); !ok || !stop.Oldest.Equal(since) || err.Error() != errTest.Error() {
			s.t.Errorf("the error is %#v", err)
		}
		s.expect(0, "a")
	})
}
