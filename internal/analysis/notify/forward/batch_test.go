package forward

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"testing"
	"time"
)

func TestBatched(t *testing.T) {
	refusal := Ambiguous(Rejected(errTest), 0)
	for _, namesCulprit := range []bool{true, false} {
		inVirtualTime(t, func(s *testHome) {
			requests := 0
			d := Destination{Mode: func() Mode { return Batched }, SendBatch: func(ctx context.Context, alerts []*Alert) (int, error) {
				requests++
				hasBad := slices.ContainsFunc(alerts, func(a *Alert) bool { return a.Description == "bad" })
				if len(alerts) > 700 || hasBad && !namesCulprit {
					return 0, refusal
				}
				for i := range alerts {
					if err := s.send(ctx, alerts[i:i+1]); err != nil {
						return i, err
					}
				}
				return len(alerts), nil
			}}
			want := make([]string, 3000)
			for i := range want {
				want[i] = fmt.Sprintf("%04d", i)
			}
			s.fail(func(string) error { return refusal })
			s.start(d)
			s.alert(slices.Insert(slices.Clone(want), 1234, "bad")...)
			s.expect(5 * time.Minute)
			s.stop()
			s.fail(refuse(refusal))
			s.start(d)
			got := s.take(5 * time.Minute)
			s.stop()
			sort.Strings(got)
			status := s.pool.Status()[0]
			if !slices.Equal(got, want) || status.Failed != 1 || status.Delivered != 3000 || requests > 80 {
				t.Errorf("%d alerts in %d requests: %+v", len(got), requests, status)
			}
		})
	}
}

func TestPollAcks_ReportsLosses(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{PollAcks: func(context.Context) (Acks, error) { return Acks{GivenUp: 2}, nil }})
		s.expect(ackInterval * 3 / 2)
		s.expectStatus(Status{Failed: 4}, "alerts-lost:test")
	})
}
