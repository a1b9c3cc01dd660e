package bench

import (
	"context"
	"fmt"
	"time"

	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// manager is the part of the comparison in which Testudo and Wazuh differ.
type manager interface {
	// String says where a profiler finds the manager.
	fmt.Stringer
	// processes returns the ids of the processes that work by day.
	processes() []int
	// isIndexed reports whether the index of the alerts, if there is one, has caught up.
	isIndexed() bool
	// replaceDatabases calls replace, which may write the files of agents' databases that aren't in
	// use. The manager may restart for that.
	replaceDatabases(ctx context.Context, replace func() error) error
	// shortenDay makes the day end soon, and returns its new end. The manager may restart for that.
	shortenDay(ctx context.Context) (midnight time.Time, err error)
	// finishDay is called at midnight, and returns when the nightly work is done. The result is the
	// expense of any process that it has started for that work.
	finishDay(ctx context.Context) (expense, error)
}

// expense is what a manager takes from the machine.
type expense struct {
	cpu     time.Duration
	written int64 // bytes
}

func expenseOf(u localcluster.Usage) expense { return expense{u.CPU, u.Written} }

func (e expense) plus(other expense) expense {
	return expense{e.cpu + other.cpu, e.written + other.written}
}

func (e expense) minus(other expense) expense {
	return expense{e.cpu - other.cpu, e.written - other.written}
}

// per returns the microseconds of CPU time and the written bytes for each of so many units.
func (e expense) per(units float64) (us, bytes float64) {
	return micros(e.cpu) / units, float64(max(e.written, 0)) / units // deleting earlier writes isn't a gain
}

// side puts a load on one manager, and measures it.
type side struct {
	name    string
	manager manager
	target  *storeTarget
	address string // where agents connect
	load    load

	agents     []*fakeagent.Agent
	disconnect func()
	counted    expense // the manager's total at the last call of spent
	result     CompareResult
}

// spent returns the manager's expense since the last call.
func (s *side) spent() (expense, error) {
	usage, err := s.target.usage()
	since := expenseOf(usage).minus(s.counted)
	s.counted = expenseOf(usage)
	return since, err
}

// record adds a run to the result, with the manager's memory at its end. units is the number of
// its events or idle seconds.
func (s *side) record(e expense, units float64, took time.Duration) error {
	us, bytes := e.per(units)
	s.result.addRun(us, bytes, took)
	usage, err := s.target.usage()
	s.result.Memory = usage.RSS
	return err
}

// noteDelay notes if a run that should take the given time has taken much longer.
func (s *side) noteDelay(took, planned time.Duration) {
	tolerance := planned/10 + time.Second
	if took > planned+tolerance {
		s.result.FellBehind = true
	}
}

func (s *side) warmUp(ctx context.Context, events []eventmix.Event) error {
	if !s.load.isFlood() {
		if err := s.connect(ctx); err != nil {
			return fmt.Errorf("connect the agents: %w", err)
		}
	}
	_, err := s.analyse(ctx, events)
	return err
}

// connect connects the agents one after another, and has the manager create their databases.
func (s *side) connect(ctx context.Context) error {
	var in connectionCounter
	keys := s.target.keys
	runs := make([]func(context.Context), len(keys))
	for i, key := range keys {
		a, err := fakeagent.New(fakeagent.Config{
			Key:           key,
			Servers:       []fakeagent.Server{{Address: s.address}},
			RetryInterval: time.Second,
			Watcher:       &in,
		})
		if err != nil {
			return err
		}
		s.agents = append(s.agents, a)
		runs[i] = func(ctx context.Context) {
			delay := scaled(s.load.ramp(), float64(i)/float64(len(keys)))
			if poll.Sleep(ctx, delay) == nil {
				a.Run(ctx)
			}
		}
	}
	s.disconnect = poll.Start(ctx, runs...)
	for _, key := range keys {
		if err := s.target.db.Do(ctx, "agent "+key.Text+" sql SELECT count(*) FROM fim_entry"); err != nil {
			return err
		}
	}
	if err := awaitConnections(ctx, in.count.Load, len(keys)); err != nil {
		return err
	}
	return s.awaitRest(ctx)
}

// run measures one run. A flood also pays for the time since the previous one, so that no deferred
// work can slip through between them.
func (s *side) run(ctx context.Context, events []eventmix.Event) error {
	between, err := s.spent()
	if err != nil {
		return err
	}
	took := s.load.time
	units := s.load.time.Seconds()
	if s.load.isIdle() {
		err = poll.Sleep(ctx, took)
	} else {
		units = float64(len(events))
		took, err = s.analyse(ctx, events)
	}
	if err != nil {
		return err
	}
	spent, err := s.spent()
	if err != nil {
		return err
	}
	if s.load.isFlood() && len(s.result.Runs) > 0 {
		spent = spent.plus(between)
	}
	if s.load.rate > 0 {
		s.noteDelay(took, s.load.time)
	}
	return s.record(spent, units, took)
}

// analyse sends events, and waits for all the work that they cause by day. It returns the time
// until the rules had seen them.
func (s *side) analyse(ctx context.Context, events []eventmix.Event) (time.Duration, error) {
	before, err := s.target.counts(ctx)
	if err != nil {
		return 0, err
	}
	began := time.Now()
	if s.load.isFlood() {
		err = s.flood(ctx, events, before.finished())
	} else {
		err = s.sendSteadily(ctx, events)
	}
	if err != nil {
		return 0, err
	}
	missing, err := s.target.await(ctx, before.finished()+len(events))
	if err != nil {
		return 0, err
	}
	took := time.Since(began)
	s.result.Sent += len(events)
	s.result.Analysed += len(events) - missing
	if !s.load.isFlood() { // no flood writes to the databases
		if err := s.target.commit(ctx, s.target.keys); err != nil {
			return 0, err
		}
	}
	return took, s.awaitRest(ctx)
}

// flood writes events to the event socket as fast as the analysis takes them. before is the
// analysis's count of events.
func (s *side) flood(ctx context.Context, events []eventmix.Event, before int) error {
	var message []byte
	half := s.load.window / 2
	for i, event := range events {
		if i > half && i%half == 0 {
			missing, err := s.target.await(ctx, before+i-half)
			if err != nil {
				return err
			}
			if missing > 0 {
				return fmt.Errorf("the analysis has stopped, or has dropped at least %d events", missing)
			}
		}
		key := s.target.keys[i%len(s.target.keys)]
		message = event.AppendFrom(message[:0], key.Text, key.Name)
		if err := s.target.send(ctx, message); err != nil {
			return err
		}
	}
	return nil
}

// sendSteadily lets the agents take turns in sending events at the load's rate.
func (s *side) sendSteadily(ctx context.Context, events []eventmix.Event) error {
	var message []byte
	began := time.Now()
	interval := time.Duration(s.load.burst) * time.Second / time.Duration(s.load.rate)
	for i, event := range events {
		turn := i / s.load.burst
		due := began.Add(time.Duration(turn) * interval)
		if err := poll.Sleep(ctx, time.Until(due)); err != nil {
			return err
		}
		message = event.Append(message[:0])
		if !s.agents[turn%len(s.agents)].Offer(message) {
			return fmt.Errorf("it doesn't take %d events a second on this machine", s.load.rate)
		}
	}
	return nil
}

// A manager is at rest if it takes less than restCPU in restTime.
const (
	restTime = 200 * time.Millisecond
	restCPU  = 8 * time.Millisecond
	// restPatience bounds the wait for that.
	restPatience = 5 * time.Minute
)

// awaitRest waits until the index has caught up and the manager is at rest.
func (s *side) awaitRest(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, restPatience)
	defer cancel()
	var last time.Duration
	err := poll.Until(ctx, restTime, func() (bool, error) {
		usage, err := s.target.usage()
		isResting := last > 0 && usage.CPU-last < restCPU
		last = usage.CPU
		return isResting && s.manager.isIndexed(), err
	})
	if err != nil {
		return fmt.Errorf("wait for the deferred work: %w", err)
	}
	return nil
}

// night measures the nightly work, and divides it among so many events. After floods, it
// includes the time since the last one; otherwise that time went to the agents' departure.
func (s *side) night(ctx context.Context, events float64) error {
	if !s.load.isFlood() {
		if _, err := s.spent(); err != nil {
			return err
		}
	}
	others, err := s.manager.finishDay(ctx)
	if err != nil {
		return err
	}
	if err := s.awaitRest(ctx); err != nil {
		return err
	}
	own, err := s.spent()
	s.result.Night, s.result.NightWritten = own.plus(others).per(events)
	return err
}

// countAlerts reads the files that the night has left of the zone's day.
func (s *side) countAlerts(z zone) (err error) {
	s.result.Alerts, s.result.Bytes, err = dayFiles{s.target.home, z}.count()
	return err
}
