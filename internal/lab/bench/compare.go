package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"testudo/internal/lab/eventmix"
)

// CompareOptions configures Compare.
type CompareOptions struct {
	Wazuh   string   // an installed Wazuh manager, which is only read; "" measures Testudo alone
	Ruleset string   // without Wazuh: a directory with decoders, rules and lists; "" for the starter rules
	Program string   // Testudo's executable; "" for this one
	Rows    []string // some of CompareRows; empty for all
	Agents  int      // number of agents that the events come from
	Fleet   int      // number of agents in the row FleetRow
	Runs    int      // least number of runs in a row; 0 for the row's default
	Scale   float64  // factor on the length of each run
	Dir     string   // directory below which the managers are installed; "" for the temporary one

	Progress func(text string) // may be nil
}

// load describes a row of the comparison: a flood of the event socket, a steady rate from
// connected agents, a script for agents with filled databases, or no events.
type load struct {
	name, title string
	mix         string
	runs        int
	agents      int

	events int // in a run of a flood
	window int // events of a flood that may wait for the analysis

	rate  int           // events a second from all agents
	burst int           // events that an agent sends at once
	time  time.Duration // duration of a run that isn't a flood

	files int // number of each agent's files in a row that only repeats their checksum
}

// FleetRow is the name of the row with the quiet fleet.
const FleetRow = "fleet"

const agentsMix = "sshd:20,sudo:8,noise:14,web:30,security:20,syscheck:8"

var comparedLoads = []load{
	{name: "logs", title: "log lines", mix: eventmix.Logs, runs: 3, events: 40_000, window: 4000},
	{name: "json", title: "JSON", mix: "ids:1,request:1", runs: 3, events: 70_000, window: 4000},
	{name: "sysmon", title: "Sysmon", mix: "sysmon:1", runs: 3, events: 14_000, window: 4000},
	{name: "windows", title: "Windows Security", mix: "security:1", runs: 3, events: 10_000, window: 4000},
	{name: "powershell", title: "PowerShell, 8 KB", mix: "powershell:1", runs: 3, events: 2000, window: 300},
	{name: "200", title: "a node at 200/s", mix: agentsMix, runs: 1, rate: 200, burst: 1, time: time.Minute},
	{name: "2000", title: "a node at 2,000/s", mix: agentsMix, runs: 1, rate: 2000, burst: 4, time: 25 * time.Second},
	{name: FleetRow, title: "a quiet fleet", runs: 1, time: time.Minute},
	{name: "checksum", title: "checksum, 3,000 files", runs: 5, files: 3000, time: 2 * time.Second},
	{name: "checksum-large", title: "checksum, 30,000 files", runs: 5, files: 30_000, time: 2 * time.Second},
	{name: "idle", title: "idle, each second", runs: 1, time: 2 * time.Minute}, // the period of an idle node's garbage collection
}

// CompareRows returns the names of the rows of Compare.
func CompareRows() []string {
	names := make([]string, len(comparedLoads))
	for i, l := range comparedLoads {
		names[i] = l.name
	}
	return names
}

func (l load) isFlood() bool    { return l.window > 0 }
func (l load) isFleet() bool    { return l.name == FleetRow }
func (l load) isScripted() bool { return l.isFleet() || l.files > 0 }
func (l load) isIdle() bool     { return l.mix == "" && !l.isScripted() }

// hasNight reports whether the load raises alerts, which cause work at night.
func (l load) hasNight() bool { return l.mix != "" || l.isFleet() }

// isLight reports whether both managers can take the load at once without competing for a core.
func (l load) isLight() bool { return !l.isFlood() && l.rate <= 200 }

// adjusted returns l with the options applied, and with the number of events for a steady rate.
func (l load) adjusted(o CompareOptions) load {
	if o.Runs > 0 {
		l.runs = o.Runs
	}
	l.agents = o.Agents
	if l.isFleet() { // its runs follow each other without a pause
		l.agents = o.Fleet
		l.time *= time.Duration(l.runs)
		l.runs = 1
	}
	l.time = scaled(l.time, o.Scale)
	l.events = int(float64(l.events)*o.Scale) + int(float64(l.rate)*l.time.Seconds())
	return l
}

func scaled(d time.Duration, factor float64) time.Duration {
	return time.Duration(float64(d) * factor)
}

// ramp is the time over which the agents connect, which spreads their keep-alives.
func (l load) ramp() time.Duration { return min(l.time/2, idleNotify) }

// dayLength estimates the time from the managers' start to the end of the last run.
func (l load) dayLength(o CompareOptions) time.Duration {
	start := 4 * time.Second
	run := l.time + 2*time.Second
	switch {
	case l.isIdle():
		return longestDay
	case l.isScripted(): // each manager's day is cut short after its turn
		return 50*time.Minute + 2*time.Duration(l.runs)*run
	case l.isFlood():
		run += scaled(1500*time.Millisecond, o.Scale)
	}
	if o.Wazuh != "" {
		start += 6 * time.Second
		if !l.isLight() {
			run *= 2
		}
	}
	return start + l.ramp() + time.Duration(l.runs)*run
}

// Compare measures the CPU time and the disk writes that Testudo and Wazuh take for the same events,
// by day and with the nightly work on the alerts (docs/internals/bench.md#bench-wazuh).
func Compare(ctx context.Context, o CompareOptions) (*CompareReport, error) {
	o.Progress = orDiscard(o.Progress)
	queue, _ := os.ReadFile("/proc/sys/net/unix/max_dgram_qlen") // the report omits an unknown value
	report := &CompareReport{Machine: thisMachine(), Agents: o.Agents, SocketQueue: strings.TrimSpace(string(queue))}
	for _, l := range comparedLoads {
		if len(o.Rows) > 0 && !slices.Contains(o.Rows, l.name) {
			continue
		}
		if err := compareLoad(ctx, o, l.adjusted(o), report); err != nil {
			return nil, fmt.Errorf("row %s: %w", l.name, err)
		}
	}
	return report, nil
}

// compareLoad adds a row to the report. A process reads its time zone only once, so if midnight
// comes too early, the row begins again with new managers.
func compareLoad(ctx context.Context, o CompareOptions, l load, report *CompareReport) error {
	for length := l.dayLength(o); length <= longestDay; length *= 2 {
		o.Progress(l.title + ": starting")
		d := &comparedDay{o: o, load: l, zone: zoneWithMidnight(time.Now().Add(length)), keys: sharedKeys(l.agents)}
		err := d.measure(ctx, report)
		if !errors.Is(err, errMidnight) {
			return err
		}
		o.Progress(fmt.Sprintf("%s: the runs didn't fit into %s; allowing twice as long", l.title, length.Round(time.Second)))
	}
	return fmt.Errorf("the runs take more than %s; lower --scale or --runs", longestDay)
}
