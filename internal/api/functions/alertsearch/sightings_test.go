package alertsearch

import (
	"fmt"
	"testing"
)

// TestSightings_ChangeNoAnswer repeats searches for one address with further conditions, before and after new alerts.
func TestSightings_ChangeNoAnswer(t *testing.T) {
	w := newInboxWorld(t, "a")
	n := w.nodes[0]
	happenings := func(count int) (list []happening) {
		for i := range count {
			list = append(list, happening{minute: i, rule: 10 + i%3, level: 3 + i%10, host: 1 + i%4, address: fmt.Sprint("192.0.2.", i%7), account: fmt.Sprint("u", i%5)})
		}
		return list
	}
	var all []happening
	for days, count := range []int{2: 700, 3: 5} {
		if count == 0 {
			continue
		}
		all = append(all, happenings(count)...)
		n.happen(days, happenings(count)...)
		n.compress(daysAgo(days))
		n.index()
		for text, matches := range map[string]func(happening) bool{
			"":                               func(happening) bool { return true },
			"not rule:10 agent.name:host-2":  func(h happening) bool { return h.rule != 10 && h.host == 2 },
			"(rule:11 ip:192.0.2.6) or u4":   func(h happening) bool { return h.rule == 11 || h.account == "u4" },
			"user:u1 not srcip:192.0.2.0/30": func(h happening) bool { return h.account == "u1" },
		} {
			for _, level := range []int{0, High} {
				want := 0
				for _, h := range all {
					want += when(h.address == "192.0.2.6" && h.level >= level && matches(h), 1)
				}
				found := w.ask(admin, Query{Text: "ip:192.0.2.6 (" + text + " rule:*)", Level: level, Rows: 1000})
				if len(found.Rows) != want {
					t.Errorf("%q from level %d: got %d alerts, want %d", text, level, len(found.Rows), want)
				}
			}
		}
	}
	if len(n.sightings.latest) != 1 || n.sightings.latest[0].rows != 100 {
		t.Errorf("the node remembers %d values, and %d rows of the first", len(n.sightings.latest), n.sightings.latest[0].rows)
	}
}

func TestSightings_AreBounded(t *testing.T) {
	var c sightingCache
	first := c.find("first", false)
	for i := range 3 * maxSighted {
		c.find(fmt.Sprint(i), false)
		if c.find("first", false) != first || len(c.latest) > maxSighted {
			t.Fatalf("after %d others, the cache has %v", i, c.latest)
		}
	}
}
