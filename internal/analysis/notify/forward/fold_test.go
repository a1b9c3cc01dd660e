package forward

import (
	"context"
	"fmt"
	"os"
	"slices"
	"sort"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
)

// chat returns a destination that takes a message a second, and records it as "COUNT DESCRIPTION".
func (s *testHome) chat() Destination {
	return Destination{Retries: 2, Mode: func() Mode { return Folded }, Send: func(ctx context.Context, alerts []*Alert) error {
		lifecycle.Sleep(ctx, time.Second)
		count := 1
		if alerts[0].Fold != nil {
			count = alerts[0].Fold.Count
		}
		return s.send(ctx, []*Alert{{Description: fmt.Sprintf("%d %.8s", count, alerts[0].Description)}})
	}}
}

// flood writes n alerts, which take turns among some agents and rules.
func (s *testHome) flood(n, agents, rules, level int, description string) {
	format := strings.NewReplacer(`"5712"`, `"%d"`, `"000"`, `"%03d"`).Replace(record(JSON, level, description))
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, format, 1+i%rules, 1+i%agents)
	}
	s.write(text.String())
}

// take lets time pass, and returns the deliveries since its last call.
func (s *testHome) take(after time.Duration) []string {
	s.pass(after)
	synctest.Wait()
	s.mu.Lock()
	defer s.mu.Unlock()
	received := s.received
	s.received = nil
	return received
}

// refuseFolded fails each message about alerts with the description "bad".
func refuseFolded(refusal error) func(string) error {
	return func(text string) error {
		if strings.HasSuffix(text, "bad") {
			return refusal
		}
		return nil
	}
}

func sumCounts(messages []string) (sum int) {
	for _, m := range messages {
		sum += leadingNumber([]byte(m))
	}
	return sum
}

func TestFolded_OnlyALargeBacklog(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Mode: s.chat().Mode})
		s.flood(100, 1, 1, 10, "fast")
		s.expect(time.Second, slices.Repeat([]string{"fast"}, 100)...)

		s.start(s.chat())
		s.flood(605, 2, 1, 10, "a")
		s.flood(2, 1, 1, 15, "urgent")
		s.expect(time.Minute, "1 a", "1 a", "1 a", "1 a", "1 a", "2 urgent", "300 a", "300 a")
		s.flood(smallBacklog, 1, 1, 10, "a")
		s.expect(time.Minute, slices.Repeat([]string{"1 a"}, smallBacklog)...)
		s.expectStatus(Status{Delivered: 607 + smallBacklog})
	})
}

func TestFolded_UrgentAlertOvertakes(t *testing.T) {
	for name, test := range map[string]struct{ alerts, agents, rules, level, messages int }{
		"many agents":     {200, 60, 1, 10, 60},
		"the same level":  {200, 60, 1, 15, 60},
		"too many agents": {20_000, 20_000, 10, 10, 10},
		"too many rules":  {3000, 1, 3000, 10, 1},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				s.start(s.chat())
				s.flood(test.alerts, test.agents, test.rules, test.level, "a")
				got := s.take(7 * time.Second)
				s.write(record(JSON, 15, "urgent"))
				got = append(got, s.take(2*time.Second)...)
				if !slices.Contains(got, "1 urgent") {
					t.Errorf("got %q", got)
				}
				got = append(got, s.take(2*time.Minute)...)
				if sumCounts(got) != test.alerts+1 || len(got) != 5+test.messages+1 {
					t.Errorf("%d messages count %d alerts", len(got), sumCounts(got))
				}
			})
		})
	}
}

func TestFolded_AFloodLeavesRoomForLowerLevels(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.chat())
		s.flood(50, 1, 1, 12, "a")
		s.flood(1, 1, 1, 7, "low")
		for range 2 * maxOvertakes {
			s.flood(5, 1, 1, 12, "a")
			s.pass(time.Second)
		}
		if got := s.take(0); slices.Index(got, "1 low") < maxOvertakes {
			t.Errorf("got %q", got)
		}
	})
}

