package service

import (
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// open creates the engine and opens the output files and the sockets.
func (s *Service) open(rules *ruleset.Ruleset) (err error) {
	s.using.Lock()
	defer s.using.Unlock()
	options := s.engineOptions()
	options.MemoryBytes = s.memoryBytes()
	options.Share = s.c.Share
	options.IsShared = s.c.IsShared
	options.Logins = s.c.Logins
	if s.c.Responses != nil {
		options.Responds = s.c.Responses.Selects
	}
	if s.c.EventTime {
		options.Zones = s.loadZones()
	}
	options.IsAlert = func(r *event.Rule) bool { return s.output.Renderer().IsAlert(r) }
	if err := s.spool.Recover(); err != nil {
		return err
	}
	if s.engine, err = engine.New(rules, options); err != nil {
		return fmt.Errorf("start the rules: %w", err)
	}
	correlator, err := s.restoreMemory()
	if err != nil {
		return errors.Join(err, s.engine.Close())
	}
	if s.output, err = output.Open(s.outputOptions(s.settings.Load(), s.c.Labels), s.engine); err != nil {
		return errors.Join(err, s.engine.Close())
	}
	s.noteArchives(s.settings.Load())
	for _, w := range s.workers {
		w.output = s.output.Worker()
		if s.c.Modules != nil {
			w.modules = s.c.Modules()
		}
	}
	if err := s.listen(); err != nil {
		return errors.Join(err, s.close())
	}
	s.cluster.use(correlator, s.output.Worker())
	s.isOpen = true
	return nil
}

// listen creates the sockets.
func (s *Service) listen() (err error) {
	at := func(name string) string { return filepath.Join(s.c.Home, layout.SocketDir, name) }
	defer func() {
		if err != nil {
			err = errors.Join(err, s.closeSockets())
		}
		s.listening.Store(err == nil)
	}()
	if s.queue, err = unixsock.ListenDatagrams(at("queue"), 0o660); err != nil {
		return err
	}
	if s.control, err = unixsock.Listen(at("analysis"), 0o660); err != nil {
		return err
	}
	if s.c.Settings.RuleTest.Enabled {
		s.tests, err = unixsock.Listen(at("logtest"), 0o660)
	}
	return err
}

// Sockets returns the local sockets of the analysis. There are none until a ruleset has
// been loaded.
func (s *Service) Sockets() []unixsock.Named {
	if !s.listening.Load() {
		return nil
	}
	sockets := []unixsock.Named{s.queue, s.control}
	if s.tests != nil {
		sockets = append(sockets, s.tests)
	}
	return sockets
}

func (s *Service) closeSockets() (err error) {
	if s.queue != nil {
		err = s.queue.Close()
	}
	if s.control != nil {
		err = errors.Join(err, s.control.Close())
	}
	if s.tests != nil {
		err = errors.Join(err, s.tests.Close())
	}
	return err
}

func (s *Service) close() error {
	s.output.Writer().Interrupt()
	s.cluster.use(nil, nil)
	return errors.Join(s.output.Close(), s.engine.Close())
}
