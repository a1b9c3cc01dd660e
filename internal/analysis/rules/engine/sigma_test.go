package engine

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/long"
)

// sigmaInputs has the rules a, b and c. Each matches the JSON events whose "k" contains its name.
var sigmaInputs = func() string {
	text := "sources: [{logsource: {product: test}, format: json}]\n"
	for _, name := range "abc" {
		text += fmt.Sprintf("---\nname: %c\nlogsource: {product: test}\ndetection: {s: {k|contains: %[1]c}, condition: s}\n", name)
	}
	return text
}()

func sigmaRuleset(t *testing.T, correlations ...string) *ruleset.Ruleset {
	t.Helper()
	text := sigmaInputs
	for i, c := range correlations {
		text += fmt.Sprintf("---\nname: %c\ncorrelation: {timespan: 1m, %s}\n", 'X'+i, c)
	}
	rules := load(t, map[string]string{
		"ruleset/decoders/a.xml": testDecoders, "ruleset/rules/deep/a.yml": text,
		"ruleset/rules/a.xml": `<group name="g,"><rule id="1" level="0"><category>syslog</category><description>all</description></rule></group>`,
	}, ruleset.Settings{})
	if rules.Sigma.LeftOut != nil {
		t.Fatal(rules.Sigma.LeftOut)
	}
	return rules
}

// correlationCases has events as "SECOND KIND USER NUMBER", and the alerts as "SECOND RULE GROUP MEASURE".
var correlationCases = []struct {
	correlations []string
	events, want string
}{
	{[]string{"type: event_count, rules: [a, b], group-by: u, condition: {gte: 3}"}, "0 a ann, 1 ab bob, 2 b ANN, 3 a bob, 4 a ann, 5 a ann, 62 a bob, 63 c ann", "4 X u=ann 3, 63 c"},
	{[]string{"type: event_count, rules: a, group-by: missing, condition: {gt: 0}, generate: true"}, "0 a ann", "0 a"},
	{[]string{"type: event_count, rules: a, group-by: u, condition: {lt: 2}"}, "0 a ann, 1 a bob, 2 a bob, 70 a bob", "70 X u=ann 1, 999 X u=bob 1"},
	{[]string{"type: event_count, rules: a, group-by: u, condition: {gt: 1, lte: 2}"}, "0 a ann, 1 a ann, 2 a ann, 3 a bob, 4 a bob", "999 X u=bob 2"},
	{[]string{"type: event_count, rules: a, condition: {neq: 2}"}, "0 a ann, 1 a bob, 100 a ann", "999 X  1"},
	{[]string{"type: value_count, rules: a, condition: {field: u, gte: 3}"}, "0 a ann, 1 a bob, 50 a Ann, 70 a cy, 80 a di", "80 X  3"},
	{[]string{"type: value_count, rules: a, condition: {field: [u, n], eq: 3}"}, "0 a ann 1, 1 a ann 2, 2 a bob 1, 3 a ann 1", "999 X  3"},
	{[]string{"type: temporal, rules: [a, b, c], group-by: u"}, "0 c ann, 1 a ann, 2 b bob, 61 b ann, 61 c ann", "61 X u=ann 3"},
	{[]string{"type: temporal, rules: [a, b, c], condition: {gte: 2}"}, "0 c ann, 1 c ann, 2 a ann", "2 X  2"},
	{[]string{"type: temporal_ordered, rules: [a, b, c]"}, "0 b x, 0 c x, 0 a x, 1 c x, 2 b x, 2 c x", "2 X  3"},
	{[]string{"type: temporal, rules: [a, b], group-by: who, aliases: {who: {a: u, b: n}}"}, "0 a ann bob, 1 b ann bob, 2 b cy ann", "2 X who=ann 2"},
	{[]string{"type: temporal_ordered, rules: [a, b]"}, "0 ab x, 1 ab x", "1 X  2"},
	{[]string{"type: temporal_ordered, rules: [a, a]"}, "0 a x, 1 a x", "1 X  2"},
	{[]string{"type: event_count, rules: [a, b], group-by: w, aliases: {w: {a: u, b: n}}, condition: {gte: 2}"}, "0 ab ann bob, 1 ab cy bob", "1 X w=bob 2"},
	{[]string{"type: value_sum, rules: a, group-by: u, condition: {field: n, gt: 100}"}, "0 a ann 60, 1 a ann many, 2 a ann 40, 3 a ann 0.5", "3 X u=ann 100.5"},
	{[]string{"type: value_avg, rules: a, group-by: u, condition: {field: n, gt: 50}"}, "0 a ann 90, 1 a ann 0, 2 a bob 40, 3 a bob 70", "999 X u=bob 55"},
	{[]string{"type: value_percentile, rules: a, condition: {field: n, percentile: 50, gte: 3}"}, "0 a x 9, 1 a x 1, 2 a x 3, 3 a x 3, 4 a x 100", "999 X  3"},
	{[]string{"type: value_percentile, rules: a, group-by: k, condition: {field: u, lte: 25}"}, "0 a ann, 1 a bob, 2 a ann, 3 a ann", "999 X k=a 25"},
	{
		[]string{"type: value_median, rules: a, group-by: u, condition: {field: n, gt: 2}"},
		"0 a x 9, 1 a x 1, 2 a x 2, 3 a x 100, 4 a y 3, 5 a y 3, 6 a y 0, 7 a z 2", "999 X u=x 5.5, 999 X u=y 3",
	},
	{
		[]string{"type: temporal, group-by: u, condition: a and not b"},
		"0 a ann, 1 a bob, 2 b cy, 3 a cy, 4 b di, 50 b bob, 70 b ann", "70 X u=ann 1",
	},
	{
		[]string{"type: Temporal, rules: [a, b, c], group-by: u, condition: a and (b or c)"},
		"0 c ann, 1 b ann, 2 a bob, 3 a ann, 70 b bob", "3 X u=ann 3",
	},
	{[]string{"type: temporal_ordered, condition: (a or b) and c"}, "0 c x, 1 bc x, 2 c x", "2 X  2"},
	{
		[]string{"type: temporal_ordered, rules: [a, b, c], group-by: u, condition: c and a and not b"},
		"0 a x, 1 c x, 2 c y, 3 a y, 4 a z, 5 c z, 6 b z", "999 X u=x 2",
	},
	{[]string{"type: temporal, condition: Y and not b", "type: event_count, rules: a, condition: {gte: 2}"}, "0 a x, 1 a x", "999 X  1"},
	{
		[]string{"type: temporal_ordered, rules: [Y, b], group-by: u", "type: event_count, rules: a, group-by: n, condition: {gte: 2}"},
		"0 b ann, 1 a bob 1, 2 a ann 1, 3 b bob, 4 b ann", "4 X u=ann 2",
	},
	{
		[]string{"type: event_count, rules: a, group-by: u, condition: {eq: 1}", "type: value_count, rules: X, condition: {field: u, gte: 2}"},
		"0 a ann, 1 a bob", "999 Y  2",
	},
	{ // b has long expired when the window of X is judged
		[]string{"type: event_count, rules: a, condition: {eq: 1}", "type: temporal, rules: [X, b]", "type: event_count, rules: Y, condition: {lt: 5}"},
		"0 a ann, 30 b ann", "999 Z  1",
	},
}