func TestFolded_CountsEveryAlertAfterACrash(t *testing.T) {
	const day = "2000/Jan/ossec-alerts-01"
	for name, test := range map[string]struct {
		change func(*testHome)
		want   string
	}{
		"plain":      {func(*testHome) {}, "10 a"},
		"compressed": {func(s *testHome) { s.compress(day) }, "10 a"},
		"deleted":    {func(s *testHome) { os.Remove(s.path(day)) }, "10 The text"},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				s.start(s.chat())
				s.flood(305, 30, 1, 10, "a")
				before := s.take(16 * time.Second)
				atCrash, err := s.home.ReadFile(s.all[0].stateFile)
				s.stop()
				s.take(0)
				check.Must(t, err)
				check.Must(t, s.home.WriteFile(s.all[0].stateFile, atCrash, 0o640))
				s.rotate("2000/Jan/ossec-alerts-02")
				test.change(s)
				s.start(s.chat())
				s.expect(time.Minute, slices.Repeat([]string{test.want}, (305-sumCounts(before))/10)...)
				s.start(s.chat())
				s.expect(time.Minute)
			})
		})
	}
}

func TestFolded_AProgramInheritsEachAlert(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.chat())
		s.flood(105, 50, 1, 10, "a")
		s.flood(10, 10, 1, 12, "b")
		s.pass(8 * time.Second)
		s.start(Destination{})
		if n := strings.Count(strings.Join(s.take(time.Second), ""), "a"); n != 105 {
			t.Errorf("%d alerts have arrived", n)
		}
	})
}

func TestFolded_Refusals(t *testing.T) {
	for _, refusal := range []error{Ambiguous(errTest, 0), Ambiguous(Rejected(errTest), 0)} {
		inVirtualTime(t, func(s *testHome) {
			s.fail(func(string) error { return refusal })
			s.start(s.chat())
			s.flood(30, 1, 1, 15, "bad")
			s.flood(1, 1, 1, 12, "bad")
			s.flood(30, 3, 1, 10, "a")
			s.expect(10 * time.Minute)
			if s.condition("alerts-undelivered:test") == "" || s.pool.Status()[0].Failed > 0 {
				t.Errorf("during an outage: %+v", s.pool.Status())
			}
			s.fail(refuseFolded(refusal))
			got := s.take(time.Hour)
			sort.Strings(got)
			status := s.pool.Status()[0]
			if fmt.Sprint(got) != "[10 a 10 a 10 a 30 The text]" || status.Failed != 2 || status.Delivered != 59 {
				t.Errorf("got %q, %+v", got, status)
			}
		})
	}
}

func TestFolded_ARefusedTextBlocksNoAlikeAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(refuseFolded(Ambiguous(errTest, 0)))
		s.start(s.chat())
		s.flood(5, 1, 1, 10, "a")
		s.flood(1, 1, 1, 10, "bad")
		s.flood(44, 1, 1, 10, "a")
		s.expect(time.Minute, "1 a", "1 a", "1 a", "1 a", "1 a", "45 a")
	})
}

func TestFolded_DevicesStayApart(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.chat())
		s.flood(5, 1, 1, 10, "a")
		for _, sender := range []string{`"10.0.0.1"`, `"10.0.0.2"`, `"10.0.0.2","predecoder":{"hostname":"relayed"}`} {
			s.write(strings.Repeat(strings.Replace(record(JSON, 10, "b"), `"/var/log/auth.log"`, sender, 1), 10))
		}
		s.expect(time.Minute, "1 a", "1 a", "1 a", "1 a", "1 a", "10 b", "10 b", "10 b")
	})
}

func TestFolded_SkipsOldAlerts(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.fail(func(string) error { return Unavailable(errTest, 0) })
		s.start(s.chat())
		s.flood(100, 3, 1, 10, "a")
		s.expect(182 * time.Minute)
		if got := s.pool.Status()[0]; got.Skipped != 100 || s.condition("alerts-lost:test") == "" {
			t.Errorf("%+v", got)
		}
	})
}

func TestFolded_HealthAlertsStayApart(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.chat())
		var want []string
		for i := range 2 * smallBacklog {
			s.write(s.healthRecord("node-down", fmt.Sprint(i), false))
			want = append(want, fmt.Sprint(1, i))
		}
		s.expect(time.Minute, want...)
	})
}

func TestFoldQueue_ShortensSamples(t *testing.T) {
	var q foldQueue
	for agent := range smallBacklog + 1 {
		a, _ := JSON.Parse(record(JSON, 10, strings.Repeat("x", 2*maxSampleBytes)))
		a.agentID = fmt.Sprint(agent)
		q.add(a)
	}
	if last := q.messages[smallBacklog].sample; len(last.Record) > maxSampleBytes || last.CutTo == 0 {
		t.Errorf("the sample has %d bytes", len(last.Record))
	}
}
