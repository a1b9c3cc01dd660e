package faults

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"testudo/internal/lab/mocks3"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clockshift"
	"testudo/internal/testkit/e2e"
)

const (
	day = 24 * time.Hour
	// farAhead is beyond the retention, the silence, and the life of a node's certificate.
	farAhead  = 400 * day
	farBehind = -2 * day

	keptDays      = 60
	silenceReason = "our own scanner"
)

// addClock gives a node a clock of its own, if the shape has clocks.
func (w *truth) addClock(m *machine) {
	if w.hasClocks() {
		m.clock = clockshift.New(w.t)
		m.SetEnv(clockshift.Variable, m.clock.Path)
	}
}

// shareClock lets a short-lived node follow the clock of the first.
func (w *truth) shareClock(m *machine) {
	if w.hasClocks() {
		m.clock = w.machines[0].clock
		m.SetEnv(clockshift.Variable, m.clock.Path)
	}
}

func (w *truth) hasClocks() bool { return strings.Contains(w.shape, "clocks") }

// addExpiringState gives the cluster a retention and a silence, which outlast all days that may pass.
func (w *truth) addExpiringState() {
	if !w.hasClocks() {
		return
	}
	w.setRetention("alert_days", fmt.Sprint(keptDays))
	master := w.master()
	e2e.SendEvent(w.t, master.Node, "1:probe:scanned")
	check.Within(w.t, settleTime, func() string {
		answer, err := w.search(master.admin, "rule:100547")
		if len(answer.alerts) == 0 {
			return fmt.Sprint("no alert to silence: ", err)
		}
		w.operate("silences", "add", answer.alerts[0].Reference, "--reason", silenceReason, "--until", fmt.Sprint(keptDays, "d"))
		return ""
	})
}

// askKeptSilence checks that no wrong clock has ended the silence for good.
func (w *truth) askKeptSilence(m *machine) string {
	if !w.hasClocks() || !w.reachesMaster(m) || len(w.story) == 0 || w.passed >= keptDays*day {
		return ""
	}
	if output, _ := w.master().command("silences"); !strings.Contains(output, silenceReason) {
		return "the silence is gone: " + output
	}
	return ""
}

// timeSteps lists the steps in which days pass on all nodes.
func (w *truth) timeSteps() []truthStep {
	mayPass := w.hasClocks() && w.isCalm() && !w.hasRolledBack() // that retention waits only for a day
	return []truthStep{
		{"pass-days", mayPass, w.passDays},
		{"outage", mayPass, func() { w.outage(w.kill) }},
		{"shutdown", mayPass, func() { w.outage(w.stop) }},
	}
}

// clockSteps lists the steps that set one node's clock or zone. A wrong clock is corrected in its step.
func (w *truth) clockSteps(m *machine) []truthStep {
	maySet := w.hasClocks() && w.isCalm()
	return []truthStep{
		{"clock-ahead", maySet, func() { w.misleadRunning(m, farAhead) }},
		{"clock-behind", maySet, func() { w.misleadRunning(m, farBehind) }},
		{"start-ahead", maySet, func() { w.startAhead(m) }},
		{"change-zone", w.isCalm(), func() { w.changeZone(m) }},
	}
}

// advance moves all clocks, and lets searches go on reaching back to the start.
func (w *truth) advance(period time.Duration, move func(*clockshift.Clock, time.Duration)) {
	if w.passed == 0 {
		w.excused = append(w.excused, "feed-old:debian", "feed-old:kev") // nobody publishes newer ones
	}
	w.passed += period
	w.since = fmt.Sprint((w.passed + day).Hours(), "h")
	if w.bucket != nil {
		w.bucket.mock.Set(mocks3.Faults{ClockSkew: w.passed})
	}
	for _, m := range w.machines {
		move(m.clock, period)
	}
	w.record(func() { // an agent that reconnects sends a line even in a quiet cluster
		for _, h := range w.hosts {
			for _, line := range h.lines {
				isUnderWay := line.stay != nil && w.collector.arrivalsOf(line) == 0
				line.isTooOld = line.isTooOld || isUnderWay
			}
		}
	})
}

