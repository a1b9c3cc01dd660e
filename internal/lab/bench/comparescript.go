package bench

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/poll"
)

// script returns the messages of a scripted load. now is the agents' local time.
func (l load) script(now time.Time) (*agentmodel.Script, error) {
	if l.isFleet() {
		return agentmodel.QuietFleet(l.agents, l.time, now)
	}
	return agentmodel.UnchangedChecksums(l.agents, l.files, l.runs, l.time, now), nil
}

// playScript plays the load's script to one manager after the other. At once they would compete
// for the cores, and the agents would need twice as many descriptors.
func (d *comparedDay) playScript(ctx context.Context, row *CompareRow) error {
	script, err := d.load.script(time.Now().In(d.zone.lastSecond().Location()))
	if err != nil {
		return err
	}
	row.Events = countEvents(script.Runs[0])
	if d.load.isFleet() {
		row.PerSecond = float64(row.Events) / d.load.time.Seconds()
	}
	var stored []agent.Key
	for _, i := range script.AgentsWithTables() {
		stored = append(stored, d.keys[i])
	}
	return d.each(ctx, false, func(ctx context.Context, s *side) error {
		t := &scriptedTurn{side: s, day: d, script: script, stored: stored}
		return t.play(ctx)
	})
}

func countEvents(messages []agentmodel.Message) (count int) {
	for _, m := range messages {
		if !m.IsKeepalive() {
			count++
		}
	}
	return count
}

// scriptedTurn is one manager's turn with a script.
type scriptedTurn struct {
	*side
	day    *comparedDay
	script *agentmodel.Script
	stored []agent.Key // the agents whose databases the runs use

	fleet     *scriptedFleet
	runAlerts int // raised during the runs
}

func (t *scriptedTurn) progress(format string, values ...any) {
	t.day.o.Progress(t.load.title + ": " + t.name + ": " + fmt.Sprintf(format, values...))
}

func (t *scriptedTurn) play(ctx context.Context) error {
	t.progress("filling %d databases", len(t.stored))
	if err := t.fillDatabases(ctx, t.script, t.stored); err != nil {
		return fmt.Errorf("fill the databases: %w", err)
	}
	if err := t.serveAgents(ctx); err != nil {
		return err
	}
	if t.load.hasNight() {
		t.progress("the night")
		if err := t.earlyNight(ctx); err != nil {
			return fmt.Errorf("wait for the nightly work: %w", err)
		}
	}
	return removeDatabases(t.target.home, t.stored) // the next manager gets the disk and the page cache
}

// serveAgents connects the agents, warms the manager up, and makes the runs.
func (t *scriptedTurn) serveAgents(ctx context.Context) (err error) {
	t.progress("%d agents connect", len(t.target.keys))
	if t.fleet, err = connectFleet(ctx, t.target, t.address); err != nil {
		return fmt.Errorf("connect the agents: %w", err)
	}
	defer t.fleet.disconnect()

	t.progress("warming up with %d events", countEvents(t.script.WarmUp))
	if _, err := t.deliver(ctx, t.script.WarmUp); err != nil {
		return err
	}
	if _, err := t.commit(ctx); err != nil {
		return err
	}
	for i, run := range t.script.Runs {
		// The kernel wouldn't count a write to a page that is still dirty.
		if err := syncAllAt(t.target.home); err != nil {
			return err
		}
		t.progress("run %d begins, and lasts %s (%s)", i+1, t.load.time, t.manager)
		if err := t.measure(ctx, run); err != nil {
			return err
		}
	}
	t.result.Faults, err = t.fleet.faults(ctx)
	return err
}

// measure measures one run, with the work that it leaves behind.
func (t *scriptedTurn) measure(ctx context.Context, run []agentmodel.Message) error {
	before, err := t.target.counts(ctx)
	if err != nil {
		return err
	}
	if _, err := t.spent(); err != nil {
		return err
	}
	took, err := t.deliver(ctx, run)
	if err != nil {
		return err
	}
	spent, err := t.spent()
	if err != nil {
		return err
	}
	t.noteDelay(took, run[len(run)-1].Due)

	t.progress("committing, after %s of CPU time", spent.cpu.Round(time.Millisecond))
	deferred, err := t.deferredWork(ctx)
	if err != nil {
		return err
	}
	after, err := t.target.counts(ctx)
	if err != nil {
		return err
	}
	t.runAlerts += after.alerts - before.alerts
	return t.record(spent.plus(deferred), float64(countEvents(run)), took)
}

// deliver has the agents send messages. It returns the time until the manager had analysed them.
func (t *scriptedTurn) deliver(ctx context.Context, messages []agentmodel.Message) (time.Duration, error) {
	began := time.Now()
	missing, err := t.fleet.play(ctx, messages)
	t.result.Sent += countEvents(messages)
	t.result.Analysed += countEvents(messages) - missing
	return time.Since(began), err
}

// deferredWork returns the expense of the work that the manager has put off. The requests to commit
// aren't part of the load, and make Wazuh open each file again. So the CPU time of a second round of
// them, which finds nothing to do, is subtracted.
func (t *scriptedTurn) deferredWork(ctx context.Context) (expense, error) {
	work, err := t.commit(ctx)
	if err != nil {
		return expense{}, err
	}
	requests, err := t.commit(ctx)
	return expense{max(work.cpu-requests.cpu, 0), work.written + requests.written}, err
}

// commit has the databases commit, and waits until the manager is at rest. It returns the expense
// since the last call of spent.
func (t *scriptedTurn) commit(ctx context.Context) (expense, error) {
	if err := t.target.commit(ctx, t.stored); err != nil {
		return expense{}, err
	}
	if err := t.awaitRest(ctx); err != nil {
		return expense{}, err
	}
	return t.spent()
}

// earlyNight ends the manager's day, and measures the nightly work. The runs pay for their share of
// the day's alerts.
func (t *scriptedTurn) earlyNight(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, t.day.nightPatience())
	defer cancel()
	if err := t.awaitRest(ctx); err != nil { // the agents have just left
		return err
	}
	day, err := t.target.counts(ctx)
	if err != nil {
		return err
	}
	midnight, err := t.manager.shortenDay(ctx)
	if err != nil {
		return err
	}
	t.target.pids = t.manager.processes()
	if err := poll.Sleep(ctx, time.Until(midnight)); err != nil {
		return err
	}
	share := float64(max(t.runAlerts, 1)) / float64(max(day.alerts, 1))
	events := float64(countEvents(t.script.Runs[0]) * len(t.script.Runs))
	if err := t.night(ctx, events/share); err != nil {
		return err
	}
	return t.countAlerts(t.day.zone)
}