// play gives the events of a case to analyse, and lists the alerts. closeWindows is called before
// each event, and at second 999.
func play(t *testing.T, events string, analyse func(*event.Event) []Finding, closeWindows func(time.Time) []Finding) string {
	t.Helper()
	var alerts []string
	note := func(second int, findings []Finding) {
		for _, f := range findings {
			text := fmt.Sprint(second, " ", f.Verdict.Description)
			n := len(f.Event.Dynamic)
			if f.Rule.Correlation != nil {
				text += " " + f.Event.Dynamic[n-2].Value + " " + f.Event.Dynamic[n-1].Value
			}
			if !f.Rule.NoLog {
				alerts = append(alerts, text)
			}
		}
	}
	for i, line := range strings.Split(events, ", ") {
		var second int
		var kind, user, number string
		_, _ = fmt.Sscan(line, &second, &kind, &user, &number)
		e, at := new(event.Event), testStart.Add(time.Duration(second)*time.Second)
		mustSucceed(t, e.Parse(fmt.Sprintf(`1:[%03d] (h) any->/x:{"k":%q,"u":%q,"n":%q}`, i+1, kind, user, number), at, "vm"))
		note(second, closeWindows(at))
		note(second, analyse(e))
	}
	note(999, closeWindows(testStart.Add(999*time.Second)))
	return strings.Join(alerts, ", ")
}

func newSigmaEngine(t *testing.T, rules *ruleset.Ruleset, o Options) *Engine {
	t.Helper()
	e, err := New(rules, o)
	mustSucceed(t, err)
	return e
}

