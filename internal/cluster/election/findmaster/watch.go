package findmaster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/session"
)

// watchPause is the time between two probes of a node while the worker has a route.
const watchPause = time.Second

// Watch implements member.Finder. It keeps probing the other nodes, because a master whose
// machine has died doesn't close its connections. It probes a master without failover only if
// that master runs Testudo, because Wazuh logs each probe as an error.
func (w *Worker) Watch(ctx context.Context, route member.Route, learn func(member.Route)) error {
	for {
		w.mu.Lock()
		v := view{route: route, all: w.newTargets(w.configured, route.Address), session: w.session}
		if w.fixed {
			v.all = nil
			w.loss.Store(nil) // no probe would clear it
		}
		changed := w.changed.Next()
		isFixedTestudo := w.fixed && w.session != nil && w.session.PeerHas(feature)
		w.mu.Unlock()
		if isFixedTestudo {
			if err := w.watchFixed(ctx, route.Address, changed); !errors.Is(err, errChanged) {
				return err
			}
			continue
		}
		// A route without a term probably leads to a master without failover, which may log
		// probes as errors. Don't probe that node yet.
		if route.Term == 0 && v.session == nil {
			v.all = v.all.filter(func(t target) bool { return t.Address != route.Address })
		}
		if err := w.watch(ctx, &v, changed, learn); !errors.Is(err, errChanged) {
			return err
		}
		route = v.route
	}
}

func (w *Worker) watch(ctx context.Context, v *view, changed <-chan struct{}, learn func(member.Route)) error {
	results, stop := w.probeAll(ctx, v.all, watchPause, true)
	defer stop()
	var pings sync.WaitGroup
	defer pings.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for {
		select {
		case t := <-results:
			v.all[v.all.index(t.Address)] = t
			if t.Address == v.route.Address {
				v.noteOwn(t)
				w.noteProbe(t.Address, t.err)
				learn(v.route)
				if t.err != nil && v.session != nil {
					pings.Go(func() { _ = ping(ctx, v.session) }) // an answer updates the session's LastHeard
				}
			}
			better, reason := w.avoidLoss(v)
			if reason == nil {
				better, reason = v.choose(w.Loss())
			}
			if reason != nil && ctx.Err() == nil {
				w.better = new(better.route())
				return reason
			}
		case <-changed:
			return errChanged
		case <-ctx.Done():
			return nil
		}
	}
}

// ping provokes an answer from the master, to test the session. Silence alone proves
// nothing, because an idle session is silent too. Nor do failed probes: a firewall may
// block new connections but keep the old ones.
func ping(ctx context.Context, s *session.Session) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	_, err := s.RequestControl(ctx, "echo", []byte("ping"))
	return err
}

// MasterAnswers reports whether the worker has a session with a master that answers within
// two seconds.
func (w *Worker) MasterAnswers(ctx context.Context) bool {
	w.mu.Lock()
	s := w.session
	w.mu.Unlock()
	return s != nil && ping(ctx, s) == nil
}

// view is the state of Watch: a route and its alternatives.
type view struct {
	route   member.Route
	session *session.Session // nil before the hello is accepted, and between attempts
	all     targets

	failing    time.Time // when the probes of the route's node began to fail; zero after a success
	doubtSince time.Time // when a relay began to look better than the route
}

// noteOwn records the result of probing the node that the current route leads to.
func (v *view) noteOwn(t target) {
	relays := t.Role == masterport.Standby
	if v.route.Term == 0 && (relays || t.Role == masterport.Master) || v.route.Through != "" && relays {
		v.route = t.route()
	}
	switch {
	case t.err == nil:
		v.failing = time.Time{}
	case v.failing.IsZero():
		v.failing = time.Now()
	}
}

// lost reports whether the node that the route leads to has stopped answering both probes
// and pings.
func (v *view) lost() bool {
	if v.failing.IsZero() || time.Since(v.failing) < probeTimeout {
		return false
	}
	return v.session == nil || time.Since(v.session.LastHeard()) >= 2*probeTimeout
}

// choose returns a better node than the route's, and the reason to switch. The reason is
// nil if the worker should stay.
func (v *view) choose(loss Loss) (target, error) {
	own := v.all.index(v.route.Address)
	if v.route.Term == 0 && own >= 0 && v.all[own].Role == "" && v.all[own].err == nil {
		// Stay until the current node has been probed: a master found at another address
		// might be this same node.
		return target{}, nil
	}
	lost := v.lost()
	master, found := v.all.best(masterport.Master)
	switch {
	case found && master.Term == v.route.Term && v.route.Through != "" && (loss.Term != master.Term || loss.Relay == ""):
		return master, fmt.Errorf("the master %s can be reached without a relay", master.Name)
	case found && (master.Term > v.route.Term || lost):
		return master, fmt.Errorf("%s is the master of term %d", master.Name, master.Term)
	}
	relay, found := v.all.best(masterport.Standby)
	switch {
	case !found || !lost && relay.Term <= v.route.Term:
		v.doubtSince = time.Time{}
	case v.doubtSince.IsZero():
		v.doubtSince = time.Now()
	case time.Since(v.doubtSince) >= directTime:
		return relay, fmt.Errorf("the master of term %d can be reached only through %s", relay.Term, relay.Name)
	}
	return target{}, nil
}
