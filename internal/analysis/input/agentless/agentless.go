// Package agentless monitors devices that have no agent, as wazuh-agentlessd does. It runs
// the scripts in HOME/agentless, and turns their output into events (docs/get-logs-in.md#check-a-device-with-a-script).
package agentless

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var checksTotal = Metrics.Counter("agentless_checks_total",
	"Checks of devices without an agent, by result: ok or failed.", status.By("result"))

// checkFailed means that the last check of a device failed
// (docs/get-logs-in.md#check-a-device-with-a-script). CHECK is the check's number and the device.
var checkFailed = status.Declaration{
	Name:     "agentless-failed:",
	Subject:  "CHECK",
	Severity: status.Warning,
	Title:    "An agentless check has failed",
}

// Options configures Run.
type Options struct {
	Home      confine.Dir
	Checks    []config.AgentlessCheck
	TimeLimit time.Duration // time limit for one run of a script
	// Submit passes an event of the form "QUEUE:LOCATION:TEXT" to the analysis. It blocks
	// while the analysis is behind.
	Submit func(ctx context.Context, event []byte) error

	Log     *slog.Logger
	Health  *status.Board    // may be nil
	Metrics *status.Registry // may be nil
}

const (
	startDelay  = 10 * time.Second // before the first check, so that a restart loop doesn't flood the devices
	minInterval = time.Minute
	retestDelay = 10 * time.Minute // longest pause after a script has failed its test
)

// job runs one script periodically against one host.
type job struct {
	*Options
	check config.AgentlessCheck
	host  config.AgentlessHost

	condition status.Declaration
	due       time.Time
	isTested  bool
	failing   logging.Recurring
	dropped   *droppedinput.Log
}

// Run runs the checks until ctx ends, one at a time.
func Run(ctx context.Context, o Options) error {
	var jobs []*job
	first := time.Now().Add(startDelay)
	for i, check := range o.Checks {
		for _, host := range check.Hosts {
			jobs = append(jobs, &job{
				Options: &o, check: check, host: host, due: first, condition: checkFailed.For(fmt.Sprintf("%d %s", i+1, host.Name)),
				dropped: droppedinput.New(o.Log, o.Metrics),
			})
		}
	}
	for len(jobs) > 0 && ctx.Err() == nil {
		next := slices.MinFunc(jobs, func(a, b *job) int { return a.due.Compare(b.due) })
		if lifecycle.Sleep(ctx, time.Until(next.due)) {
			next.runAndReport(ctx)
		}
	}
	<-ctx.Done()
	return nil
}

// runAndReport runs the job, reports the result and sets the time of the next run.
func (j *job) runAndReport(ctx context.Context) {
	start, interval := time.Now(), max(j.check.Frequency, minInterval)
	err := j.run(ctx)
	if !j.isTested {
		interval = min(interval, retestDelay)
	}
	j.due = start.Add(interval)
	switch {
	case ctx.Err() != nil:
	case err == nil:
		j.Metrics.Inc(checksTotal, "ok")
		j.failing.Recovered(j.Log, j.prefix()+"The check works again.")
		j.Health.Clear(j.condition)
	default:
		j.Metrics.Inc(checksTotal, "failed")
		j.failing.Fail(j.Log, slog.LevelError, j.prefix()+err.Error())
		j.Health.Raise(j.condition, "An agentless check has failed: "+j.prefix()+err.Error(),
			"Run the script by hand in the home, as the node's account. The node tries again at the next interval.")
	}
}

// prefix returns the start of the log lines about this job.
func (j *job) prefix() string { return j.check.Script + ": " + j.host.Name + ": " }

// run runs the script for the host and submits the events. The errors that it returns never
// contain a password.
func (j *job) run(ctx context.Context) error {
	if err := j.checkScript(); err != nil {
		return err
	}
	if !j.isTested {
		if _, err := j.runScript(ctx, "test", "test"); err != nil {
			return fmt.Errorf("Test failed for '%s' (%w); is expect installed?", j.check.Script, err) //nolint:staticcheck // Wazuh's words
		}
		j.isTested = true
		j.Log.Info(fmt.Sprintf("Test passed for '%s'.", j.check.Script))
	}
	args := append([]string{j.host.Name}, strings.FieldsFunc(j.check.Arguments.Reveal(), func(c rune) bool { return c == ' ' })...)
	if j.host.Become != "" {
		args = slices.Insert(args, 0, j.host.Become)
	}
	output, runErr := j.runScript(ctx, args...)
	result, err := j.interpret(ctx, output)
	if err != nil {
		return err
	}
	// As in Wazuh, ignore a non-zero exit status if the script has printed an event or a
	// STORE line.
	if runErr != nil && (!hasExited(runErr) || result.events == 0 && !result.isStoring) {
		return runErr
	}
	if result.isStoring {
		return j.compare(ctx, result.stored)
	}
	j.register("syscheck")
	return nil
}

// submit passes an event from this job's host to the analysis.
func (j *job) submit(ctx context.Context, queue byte, place, text string) error {
	location := strings.NewReplacer("|", "||", ":", "|:").Replace("(" + j.check.Script + ") " + j.host.Name + "->" + place)
	if err := j.Submit(ctx, fmt.Appendf(nil, "%c:%s:%s", queue, location, text)); err != nil {
		return fmt.Errorf("pass an event to the analysis: %w", err)
	}
	return nil
}
