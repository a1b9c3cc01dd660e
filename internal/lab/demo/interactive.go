package demo

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// restartAfter is the delay before a dead node is restarted. It is long enough for the
// user to see the outage.
const restartAfter = 3 * time.Second

// invite ends the story with things to try, and the web UI's address and password.
func (s *show) invite() {
	if s.o.Once {
		s.out.Linef("\nWithout --once, the cluster keeps running and has a web UI.")
		return
	}
	master, command := s.fleet.Master(), s.shortCommand()
	s.out.Linef("\nThe cluster runs until Ctrl-C. Try in another terminal:")
	s.say("export TESTUDO_HOME=%s", master.Home)
	s.say("%s status", command)
	s.say("%s alerts list user:%s --since 7d", command, s.week.BreakIn.Account)
	s.say("kill -9 %d    # the master again; the demo restarts it", master.PID())
	s.detail("%s agents list", command)
	s.detail("%s enrol --server %s --name my-agent", command, master.EnrolAddress())
	s.detail("curl http://%s/metrics", master.Metrics)
	if s.result.Web != nil {
		s.detail("%s", s.result.Web.Curl)
	}
	s.out.Linef("\nOr open the web UI, and accept its self-signed certificate:")
	s.say("%s/   user %s   password %s", master.APIURL(), localcluster.APIUser, s.fleet.APIPassword())
}

// shortCommand returns Options.Command, or a link to the program if that is shorter, as after
// "go run".
func (s *show) shortCommand() string {
	link := filepath.Join(s.fleet.Dir(), "testudo")
	if program, err := os.Executable(); err == nil && len(link) < len(s.o.Command) && os.Symlink(program, link) == nil {
		return link
	}
	return s.o.Command
}

// keepRunning restarts dead nodes, sends logs and reports elections, until ctx ends.
func (s *show) keepRunning(ctx context.Context) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	for _, n := range s.fleet.Nodes() {
		tasks.Go(func() { s.supervise(ctx, n) })
	}
	tasks.Go(func() { poll.Every(ctx, routineInterval, s.sendRoutine) })
	last := s.fleet.Master()
	poll.Every(ctx, 250*time.Millisecond, func() {
		if master, err := s.fleet.WaitMaster(ctx); err == nil && master != last {
			last = master
			s.out.Linef("%s is the master.", master.Name)
		}
	})
}

// supervise restarts a node whenever its process exits.
func (s *show) supervise(ctx context.Context, n *localcluster.Node) {
	for <-n.Ended(); ctx.Err() == nil; <-n.Ended() { // the nodes also exit when ctx ends
		s.out.Linef("%s has exited; restarting it in %.0f s.", n.Name, restartAfter.Seconds())
		if poll.Sleep(ctx, restartAfter) != nil {
			return
		}
		if err := n.Start(); err != nil {
			s.out.Linef("%v", err)
			return
		}
		if n.WaitReady(ctx) == nil {
			s.out.Linef("%s is back, and in sync.", n.Name)
		}
	}
}
