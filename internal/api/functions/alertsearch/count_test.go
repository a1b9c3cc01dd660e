package alertsearch

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
)

func from(address string, n int) []testAlert {
	return slices.Repeat([]testAlert{{name: "x", rule: 1, data: `{"srcip":"` + address + `"}`}}, n)
}

func TestTop_ValueThatNoNodeListsFirstIsCountedExactly(t *testing.T) {
	w := newWorld(t, "a", "b")
	for _, n := range w.nodes {
		for i := range 150 { // more than a node lists
			n.raise(daysAgo(0), from(fmt.Sprint(n.Name, i), 2)...)
		}
	}
	w.nodes[0].raise(daysAgo(0), from("both", 4)...)
	w.nodes[1].raise(daysAgo(0), append(from("both", 1), testAlert{rule: 2})...)
	top := w.ask(admin, Query{Top: []string{"srcip"}, Values: 1}).Top[0]
	if got := fmt.Sprintf("%v", top); got != "{srcip [{both 5  false}] 1 true 0}" {
		t.Errorf("got %s", got)
	}
	if top = w.ask(admin, Query{Top: []string{"srcip"}, Values: 3}).Top[0]; top.Uncertain == 0 {
		t.Errorf("got %v, although the nodes haven't listed values that could be second", top)
	}
}

func TestTop_Labels(t *testing.T) {
	w := newWorld(t, "a")
	long := strings.Repeat("x", MaxText)
	w.nodes[0].raise(daysAgo(0), testAlert{name: "old", age: time.Hour, rule: 7, agent: 3, log: long + "1"}, testAlert{name: "new", rule: 7, agent: 3, log: long + "2"})
	r := w.ask(admin, Query{Top: []string{"rule", "agent.id", "agent", "node", "full_log"}, Values: 5})
	if got := fmt.Sprint(r.Top[0].Values, r.Top[1].Values, r.Top[2].Values, r.Top[3].Values); got != "[{7 2 new false}] [{003 2 Web-003 false}] [{Web-003 2  false}] [{a 2  false}]" {
		t.Errorf("got %s", got)
	}
	if logs := r.Top[4].Values; len(logs) != 2 || !logs[0].Cut {
		t.Errorf("two long values with the same start give %v", logs)
	}
}

func TestTop_MemoryIsBounded(t *testing.T) {
	c := newTopCounter("data.url")
	for i := range 3 * maxCounted {
		text := fmt.Appendf(nil, "frequent%d", i)
		c.addLists(&blockValues{text: text, ends: []int{len("frequent"), len(text)}, lists: []valueList{{end: 2, alerts: 1}}})
		c.add(&scanner{}, nil)
	}
	top, _ := mergeTop("data.url", 1, []nodeTop{c.report(1, nil)})
	if c.values.Len() > maxCounted || top.Values[0] != (Value{Value: "frequent", Count: 3 * maxCounted}) || top.Uncertain == 0 {
		t.Errorf("%d values are kept, and the result is %+v", c.values.Len(), top)
	}
}

func describeGroups(r *Result) string {
	var list []string
	for _, g := range r.Groups {
		text := fmt.Sprintf("%s/%d×%d", g.Latest.Description, g.Agent, g.Count)
		if g.Rare {
			text += " rare"
		}
		if g.New {
			text += " new"
		}
		list = append(list, text)
	}
	return strings.Join(list, ", ")
}

