package service

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/alerts/archivegaps"
	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/alerts/statistics"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Use switches to other levels, labels and output files, between two batches of each worker.
// The queues and the counts of frequency rules stay. The other settings in a must be
// unchanged. After an error the old settings stay in use.
func (s *Service) Use(a *config.Analysis, labels output.Labels) error {
	s.using.Lock()
	defer s.using.Unlock()
	if s.isOpen {
		if err := s.output.Writer().Failure(); err != nil { // the workers may be waiting for the disk
			return fmt.Errorf("alerts can't be written: %w", err)
		}
		defer s.pause()()
		if err := s.output.Use(s.outputOptions(a, labels)); err != nil {
			return err
		}
		s.noteArchives(a)
	}
	s.setSettings(a)
	s.c.Labels = labels
	return nil
}

// noteArchives records whether archives.json is written from now on.
func (s *Service) noteArchives(a *config.Analysis) {
	if err := archivegaps.Note(s.c.Home, a.JSONArchives, time.Now()); err != nil {
		s.log.Warn("Can't record that the archives are on or off, so searches may name the periods without them only to the day.", "error", err)
	}
}

// pause holds all workers between two batches until resume is called. The caller holds s.using.
func (s *Service) pause() (resume func()) {
	for _, w := range s.workers {
		w.busy.Lock()
	}
	s.cluster.mu.Lock()
	return func() {
		s.cluster.mu.Unlock()
		for _, w := range s.workers {
			w.busy.Unlock()
		}
	}
}

// engineOptions returns the engine options that the live analysis and logtest sessions
// have in common.
func (s *Service) engineOptions() engine.Options {
	a := s.settings.Load()
	o := engine.OptionsOf(&a.Options)
	o.Home = s.c.Home
	o.Log = s.log
	o.BeforeDiff = s.c.BeforeDiff
	o.Agents = s.c.Agents
	return o
}

// alertOptions returns the options for rendering alerts.
func (s *Service) alertOptions(a *config.Analysis) alert.Options {
	return alert.Options{
		Manager: s.host, Cluster: s.c.Cluster, LogLevel: a.LogAlertLevel, MailLevel: a.EmailAlertLevel,
		Custom: a.CustomAlertOutput, Techniques: s.c.Techniques,
	}
}

// outputOptions returns the options for the output files.
func (s *Service) outputOptions(a *config.Analysis, labels output.Labels) output.Options {
	return output.Options{
		Alert: s.alertOptions(a),
		Files: alertwriter.Options{
			Dir: filepath.Join(s.c.Home, "logs"), RotateInterval: a.RotateInterval, MaxSize: int64(a.MaxOutputSize),
			MinRotateInterval: a.Options.MinRotate, Log: s.log, Report: s.reportFolder, Metrics: s.c.Metrics, Blocked: &s.behind,
			Commit: s.spool.Commit, Prepare: s.spool.Prepare, Checkpoint: s.spool.Checkpoint, Retention: s.c.Retention, Index: s.c.Index,
		},
		Statistics: statistics.Options{
			Dir: filepath.Join(s.c.Home, "stats"), MaxDiff: a.Options.StatsMaxDiff, MinDiff: a.Options.StatsMinDiff,
			PercentDiff: a.Options.StatsPercentDiff, Log: s.log,
		},
		AlertsLog: a.TextAlerts, AlertsJSON: a.JSONAlerts, ArchivesLog: a.TextArchives, ArchivesJSON: a.JSONArchives,
		Firewall: a.Options.LogFirewall, StatsLevel: a.StatsLevel, Labels: labels,
	}
}

// alertsNotWritten means that the files in logs/alerts can't be written (docs/alerts.md#limits).
var alertsNotWritten = status.Declaration{
	Name:        "analysis-alerts-not-written",
	Severity:    status.Critical,
	Title:       "Alerts can't be written",
	StopsAlerts: true,
}

// archivesNotWritten means that the files in logs/archives can't be written
// (docs/alerts.md#limits).
var archivesNotWritten = status.Declaration{
	Name:     "analysis-archives-not-written",
	Severity: status.Critical,
	Title:    "Archives can't be written",
}

// firewallNotWritten means that the files in logs/firewall can't be written
// (docs/alerts.md#limits).
var firewallNotWritten = status.Declaration{
	Name:     "analysis-firewall-not-written",
	Severity: status.Critical,
	Title:    "The firewall log can't be written",
}

// folderConditions has the condition for each folder below logs.
var folderConditions = map[string]status.Declaration{
	"alerts":   alertsNotWritten,
	"archives": archivesNotWritten,
	"firewall": firewallNotWritten,
}

// reportFolder raises a health condition when a folder's log files can't be written,
// and clears it when err is nil.
func (s *Service) reportFolder(folder string, err error) {
	condition := folderConditions[folder]
	wakeup.Notify(s.reported)
	if err == nil {
		s.c.Health.Clear(condition)
		return
	}
	remedy := "Free disk space, or make the directory writable for the node's account. Events wait until then"
	if errors.Is(err, syscall.ENOSPC) {
		remedy = "Free disk space: set " + config.MaxSizeSetting + ", or run 'testudo alerts prune --keep 50%'. Events wait until then"
	}
	if folder != "alerts" {
		remedy += " if the disk of the alerts is full. Otherwise they are left out of these files after 30 seconds"
	}
	s.c.Health.Raise(condition, fmt.Sprintf("The files in logs/%s can't be written: %v", folder, err), remedy+".")
}

// serveTests serves the logtest socket until ctx ends.
func (s *Service) serveTests(ctx context.Context) error {
	return logtest.New(s.testConfig()).Serve(ctx, s.tests)
}

// Trial returns a private test session on the ruleset in use. The node keeps nothing of it. It
// returns nil if the analysis isn't running, or if <rule_test> is disabled.
func (s *Service) Trial() *logtest.Client {
	if !s.Running() || !s.settings.Load().RuleTest.Enabled {
		return nil
	}
	c := s.testConfig()
	c.Rules, c.Settings = s.Rules(), func() (logtest.Settings, error) { return TestSettings(s.settings.Load()), nil }
	return logtest.New(c).Client()
}

func (s *Service) testConfig() logtest.Config {
	test := &s.settings.Load().RuleTest
	return logtest.Config{
		Home: s.c.Home, Threads: test.Threads, MaxSessions: test.MaxSessions, Timeout: test.SessionTimeout,
		Settings: s.testSettings, Position: s.output.Writer().Position,
		Alert: s.alertOptions(s.settings.Load()), Engine: s.engineOptions(), Host: s.shortHost, Log: s.log, Descriptors: s.c.Descriptors, Metrics: s.c.Metrics,
	}
}

// testSettings returns the settings for a new logtest session. It reads ossec.conf
// again, so that the session sees the latest changes.
func (s *Service) testSettings() (logtest.Settings, error) {
	a := s.settings.Load()
	if s.c.Reload != nil {
		var err error
		if a, err = s.c.Reload(); err != nil {
			return logtest.Settings{}, err
		}
	}
	return TestSettings(a), nil
}

// TestSettings returns the settings of a logtest session.
func TestSettings(a *config.Analysis) logtest.Settings {
	return logtest.Settings{Ruleset: RulesetSettings(a), LogLevel: a.LogAlertLevel, MailLevel: a.EmailAlertLevel}
}
