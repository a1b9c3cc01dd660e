package labcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/simulate"
	"testudo/internal/platform/terminal"
)

// Simulate groups the subcommands of "testudo simulate", which put load on a
// cluster.
type Simulate struct {
	Agents simulateAgentsCmd `cmd:"" help:"Write states of simulated agents into the nodes' databases. Then check that the nodes agree."`
	Enrol  simulateEnrolCmd  `cmd:"" help:"Enrol simulated agents at a given rate and report the results."`
	Fleet  simulateFleetCmd  `cmd:"" help:"Connect simulated agents, send events and check their arrival."`
}

// simulateAgentsCmd writes the states of simulated agents directly to the nodes'
// databases.
type simulateAgentsCmd struct {
	Nodes       []string      `required:"" placeholder:"HOME" help:"Homes of all nodes on this machine, including the master's. Or sockets of agent databases, to write the agents and groups to them directly."`
	Count       int           `default:"100000" help:"Number of agents."`
	Keepalive   time.Duration `default:"10s" help:"Time between two keep-alives of an agent."`
	Light       bool          `help:"Keep-alives write only time and state. By default each writes all data of the agent, as Wazuh 4.7.5 does."`
	Churn       string        `default:"1%" placeholder:"SHARE" help:"Share of the agents per minute that move to another node, leave and return, or change groups. Default: 1%."`
	Groups      int           `default:"50" help:"Number of groups in addition to default."`
	Duration    time.Duration `default:"1m" help:"How long to run; 0 runs until Ctrl-C."`
	Seed        uint64        `default:"1" help:"Seed of the random numbers."`
	Connections int           `default:"16" help:"Number of connections to each database."`
	Patience    time.Duration `default:"1m" help:"Time limit for the nodes to agree, and for a write to become visible."`
	Setup       time.Duration `default:"10m" help:"Time limit for the agents and groups to reach the workers."`
	Remove      bool          `help:"Remove agents and groups at the end."`
	Cleanup     bool          `help:"Only remove the agents and groups of earlier simulations."`
	JSON        bool          `name:"json" help:"Write the result as JSON."`

	churn float64
}

// Validate parses --churn and rejects --remove combined with --cleanup.
func (c *simulateAgentsCmd) Validate() (err error) {
	if c.churn, err = parseShare(c.Churn); err != nil {
		return fmt.Errorf("--churn: %w", err)
	}
	if c.Remove && c.Cleanup {
		return errors.New("--cleanup can't be used with --remove")
	}
	return nil
}

// asUsage turns an error about the options into a usage error, and returns others unchanged.
func asUsage(err error) error {
	if errors.Is(err, simulate.ErrOptions) {
		return command.UsageError{Text: err.Error()}
	}
	return err
}

// parseShare parses a fraction between 0 and 1, written as "1%" or "0.01".
func parseShare(text string) (float64, error) {
	number, percent := strings.CutSuffix(text, "%")
	value, err := strconv.ParseFloat(number, 64)
	if err != nil {
		return 0, fmt.Errorf("%q is not a fraction; write 1%% or 0.01", text)
	}
	if percent {
		value /= 100
	}
	if !(value >= 0 && value <= 1) {
		return 0, fmt.Errorf("%q is not between 0%% and 100%%", text)
	}
	return value, nil
}

// Run runs the simulation or the cleanup and prints the report.
func (c *simulateAgentsCmd) Run(e *command.Env) error {
	display := &simulationScreen{out: terminal.New(e.Err)}
	o := simulate.Options{
		Nodes:       c.Nodes,
		Count:       c.Count,
		Keepalive:   c.Keepalive,
		Light:       c.Light,
		Churn:       c.churn,
		Groups:      c.Groups,
		Duration:    c.Duration,
		Seed:        c.Seed,
		Connections: c.Connections,
		Patience:    c.Patience,
		Setup:       c.Setup,
		Step:        display.step,
		Progress:    display.progress,
		Status:      display.status,
	}
	if c.Cleanup {
		return c.cleanup(e, o, display)
	}
	report, err := simulate.Run(e.Ctx, o)
	display.end()
	if errors.Is(err, simulate.ErrOptions) {
		return command.UsageError{Text: err.Error()}
	}
	if c.Remove && len(report.Nodes) > 0 {
		_, cleanErr := simulate.Cleanup(context.WithoutCancel(e.Ctx), o)
		display.end()
		err = errors.Join(err, cleanErr)
	}
	if err != nil && len(report.Nodes) == 0 {
		return err
	}
	if err != nil {
		report.Converged = false
		report.Problem = terminal.OneLine(err.Error())
	}
	if c.JSON {
		if err := command.WriteJSON(e.Out, report); err != nil {
			return err
		}
	} else if _, err := fmt.Fprint(e.Out, simulationTable(report, e.Width())); err != nil {
		return fmt.Errorf("write the result: %w", err)
	}
	if !c.Remove {
		display.out.Linef("The agents stay enrolled. To remove them: testudo simulate agents --cleanup --nodes %s",
			command.QuoteArg(strings.Join(c.Nodes, ",")))
	}
	switch {
	case err != nil:
		return err
	case !report.Converged:
		return errors.New(report.Problem)
	}
	return nil
}

