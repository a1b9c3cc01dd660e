package forward

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"
)

// problemRecord returns an alert about a problem of node w, whose description is the state.
func problemRecord(level int, state string) string {
	return fmt.Sprintf(`{"timestamp":%q,"rule":{"level":%d,"description":%q,"id":"181"},"agent":{"id":"000"},`+
		`"data":{"cluster_health":{"state":%[3]q,"condition":"node-down","node":"w"}},"location":"testudo-health"}`+"\n",
		time.Now().Format(jsonTime), level, state)
}

func (s *testHome) pager() Destination {
	d := s.chat()
	d.Resolves = func() bool { return true }
	return d
}

func TestRecovery_PassesTheFiltersAndNeverExpires(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.pager())
		s.fail(func(string) error { return Unavailable(errors.New("down"), 0) })
		s.write(problemRecord(3, "began") + problemRecord(3, "ended"))
		s.expect(4 * time.Hour)
		s.start(s.pager())
		s.fail(nil)
		s.expect(2*time.Minute, "1 ended")

		s.start(s.chat())
		s.write(problemRecord(3, "ended"))
		s.expect(time.Minute)
	})
}

func TestRecovery_NeitherOvertakesItsBeginningNorIsFolded(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.pager())
		s.fail(func(string) error { return Unavailable(errors.New("down"), 0) })
		s.write(problemRecord(8, "began"))
		s.flood(maxMessages+1, 1, maxMessages+1, 12, "flood")
		s.write(problemRecord(12, "ended"))
		s.pass(time.Minute)
		s.fail(nil)
		got := s.take(time.Hour)
		if began := slices.Index(got, "1 began"); began < 0 || slices.Index(got, "1 ended") < began {
			t.Errorf("got %q", got)
		}
	})
}
