package forward

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestUrgent_PassesTheLimitAndABacklog(t *testing.T) {
	forBothSources(t, func(s *testHome) {
		s.pass(58 * time.Minute)
		s.start(Destination{PerHour: 2, Group: true, Splits: true, UrgentFirst: true})
		s.alert(slices.Repeat([]string{"x"}, 3*maxGroupAlerts+1)...)
		full := strings.Repeat("x+", maxGroupAlerts-1) + "x"
		s.expect(time.Second, full, full)
		s.write(record(s.source, 12, "high"))
		s.expect(2*time.Second, "high")
		s.write(record(s.source, 12, "again"))
		for range urgentPerHour - 1 {
			s.write(record(s.source, 15, "critical"))
			s.expect(2*time.Second, "critical")
		}
		s.write(record(s.source, 15, "too many") + record(s.source, 16, "higher"))
		s.expect(2*time.Second, "higher")
		s.expect(2*time.Minute, "again+too many", full)
		s.expect(time.Hour, "x")
	})
}

func TestUrgent_OvertakesSingleMails(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(Destination{Splits: true, UrgentFirst: true, Send: s.chat().Send})
		s.flood(50, 1, 1, 10, "a")
		s.flood(1, 1, 1, 15, "urgent")
		if got := s.take(time.Minute); len(got) != 51 || slices.Index(got, "1 urgent") != 5 {
			t.Errorf("got %q", got)
		}
	})
}

func TestUrgent_SkipsTheDeliveredPartOfARestoredFile(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		const restored = "2000/Jan/ossec-alerts-01-001"
		s.alert("waiting")
		s.rotate(restored)
		old := record(JSON, 15, "delivered")
		s.write(old + record(JSON, 15, "new"))
		f := newForwarder(Options{Home: s.home, MaxAge: time.Hour, Log: slog.New(slog.DiscardHandler)}, Destination{
			Source:    JSON,
			WantsRule: func(int, int, bool) bool { return true },
			Wants:     func(a *Alert) bool { return a.Level == 15 },
		})
		f.in.at = position{File: "2000/Jan/ossec-alerts-01.json"}
		f.in.delivered = &delivered{map[string]int64{restored + ".json": int64(len(old))}}
		if found, _ := f.findUrgent(t.Context()); len(found) != 1 || found[0].Description != "new" {
			t.Errorf("got %+v", found)
		}
	})
}

// breakIn returns an alert of level 12 from an agent.
func breakIn(agent, rule int, description string) string {
	return strings.NewReplacer(`"5712"`, fmt.Sprintf(`"%d"`, rule), `"000","name":"m"`, fmt.Sprintf(`"%03d","name":"m%[1]d"`, agent)).
		Replace(record(JSON, highLevel, description))
}

func limitedMail() Destination {
	return Destination{PerHour: 1, Group: true, Splits: true, UrgentFirst: true}
}

func TestUrgent_ANewBreakInPassesButNotItsRepetition(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		login := func(client string) string {
			return strings.Replace(breakIn(1, loginAfterGuessing, client), `"full_log"`, `"data":{"srcip":"`+client+`"},"full_log"`, 1)
		}
		s.start(limitedMail())
		for _, step := range [][2]string{
			{breakIn(1, 1, "first"), "first"}, {breakIn(2, 1, "host"), "host"}, {breakIn(1, 2, "rule"), "rule"},
			{login("192.0.2.1"), "192.0.2.1"}, {login("192.0.2.2"), "192.0.2.2"},
		} {
			s.write(step[0])
			s.expect(2*time.Second, step[1])
		}
		s.write(strings.Repeat(breakIn(1, 1, "x")+login("192.0.2.1"), maxGroupAlerts))
		s.expect(time.Minute)
		s.write(strings.Repeat(breakIn(3, 1, "new"), maxGroupAlerts))
		s.expect(2*time.Second, "new")
	})
}

func TestUrgent_FloodsOfBreakInsAreBounded(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(limitedMail())
		for i := range 3500 {
			s.write(breakIn(1+i, 1, "x"))
			s.pass(time.Second)
		}
		s.write(breakIn(9999, 2, "last"))
		got := s.take(maxUrgentPause + time.Second)
		if len(got) > 100 || !strings.Contains(got[len(got)-1], "last") {
			t.Errorf("got %d mails", len(got))
		}
	})
	var known breakIns
	add := func(agent, rule int) bool {
		a, _ := JSON.Parse(breakIn(agent, rule, "x"))
		isNew := known.isNew(a)
		known.add(a)
		return isNew
	}
	for rule := range 2 * maxBreakInsOfSender {
		if add(1, rule) != (rule < maxBreakInsOfSender) {
			t.Fatalf("rule %d of one agent", rule)
		}
	}
	for agent := range maxBreakIns {
		if !add(2+agent, 1) || len(known.known) > maxBreakIns || len(known.bySender) > maxBreakIns {
			t.Fatalf("agent %d", agent)
		}
	}
}
