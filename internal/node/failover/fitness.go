package failover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/installation/layout"
	"testudo/internal/node/hungdisk"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

const (
	checkInterval = 250 * time.Millisecond
	// failTime is how long a fault must last before a master hands over.
	failTime = 5 * time.Second
	// avoidTime is how long a node counts as ailing after it has handed over for a fault that
	// it can't recheck as a standby. This keeps it from being chosen as the next master.
	avoidTime = 10 * time.Minute
)

// storesFailing means that for 5 s, the node's stores can't be written, and no other node has
// taken over (docs/reference/failover.md#a-master-that-cant-work). It is a warning on a standby.
var storesFailing = status.Declaration{
	Name:     "stores-failing",
	Severity: status.Critical,
	Title:    "The node's stores can't be written",
}

// workersLossy means that most workers can't exchange full-sized packets with this master, and no
// other node has taken over (docs/reference/failover.md#a-master-that-cant-work).
var workersLossy = status.Declaration{
	Name:     "workers-lose-packets",
	Severity: status.Critical,
	Title:    "Packets between the master and most workers get lost",
}

// masterLossy means that this worker can't exchange full-sized packets with the elected master.
var masterLossy = status.Declaration{
	Name:     "master-loses-packets",
	Severity: status.Warning,
	Title:    "Packets to or from the master get lost",
}

// unreachable means that for 5 s, the other members haven't been able to open a connection to this
// node (docs/reference/failover.md#a-master-that-cant-work). It is critical on a master if these
// members could elect a successor, but the hand-over fails.
var unreachable = status.Declaration{
	Name:     "node-unreachable",
	Severity: status.Warning,
	Title:    "Other nodes can't connect to the node",
}

const unreachableRemedy = "Check the firewalls, routes and DNS on the way to that address. " +
	"If the node has another address now, run 'testudo readdress --address ADDRESS' on it."

// masterClosed means that for 10 s, this worker hasn't been able to open a new connection to its
// master, although its session still works.
var masterClosed = status.Declaration{
	Name:      "master-takes-no-connections",
	Severity:  status.Warning,
	Title:     "New connections to the master fail",
	CoveredBy: []string{"no-master"},
	Shared:    true,
}

// handedOver means that this node has given up the master's role because of a fault; it lasts at
// least ten minutes.
var handedOver = status.Declaration{
	Name:     "master-handed-over",
	Severity: status.Warning,
	Title:    "A master has given up its role",
}

// fault is a problem that keeps a node from working as the master. The zero value is none.
type fault struct {
	condition status.Declaration // its name is also the kind of fault that the node reports to the other members
	err       error
	probed    bool // a standby would notice it too
	// hasNoSuccessor is set if no successor could be elected, so that a hand-over would only leave the
	// cluster without a master.
	hasNoSuccessor bool
}

// describe returns the texts for the node with the given name.
func (f fault) describe(name string) (reason, summary, remedy string) {
	switch f.condition.Name {
	case workersLossy.Name:
		return name + " had a network fault", "The node's network fails", findmaster.LossRemedy + "."
	case unreachable.Name:
		return name + " couldn't be reached", "The node can't be reached", unreachableRemedy
	}
	return "the stores of " + name + " failed", "The node's stores fail",
		"Check the free space, the mount and the permissions of the home, and the limit of open files."
}

// fitnessWatch is the state of WatchFitness.
type fitnessWatch struct {
	since      time.Time // start of the current fault; zero while there is none
	nextTry    time.Time
	handedOver time.Time
	cause      string // the fault's condition at that time
	avoidUntil time.Time
	lines      logging.Recurring
}

// noteMasterFault keeps a former master from being chosen while its successor has the same
// fault. Otherwise a shared fault would cause endless hand-overs.
func (w *fitnessWatch) noteMasterFault(kind string, now time.Time) {
	if now.Before(w.avoidUntil) && kind == w.cause {
		w.avoidUntil = now.Add(avoidTime)
	}
}

// WatchFitness checks a master-eligible node until ctx ends. An elected master that can't
// store or distribute changes for five seconds hands over to a node that can
// (docs/reference/failover.md#a-master-that-cant-work).
func (c *Controller) WatchFitness(ctx context.Context) error {
	c.running.Store(true)
	var w fitnessWatch
	for lifecycle.WaitTick(ctx, c.checkInterval()) {
		c.checkFitness(ctx, &w, time.Now())
	}
	return nil
}

// checkInterval returns the time between two checks, which is longer on a node outside an election.
func (c *Controller) checkInterval() time.Duration {
	if c.Replica() == nil {
		return time.Second
	}
	return checkInterval
}

func (c *Controller) checkFitness(ctx context.Context, w *fitnessWatch, now time.Time) {
	c.reportClosed()
	own, lossyTerm := c.Replica(), c.reportLoss()
	if own != nil && c.cfg.Disks.IsHung() {
		c.avoidRole(ctx, w, own, now)
		return
	}
	var f fault
	if own != nil { // don't probe a fixed master: its files may be read-only on purpose, and its stores report failed writes
		own.SetUnfit("")
		f = c.findFault(own)
		if !c.master.Load() {
			w.noteMasterFault(own.MasterFault(), now)
		}
		own.SetFitness(replica.Fitness{
			Ailing:    f.err != nil || now.Before(w.avoidUntil),
			Fault:     f.condition.Name,
			LossyTerm: lossyTerm,
		})
	}
	if now.Sub(w.handedOver) > avoidTime && now.After(w.avoidUntil) {
		c.cfg.Health.Clear(handedOver)
	}
	for _, condition := range []status.Declaration{storesFailing, workersLossy, unreachable} {
		if condition.Name != f.condition.Name {
			c.cfg.Health.Clear(condition)
		}
	}
	switch {
	case f.err == nil:
		w.since = time.Time{}
		w.lines.Recovered(c.cfg.Log, "The node can work as the master again.")
	case w.since.IsZero():
		w.since, w.nextTry = now, now.Add(failTime)
	case !now.Before(w.nextTry):
		w.nextTry = now.Add(time.Second)
		c.handOverOrReport(ctx, w, own, f, now)
	}
}

