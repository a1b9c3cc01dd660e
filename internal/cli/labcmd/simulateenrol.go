package labcmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/simulate"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// simulateEnrolCmd enrols simulated agents.
type simulateEnrolCmd struct {
	Servers      []string      `placeholder:"ADDR[:PORT]" help:"Enrolment ports of any nodes, or of a load balancer in front of them. The agents use them in turn."`
	Rate         float64       `default:"200" help:"Enrolments to start per second, regardless of latency; 0 starts each as soon as a client is free."`
	Count        int           `default:"20000" help:"Number of agents."`
	Clients      int           `default:"256" help:"Maximum number of agents that enrol at the same time. If all clients are busy, the next agent starts late and the delay counts towards its latency."`
	Duration     time.Duration `help:"Stop after this time. Default: when all agents are done."`
	Tries        int           `default:"1" help:"Maximum number of attempts per agent, each at the next server."`
	Pause        time.Duration `default:"1s" help:"Time between two attempts."`
	Timeout      time.Duration `default:"10s" help:"Time limit of one attempt."`
	Group        []string      `placeholder:"NAME" help:"Groups of each agent."`
	PasswordFile string        `placeholder:"FILE" help:"Read the enrolment password from this file (- for standard input)."`
	CA           string        `name:"ca" placeholder:"FILE" help:"CA certificate, or the servers' own, to verify them with. Default: don't verify them."`
	Mark         string        `placeholder:"HEX" help:"Hexadecimal tag for the agent names, which have the form sim-enrol-HEX-N. Default: random."`
	Check        []string      `placeholder:"HOME" help:"Homes of nodes on this machine: wait until their client.keys contain all new keys."`
	Patience     time.Duration `default:"1m" help:"Time limit of --check."`
	Cleanup      string        `placeholder:"HOME" help:"Only remove the agents of earlier runs from the master with this home; with --mark, only those of that run."`
	JSON         bool          `name:"json" help:"Write the result as JSON."`
}

// Validate rejects missing, conflicting and negative flags.
func (c *simulateEnrolCmd) Validate() error {
	switch {
	case c.Cleanup == "" && len(c.Servers) == 0:
		return errors.New("give --servers to enrol agents, or --cleanup to remove them")
	case c.Cleanup != "" && len(c.Servers)+len(c.Check) > 0:
		return errors.New("--cleanup can't be used with --servers or --check")
	case c.Patience < 0:
		return errors.New("--patience must not be negative")
	}
	return nil
}

// Run enrols the agents, or removes them with --cleanup, and prints the report.
func (c *simulateEnrolCmd) Run(e *command.Env) error {
	display := &simulationScreen{out: terminal.New(e.Err)}
	if c.Cleanup != "" {
		return c.cleanup(e, display)
	}
	o := simulate.EnrolOptions{
		Servers:  c.Servers,
		Rate:     c.Rate,
		Count:    c.Count,
		Clients:  c.Clients,
		Duration: c.Duration,
		Tries:    c.Tries,
		Pause:    c.Pause,
		Timeout:  c.Timeout,
		Groups:   c.Group,
		CA:       c.CA,
		Mark:     c.Mark,
		Status:   display.enrolStatus,
	}
	if c.PasswordFile != "" {
		var err error
		if o.Password, err = command.ReadSecret(c.PasswordFile, "password"); err != nil {
			return err
		}
	}
	run, err := simulate.NewEnrolment(o)
	if err != nil {
		return asUsage(err)
	}
	run.Run(e.Ctx)
	display.end()
	if len(c.Check) > 0 && e.Ctx.Err() == nil {
		display.step("Looking for the keys in " + strings.Join(c.Check, ", "))
		if err := run.CheckHomes(e.Ctx, c.Check, c.Patience); err != nil && e.Ctx.Err() == nil {
			return fmt.Errorf("look for the keys: %w", err)
		}
	}
	report := run.Report()
	if err := e.Show(c.JSON, report, enrolTable(report, e.Width())); err != nil {
		return err
	}
	display.out.Linef("The agents stay enrolled. To remove them: testudo simulate enrol --mark %s --cleanup HOME", report.Mark)
	if report.Problem != "" {
		return errors.New(report.Problem)
	}
	return nil
}

func (c *simulateEnrolCmd) cleanup(e *command.Env, display *simulationScreen) error {
	dir, err := command.HomeFlag{Home: c.Cleanup}.Locate("")
	if err != nil {
		return err
	}
	keys, err := agentadmin.OpenHomeKeys(e.Ctx, e.LocalTarget(dir))
	if err != nil {
		return err
	}
	defer keys.Close()
	progress := func(done, total int) { display.progress("Agents removed", done, total) }
	removed, err := simulate.CleanupEnrolled(e.Ctx, keys, c.Mark, progress)
	display.end()
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{"agents": removed})
	}
	_, err = fmt.Fprintf(e.Out, "Removed %s.\n", terminal.Plural(removed, "agent"))
	return err
}

// enrolStatus prints the status line of an enrolment simulation.
func (s *simulationScreen) enrolStatus(st simulate.EnrolStatus) {
	line := fmt.Sprintf("%4.0fs  %d started, %d have keys (%.0f/s), %d in progress; %s",
		st.Elapsed.Seconds(), st.Begun, st.Enrolled,
		float64(st.Enrolled)/st.Elapsed.Seconds(), st.Open, latencyText(st.Latency))
	if st.Failed > 0 {
		line += fmt.Sprintf("; %d tries FAILED", st.Failed)
	}
	s.line(st.Elapsed, line)
}

func latencyText(l simulate.Latency) string {
	if l.Samples == 0 {
		return "-"
	}
	return fmt.Sprintf("p50 %.1f, p90 %.1f, p99 %.1f, p99.9 %.1f, max %.1f ms", l.P50, l.P90, l.P99, l.P999, l.Max)
}

// enrolTable formats an enrolment report as a table.
func enrolTable(r simulate.EnrolReport, width int) string {
	asked := fmt.Sprintf("%.0f a second", r.Asked)
	if r.Asked == 0 {
		asked = "as fast as they are answered"
	}
	rows := [][]string{
		{"agents", fmt.Sprintf("%d, sim-enrol-%s-...", r.Agents, r.Mark)},
		{"asked", asked},
		{"got a key", fmt.Sprintf("%d, %.1f a second for %.1f s", r.Enrolled, r.Achieved, r.Seconds)},
		{"gave up", fmt.Sprint(r.GaveUp)},
		{"time to the key", latencyText(r.Latency)},
		{"latest beginning", fmt.Sprintf("%.0f ms behind schedule", r.Late)},
	}
	if len(r.Servers) > 1 {
		for _, s := range r.Servers {
			rows = append(rows, []string{
				"  at " + s.Server,
				fmt.Sprintf("%d keys, %d failures; %s", s.Enrolled, s.Failures, latencyText(s.Latency)),
			})
		}
	}
	for _, text := range sorted.Keys(r.Failures) {
		rows = append(rows, []string{"  without a key", fmt.Sprintf("%d times: %s", r.Failures[text], text)})
	}
	for _, h := range r.Homes {
		text := fmt.Sprintf("all %d, %.1f s after the end", h.Have, h.Seconds)
		if h.Missing+h.Other > 0 {
			text = fmt.Sprintf("%d; %d MISSING, %d OTHERS after %.1f s", h.Have, h.Missing, h.Other, h.Seconds)
		}
		rows = append(rows, []string{"keys in " + h.Home, text})
	}
	rows = append(rows, verdictRow(r.Problem))
	return terminal.Table([]terminal.Column{{Title: "enrolment"}, {Title: ""}}, rows, width)
}
