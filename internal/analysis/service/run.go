package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

const (
	// drainTime is how long the workers go on with their backlog when the service stops.
	drainTime = 3 * time.Second
	// stopTime is the timeout at shutdown for the database requests of the last events.
	stopTime = 30 * time.Second
)

// Run analyses events until ctx ends. It then goes on for up to drainTime, and leaves the
// remaining events in the spool. Stop the callers of Submit before cancelling ctx.
//
// If the ruleset is broken at the start, Run uses the last good one. If there is none,
// it waits for a fix, and events wait meanwhile. Changes to the ruleset take effect
// without a restart.
func (s *Service) Run(ctx context.Context) (err error) {
	running, stop := context.WithCancel(ctx)
	var workers, others sync.WaitGroup
	defer others.Wait()
	defer stop()
	defer s.loader.files.Close()
	others.Go(func() { s.loader.watch(running) })
	others.Go(func() { s.maintain(running) })
	rules := s.loader.next(running)
	if rules == nil {
		return nil
	}
	s.setRules(rules)
	if !s.waitForFiles(running, rules) {
		return nil
	}
	defer func() {
		s.using.Lock()
		defer s.using.Unlock()
		err = errors.Join(err, s.close())
		s.isOpen = false
	}()

	if n := s.spool.Statistics().Waiting; n > 0 {
		s.log.Info("Analysing the events that wait in the spool.", slog.Int("events", n))
	}
	s.running.Store(true)
	defer s.running.Store(false)
	storing, stopStoring := context.WithCancel(context.WithoutCancel(ctx))
	defer stopStoring()
	analysing, stopAnalysing := context.WithCancel(storing)
	defer stopAnalysing()
	fed, stopFeeding := context.WithCancel(analysing)
	defer stopFeeding()
	context.AfterFunc(running, func() {
		time.AfterFunc(s.drainTime, stopAnalysing)
		time.AfterFunc(s.storeTime, stopStoring)
	})
	context.AfterFunc(analysing, s.output.Writer().Interrupt)
	for _, w := range s.workers {
		w.fed, w.analysing, w.storing = fed, analysing, storing
		workers.Go(w.run)
	}
	close(s.ready)
	s.markTried()
	tasks := s.tasks()
	failed := make(chan error, len(tasks))
	for _, task := range tasks {
		others.Go(func() {
			if err := task(running); err != nil {
				failed <- err
				stop()
			}
		})
	}
	s.log.Info(fmt.Sprintf("Total rules enabled: '%d'", rules.Rules.Nodes))
	s.log.Info(fmt.Sprintf("Started (pid: %d).", os.Getpid()))
	err = s.serveQueue(running, analysing)
	stop()
	stopFeeding()
	if s.IsStalled() {
		stopAnalysing()
	}
	workers.Wait()
	others.Wait()
	s.saveChangedZones()
	s.saveArrivals()
	close(failed)
	for failure := range failed {
		err = errors.Join(err, failure)
	}
	return err
}

// tasks returns the background tasks that run alongside the workers.
func (s *Service) tasks() []func(context.Context) error {
	tasks := []func(context.Context) error{
		s.output.Run, s.serveControl, s.writeStates, s.watch, s.watchMemory, s.watchOutput, s.watchFloods,
		s.watchProgress, s.compactMemory, s.followRules, s.keepArrivals,
	}
	if s.c.Database != nil {
		tasks = append(tasks, s.forgetAgents)
	}
	if s.c.EventTime {
		tasks = append(tasks, s.keepZones)
	}
	if s.limit != nil {
		tasks = append(tasks, s.limit.run)
	}
	if s.c.Settings.RuleTest.Enabled {
		tasks = append(tasks, s.serveTests)
	}
	return tasks
}
