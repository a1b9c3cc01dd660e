package engine

import (
	"strings"
	"testing"

	"testudo/internal/analysis/event"
)

func TestDescribe_LongValues(t *testing.T) {
	w := newEngine(t, "", `<rule id="10" level="3"><match>x</match><description>ran $(command) as $(who).</description></rule>`).Worker()
	long := strings.Repeat("é", maxDescribed/2-1)
	for _, test := range []struct {
		command, want string
		cut           event.Cut
	}{
		{long, "ran " + long + " as me.", 0},
		{long + "aé", "ran " + long + "a... as ....", event.CutValue},
	} {
		e := &event.Event{Log: "x", Dynamic: []event.DynamicField{{Name: "command", Value: test.command}, {Name: "who", Value: "me"}}}
		if got := w.Evaluate(e).Description; got != test.want || e.Cut != test.cut {
			t.Errorf("got %q and cut %b", strings.Replace(got, long, "LONG", 1), e.Cut)
		}
	}
}

// deferredText counts how often it is built.
type deferredText struct{ built int }

func (d *deferredText) Text() string {
	d.built++
	return "the text"
}

func TestEvaluate_BuildsTheTextOnlyIfARuleNeedsIt(t *testing.T) {
	for rules, want := range map[string]int{
		`<rule id="10" level="3"><field name="a">1</field><description>d</description></rule>`:           0,
		`<rule id="10" level="3"><match>the text</match><description>d</description></rule>`:             1,
		`<rule id="10" level="3" maxsize="8"><description>d</description></rule>`:                        1,
		`<rule id="10" level="3"><field name="a">1</field><description>d</description></rule>` + countsX: 1,
	} {
		var text deferredText
		e := &event.Event{AgentID: "001", Received: testStart, Dynamic: []event.DynamicField{{Name: "a", Value: "1"}}}
		e.DeferText(&text)
		if v := newEngine(t, "", rules).Worker().Evaluate(e); v.Rule == nil || text.built != want {
			t.Errorf("%s: got %+v, and built the text %d times", rules, v.Rule, text.built)
		}
	}
}