// A correlation gives the same alerts if the rules are reloaded or the node restarts before each
// event, and if each event comes from another node.
func TestSigma_Correlations(t *testing.T) {
	long.SkipUnderRace(t)
	for _, c := range correlationCases {
		rules := sigmaRuleset(t, c.correlations...)
		compare := func(how, got string) {
			if got != c.want {
				t.Errorf("%s, %s:\n got %q\nwant %q", c.correlations, how, got, c.want)
			}
		}
		e := newSigmaEngine(t, rules, Options{})
		w := e.Worker()
		compare("with reloads", play(t, c.events, w.Sigma, func(now time.Time) []Finding {
			e.Use(sigmaRuleset(t, c.correlations...))
			w.Update()
			return w.CloseWindows(now, 0)
		}))

		for _, snapshots := range []bool{false, true} {
			var saved [][]byte
			var memory *Memory
			compare(fmt.Sprint("with restarts; snapshots: ", snapshots), play(t, c.events, func(e *event.Event) []Finding { return w.Sigma(e) }, func(now time.Time) []Finding {
				if memory != nil && snapshots {
					saved = [][]byte{memory.Snapshot()}
				} else if memory != nil {
					saved = append(saved, slices.Clone(w.Changes()))
				}
				e = newSigmaEngine(t, rules, Options{})
				w = e.Worker()
				memory = e.Memory([]*Worker{w}, nil)
				mustSucceed(t, memory.Restore(func(apply func([]byte) error) error { return apply(slices.Concat(saved...)) }))
				if saved == nil {
					saved = [][]byte{memory.Snapshot()}
				}
				return w.CloseWindows(now, 0)
			}))
		}

		master := newSigmaEngine(t, rules, Options{}).Correlator()
		compare("over the cluster", play(t, c.events, func(e *event.Event) (atMaster []Finding) {
			own := newSigmaEngine(t, rules, Options{Share: func(record []byte) {
				_, _, err := master.Count(record, 0)
				mustSucceed(t, err)
				atMaster = master.Findings()
			}}).Worker().Sigma(e)
			return append(own, atMaster...)
		}, func(now time.Time) []Finding { return master.CloseWindows(now, 0) }))
	}
}

func TestSigma_YieldsToAnXMLRuleAndItsChildren(t *testing.T) {
	rules := load(t, map[string]string{
		"ruleset/decoders/a.xml": testDecoders,
		"ruleset/rules/a.yml":    "title: a\nyields_to: 20\nlogsource: {product: linux}\ndetection: {s: purge, condition: s}\n",
		"ruleset/rules/a.xml": `<group name="g,">
			<rule id="1" level="0"><category>syslog</category><description>all</description></rule>
			<rule id="20" level="12"><if_sid>1</if_sid><match>purge all</match><description>older</description></rule>
			<rule id="21" level="0"><if_sid>20</if_sid><match>nightly</match><description>silence</description></rule></group>`,
	}, ruleset.Settings{})
	w := newSigmaEngine(t, rules, Options{}).Worker()
	for text, want := range map[string]int{"purge all": 0, "purge all nightly": 0, "purge some": 1} {
		var e event.Event
		mustSucceed(t, e.Parse("1:/a:Mar  3 08:15:02 db1 backup: "+text, time.Now(), "m"))
		if v, findings := w.Analyse(&e, false); len(findings) != want {
			t.Errorf("%s: got %d findings beside %+v, want %d", text, len(findings), v.Rule, want)
		}
	}
}

func TestSigma_CountsItselfIfTheMasterDoesNot(t *testing.T) {
	c := correlationCases[0]
	w := newSigmaEngine(t, sigmaRuleset(t, c.correlations...), Options{Share: func([]byte) { t.Error("shared") }, IsShared: func() bool { return false }}).Worker()
	if got := play(t, c.events, w.Sigma, func(time.Time) []Finding { return nil }); got != c.want {
		t.Errorf("got %q, want %q", got, c.want)
	}
}

// Events that have raised an alert don't count again after a restart, in whatever order the
// workers have committed them.
func TestSigma_RestoresInTheOrderOfCounting(t *testing.T) {
	rules, none := sigmaRuleset(t, "type: event_count, rules: a, condition: {gte: 3}"), func(time.Time) []Finding { return nil }
	e := newSigmaEngine(t, rules, Options{})
	first, second := e.Worker(), e.Worker()
	saved := e.Memory([]*Worker{first, second}, nil).Snapshot()
	got := play(t, "0 a x, 1 a x", first.Sigma, none) + play(t, "2 a x", second.Sigma, none)
	saved = slices.Concat(saved, second.Changes(), first.Changes())
	e = newSigmaEngine(t, rules, Options{})
	w := e.Worker()
	mustSucceed(t, e.Memory([]*Worker{w}, nil).Restore(func(apply func([]byte) error) error { return apply(saved) }))
	if got += ", " + play(t, "3 a x, 4 a x, 5 a x", w.Sigma, none); got != "2 X  3, 5 X  3" {
		t.Errorf("got %q", got)
	}
}

// An event passes each correlation once, however many paths lead there.
func TestSigma_ChainsDoNotMultiplyAlerts(t *testing.T) {
	chain := []string{"type: event_count, rules: a, condition: {gte: 1}", "type: event_count, rules: [a, X], condition: {gte: 1}", "type: event_count, rules: [X, Y], condition: {gte: 1}"}
	w := newSigmaEngine(t, sigmaRuleset(t, chain...), Options{}).Worker()
	if got := play(t, "0 a x", w.Sigma, func(time.Time) []Finding { return nil }); got != "0 Z  1" {
		t.Errorf("got %q", got)
	}
}
