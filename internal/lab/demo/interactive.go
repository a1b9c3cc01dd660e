package demo

import (
	"context"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
)

// restartAfter is the delay before a dead node is restarted. It is long enough for the
// user to see the outage in the status table.
const restartAfter = 3 * time.Second

// hints prints commands that the user can try against the running cluster.
func (s *show) hints() {
	master, worker := s.fleet.Master(), s.fleet.Workers()[0]
	homes := fleet.Homes(s.fleet.Nodes())
	s.out.Linef("\nThe cluster keeps running. Its homes: %s", strings.Join(homes, " "))
	s.out.Linef("Try in another terminal:")
	s.out.Linef("  edit     %s    and see it arrive", filepath.Join(master.Home, ruleFile))
	s.out.Linef("  rm       %s    and see it come back", filepath.Join(worker.Home, ruleFile))
	s.out.Linef("  kill -9  %d    (%s; it restarts after %.0f s)", worker.PID(), worker.Name, restartAfter.Seconds())
	s.out.Linef("  kill -9  %d    (%s, the master; another node takes over)", master.PID(), master.Name)
	s.out.Linef("  %s ctl masters --home %s", s.o.Command, worker.Home)
	s.out.Linef("  %s files --home %s", s.o.Command, master.Home)
	s.out.Linef("  %s agents --home %s --watch", s.o.Command, master.Home)
	s.out.Linef("  %s ctl agents --home %s", s.o.Command, worker.Home)
	s.out.Linef("  %s enroll --server 127.0.0.1:%d --name my-agent", s.o.Command, worker.EnrolPort)
	s.out.Linef("  %s agent list --home %s", s.o.Command, master.Home)
	s.out.Linef("  %s simulate agents --nodes %s --count 2000 --duration 30s", s.o.Command, strings.Join(homes, ","))
	s.out.Linef("  tail -f  %s", filepath.Join(worker.Home, layout.AlertsJSON))
	s.out.Linef("  %s simulate fleet --enroll 127.0.0.1:%d --servers 127.0.0.1:%d --alerts --check %s", s.o.Command, worker.EnrolPort, worker.AgentPort, worker.Home)
	s.out.Linef("  curl http://%s/metrics", master.Metrics)
	s.showWeb()
	s.out.Linef("Ctrl-C stops the cluster.\n")
}

// keepRunning restarts dead nodes, keeps the agents alive and prints elections and sync
// events, until ctx ends.
func (s *show) keepRunning(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	for _, n := range s.fleet.Nodes() {
		tasks.Go(func() { s.supervise(ctx, n) })
	}
	tasks.Go(func() { s.keepAgents(ctx) })
	tasks.Go(func() { s.followMaster(ctx) })
	s.printSyncs(ctx)
}

// followMaster prints a line each time another node becomes the master, until ctx ends.
func (s *show) followMaster(ctx context.Context) {
	last := s.fleet.Master()
	poll.Every(ctx, redrawEvery, func() {
		if master, err := s.fleet.WaitMaster(ctx); err == nil && master != last {
			last = master
			s.out.Linef("%s  %s is the master", clock(time.Now()), master.Name)
		}
	})
}

// supervise restarts a node whenever its process exits.
func (s *show) supervise(ctx context.Context, n *fleet.Node) {
	for {
		select {
		case <-n.Ended():
		case <-ctx.Done():
			return
		}
		if ctx.Err() != nil {
			return // the whole demo is shutting down
		}
		s.out.Linef("%s  %s has exited; restarting it in %.0f s", clock(time.Now()), n.Name, restartAfter.Seconds())
		if poll.Sleep(ctx, restartAfter) != nil {
			return
		}
		if err := n.Start(); err != nil {
			s.out.Linef("%s  %v", clock(time.Now()), err)
			return
		}
	}
}

// printSyncs prints a line each time a worker gets back in sync, until ctx ends.
func (s *show) printSyncs(ctx context.Context) {
	since, first := map[string]time.Time{}, true
	check := func() {
		nodes, _ := s.fleet.States(ctx) // on error the list is empty; the master may be restarting
		for _, n := range nodes {
			if n.Role == "master" || n.InStepSince.IsZero() || n.InStepSince.Equal(since[n.Node]) {
				continue
			}
			since[n.Node] = n.InStepSince
			if !first {
				s.out.Linef("%s  %s is in sync again: %d files, lag %d ms", clock(n.InStepSince), n.Node, n.Files, n.Lag.Milliseconds())
			}
		}
		first = false
	}
	check()
	poll.Every(ctx, redrawEvery, check)
}
