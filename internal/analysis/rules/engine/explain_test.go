package engine

import (
	"slices"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/recording"
)

// explainAll runs the logs through Process in one session and Explain in another, and
// checks that the results agree.
func explainAll(t *testing.T, rules *ruleset.Ruleset, logs []string) {
	t.Helper()
	silent, explaining := session(t, rules), session(t, rules)
	for _, log := range logs {
		wantEvent, want := process(t, silent, answer{Location: "/log", Event: log})
		e := new(event.Event)
		if err := e.Parse("1:/log:"+log, testStart, "vm"); err != nil {
			t.Fatal(err)
		}
		got, x := explaining.Explain(e)
		if g, w := text(t, []any{got, e}), text(t, []any{want, wantEvent}); g != w || e.Static != wantEvent.Static {
			t.Fatalf("%q\nexplained %s\nsilent    %s", log, g, w)
		}
		if e.ForwardedRule == 0 && ((x.Winner == nil) != (got.Rule == nil) || x.Winner != nil && x.Winner.Node.Rule.ID != got.Rule.ID) {
			t.Fatalf("%q: the winner is %+v, but the verdict has %+v", log, x.Winner, got.Rule)
		}
		if fits := slices.ContainsFunc(x.Decoders, func(s decoder.Step) bool { return s.Outcome == decoder.Matched }); fits != (e.Decoder != nil) {
			t.Fatalf("%q: a decoder's step matched: %t, but the event has %+v", log, fits, e.Decoder)
		}
		for steps := slices.Clone(x.Roots); len(steps) > 0; steps = append(steps[1:], steps[0].Children...) {
			if s := steps[0]; explaining.Unmet(s.Node.Rule) != nil && s.Matched {
				t.Fatalf("%q: rule %d matched with unmet conditions", log, s.Node.Rule.ID)
			}
		}
	}
}

func TestExplain_KeepsVerdictsOfRulesWithMemory(t *testing.T) {
	const rules = `<rule id="10" level="3"><decoded_as>login</decoded_as><description>login</description></rule>
<rule id="11" level="9"><if_sid>10</if_sid><if_fts/><description>first</description></rule>
<rule id="12" level="8" frequency="3" timeframe="60" ignore="9"><if_matched_sid>10</if_matched_sid><same_srcip/><description>often</description></rule>
<rule id="13" level="0" noalert="1"><match>ports</match><description>ports</description></rule>
<rule id="14" level="5"><if_sid>13</if_sid><check_diff/><description>changed</description></rule>`
	logs := []string{"login a from 1", "ports 1", "login b from 1", "ports 1", "login a from 2", "ports 2", "other"}
	explainAll(t, newRules(t, rules), slices.Repeat(logs, 6))
}

func TestExplain_KeepsVerdictsOfTheOriginalsRuleset(t *testing.T) {
	long.SkipUnderRace(t)
	var logs []string
	for _, a := range recording.Lines[answer](t, "golden/analysis/ruleset-stock.jsonl") {
		logs = append(logs, a.Event)
	}
	explainAll(t, load(t, shippedFiles(t), shippedSettings), logs)
}
