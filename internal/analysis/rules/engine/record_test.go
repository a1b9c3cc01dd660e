package engine

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
)

func recordMessage(kind, outcome string) string {
	return string(event.Record{Kind: kind, Outcome: outcome, Summary: "s", User: "analyst-1", Address: "192.0.2.7"}.Message())
}

func ruleOf(t *testing.T, w *Worker, message string) int {
	t.Helper()
	if _, v := processMessage(t, w, message); v.Rule != nil {
		return v.Rule.ID
	}
	return 0
}

func TestRecord_Rules(t *testing.T) {
	w, _ := withLocalRules(t, "")
	for kinds, want := range map[[2]string]int{
		{"login", "success"}: 191, {"login", "denied"}: 192, {"change", "partial"}: 194, {"access", "success"}: 195,
		{"sensitive", "success"}: 196, {"administrator", "unknown"}: 197, {"administrator", "denied"}: 198, {"omitted"}: 199,
	} {
		if got := ruleOf(t, w, recordMessage(kinds[0], kinds[1])); got != want {
			t.Errorf("%v: rule %d, want %d", kinds, got, want)
		}
	}
}

func TestRecord_CannotBeForged(t *testing.T) {
	w, _ := withLocalRules(t, "")
	genuine := recordMessage("administrator", "success")
	text := strings.TrimPrefix(genuine, "1:testudo-record:")
	for _, head := range []string{
		"1:[001] (web) any->testudo-record:", "1:[001] testudo-record:", "H:testudo-record:", "2:192.0.2.1:",
		"2:192.0.2.1:1:testudo-record:", "1:API-Webhook:",
	} {
		if got := ruleOf(t, w, head+text); got != 0 {
			t.Errorf("%s raises rule %d", head, got)
		}
	}
}

func TestRecord_Guessing(t *testing.T) {
	const scenario = `<rule id="500" level="10" frequency="8" timeframe="120"><scenario>failures</scenario></rule>`
	for rules, want := range map[string]int{"": 193, scenario: 500} {
		w, _ := withLocalRules(t, rules)
		var got []int
		for range 8 {
			got = append(got, ruleOf(t, w, recordMessage("login", "failure")))
		}
		if !slices.Equal(got, append(slices.Repeat([]int{192}, 7), want)) {
			t.Errorf("rules %v, want %d at the end", got, want)
		}
	}
}

func TestRecord_OwnRuleWithTheSameID(t *testing.T) {
	w, _ := withLocalRules(t, `<rule id="191" level="9"><match>own event</match></rule>`)
	for message, isRecord := range map[string]bool{recordMessage("login", "success"): true, "1:/log:own event": false} {
		if _, v := processMessage(t, w, message); v.Rule == nil || v.Rule.ID != 191 || v.Rule.NoAR != isRecord {
			t.Errorf("%s raises %+v", message, v.Rule)
		}
	}
}