func (c *simulateAgentsCmd) cleanup(e *command.Env, o simulate.Options, display *simulationScreen) error {
	removed, err := simulate.Cleanup(e.Ctx, o)
	display.end()
	if err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, removed)
	}
	_, err = fmt.Fprintf(e.Out, "Removed %s and %s.\n",
		terminal.Plural(removed.Agents, "agent"), terminal.Plural(removed.Groups, "group"))
	for _, name := range removed.Left {
		fmt.Fprintf(e.Err, "testudo: kept etc/shared/%s because it contains files that the simulation didn't create\n", name)
	}
	return err
}

// statusInterval is the time between status lines when the output isn't a terminal.
const statusInterval = 5 * time.Second

// simulationScreen displays the progress of a simulation.
type simulationScreen struct {
	out *terminal.Screen

	mu   sync.Mutex
	what string
	bar  *terminal.Progress
	next time.Duration // elapsed time at which the next status line is due
}

// end removes the progress bar and the status line.
func (s *simulationScreen) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bar.Done()
	s.bar = nil
	s.what = ""
	s.out.Live("")
}

func (s *simulationScreen) step(text string) {
	s.end()
	s.out.Linef("%s ...", text)
}

func (s *simulationScreen) progress(what string, done, total int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if what != s.what {
		s.bar.Done()
		s.bar = s.out.Progress(what, int64(total), terminal.Pieces)
		s.what = what
	}
	s.bar.Set(int64(done))
}

func (s *simulationScreen) status(st simulate.Status) {
	line := fmt.Sprintf("%4.0fs  %.0f of %.0f keep-alives/s, %d missed; %d moved, %d left, %d back, %d changed groups; "+
		"lag %s, groups %s; %d pending",
		st.Elapsed.Seconds(), st.Achieved, st.Asked, st.Missed, st.Moved, st.Left, st.Returned, st.Groups,
		lagText(st.StateLag), lagText(st.GroupLag), st.Awaited)
	if st.Refused > 0 {
		line += fmt.Sprintf("; %d REFUSED", st.Refused)
	}
	s.line(st.Elapsed, line)
}

// line prints a status line. On a terminal it replaces the previous one; otherwise it
// prints at most one line per statusInterval.
func (s *simulationScreen) line(elapsed time.Duration, line string) {
	if s.out.Terminal() {
		if cells := []rune(line); len(cells) >= s.out.Width() {
			line = string(cells[:s.out.Width()-1])
		}
		s.out.Live(line)
		return
	}
	if elapsed >= s.next {
		s.next = elapsed + statusInterval
		s.out.Linef("%s", line)
	}
}

func lagText(l simulate.Lag) string {
	if l.Samples == 0 {
		return "-"
	}
	return fmt.Sprintf("p50 %.0f p99 %.0f ms", l.P50, l.P99)
}

// verdictRow returns the last row of a report's table. problem is "" if all is well.
func verdictRow(problem string) []string {
	if problem != "" {
		return []string{"all well", "NO: " + problem}
	}
	return []string{"all well", "yes"}
}

// simulationTable formats a report as a table.
func simulationTable(r simulate.Report, width int) string {
	verdict := "yes"
	if !r.Converged {
		verdict = "NO: " + r.Problem
	}
	lag := func(l simulate.Lag) string {
		if l.Samples == 0 {
			return "not measured"
		}
		text := fmt.Sprintf("p50 %.0f, p90 %.0f, p99 %.0f, max %.0f ms of %d samples", l.P50, l.P90, l.P99, l.Max, l.Samples)
		if l.Late > 0 {
			text += fmt.Sprintf("; %d NOT SEEN in time", l.Late)
		}
		return text
	}
	rows := append(make([][]string, 0, 10+len(r.Examples)+len(r.Refusals)), [][]string{
		{"nodes", strings.Join(r.Nodes, ", ")},
		{"agents, groups", fmt.Sprintf("%d, %d", r.Agents, r.Groups)},
		{"registered on all nodes", fmt.Sprintf("%.1f s", r.RegisterSeconds)},
		{"groups assigned on the master", fmt.Sprintf("%.1f s", r.GroupsSeconds)},
		{"keep-alives", fmt.Sprintf("%.0f a second of %.0f asked, for %.0f s; %d missed",
			r.Achieved, r.Asked, r.RunSeconds, r.Missed)},
		{"events", fmt.Sprintf("%d moved, %d left, %d came back, %d changed groups", r.Moved, r.Left, r.Returned, r.Regrouped)},
		{"lag of state, worker to master", lag(r.StateLag)},
		{"lag of groups, master to workers", lag(r.GroupLag)},
		{"agreed after the end", fmt.Sprintf("%.1f s; %d rows differ", r.SettleSeconds, r.Wrong)},
		{"converged", verdict},
	}...)
	for _, text := range r.Examples {
		rows = append(rows, []string{"  for example", text})
	}
	for text, n := range r.Refusals {
		rows = append(rows, []string{"  refused", fmt.Sprintf("%d times: %s", n, text)})
	}
	return terminal.Table([]terminal.Column{{Title: "simulation"}, {Title: ""}}, rows, width)
}
