package engine

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"testudo/internal/testkit/long"
)

// loginRule is the rule whose events the frequency rules of these tests count.
const loginRule = `<rule id="10" level="3"><decoded_as>login</decoded_as><description>login</description></rule>`

// login is a test event that matches loginRule.
type login struct{ second, agent, user, address, mark int }

func (l login) send(t *testing.T, w *Worker) (rule int) {
	t.Helper()
	return send(t, w, l.agent, l.second, fmt.Sprintf("login u%d from %d", l.user, l.address)).Rule.ID
}

// plainRule describes a frequency rule that counts logins from the same source address.
type plainRule struct {
	id, level, frequency, timeframe int
	global                          bool
	users                           string // whether the logins must have the "same" or "different" users; "" for any
}

// reference is a naive implementation of frequency rules. It shares no code with the
// engine and never forgets an event.
type reference struct {
	rules  []plainRule      // sorted by level, highest first
	logins map[int][]*login // earlier logins, keyed by source address
}

func (r *reference) xml() string {
	var text strings.Builder
	for _, p := range r.rules {
		fmt.Fprintf(&text, `<rule id="%d" level="%d" frequency="%d" timeframe="%d"><if_matched_sid>10</if_matched_sid><same_srcip/>`,
			p.id, p.level, p.frequency, p.timeframe)
		if p.global {
			text.WriteString("<global_frequency/>")
		}
		if p.users != "" {
			text.WriteString("<" + p.users + "_srcuser/>")
		}
		text.WriteString("<description>many</description></rule>")
	}
	return loginRule + text.String()
}

// fire returns the rule that fires for a login.
func (r *reference) fire(l login) int {
	for _, p := range r.rules {
		if counted := p.count(l, r.logins[l.address]); len(counted)+1 >= p.frequency {
			if p.frequency > 2 {
				counted[0].mark = p.level
			}
			return p.id
		}
	}
	r.logins[l.address] = append(r.logins[l.address], &l)
	return 10
}

func (p plainRule) count(l login, earlier []*login) (counted []*login) {
	for _, e := range slices.Backward(earlier) {
		switch {
		case l.second-e.second > p.timeframe:
			return counted
		case !p.global && e.agent != l.agent, p.users == "same" && e.user != l.user, p.users == "different" && e.user == l.user:
		case e.mark >= p.level:
			return counted
		default:
			counted = append(counted, e)
		}
	}
	return counted
}

// compareWithReference checks that two workers and the reference fire the same rules
// for a series of logins. It returns the hits of each rule.
func compareWithReference(t *testing.T, rules []plainRule, events int, next func(i int) login) map[int]int {
	t.Helper()
	plain := reference{rules, make(map[int][]*login)}
	e, err := New(newRules(t, plain.xml()), Options{MemoryBytes: 128 << 20})
	if err != nil {
		t.Fatal(err)
	}
	workers, hits := []*Worker{e.Worker(), e.Worker()}, make(map[int]int)
	for i := range events {
		l := next(i)
		got, want := l.send(t, workers[l.agent%2]), plain.fire(l)
		if got != want {
			t.Fatalf("event %d, %+v: rule %d, want %d of %+v", i, l, got, want, rules)
		}
		hits[got]++
	}
	return hits
}

// Frequency rules must fire on a busy node too. At this test's 100,000 events a second,
// about 50,000 unrelated events arrive between two events of one attack.
func TestCount_BusyNodeFindsEveryCorrelation(t *testing.T) {
	perSecond := long.Pick(10_000, 100_000)
	if testing.Short() {
		perSecond = 10_000
	}
	rules := []plainRule{
		{id: 11, level: 12, frequency: 12, timeframe: 120, global: true},
		{id: 12, level: 10, frequency: 6, timeframe: 2},
		{id: 13, level: 8, frequency: 5, timeframe: 4, users: "different"},
		{id: 14, level: 6, frequency: 4, timeframe: 3, users: "same"},
	}
	random := rand.New(rand.NewPCG(1, 2))
	hits := compareWithReference(t, rules, 6*perSecond, func(i int) login {
		address := random.IntN(perSecond / 2)
		return login{second: i / perSecond, agent: 1 + address%500 + random.IntN(2), user: random.IntN(4), address: address}
	})
	t.Logf("hits by rule: %v", hits)
	for _, r := range rules {
		if hits[r.id] < 100 {
			t.Errorf("rule %d fired only %d times, too few for a meaningful test", r.id, hits[r.id])
		}
	}
}

func TestCount_RandomRulesAgreeWithReference(t *testing.T) {
	long.SkipUnderRace(t)
	for seed := range uint64(60) {
		random := rand.New(rand.NewPCG(seed, 3))
		var rules []plainRule
		for i, level := 0, 12; i < 4; i, level = i+1, level-random.IntN(2) {
			rules = append(rules, plainRule{
				id: 11 + i, level: level, frequency: 2 + random.IntN(10), timeframe: 1 + random.IntN(100),
				global: random.IntN(3) == 0, users: []string{"", "same", "different"}[random.IntN(3)],
			})
		}
		compareWithReference(t, rules, 1000, func(i int) login {
			return login{second: i / 2, agent: 1 + random.IntN(3), user: int(random.ExpFloat64()), address: int(random.ExpFloat64())}
		})
	}
}

// Concurrent workers must not miss each other's events for a global_frequency rule.
func TestCount_ConcurrentWorkers(t *testing.T) {
	const workers, each, frequency = 4, 4000, 8
	plain := reference{rules: []plainRule{{id: 11, level: 10, frequency: frequency, timeframe: 60, global: true}}}
	e := newEngine(t, "", plain.xml())
	var alerts atomic.Int64
	var running sync.WaitGroup
	for agent := range workers {
		running.Go(func() {
			w := e.Worker()
			for range each {
				if (login{agent: 1 + agent}).send(t, w) == 11 {
					alerts.Add(1)
				}
			}
		})
	}
	running.Wait()
	if want := int64(workers * each / frequency); alerts.Load() != want {
		t.Errorf("%d alerts, want %d", alerts.Load(), want)
	}
}