func TestGroups_HighRareAndNewComeFirst(t *testing.T) {
	w := newWorld(t, "a", "b")
	a, b := w.nodes[0], w.nodes[1]
	for id := range agent.ID(5) {
		noise := testAlert{name: "noise", age: time.Duration(id) * time.Minute, level: 12, rule: 1, agent: id}
		a.raise(daysAgo(0), slices.Repeat([]testAlert{noise}, 100)...)
		b.raise(daysAgo(0), slices.Repeat([]testAlert{noise}, 10)...)
		noise.age = 20 * day
		b.raise(daysAgo(20), noise)
	}
	a.raise(daysAgo(0), slices.Repeat([]testAlert{{name: "usual", level: 10, rule: 2, agent: 1}, {name: "fresh", level: 5, rule: 3, agent: 1}}, 20)...)
	a.raise(daysAgo(0), testAlert{name: "break-in", age: time.Hour, level: 10, rule: 4, agent: 2})
	b.raise(daysAgo(20), testAlert{age: 20 * day, rule: 2, agent: 1}) // the agent was on another node then

	q := Query{Since: "24h", Groups: 8}
	want := "noise/0×110, break-in/2×1 rare new, fresh/1×20 new, noise/1×110, noise/2×110, noise/3×110, noise/4×110, usual/1×20"
	r := w.ask(admin, q)
	if got := describeGroups(r); got != want || r.MoreGroups || r.Groups[0].Bars[GroupBars-1] != 110 {
		t.Errorf("got  %s\nwant %s\nin %+v", got, want, r.Groups[0])
	}
	q.Groups = 4
	if r = w.ask(admin, q); !strings.HasPrefix(want, describeGroups(r)) || !r.MoreGroups {
		t.Errorf("the first groups are %s", describeGroups(r))
	}
	b.Connected = false
	if got := describeGroups(w.ask(admin, q)); strings.Contains(got, "new") {
		t.Errorf("got %s, although the history of a node is unknown", got)
	}
}

func TestGroups_NothingIsNewWithoutHistory(t *testing.T) {
	w := newWorld(t, "a")
	w.nodes[0].raise(daysAgo(0), testAlert{name: "first"})
	if got := describeGroups(w.ask(admin, Query{Groups: 5})); got != "first/0×1" {
		t.Errorf("got %s", got)
	}
}

func TestRoundAxis(t *testing.T) {
	last := time.Date(2026, 5, 14, 10, 7, 0, 0, time.UTC)
	for span, want := range map[time.Duration]string{0: "1s 1", time.Hour: "1m0s 61", day: "15m0s 97", 365 * day: "168h0m0s 53", 55 * 365 * day: "5376h0m0s 91"} {
		a := roundAxis(last.Add(-span), last, 100)
		if got := fmt.Sprint(time.Duration(a.Step)*time.Millisecond, a.Count); got != want || a.index(last.UnixMilli()) != a.Count-1 {
			t.Errorf("%v gives %s, want %s", span, got, want)
		}
	}
}

func TestGroups_RuleThatFiresEverywhereHidesNoOther(t *testing.T) {
	w := newWorld(t, "a")
	for id := range agent.ID(100) {
		w.nodes[0].raise(daysAgo(0), testAlert{name: "noise", level: 12, rule: 1, agent: id}, testAlert{name: "usual", level: 7, rule: 2, agent: 1})
	}
	if got := describeGroups(w.ask(admin, Query{Groups: groupsOfNotableRule + 1})); !strings.HasSuffix(got, "usual/1×100") {
		t.Errorf("got %s", got)
	}
}

func TestGroups_RuleThatIsRareOnlyOverAllNodes(t *testing.T) {
	w := newWorld(t, "a", "b")
	w.nodes[0].raise(daysAgo(0), slices.Repeat([]testAlert{{name: "noise", level: 10, rule: 1}}, 1000)...)
	for id := range agent.ID(60) { // on this node, the rare rule has more than 1 %
		w.nodes[1].raise(daysAgo(0), testAlert{name: "high", level: 12, rule: 2, agent: id})
	}
	for rule := range 30 {
		w.nodes[1].raise(daysAgo(0), testAlert{name: "rare", level: 3 + rule/29, rule: 10 + rule})
	}
	r := w.ask(admin, Query{Groups: 2})
	if got := describeGroups(r); !strings.HasSuffix(got, "×1, rare/0×1 rare") || r.Groups[1].Rule != 39 {
		t.Errorf("got %s", got)
	}
}