// avoidRole hands the master's role over at once, and keeps the node from getting it, while its disk
// hangs. Package hungdisk reports the fault.
func (c *Controller) avoidRole(ctx context.Context, w *fitnessWatch, own *replica.Replica, now time.Time) {
	own.SetFitness(replica.Fitness{Ailing: true, Fault: hungdisk.Condition.Name})
	own.SetUnfit(hungdisk.Reason)
	needsHungLog := own.IsOnlyVoter() && c.cfg.Disks.IsHungAt(c.path(layout.MastersDir))
	if needsHungLog || now.Before(w.nextTry) {
		return
	}
	w.nextTry = now.Add(time.Second)
	if own.Yield(ctx, errors.New("the disk of "+c.name()+" hung")) == nil {
		c.cfg.Log.Error("The node's disk hangs; it has given up the master's role.")
	}
}

// handOverOrReport hands the master's role over if possible, and reports the fault.
func (c *Controller) handOverOrReport(ctx context.Context, w *fitnessWatch, own *replica.Replica, f fault, now time.Time) {
	reason, summary, remedy := f.describe(c.name())
	severity, effect := status.Warning, "It can't work as the master"
	if c.master.Load() {
		if !f.hasNoSuccessor && own.Yield(ctx, fmt.Errorf("%s: %w", reason, f.err)) == nil {
			// Avoid the role if a standby can't recheck the fault, or after a second hand-over within avoidTime.
			if !f.probed || now.Sub(w.handedOver) < avoidTime {
				w.avoidUntil = now.Add(avoidTime)
			}
			w.handedOver = now
			w.cause = f.condition.Name
			if f.condition.Name != unreachable.Name { // unreachable itself stays raised while the fault lasts
				c.cfg.Health.Raise(handedOver,
					fmt.Sprintf("This node has given up the master's role. %s: %v.", summary, f.err), remedy)
			}
			c.cfg.Log.Error(summary+"; it has given up its role. "+remedy, slog.Any("error", f.err))
			return
		}
		severity, effect = status.Critical, "It stays the master, because no other node can take over"
		if f.hasNoSuccessor { // the fault may lie with the members that report it
			severity = status.Warning
		}
	}
	c.cfg.Health.Raise(f.condition.As(severity), fmt.Sprintf("%s: %v. %s.", summary, f.err, effect), remedy)
	w.lines.Fail(c.cfg.Log, slog.LevelError, summary+". "+effect+". "+remedy, slog.Any("error", f.err))
}

func (c *Controller) findFault(own *replica.Replica) fault {
	// A check that waits for the disk finds no fault; avoidRole deals with a disk that hangs.
	stores, _ := diskwatch.Call(c.cfg.Disks, &c.storeGuard, diskwatch.Moment, func() fault {
		probed, err := c.storeFailure()
		return fault{condition: storesFailing, err: err, probed: probed}
	})
	if stores.err != nil {
		return stores
	}
	if i := own.Isolation(); i.From != nil {
		err := fmt.Errorf("%s can't open a connection to %s (%s)", strings.Join(i.From, " and "), i.Address, i.Cause)
		return fault{condition: unreachable, err: err, probed: true, hasNoSuccessor: !i.CanElect}
	}
	lease := c.adopted.Load()
	if lease == nil || lease.Err() != nil {
		return fault{}
	}
	// Lost packets count if most standbys report them, or at least two nodes that outnumber the unaffected workers.
	names, most := own.LossyStandbys()
	names = append(names, c.announcer.Lossy(lease.Term())...)
	names = slices.Compact(sorted.Strings(slices.Values(names)))
	outnumberOthers := len(names) >= 2 && len(names) > c.countWorkersBesides(own, names)
	if !most && !outnumberOthers {
		return fault{}
	}
	return fault{condition: workersLossy, err: fmt.Errorf("%s can't exchange full-sized packets with it", logging.Cut(strings.Join(names, ", ")))}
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
// master. It returns the master's term if such packets reach another member, and otherwise 0.
func (c *Controller) reportLoss() (lossyTerm uint64) {
	loss := c.follower.Loss()
	if loss.Term == 0 || c.master.Load() {
		c.cfg.Health.Clear(masterLossy)
		return 0
	}
	c.cfg.Health.Raise(masterLossy, "Full-sized packets get lost between this node and the master "+loss.Master+".",
		findmaster.LossRemedy+".")
	if loss.Relay == "" {
		return 0
	}
	return loss.Term
}

// reportClosed raises a condition while this worker can't open a new connection to its master.
func (c *Controller) reportClosed() {
	closed := c.follower.Closed()
	if closed.Err == nil {
		c.cfg.Health.Clear(masterClosed)
		return
	}
	detail := fmt.Sprintf("The node can't open a new connection to its master at %s (%s), so a restart would cut it off.",
		closed.Address, replica.CauseOf(closed.Err))
	c.cfg.Health.Raise(masterClosed, detail, "Check the firewalls, routes and DNS on the way to that address.")
}
