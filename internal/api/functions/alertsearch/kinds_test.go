package alertsearch

import (
	"fmt"
	"testing"
)

// TestSearch_ByLevelIsExact repeats searches of which only some may use excerpts.
func TestSearch_ByLevelIsExact(t *testing.T) {
	w := newInboxWorld(t, "a")
	n := w.nodes[0]
	var all []happening
	for i := range 500 {
		all = append(all, happening{minute: i, rule: 10 + i%3, level: i % 16, host: 1 + i%4, address: fmt.Sprint("192.0.2.", i%7), account: fmt.Sprint("u", i%5)})
	}
	n.happen(2, all...)
	n.compress(daysAgo(2))
	n.index()
	for text, matches := range map[string]func(happening) bool{
		"level:>=7":                       func(h happening) bool { return h.level >= 7 },
		"level:>=6":                       func(h happening) bool { return h.level >= 6 },
		"level:>=12 or level:0":           func(h happening) bool { return h.level >= 12 || h.level == 0 },
		"level:>=12 or rule:11":           func(h happening) bool { return h.level >= 12 || h.rule == 11 },
		"not level:0..9 not rule:10":      func(h happening) bool { return h.level > 9 && h.rule != 10 },
		"level:9 not srcip:192.0.2.0/30":  func(h happening) bool { return h.level == 9 && h.address > "192.0.2.3" },
		"level:8 (u4 or agent.id:2)":      func(h happening) bool { return h.level == 8 && (h.account == "u4" || h.host == 2) },
		"level:>=7 rule.groups:local u2 ": func(h happening) bool { return h.level >= 7 && h.account == "u2" },
	} {
		for _, level := range []int{0, 6, Medium, High} {
			want := 0
			for _, h := range all {
				want += when(h.level >= level && matches(h), 1)
			}
			found := w.ask(admin, Query{Text: text, Level: level, Rows: 1000})
			if len(found.Rows) != want || !found.Complete() {
				t.Errorf("%q from level %d: got %d alerts and the gaps %v, want %d", text, level, len(found.Rows), found.Gaps, want)
			}
		}
	}
}
