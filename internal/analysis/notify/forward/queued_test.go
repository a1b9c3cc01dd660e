package forward

import (
	"errors"
	"testing"
	"time"
)

func TestCountQueue_LeavesOutDeliveredAndUnwantedAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		expect := func(want int) {
			t.Helper()
			got, err := CountQueue(s.t.Context(), Options{Home: s.home, MaxAge: 3 * time.Hour}, []Destination{s.all[0].d}, "test")
			if got != (Queue{Alerts: want}) || err != nil {
				t.Errorf("got %+v, %v; want %d", got, err, want)
			}
		}
		s.start(s.chat())
		s.alert("sent", "unwanted")
		s.expect(time.Minute, "1 sent")
		expect(0)

		s.fail(refuseFolded(Ambiguous(errors.New("no"), 0)))
		s.alert("bad", "sent")
		s.expect(3*time.Second, "1 sent")
		s.fail(func(string) error { return Unavailable(errors.New("down"), 0) })
		s.alert("waits", "unwanted", "waits")
		s.pass(time.Minute)
		expect(3)
		s.stop()
		expect(3)
		s.pass(4 * time.Hour)
		expect(2) // the saved message, and the summary of the others
	})
}
