package agentmodel

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
)

func quietFleet(t *testing.T, agents int, window time.Duration) *Script {
	t.Helper()
	s, err := QuietFleet(agents, window, time.Unix(epoch, 0))
	check.Must(t, err)
	return s
}

// sourceOf names the task or the part of a task that has sent m.
func sourceOf(m Message) string {
	switch {
	case m.IsKeepalive():
		return "keep-alive"
	case m.IsInventoryChange():
		return "inventory change"
	case strings.HasPrefix(m.Event.Location, "/var/log/"):
		return "log line"
	}
	return m.Event.Location
}

// checksumOf returns the table and the check in a message of the synchronisation.
func checksumOf(t *testing.T, m Message) (string, fakeagent.Check) {
	t.Helper()
	var message struct {
		Component string
		Data      fakeagent.Check
	}
	check.Must(t, json.Unmarshal(m.Event.Text, &message))
	return message.Component, message.Data
}

func TestQuietFleet_HoldsEachTasksShare(t *testing.T) {
	const agents = 1440 // each task has a whole number of turns in a minute
	run := quietFleet(t, agents, time.Minute).Runs[0]
	got := map[string]int{}
	for _, m := range run {
		got[sourceOf(m)]++
	}
	want := map[string]int{
		"log line":                agents * 12,
		"keep-alive":              agents * 3,
		"fim_file":                agents / 5,
		"df -P":                   agents / 6 * 7,
		"netstat listening ports": agents / 6,
		"last -n 20":              agents / 6,
		"inventory change":        agents / 60 * 89,
		"syscollector":            agents / 60 * 13,
		"sca":                     agents / 720 * 2,
		"syscheck":                agents / 720 * 2,
		"rootcheck":               agents / 720 * 2,
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	if !slices.IsSortedFunc(run, func(a, b Message) int { return cmp.Compare(a.Due, b.Due) }) {
		t.Error("the run isn't sorted by time")
	}
}

func TestQuietFleet_SpreadsTheAgentsEvenly(t *testing.T) {
	const agents = 100
	var perSecond [60]int
	last := map[int]time.Duration{}
	for _, m := range quietFleet(t, agents, time.Minute).Runs[0] {
		if !m.IsKeepalive() {
			continue
		}
		perSecond[m.Due/time.Second]++
		if before, found := last[m.Agent]; found && m.Due-before != 20*time.Second {
			t.Errorf("agent %d sends keep-alives at %s and %s", m.Agent, before, m.Due)
		}
		last[m.Agent] = m.Due
	}
	if len(last) != agents || slices.Min(perSecond[:]) != 5 || slices.Max(perSecond[:]) != 5 {
		t.Errorf("%d agents send these keep-alives a second: %v", len(last), perSecond)
	}
}

func TestScripts_RepeatTheChecksumsOfTheWarmUpWithNewIDs(t *testing.T) {
	type table struct {
		agent     int
		component string
	}
	changing := []string{"hwinfo", "osinfo", "network_iface", "ports", "processes"}
	for name, s := range map[string]*Script{
		"fleet":     quietFleet(t, 30, 11*time.Minute),
		"checksums": UnchangedChecksums(3, 50, 2, time.Second, time.Unix(epoch, 0)),
	} {
		last := map[table]fakeagent.Check{}
		for i, m := range slices.Concat(s.WarmUp, slices.Concat(s.Runs...)) {
			if m.Event.Queue != syncQueue {
				continue
			}
			component, now := checksumOf(t, m)
			before, found := last[table{m.Agent, component}]
			last[table{m.Agent, component}] = now
			if i < len(s.WarmUp) {
				continue
			}
			changes := slices.Contains(changing, strings.TrimPrefix(component, "syscollector_"))
			if !found || now.ID <= before.ID || changes != (now.Checksum != before.Checksum) {
				t.Errorf("%s: agent %d checks %s with %+v after %+v", name, m.Agent, component, now, before)
			}
			if !slices.Contains(s.AgentsWithTables(), m.Agent) {
				t.Errorf("%s: agent %d gets no database", name, m.Agent)
			}
		}
		if len(last) == 0 {
			t.Errorf("%s has no checksums", name)
		}
	}
}

func TestQuietFleet_WarmsUpWithEachLoginAndCommand(t *testing.T) {
	type sent struct {
		agent int
		text  string
	}
	s := quietFleet(t, 60, time.Minute)
	warmUp := map[sent]bool{}
	for _, m := range s.WarmUp {
		warmUp[sent{m.Agent, string(m.Event.Text)}] = true
	}
	found := map[string]bool{}
	marks := []string{"Accepted publickey", "COMMAND=", "'netstat listening ports'", "'last -n 20'"}
	for _, m := range s.Runs[0] {
		text := string(m.Event.Text)
		for _, mark := range marks {
			if !strings.Contains(text, mark) {
				continue
			}
			found[mark] = true
			if !warmUp[sent{m.Agent, text}] {
				t.Errorf("agent %d sends %q for the first time", m.Agent, text)
			}
		}
	}
	if len(found) != len(marks) {
		t.Errorf("the run has only %v", found)
	}
}
