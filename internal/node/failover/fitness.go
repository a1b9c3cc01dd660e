package failover

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// The names of health conditions.
const (
	storesFailing = "stores-failing"
	workersLossy  = "workers-lose-packets"
	masterLossy   = "master-loses-packets"
	handedOver    = "master-handed-over"
)

const (
	checkInterval = 250 * time.Millisecond
	// failTime is how long a fault must last before a master hands over.
	failTime = 5 * time.Second
	// avoidTime is how long a node counts as ailing after it has handed over for a fault that
	// it can't recheck as a standby. This keeps it from being chosen as the next master.
	avoidTime = 10 * time.Minute
)

// ailment is a fault that keeps a node from working as the master. The zero value is none.
type ailment struct {
	condition string // also the kind of fault that the other members are told
	err       error
	probed    bool // a standby would notice it too
}

// describe returns the texts for the node with the given name.
func (a ailment) describe(name string) (reason, summary, remedy string) {
	if a.condition == workersLossy {
		return name + " had a network fault", "The node's network fails", findmaster.LossRemedy + "."
	}
	return "the stores of " + name + " failed", "The node's stores fail",
		"Check the free space, the mount and the permissions of the home, and the limit of open files."
}

// fitnessWatch is the state of WatchFitness.
type fitnessWatch struct {
	since      time.Time // start of the current ailment; zero while there is none
	nextTry    time.Time
	handedOver time.Time
	cause      string // the ailment's condition at that time
	avoidUntil time.Time
	lines      logging.Recurring
}

// noteMasterFault keeps a former master out of the way while its successor has the same
// fault. Otherwise a shared fault would send the role round for ever.
func (w *fitnessWatch) noteMasterFault(fault string, now time.Time) {
	if now.Before(w.avoidUntil) && fault == w.cause {
		w.avoidUntil = now.Add(avoidTime)
	}
}

// WatchFitness checks a master-eligible node until ctx ends. An elected master that can't
// store or distribute changes for five seconds hands over to a node that can
// (docs/reference/failover.md#a-master-that-cant-work).
func (c *Controller) WatchFitness(ctx context.Context) error {
	c.running.Store(true)
	var w fitnessWatch
	for lifecycle.Sleep(ctx, checkInterval) {
		c.checkFitness(ctx, &w, time.Now())
	}
	return nil
}

func (c *Controller) checkFitness(ctx context.Context, w *fitnessWatch, now time.Time) {
	own, lossyTerm := c.Replica(), c.reportLoss()
	var a ailment
	if own != nil { // don't probe a fixed master: its files may be read-only on purpose, and its stores report failed writes
		a = c.findAilment(own)
		if !c.master.Load() {
			w.noteMasterFault(own.MasterFault(), now)
		}
		own.SetFitness(replica.Fitness{Ailing: a.err != nil || now.Before(w.avoidUntil), Fault: a.condition, LossyTerm: lossyTerm})
	}
	if now.Sub(w.handedOver) > avoidTime && now.After(w.avoidUntil) {
		c.cfg.Health.Clear(handedOver)
	}
	for _, condition := range []string{storesFailing, workersLossy} {
		if condition != a.condition {
			c.cfg.Health.Clear(condition)
		}
	}
	switch {
	case a.err == nil:
		w.since = time.Time{}
		w.lines.Recovered(c.cfg.Log, "The node can work as the master again.")
	case w.since.IsZero():
		w.since, w.nextTry = now, now.Add(failTime)
	case !now.Before(w.nextTry):
		w.nextTry = now.Add(time.Second)
		c.treat(ctx, w, own, a, now)
	}
}

// treat hands the master's role over if possible, and reports the ailment.
func (c *Controller) treat(ctx context.Context, w *fitnessWatch, own *replica.Replica, a ailment, now time.Time) {
	reason, summary, remedy := a.describe(c.name())
	severity, effect := status.Warning, "It can't work as the master"
	if c.master.Load() {
		if own.Yield(ctx, fmt.Errorf("%s: %w", reason, a.err)) == nil {
			if !a.probed || now.Sub(w.handedOver) < avoidTime {
				w.avoidUntil = now.Add(avoidTime)
			}
			w.handedOver, w.cause = now, a.condition
			c.cfg.Health.Raise(handedOver, status.Warning, fmt.Sprintf("This node has given up the master's role. %s: %v.", summary, a.err), remedy)
			c.cfg.Log.Error(summary+"; it has given up its role. "+remedy, slog.Any("error", a.err))
			return
		}
		severity, effect = status.Critical, "It stays the master, because no other node can take over"
	}
	c.cfg.Health.Raise(a.condition, severity, fmt.Sprintf("%s: %v. %s.", summary, a.err, effect), remedy)
	w.lines.Fail(c.cfg.Log, slog.LevelError, summary+". "+effect+". "+remedy, slog.Any("error", a.err))
}

func (c *Controller) findAilment(own *replica.Replica) ailment {
	if probed, err := c.storeFailure(); err != nil {
		return ailment{storesFailing, err, probed}
	}
	lease := c.adopted.Load()
	if lease == nil || lease.Err() != nil {
		return ailment{}
	}
	names, most := own.LossyStandbys()
	names = slices.Compact(slices.Sorted(slices.Values(append(names, c.announcer.Lossy(lease.Term())...))))
	if !most && (len(names) < 2 || len(names) <= c.countWorkersBesides(own, names)) {
		return ailment{}
	}
	return ailment{condition: workersLossy, err: fmt.Errorf("%s can't exchange full-sized packets with it", logging.Cut(strings.Join(names, ", ")))}
}

// countWorkersBesides counts the connected workers that are neither named nor members. Members
// don't count, because they are often closer to the master than the workers are.
func (c *Controller) countWorkersBesides(own *replica.Replica, names []string) (n int) {
	election := own.Status()
	for _, w := range c.cfg.Workers() {
		if _, isMember := election.Member(w.Name); !isMember && !slices.Contains(names, w.Name) {
			n++
		}
	}
	return n
}

// reportLoss raises a condition while this node can't exchange full-sized packets with the
// master. It returns the master's term if the node can with another member, and otherwise 0.
func (c *Controller) reportLoss() (lossyTerm uint64) {
	loss := c.follower.Loss()
	if loss.Term == 0 || c.master.Load() {
		c.cfg.Health.Clear(masterLossy)
		return 0
	}
	c.cfg.Health.Raise(masterLossy, status.Warning, "Full-sized packets get lost between this node and the master "+loss.Master+".", findmaster.LossRemedy+".")
	if loss.Relay == "" {
		return 0
	}
	return loss.Term
}
