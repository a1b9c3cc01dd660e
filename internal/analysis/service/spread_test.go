package service

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/testkit/check"
)

// orderedRules has each kind of rule whose result depends on the events of other hosts.
var orderedRules = map[string]string{
	"decoders/order.xml": `<decoder name="json"><prematch>^{</prematch><plugin_decoder>JSON_Decoder</plugin_decoder></decoder>
<decoder name="gate"><program_name>^gate</program_name><regex>(\S+) from (\S+)</regex><order>user,srcip</order><fts>name,user</fts></decoder>
<decoder name="session"><program_name>^session</program_name><accumulate/><regex>id=(\d+) by (\S+)|id=(\d+)</regex><order>id,user</order></decoder>`,
	"rules/order.xml": `<group name="order,">
<rule id="200" level="5"><decoded_as>gate</decoded_as><match>denied</match><description>d</description></rule>
<rule id="201" level="9" frequency="4" timeframe="9000"><if_matched_sid>200</if_matched_sid><same_srcip/><description>d</description></rule>
<rule id="202" level="6"><decoded_as>gate</decoded_as><match>new</match><if_fts/><description>d</description></rule>
<rule id="203" level="6" ignore="9000"><decoded_as>gate</decoded_as><match>once</match><description>d</description></rule>
<rule id="204" level="6"><decoded_as>gate</decoded_as><match>state</match><check_diff/><description>d</description></rule>
<rule id="205" level="5"><decoded_as>session</decoded_as><description>$(dstuser)</description></rule>
<rule id="206" level="5"><decoded_as>gate</decoded_as><match>failed</match><group>authentication_failed,</group><description>d</description></rule>
<rule id="207" level="10" frequency="5" timeframe="9000"><scenario>failures</scenario><description>d</description></rule>
<rule id="208" level="5"><decoded_as>json</decoded_as><description>$(n)</description></rule>
<rule id="209" level="5"><match>^first second</match><description>d</description></rule>
</group>`,
	"rules/order.yml": "title: Hit\nname: hit\nlogsource: {product: linux}\ndetection: {p: {_program: hit}, condition: p}\n---\n" +
		"title: Hits\nlevel: high\ncorrelation: {type: event_count, rules: [hit], timespan: 9h, condition: {gte: 3}}",
}

// relayed returns the messages of many hosts behind one sender.
func relayed(prefix string) (messages []string) {
	r := rand.New(rand.NewPCG(1, 2))
	for n := range 3000 {
		header := fmt.Sprintf("%sDec 18 21:00:00 host%d ", prefix, r.IntN(20))
		action := []string{"denied", "new", "once", "failed"}[r.IntN(4)]
		switch {
		case n == 1500:
			messages = append(messages, header+"rule: "+strings.Repeat("a", 300)+" z againz")
		case n%400 == 0:
			messages = append(messages, prefix+"2026-03-03T08:15:02Z stdout P first ", header+"hit: x", prefix+"2026-03-03T08:15:02Z stdout F second")
		case n%400 == 1:
			messages = append(messages, fmt.Sprintf(`%s[{"n":%d},{"n":"\t"}]`, prefix, n))
		case n%50 == 2:
			messages = append(messages, fmt.Sprint(header, "gate: state ", n))
		case n%10 == 3:
			messages = append(messages, fmt.Sprint(header, "session: id=", r.IntN(9), " by u", n), fmt.Sprint(header, "session: id=", r.IntN(9)))
		case n%10 == 4:
			messages = append(messages, fmt.Sprintf(`%s{"n":"a\t%d"}`, prefix, n))
		case n%10 == 5 && strings.Contains(prefix, "["):
			messages = append(messages, fmt.Sprintf(`f%s{"Message":"m\t%d","Event":"<Event><EventData><Data Name='n%[2]d'>x</Data></EventData></Event>"}`,
				prefix[1:], n))
		default:
			messages = append(messages, fmt.Sprintf("%sgate: %s u%d from 192.0.2.%d", header, action, r.IntN(90), r.IntN(30)))
		}
	}
	return messages
}

// analyseBacklog analyses the messages of one sender, which all wait before its worker begins. It
// returns the alerts and the archives without their times, and how many workers have prepared events.
func analyseBacklog(t *testing.T, workers int, messages []string) (lines []string, preparers int) {
	c := slowConfig(t)
	c.Settings.Options.EventThreads = workers
	c.Modules = builtin.New(builtin.Options{Env: module.Env{Log: slog.New(slog.DiscardHandler)}, Settings: c.Settings}).Worker
	for name, text := range orderedRules {
		writeFile(t, c.Home, "ruleset/"+name, text)
	}
	s, stop := start(t, c)
	check.Eventually(t, "idle workers", func() bool {
		return !slices.ContainsFunc(s.workers, func(w *worker) bool { return !w.isResting.Load() })
	})
	owner := s.workers[engine.WorkerOf(senderOf([]byte(messages[0])), workers)]
	owner.taking.Lock()
	for _, m := range messages {
		check.Must(t, s.Submit(t.Context(), []byte(m)))
	}
	owner.taking.Unlock()
	check.Eventually(t, "an empty spool", func() bool { return s.spool.Statistics().Unfinished == 0 })
	stop()
	for _, w := range s.workers {
		if w.preparer != nil {
			preparers++
		}
	}
	times := regexp.MustCompile(`"(timestamp":"\d[^"]*|id":"\d+\.\d+|firedtimes":\d+)`) // the last restarts each hour
	alerts := readLines(t, c.Home, "logs/alerts/alerts.json")
	archives := readLines(t, c.Home, "logs/archives/archives.json")
	for _, line := range slices.Concat(alerts, archives) {
		lines = append(lines, times.ReplaceAllString(line, ""))
	}
	return append(lines, fmt.Sprint(s.totals())), preparers
}

func TestSpread_AlertsDoNotDependOnTheWorkers(t *testing.T) {
	for name, prefix := range map[string]string{
		"relay":   "2:192.0.2.1:",
		"shipper": "H:all:",
		"agent":   "1:[001] (a) any->/all.log:",
	} {
		t.Run(name, func(t *testing.T) {
			want, _ := analyseBacklog(t, 1, relayed(prefix))
			all := strings.Join(want, "\n")
			for _, mark := range strings.Fields("201 202 203 204 205 207 208 209 901 Hits") {
				if !strings.Contains(all, `"`+mark+`"`) {
					t.Errorf("rule %s hasn't fired", mark)
				}
			}
			got, preparers := analyseBacklog(t, 4, relayed(prefix))
			if preparers != 4 || len(got) != len(want) {
				t.Fatalf("%d workers have written %d lines, want %d", preparers, len(got), len(want))
			}
			for i := range want {
				if got[i] != want[i] {
					t.Fatalf("line %d:\n got %s\nwant %s", i, got[i], want[i])
				}
			}
		})
	}
}
