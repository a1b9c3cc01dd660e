package forward

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

var testAuthor = &Author{PageURL: "https://page", Node: "n", Cluster: "c"}

func TestSummary_FollowsAnOutageOnce(t *testing.T) {
	for name, test := range map[string]struct {
		source Source
		d      Destination
	}{
		"webhook": {JSON, Destination{}},
		"chat":    {JSON, Destination{Mode: func() Mode { return Folded }}},
		"mail":    {Text, Destination{Group: true, Splits: true, PerHour: 1, UrgentFirst: true}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newTestHome(t, test.source)
				s.author = testAuthor
				var latest *Alert
				test.d.Send = func(ctx context.Context, alerts []*Alert) error {
					latest = alerts[0]
					return s.send(ctx, alerts)
				}
				s.fail(func(string) error { return Unavailable(errors.New("down"), 0) })
				s.start(test.d)
				s.write(record(s.source, 8, "low") + record(s.source, 13, "high") + record(s.source, 14, "unwanted"))
				s.pass(2 * time.Hour)
				s.alert("later")
				for range 2 {
					s.pass(2 * time.Hour)
					s.start(test.d)
				}
				s.alert("recent")
				s.pass(time.Minute)
				s.fail(nil)
				s.expect(2*time.Minute, "recent", "3 alerts not delivered during an outage, up to level 13")
				s.start(test.d)
				s.expect(time.Hour)
				s.stop()
				const link = "https://page/page/alerts?query=node%3A%22n%22+level%3A8..13&since=2000-01-01T00%3A00%3A00Z&until=2000-01-01T02%3A00%3A00.001Z"
				if latest.Level != 13 || !strings.HasPrefix(testAuthor.To(latest), link) || !strings.Contains(latest.Record, link) {
					t.Errorf("got %+v", latest)
				}
			})
		})
	}
}

func TestSummary_WaitsForTheDestinationButNotForEver(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.author = testAuthor
		s.fail(func(string) error { return Unavailable(errors.New("down"), 0) })
		s.start(Destination{})
		s.alert("old")
		s.expect(4 * time.Hour)
		s.fail(nil)
		s.expect(2*time.Minute, "1 alert not delivered during an outage, up to level 10")

		s.stop()
		s.alert("old")
		s.pass(4 * time.Hour)
		s.fail(func(text string) error {
			if strings.Contains(text, "outage") {
				return Rejected(errors.New("no"))
			}
			return nil
		})
		s.start(Destination{})
		for range maxSummaryRefusals {
			s.alert("new")
			s.expect(time.Second, "new")
		}
		s.fail(nil)
		s.expect(time.Hour)
	})
}
