package forward

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestPool_FinishIgnoresDelaysAndLimits(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{PerHour: 1, Group: true, Delay: time.Minute})
		s.alert("a")
		s.expect(2*time.Minute, "a")
		s.alert("b", "c")
		s.expect(time.Second)
		if rest := s.pool.Finish(time.Now()); len(rest) != 1 || rest[0].Bytes == 0 {
			t.Errorf("before the delivery: %+v", rest)
		}
		s.expect(2*time.Second, "b+c")
		if rest := s.pool.Finish(time.Now()); rest != nil {
			t.Errorf("after the delivery: %+v", rest)
		}
	})
}

func TestPool_FinishNamesADestinationThatIsDown(t *testing.T) {
	for _, source := range []Source{JSON, Text} {
		synctest.Test(t, func(t *testing.T) {
			s := newTestHome(t, source)
			s.fail(func(string) error { return Unavailable(errTest, 0) })
			s.start(Destination{})
			s.expect(time.Second)
			s.alert("a") // the destination hasn't seen it yet
			for range 3 {
				if rest := s.pool.Finish(time.Now()); len(rest) != 1 {
					t.Fatalf("got %+v", rest)
				}
				s.expect(time.Minute)
			}
			if rest := s.pool.Finish(time.Now()); !slices.ContainsFunc(rest, func(u Unfinished) bool { return u.Error == "no" }) {
				t.Errorf("got %+v", rest)
			}
			s.fail(nil)
			s.expect(2*time.Minute, "a")
			if rest := s.pool.Finish(time.Now()); rest != nil {
				t.Errorf("after the delivery: %+v", rest)
			}
		})
	}
}
