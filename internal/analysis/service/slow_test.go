package service

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// slowConfig has one worker. A decoder, a rule and a Sigma rule each have a slow pattern, for the
// logs of a program of that name.
func slowConfig(t *testing.T) Config {
	const slow = `(\w+).*again\1`
	c := newConfig(newHome(t))
	c.Settings.Options.EventThreads = 1
	for name, text := range map[string]string{
		"decoders/slow.xml": `<decoder name="slow"><program_name>^decoder</program_name><prematch type="pcre2">` + slow + `</prematch></decoder>`,
		"rules/slow.xml": `<group name="slow,"><rule id="900" level="5"><decoded_as>slow</decoded_as><description>d</description></rule>
<rule id="901" level="5"><program_name>^rule</program_name><regex type="pcre2">` + slow + `</regex><description>d</description></rule></group>`,
		"rules/slow.yml": "title: Slow\nlogsource: {product: linux}\ndetection: {p: {_program: sigma}, s: {'|re': '" + slow + "'}, condition: p and s}",
	} {
		writeFile(t, c.Home, "ruleset/"+name, text)
	}
	return c
}

var slowPrograms = []string{"decoder", "rule", "sigma"}

// submitPadded submits a log whose search takes a time that grows with the square of filler.
func submitPadded(t *testing.T, s *Service, agent, number int, program string, filler int) {
	t.Helper()
	const form = "1:[%03d] (h) any->/x:Dec 18 21:00:00 h %s: %s z againz #%[1]d#%[4]d"
	check.Must(t, s.Submit(t.Context(), fmt.Appendf(nil, form, agent, program, strings.Repeat("a", filler), number)))
}

// alertedNumbers returns the numbers of submitPadded in the order of their alerts, by agent.
func alertedNumbers(t *testing.T, c Config) map[string]string {
	numbers := map[string]string{}
	alerts := strings.Join(readLines(t, c.Home, "logs/alerts/alerts.json"), "\n")
	for _, found := range regexp.MustCompile(`#(\d+)#(\d+)`).FindAllStringSubmatch(alerts, -1) {
		numbers[found[1]] += found[2]
	}
	return numbers
}

func TestSlowEvents_DelayOnlyTheirSenders(t *testing.T) {
	c := slowConfig(t)
	s, stop := start(t, c)
	for i, program := range slowPrograms {
		submitPadded(t, s, i+1, 1, program, 60000)
		submitPadded(t, s, i+1, 2, "app", 0)
	}
	submitPadded(t, s, 9, 1, "rule", 300) // needs a few turns
	submitPadded(t, s, 9, 2, "app", 0)
	check.Eventually(t, "two alerts", func() bool { return s.output.Writer().Stats().Alerts >= 2 })
	check.Must(t, s.saveMemory())
	if !s.HasEventsOf("001") {
		t.Error("a handover wouldn't wait for the slow event")
	}
	s.drainTime = 0
	stop()
	if got := fmt.Sprint(alertedNumbers(t, c)); got != "map[9:12]" {
		t.Fatalf("alerts before the stop: %s", got)
	}

	files, _ := filepath.Glob(filepath.Join(c.Home, "ruleset/*/slow.*"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		check.Must(t, err)
		check.Must(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(text), `(\w+).*`, `(z) `)), 0o640))
	}
	_, stop = start(t, c)
	stop()
	if got := fmt.Sprint(alertedNumbers(t, c)); got != "map[1:12 2:12 3:12 9:12]" {
		t.Errorf("alerts after a start with simpler patterns: %s", got)
	}
}

func TestSlowEvents_AreBoundedAndKeepTheirOrder(t *testing.T) {
	c := slowConfig(t)
	c.StartsPaused = true
	s, stop := start(t, c)
	const agents = maxSlow + 40
	for number, filler := range []int{250, 40, 0} {
		for agent := 1; agent <= agents; agent++ {
			submitPadded(t, s, agent, number, slowPrograms[agent%3], filler)
		}
	}
	s.Resume(t.Context())
	const patience = 8 * time.Minute // the searches take 20 CPU seconds under the race detector
	check.Poll(patience, time.Millisecond, func() bool {
		defer s.pause()()
		if n := len(s.workers[0].slow); n > maxSlow {
			t.Errorf("%d slow events", n)
		}
		return s.output.Writer().Stats().Alerts >= 3*agents
	})
	stop()
	numbers := alertedNumbers(t, c)
	for agent := 1; agent <= agents; agent++ {
		if got := numbers[fmt.Sprint(agent)]; got != "012" {
			t.Errorf("agent %d has the alerts %q", agent, got)
		}
	}
}

func TestNextSlow_BoundsTheMemory(t *testing.T) {
	for bytes, want := range map[int]int{smallSearchBytes: 1, maxSlowBytes: 2} {
		w := &worker{slow: []slowEvent{
			{analyser: &analyser{searchBytes: maxSlowBytes}, turns: 9},
			{analyser: &analyser{searchBytes: bytes}, turns: 1},
			{analyser: &analyser{}, turns: 2},
		}}
		if first, second := w.nextSlow(), w.nextSlow(); first != 0 || second != want {
			t.Errorf("with %d bytes, the turns go to %d and %d", bytes, first, second)
		}
	}
}
