package bench

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// comparedDay takes new managers through one day with a load, and through the night after it.
type comparedDay struct {
	o    CompareOptions
	load load
	zone zone
	keys []agent.Key

	sides    []*side // Wazuh, if there is one, and Testudo
	seed     uint64  // seed of the last events
	cleanups []func() error
}

// errMidnight means that the day has ended before the runs.
var errMidnight = errors.New("midnight has come too early")

// measure adds the load's row to the report, and leaves no process or file behind.
func (d *comparedDay) measure(ctx context.Context, report *CompareReport) (err error) {
	defer func() {
		for _, cleanup := range slices.Backward(d.cleanups) {
			err = errors.Join(err, cleanup())
		}
	}()
	// wazuh-remoted also keeps the counter files of some agents open.
	if err := allowFiles(len(d.keys) * 3 / 2); err != nil {
		return err
	}
	row := CompareRow{Name: d.load.name, Title: d.load.title, Agents: d.load.agents, Events: d.load.events, HasNight: d.load.hasNight()}
	if report.Wazuh, err = d.start(ctx, &row); err != nil {
		return err
	}
	if d.load.isScripted() {
		err = d.playScript(ctx, &row)
	} else {
		err = d.dayAndNight(ctx)
	}
	if err != nil {
		return err
	}
	for _, s := range d.sides {
		d.o.Progress(fmt.Sprintf("%s: %s takes %s us by day, and %s at night",
			row.Title, s.name, rounded(s.result.Day), rounded(s.result.Night)))
	}
	report.add(row)
	return nil
}

// dayAndNight takes all managers through the runs, and through the night at the zone's midnight.
func (d *comparedDay) dayAndNight(ctx context.Context) error {
	day, cancel := context.WithDeadline(ctx, d.zone.midnight)
	defer cancel()
	err := d.runAll(day)
	if ctx.Err() == nil && !time.Now().Before(d.zone.midnight) {
		return errMidnight
	}
	if err != nil || !d.load.hasNight() {
		return err
	}
	return d.night(ctx)
}

// start starts the managers, whose results will go into row, and returns Wazuh's version.
func (d *comparedDay) start(ctx context.Context, row *CompareRow) (version string, err error) {
	parent, err := filepath.Abs(cmp.Or(d.o.Dir, localcluster.TempDir()))
	if err != nil {
		return "", err
	}
	dir, err := os.MkdirTemp(parent, "testudo-")
	if err != nil {
		return "", err
	}
	d.cleanups = append(d.cleanups, func() error { return os.RemoveAll(dir) })
	if d.o.Wazuh != "" {
		w := &wazuhCopy{home: filepath.Join(dir, "wazuh"), zone: d.zone}
		d.cleanups = append(d.cleanups, w.close)
		if err := w.start(ctx, d.o.Wazuh, d.load, d.keys); err != nil {
			return "", err
		}
		if row.Wazuh, err = d.addSide(ctx, "Wazuh", w, w.home, w.address); err != nil {
			return "", err
		}
		version = w.version(ctx)
		d.o.Ruleset = w.ruleset()
	}

	f, err := newComparedFleet(ctx, dir, d.o, d.zone, d.keys)
	if err != nil {
		return "", err
	}
	d.cleanups = append(d.cleanups, f.Close)
	node := &comparedNode{Node: f.Master(), zone: d.zone, zoneFile: zoneFileIn(dir)}
	if err := node.start(ctx); err != nil {
		return "", err
	}
	row.Testudo, err = d.addSide(ctx, "Testudo", node, node.Home, node.AgentAddress())
	return version, err
}

func (d *comparedDay) addSide(ctx context.Context, name string, m manager, home, address string) (*CompareResult, error) {
	target, err := newStoreTarget(ctx, home, d.keys)
	if err != nil {
		return nil, err
	}
	target.pids = m.processes()
	s := &side{name: name, manager: m, target: target, address: address, load: d.load, disconnect: func() {}}
	d.sides = append(d.sides, s)
	d.cleanups = append(d.cleanups, func() error { return s.target.close() }) // a restart replaces the target
	return &s.result, nil
}

// each calls do for each side, either at once or in turn.
func (d *comparedDay) each(ctx context.Context, atOnce bool, do func(context.Context, *side) error) error {
	g, ctx := errgroup.WithContext(ctx)
	if !atOnce {
		g.SetLimit(1)
	}
	for _, s := range d.sides {
		g.Go(func() error {
			if err := do(ctx, s); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			return nil
		})
	}
	return g.Wait()
}

// runAll warms the managers up, and makes the runs. Floods go on while the day has room for them.
func (d *comparedDay) runAll(ctx context.Context) error {
	defer func() {
		for _, s := range d.sides {
			s.disconnect()
		}
	}()
	if err := d.warmUp(ctx); err != nil {
		return err
	}
	var longest time.Duration
	hasRoom := func() bool { return time.Until(d.zone.midnight) > longest+longest/4+time.Second }
	for run := 1; run <= d.load.runs || d.load.isFlood() && hasRoom(); run++ {
		d.o.Progress(fmt.Sprintf("%s: run %d", d.load.title, run))
		began := time.Now()
		events, err := d.generate(d.load.events)
		if err != nil {
			return err
		}
		err = d.each(ctx, d.load.isLight(), func(ctx context.Context, s *side) error { return s.run(ctx, events) })
		if err != nil {
			return err
		}
		longest = max(longest, time.Since(began))
	}
	return nil
}

// warmUp keeps the costs that arise only once out of the runs.
func (d *comparedDay) warmUp(ctx context.Context) error {
	if d.load.isIdle() {
		return poll.Sleep(ctx, d.load.ramp())
	}
	events, err := d.generate(d.load.events / 20)
	if err != nil {
		return err
	}
	return d.each(ctx, true, func(ctx context.Context, s *side) error { return s.warmUp(ctx, events) })
}

// generate returns events that differ from those of earlier calls.
func (d *comparedDay) generate(count int) ([]eventmix.Event, error) {
	if count == 0 {
		return nil, nil
	}
	d.seed++
	source, err := eventmix.New(d.load.mix, d.seed)
	if err != nil {
		return nil, err
	}
	local := d.zone.lastSecond().Location()
	source.Now = func() time.Time { return time.Now().In(local) }
	events := make([]eventmix.Event, count)
	for i := range events {
		events[i] = source.Next()
		events[i].Text = slices.Clone(events[i].Text)
	}
	return events, nil
}

// night measures the nightly work, and then counts the alerts in its result.
func (d *comparedDay) night(ctx context.Context) error {
	d.o.Progress(d.load.title + ": the night")
	if err := poll.Sleep(ctx, time.Until(d.zone.midnight)); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, d.nightPatience())
	defer cancel()
	err := d.each(ctx, true, func(ctx context.Context, s *side) error { return s.night(ctx, float64(s.result.Sent)) })
	if err != nil {
		return fmt.Errorf("wait for the nightly work: %w", err)
	}
	return d.each(ctx, true, func(_ context.Context, s *side) error { return s.countAlerts(d.zone) })
}

// nightPatience bounds the wait for the nightly work.
func (d *comparedDay) nightPatience() time.Duration {
	return scaled(5*time.Minute, max(1, d.o.Scale*float64(d.load.runs)))
}
