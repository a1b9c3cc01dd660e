package engine

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

const testDecoders = `<decoder name="login"><prematch>^login </prematch><regex>^login (\S+) from (\S+)</regex><order>srcuser,srcip</order><fts>name,srcuser</fts></decoder>
<decoder name="wall"><type>firewall</type><prematch>^wall </prematch><regex>^wall (\w+)</regex><order>action</order></decoder>
<decoder name="packet"><prematch>^packet </prematch><regex>^packet from (\S+) to (\S+)</regex><order>srcip,dstport</order></decoder>
<decoder name="none"><program_name>^never$</program_name></decoder>`

// newEngine returns an engine with the test decoders and the given rules under the
// syslog root rule. If home is "", the engine runs in logtest mode
// (Options.TestSession).
func newEngine(t *testing.T, home, rules string) *Engine {
	t.Helper()
	e, err := New(newRules(t, rules), Options{Home: home, TestSession: home == "", DropFirewall: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	return e
}

// send processes one log from an agent, received the given number of seconds after the
// start.
func send(t *testing.T, w *Worker, agent, second int, log string) event.Verdict {
	t.Helper()
	e := new(event.Event)
	message := fmt.Sprintf("1:[%03d] (host-%d) any->/log:%s", agent, agent, log)
	if err := e.Parse(message, testStart.Add(time.Duration(second)*time.Second), "vm"); err != nil {
		t.Fatal(err)
	}
	return w.Process(e)
}

// fired processes logs from one agent, a second apart. For each log it returns "ID/HITS" of
// the rule that fired, or "-" if no rule fired.
func fired(t *testing.T, w *Worker, logs ...string) string {
	t.Helper()
	var all []string
	for i, log := range logs {
		v := send(t, w, 1, i, log)
		if v.Rule == nil {
			all = append(all, "-")
			continue
		}
		all = append(all, fmt.Sprintf("%d/%d", v.Rule.ID, v.Fired))
	}
	return strings.Join(all, " ")
}

func TestIgnore(t *testing.T) {
	const rules = `<rule id="10" level="0"><match>x</match><description>parent</description></rule>
<rule id="11" level="5" ignore="3"><if_sid>10</if_sid><description>child</description></rule>`
	logs := []string{"x", "x", "x", "x", "x"}
	if got := fired(t, newEngine(t, t.TempDir(), rules).Worker(), logs...); got != "11/1 10/2 10/3 11/4 10/5" {
		t.Errorf("node: %s", got)
	}
	node := newEngine(t, t.TempDir(), rules).Worker()
	if first, second := send(t, node, 1, 0, "x"), send(t, node, 1, 1, "x"); first.IsParent || !second.IsParent {
		t.Errorf("parent: %t, then %t", first.IsParent, second.IsParent)
	}
	w := newEngine(t, "", rules).Worker()
	ignored := ""
	for second, log := range logs {
		ignored += fmt.Sprint(send(t, w, 1, second, log).Ignored, " ")
	}
	if ignored != "false true true false false " {
		t.Errorf("test session: %s", ignored)
	}
}

func TestFirstSeen(t *testing.T) {
	const rules = `<rule id="10" level="3"><if_fts/><description>new</description></rule>`
	home := t.TempDir()
	logs := []string{"login anna from 1.1.1.1", "login anna from 2.2.2.2", "login bob from 1.1.1.1", "x"}
	const want = "10/1 - 10/2 -"
	if got := fired(t, newEngine(t, home, rules).Worker(), logs...); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	queue, err := os.ReadFile(filepath.Join(home, "queue/fts/fts-queue"))
	if err != nil || string(queue) != "login   anna     \nlogin   bob     \n" {
		t.Errorf("fts-queue has %q, %v", queue, err)
	}
	if got := fired(t, newEngine(t, home, rules).Worker(), logs...); got != "- - - -" {
		t.Errorf("after a restart: %s", got)
	}
	if got := fired(t, newEngine(t, "", rules).Worker(), logs...); got != want {
		t.Errorf("without a home: %s", got)
	}
}

func TestSeen_IsBounded(t *testing.T) {
	s, err := newSeen(Options{Home: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	defer s.close()
	s.limit = 100
	for i := range 2*s.limit + 10 {
		if isNew, err := s.add(new(event.Event), fmt.Sprint("key ", i), false); !isNew || err != nil {
			t.Fatalf("key %d: %t, %v", i, isNew, err)
		}
	}
	if n := len(s.keys) + len(s.old); n != s.limit+10 {
		t.Errorf("%d keys are known", n)
	}
	if isNew, _ := s.add(new(event.Event), fmt.Sprint("key ", s.limit+1), false); isNew {
		t.Error("a recent key is forgotten")
	}
}

func TestSeen_ShortensKeysOfIntrusionDetectors(t *testing.T) {
	s, err := newSeen(Options{FTSListSize: 32, FTSMinSizeStr: 14})
	if err != nil {
		t.Fatal(err)
	}
	got := ""
	for i := range 6 {
		isNew, _ := s.add(new(event.Event), fmt.Sprint("snort alert from 10.0.0.", i), true)
		got += fmt.Sprint(isNew, " ")
	}
	if got != "true true true true false false " {
		t.Errorf("new: %s", got)
	}
}

func TestCheckDiff(t *testing.T) {
	const rules = `<rule id="10" level="3"><match>x</match><check_diff/><description>changed</description></rule>`
	for name, home := range map[string]string{"disk": t.TempDir(), "memory": ""} {
		t.Run(name, func(t *testing.T) {
			w := newEngine(t, home, rules).Worker()
			if got := fired(t, w, "x 1", "x 1", "x 2", "x 2", "x 1"); got != "- - 10/1 - 10/2" {
				t.Error(got)
			}
			if v := send(t, w, 1, 9, "x 3"); !v.HasPrevious || v.Previous != "x 1" {
				t.Errorf("the log before is %q", v.Previous)
			}
		})
	}
}

func TestCheckDiff_LimitGrowsWithTheFleet(t *testing.T) {
	for agents, want := range map[int]int{100: maxLastLogs, 10_000: 40_000} {
		logs, err := newLastLogs(Options{Agents: func() int { return agents }})
		for err == nil {
			err = logs.reserve(false)
		}
		if logs.count != want {
			t.Errorf("%d agents have room for %d logs, want %d", agents, logs.count, want)
		}
	}
}

func TestDirectory(t *testing.T) {
	for host, want := range map[string]string{
		"web-01": "web-01", "(web-01) 10.0.0.1": "web-01", "..": "%..", "": "%", "../../etc": "..%2F..%2Fetc", "a b": "a b",
	} {
		if got := directory(host); got != want {
			t.Errorf("%q: %q, want %q", host, got, want)
		}
	}
}

func TestDropFirewall(t *testing.T) {
	const rules = `<rule id="10" level="3"><if_sid>2</if_sid><description>wall</description></rule>`
	if v := send(t, newEngine(t, "", rules).Worker(), 1, 0, "wall drop"); !v.Dropped || v.Rule != nil {
		t.Errorf("an event without addresses gives %+v", v)
	}
}

func TestRuleWithIDZero(t *testing.T) {
	w := newEngine(t, "", `<rule id="0" level="3"><match>^zero</match><description>x</description></rule>
<rule id="100" level="3"><match>^other</match><description>x</description></rule>`).Worker()
	if got, want := fired(t, w, "zero", "other", "none"), "0/1 100/1 -"; got != want {
		t.Errorf("fired %s, want %s", got, want)
	}
}

func TestCount_GlobalFrequency(t *testing.T) {
	const rules = `<rule id="10" level="3"><match>x</match><description>one</description></rule>
<rule id="11" level="7" frequency="4" timeframe="60"><if_matched_sid>10</if_matched_sid><global_frequency/><description>everywhere</description></rule>
<rule id="12" level="5" frequency="3" timeframe="60"><if_matched_sid>10</if_matched_sid><description>here</description></rule>`
	e := newEngine(t, "", rules)
	got := ""
	workers := []*Worker{e.Worker(), e.Worker()}
	for i, agent := range []int{1, 2, 1, 2, 1} {
		got += fmt.Sprint(send(t, workers[agent-1], agent, i, "x").Rule.ID, " ")
	}
	// The last event is agent 1's third, but it doesn't fire rule 12. Rule 11 has a
	// higher level, so its alert also restarted the count of rule 12.
	if got != "10 10 10 11 10 " {
		t.Error(got)
	}
}

func TestHits(t *testing.T) {
	const rules = `<rule id="10" level="3"><match>x</match><description>x</description></rule>
<rule id="11" level="0"><match>y</match><description>y</description></rule>`
	e := newEngine(t, "", rules)
	var group sync.WaitGroup
	for agent := range 4 {
		w := e.Worker()
		group.Go(func() {
			for second := range 50 {
				send(t, w, agent, second, "x")
				send(t, w, agent, second, "y")
			}
		})
	}
	group.Wait()
	hits := func() string {
		all := ""
		for r, n := range e.Hits {
			all += fmt.Sprintf("%d:%d ", r.ID, n)
		}
		return all
	}
	if got := hits(); got != "11:200 10:200 " {
		t.Error(got)
	}
	e.ResetHits()
	if got := hits(); got != "" {
		t.Errorf("after a reset: %s", got)
	}
}

func TestTrace(t *testing.T) {
	const rules = `<rule id="10" level="3"><match>x</match><description>x</description></rule>
<rule id="11" level="3"><match>y</match><description>y $(id)</description></rule>`
	w := newEngine(t, "", rules).Worker()
	var lines []string
	w.Trace = func(line string) { lines = append(lines, line) }
	send(t, w, 1, 0, "y")
	want := "Trying rule: 1 - all|*Rule 1 matched|*Trying child rules|Trying rule: 10 - x|Trying rule: 11 - y $(id)|*Rule 11 matched"
	if got := strings.Join(lines, "|"); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// If <check_diff> finds that the log differs from the previous one, the verdict
// includes the previous log. That holds even if another condition then keeps the rule
// from firing.
func TestCheckDiff_OtherConditionFails(t *testing.T) {
	w := newEngine(t, t.TempDir(), `<rule id="10" level="3"><check_diff /><if_fts /><description>d</description></rule>`).Worker()
	send(t, w, 1, 0, "one")
	if v := send(t, w, 1, 1, "two"); v.Rule != nil || !v.HasPrevious || v.Previous != "one" {
		t.Errorf("got %+v", v)
	}
}

func TestIgnore_EndsWhenTheClockIsSetBack(t *testing.T) {
	const rules = `<rule id="10" level="0"><match>x</match><description>parent</description></rule>
<rule id="11" level="5" ignore="60"><if_sid>10</if_sid><description>child</description></rule>`
	w := newEngine(t, t.TempDir(), rules).Worker()
	for i, second := range []int{365 * 86400, 0, 1} {
		if isIgnored := send(t, w, 1, second, "x").IsParent; isIgnored != (i == 2) {
			t.Errorf("event %d is ignored: %t", i, isIgnored)
		}
	}
}
