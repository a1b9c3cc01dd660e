package forward

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestNew_KeepsTheBacklogOfAlertsLog(t *testing.T) {
	for _, test := range []struct {
		name    string
		waiting []string
		hasIDs  bool
		want    []string
		gaps    uint64
	}{
		{"backlog", []string{"b", "c"}, true, []string{"b", "c", "new"}, 0},
		{"no backlog", nil, true, []string{"new"}, 0},
		{"unknown id", []string{"b"}, false, []string{"a", "b", "new"}, 1},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				text := newTestHome(t, Text)
				json := &testHome{t: t, source: JSON, home: text.home, health: text.health, stop: func() {}}
				defer func() { json.stop() }()
				json.rotate("2000/Jan/ossec-alerts-01")
				write := func(description string) {
					id := fmt.Sprintf("%d.%d", time.Now().Unix(), description[0])
					text.write("** Alert " + id + record(Text, 10, description)[len("** Alert 946684800.0"):])
					if !test.hasIDs {
						id = ""
					}
					json.write(strings.Replace(record(JSON, 10, description), `"full_log"`, `"id":"`+id+`","full_log"`, 1))
				}
				text.start(Destination{})
				write("old")
				text.expect(2*time.Second, "old")
				write("a")
				text.expect(pollInterval, "a")
				text.stop()
				json.rotate("2000/Jan/ossec-alerts-01-001") // the two files needn't rotate together
				for _, description := range test.waiting {
					write(description)
				}

				json.start(Destination{})
				write("new")
				json.expect(time.Second, test.want...)
				if got := json.pool.Status()[0].Unreadable; got != test.gaps {
					t.Errorf("%d gaps are reported", got)
				}
			})
		})
	}
}

func TestForwarder_CutAndUnconfirmedAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, failures := newTestHome(t, JSON), 0
		isUnconfirmed := false
		s.start(Destination{
			Unconfirmed: func() bool { return isUnconfirmed },
			Send: func(_ context.Context, alerts []*Alert) error {
				isUnconfirmed = len(alerts) > 0 || failures == 0
				if len(alerts) > 0 {
					alerts[0].CutTo = 1024
				} else {
					failures++
					if isUnconfirmed {
						return Unavailable(errors.New("down"), 0)
					}
				}
				return nil
			},
		})
		s.alert("a")
		s.expect(time.Minute)
		s.expectStatus(Status{Delivered: 1, Cut: 1, Errors: 1})
		s.stop()
		if strings.Count(s.log.String(), "may have them twice") != 1 {
			t.Errorf("the log is:\n%s", &s.log)
		}
	})
}