// passDays lets two days pass on the running nodes, which have heard nothing in that time.
func (w *truth) passDays() {
	w.quieten()
	w.record(func() {
		for _, h := range w.hosts {
			h.absences++
		}
	})
	w.pauses++
	w.advance(2*day, (*clockshift.Clock).Pass)
	w.awaitRound()
}

// outage ends all nodes for three days.
func (w *truth) outage(end func(*machine)) {
	w.quieten() // afterwards, waiting alerts would be older than notifications.max_age
	w.record(func() {
		for _, h := range w.hosts {
			h.reaches = func(*machine) bool { return false } // their logs stand still
		}
	})
	for _, m := range w.machines {
		end(m)
	}
	w.outages++
	w.advance(3*day, (*clockshift.Clock).Step)
	for i := range w.machines {
		w.startAlone(w.machines[(i+len(w.story))%len(w.machines)])
	}
	check.Within(w.t, settleTime, func() string { return w.askReadiness(nil) })
	w.record(func() {
		for _, h := range w.hosts {
			h.reaches = nil
		}
	})
}

// askOutages counts the alerts about outages, and checks that a search names the last outage.
func (w *truth) askOutages(m *machine) string {
	answer, err := w.search(m.admin, "level:>=7 cluster-outage")
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	least, most := w.outages, w.outages+2*w.pauses // a pause may depose a master that has just raised an alert
	if w.hasLost || len(w.selectMachines((*machine).isPresent)) < len(w.machines) {
		least = 0
	}
	unsure := 0 // such an alert comes first if a node is slow to return
	for _, a := range answer.alerts {
		if strings.Contains(a.Description, "may have been down") {
			unsure++
		}
	}
	if len(answer.alerts) < least || max(unsure, len(answer.alerts)-unsure) > most {
		return fmt.Sprintf("%d to %d outages have raised %d alerts, %d of them unsure", least, most, len(answer.alerts), unsure)
	}
	if w.outages == 0 || !w.reachesMaster(m) {
		return ""
	}
	answer, err = w.search(m.clerk, "rule:100530")
	if err != nil || !strings.Contains(answer.remarks, "analysed") {
		return fmt.Sprintf("the search of %s doesn't name the outage: %s (%v)", shopUser, answer.remarks, err)
	}
	return ""
}

// mislead sets a node's clock wrong while during runs, and then corrects it.
func (w *truth) mislead(m *machine, by time.Duration, during func()) {
	w.wrongClock = m
	m.clock.Step(by)
	during()
	m.clock.Step(-by)
	w.wrongClock = nil
	w.isInStep.Store(false)
	w.record(func() {
		for _, line := range w.linesAt(m) {
			line.isMisdated = line.isMisdated || !line.isFound || line.foundIn == len(w.story)
		}
	})
}

// misleadRunning sets the clock of a running node, until another node has named it.
func (w *truth) misleadRunning(m *machine, by time.Duration) {
	other := w.machines[(slices.Index(w.machines, m)+1)%len(w.machines)]
	w.mislead(m, by, func() {
		w.awaitProblem(other, "clock-differs", m.Name)
		w.isInStep.Store(false)
		wrong := w.askAll(other)
		if w.hasLied {
			w.t.Fatalf("with the wrong clock, asked at %s:\n%s", other.Name, strings.Join(wrong, "\n"))
		}
	})
}

// startAhead restarts a node with a clock that is corrected after its first work.
func (w *truth) startAhead(m *machine) {
	w.stop(m)
	w.mislead(m, farAhead, func() {
		w.startAlone(m)
		e2e.Pause(w.t, 6*time.Second)
	})
}

// changeZone restarts a node in a zone whose date is another.
func (w *truth) changeZone(m *machine) {
	w.stop(m)
	if m.zone == "Etc/GMT-14" {
		m.zone = "Etc/GMT+12"
	} else {
		m.zone = "Etc/GMT-14"
	}
	m.SetEnv("TZ", m.zone)
	w.start(m)
}

// awaitRound waits until the nodes have run their work of each second.
func (w *truth) awaitRound() { e2e.Pause(w.t, 2*time.Second) }
