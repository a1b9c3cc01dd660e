package engine

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/ruleset"
)

// pausing has an engine in which rule 11 counts three events of all agents. Slow searches come
// after that count, whether it is complete or not.
type pausing struct {
	*testing.T
	worker *Worker
	memory *Memory
}

func newPausing(t *testing.T) pausing {
	const slow = `<regex type="pcre2">(\w+).*again\1</regex>`
	rules := strings.ReplaceAll(`<group name="g,"><rule id="1" level="0"><category>syslog</category></rule>
		<rule id="10" level="3"><match>failed</match></rule>
		<rule id="11" level="9" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><global_frequency/></rule>
		<rule id="12" level="4"><if_sid>10,11</if_sid>`+slow+`</rule>
		<rule id="13" level="5"><if_sid>10</if_sid><match>ports</match><check_diff/></rule>
		<rule id="14" level="5"><if_sid>13</if_sid>`+slow+`</rule></group>`, "</rule>", "<description>d</description></rule>")
	files := map[string]string{"ruleset/decoders/a.xml": testDecoders, "ruleset/rules/a.xml": rules}
	e := newSigmaEngine(t, load(t, files, ruleset.Settings{}), Options{})
	w := e.Worker()
	return pausing{t, w, e.Memory([]*Worker{w}, nil)}
}

// expect analyses a log, and returns its changes. If meanwhile isn't nil, the log is slow, and
// meanwhile runs in its first pause.
func (p pausing) expect(want int, agent, log string, meanwhile func()) []byte {
	p.Helper()
	var meter match.Meter
	fork := p.worker.Fork(&meter)
	meter.Pause = func(int) {
		meter.Work = 0
		fork.Suspend()
		if meanwhile != nil {
			meanwhile()
			meanwhile = nil
		}
	}
	if meanwhile != nil {
		log += strings.Repeat("a", 300) + " againz"
	}
	var e event.Event
	mustSucceed(p.T, e.Parse("1:["+agent+"] (h) any->/x:"+log, testStart, "vm"))
	if v, _ := fork.Analyse(&e, false); v.Rule.ID != want || meanwhile != nil {
		p.Errorf("rule %d fires, want %d; a pause is missing: %v", v.Rule.ID, want, meanwhile != nil)
	}
	return fork.Changes()
}

func TestSuspend_CountsTheEventsThatOvertake(t *testing.T) {
	p := newPausing(t)
	p.expect(10, "001", "failed", nil)
	p.expect(11, "002", "failed", func() { p.expect(10, "003", "failed", nil) })
	p.expect(10, "001", "failed", nil)
}

func TestSuspend_KeepsTheResultOfCheckDiff(t *testing.T) {
	p := newPausing(t)
	p.expect(10, "001", "failed ports", nil)
	p.expect(13, "001", "failed ports", func() {})
}

func TestSuspend_LeavesNoTraceInASnapshot(t *testing.T) {
	p := newPausing(t)
	p.expect(10, "001", "failed", nil)
	p.expect(10, "001", "failed", nil)
	var snapshot []byte
	changes := p.expect(11, "001", "failed", func() { snapshot = p.memory.Snapshot() })
	for want, saved := range map[int][]byte{11: snapshot, 10: slices.Concat(snapshot, changes)} {
		p = newPausing(t)
		mustSucceed(t, p.memory.Restore(func(apply func([]byte) error) error { return apply(saved) }))
		p.expect(want, "001", "failed", nil)
	}
}
