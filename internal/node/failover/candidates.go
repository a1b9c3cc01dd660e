package failover

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
)

const candidateInterval = 100 * time.Millisecond // between two steps of an admission

// notAdmitted means that a node joined to vote 15 s ago, but isn't a member of the election
// (docs/reference/identities.md#voters).
var notAdmitted = status.Declaration{
	Name:     "voter-not-admitted",
	Severity: status.Warning,
	Title:    "A voter isn't admitted to the election",
}

// admission is the state of AdmitCandidates for one node.
type admission struct {
	since, nextTry time.Time
	failure        error
}

// backoff spaces the attempts to begin the election. It is kept outside admission, because each
// attempt disconnects the workers, which resets their admissions.
type backoff struct {
	next     time.Time
	failures int
	failure  error
}

// try calls f, unless the last call has failed too recently. It returns the last call's
// error. The pause doubles from a minute to an hour.
func (b *backoff) try(f func() error) error {
	if !time.Now().Before(b.next) {
		if b.failure = f(); b.failure == nil {
			*b = backoff{}
			return nil
		}
		b.failures++
		pause := retry.Policy{First: time.Minute, Max: time.Hour}.Pause(b.failures)
		b.next = time.Now().Add(pause)
	}
	return b.failure
}

// admitter is the state of AdmitCandidates.
type admitter struct {
	*Controller
	waiting  map[string]*admission // by the candidate's name
	founding backoff
}

// AdmitCandidates makes members of the nodes that have joined to vote, until ctx ends. On a
// fixed master it begins the election first.
func (c *Controller) AdmitCandidates(ctx context.Context) error {
	const (
		problem = "A node has joined to vote, but isn't a member of the election"
		remedy  = "Check that the master and that node reach each other at the cluster's port, and see its log. " +
			"'testudo ctl masters add NAME --address ADDRESS' tries another address for that node, and without NAME for a master that has no election yet."
	)
	var lines logging.Recurring
	a := admitter{Controller: c}
	for lifecycle.WaitTick(ctx, a.interval()) {
		var overdue error
		switch register := c.cfg.Authority(); {
		case register != nil:
			overdue = a.admitAll(ctx, register)
		case c.master.Load(): // the role is being built
			continue
		default:
			a.waiting = nil
		}
		if overdue == nil {
			c.cfg.Health.Clear(notAdmitted)
			continue
		}
		c.cfg.Health.Raise(notAdmitted, fmt.Sprintf("%s: %v.", problem, overdue), remedy)
		lines.Fail(c.cfg.Log, slog.LevelWarn, problem+". "+remedy, slog.Any("error", overdue))
	}
	return nil
}

// interval returns the time between two rounds, which is longer while no candidate waits.
func (a *admitter) interval() time.Duration {
	if len(a.waiting) == 0 {
		return a.checkInterval()
	}
	return candidateInterval
}

// admitAll takes the next step for each candidate. It returns an error if a candidate has been
// waiting for longer than admissionTime.
func (a *admitter) admitAll(ctx context.Context, register *authority.Master) (overdue error) {
	waiting := map[string]*admission{}
	for _, candidate := range register.Candidates() {
		state := cmp.Or(a.waiting[candidate.Name], &admission{since: time.Now()})
		waiting[candidate.Name] = state
		if a.isAdmitted(candidate) {
			state.failure = register.MarkAdmitted(ctx, candidate.Name)
		} else if time.Now().After(state.nextTry) {
			var pause time.Duration
			pause, state.failure = a.admit(ctx, candidate)
			state.nextTry = time.Now().Add(pause)
		}
		switch {
		case time.Since(state.since) < admissionTime:
		case state.failure != nil:
			overdue = fmt.Errorf("%s: %w", candidate.Name, state.failure)
		default:
			overdue = fmt.Errorf("%s doesn't answer at %s", candidate.Name, candidate.Address)
		}
	}
	a.waiting = waiting
	return overdue
}

// isAdmitted reports whether the master has nothing more to do for a candidate. A witness asks
// to join by itself, whenever it starts.
func (a *admitter) isAdmitted(candidate authority.Candidate) bool {
	own := a.Replica()
	if own == nil || own.WasRemoved(candidate.Name) {
		return false
	}
	_, isMember := own.Status().Member(candidate.Name)
	return isMember || candidate.Witness
}

// admit begins the election, or invites a candidate to it. It returns how long to wait before
// the next call.
func (a *admitter) admit(ctx context.Context, candidate authority.Candidate) (pause time.Duration, err error) {
	release, err := a.beginCommand()
	if err != nil {
		return 0, err
	}
	defer release()
	own := a.Replica()
	if own == nil {
		if err := a.founding.try(func() error { return a.found(ctx, candidate.Via) }); err != nil {
			return time.Second, err
		}
		a.cfg.Log.Info("Began the election of the master, because " + candidate.Name + " has joined to vote.")
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, admissionTime)
	defer cancel()
	if err := own.Allow(ctx, candidate.Name); err != nil || candidate.Witness {
		return time.Second, err
	}
	address, err := config.MasterAddress(candidate.Address, a.cfg.Node.Cluster.Port)
	if err == nil {
		err = a.announcer.Invite(ctx, candidate.Name, address)
	}
	if err != nil {
		return time.Second, err
	}
	return admissionTime, nil
}
