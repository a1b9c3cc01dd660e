package findmaster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/retry"
)

const (
	probeTimeout = 2 * time.Second
	// maxPlainPause is the maximum backoff between probes of a master that doesn't use
	// failover. Such a master may log every probe as an error.
	maxPlainPause = time.Minute
)

// target is a node that the worker probes, with the result of the latest probe.
type target struct {
	Master
	masterport.Answer       // the zero value before the first probe and after a failed one
	err               error // why the probe failed

	passed bool // the latest full probe came back
	losses int  // the number of full probes in a row that didn't
}

// unreachable reports whether the probe failed for a reason other than a timeout.
func (t target) unreachable() bool {
	return t.err != nil && !errors.Is(t.err, context.DeadlineExceeded)
}

// route returns the route to the master through this node.
func (t target) route() member.Route {
	route := member.Route{Address: t.Address, Term: t.Term}
	if t.Role == masterport.Standby {
		route.Through = t.Name
	}
	return route
}

// targets holds the probed nodes, in the order of the list.
type targets []target

// newTargets returns the nodes to probe: w.list, the seeds and the given
// addresses. It leaves out duplicates and this node. It returns nil if there is neither a
// list nor a seed. The caller holds w.mu.
func (w *Worker) newTargets(addresses ...string) targets {
	known := slices.Concat(w.list, w.cfg.Seeds)
	if len(known) == 0 {
		return nil
	}
	for _, address := range addresses {
		known = append(known, Master{Name: address, Address: address})
	}
	all, seen := targets{}, make(map[string]bool)
	for _, m := range known {
		if !seen[m.Address] && m.Name != w.cfg.Name {
			all = append(all, target{Master: m})
		}
		seen[m.Address] = true
	}
	return all
}

func (all targets) index(address string) int {
	return slices.IndexFunc(all, func(t target) bool { return t.Address == address })
}

// best returns the node with the highest term among the nodes that have the given role. The
// first wins a tie.
func (all targets) best(role masterport.Role) (best target, found bool) {
	for _, t := range all {
		if t.Role == role && (!found || t.Term > best.Term) {
			best, found = t, true
		}
	}
	return best, found
}

// filter returns the nodes for which keep returns true.
func (all targets) filter(keep func(target) bool) targets {
	return slices.DeleteFunc(slices.Clone(all), func(t target) bool { return !keep(t) })
}

// String explains why no master can be reached through any of the nodes.
func (all targets) String() string {
	if len(all) == 0 {
		return "no other master-eligible node is known"
	}
	parts := make([]string, len(all))
	for i, t := range all {
		switch {
		case t.Role == masterport.Foreign:
			parts[i] = t.Name + " belongs to another cluster"
		case t.Role != "":
			parts[i] = t.Name + " knows no master"
		case errors.Is(t.err, syscall.ECONNREFUSED):
			parts[i] = t.Name + " refuses the connection"
		case t.unreachable():
			parts[i] = t.Name + " can't be reached (" + t.err.Error() + ")"
		default:
			parts[i] = t.Name + " doesn't answer"
		}
	}
	return strings.Join(parts, ", ")
}

// probeAll probes each node repeatedly, with a pause in between, until stop is called. A
// node that doesn't answer delays no other. If full is set, some of the probes are full ones.
func (w *Worker) probeAll(ctx context.Context, all targets, pause time.Duration, full bool) (_ <-chan target, stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	results := make(chan target)
	var probers sync.WaitGroup
	var masterLossy atomic.Bool // the master's latest full probe didn't come back
	for _, t := range all {
		probers.Go(func() {
			plainBackoff := retry.Policy{First: 2 * pause, Max: maxPlainPause}.Start()
			for n := 0; ctx.Err() == nil; n++ {
				due := t.Role == masterport.Master && (n%fullProbeEvery == 0 || !t.passed)
				isFull := full && (due || masterLossy.Load())
				t = w.probe(ctx, t, isFull)
				if t.Role == masterport.Master {
					masterLossy.Store(t.losses > 0)
				}
				select {
				case results <- t:
				case <-ctx.Done():
				}
				if t.Role == masterport.Plain {
					plainBackoff.Wait(ctx)
				} else {
					plainBackoff.Reset()
					lifecycle.Sleep(ctx, pause)
				}
			}
		})
	}
	return results, func() { cancel(); probers.Wait() }
}

// probe probes t, and returns it with the result.
func (w *Worker) probe(ctx context.Context, t target, full bool) target {
	limited, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	before := t.Answer
	if full {
		t.Answer, t.err = masterport.ProbeFull(limited, ctx, w.cfg.Dial, t.Address, w.cfg.Cluster)
	} else {
		t.Answer, t.err = masterport.Probe(limited, w.cfg.Dial, t.Address, w.cfg.Cluster)
	}
	if r := w.rejected.Load(); r != nil && r.Address == t.Address && r.Term == t.Term {
		t.Role = masterport.Foreign
	}
	switch {
	case t.Lossy:
		t.passed, t.losses = false, t.losses+1
	case full || t.Role != before.Role:
		t.passed, t.losses = full && t.err == nil, 0
	}
	return t
}
