package labcmd

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/simulate"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/terminal"
)

// simulateFleetCmd connects simulated agents to nodes and sends events.
type simulateFleetCmd struct {
	Servers       []string      `required:"" placeholder:"ADDR[:PORT]" help:"Nodes, or a load balancer in front of them. An agent that can't connect tries the next one."`
	Enrol         []string      `aliases:"enroll" xor:"keys" placeholder:"ADDR[:PORT]" help:"Enrol new agents first, at these ports."`
	Keys          string        `xor:"keys" placeholder:"HOME" help:"Use agents that earlier simulations have enrolled. HOME is the home of a node."`
	Count         int           `default:"100" help:"Number of agents."`
	Rate          float64       `default:"1000" help:"Total events per second from all agents."`
	Duration      time.Duration `default:"1m" help:"How long to run; 0 runs until Ctrl-C."`
	Keepalive     time.Duration `default:"10s" help:"Time between two keep-alives of an agent."`
	Ramp          float64       `default:"1000" help:"New connections per second at the start; 0 connects all agents at once."`
	Retries       int           `default:"5" help:"Number of failed attempts before an agent tries the next server."`
	RetryInterval time.Duration `default:"1s" help:"Time between two attempts; real agents wait 10s."`
	UDP           bool          `name:"udp" help:"Connect over UDP. Events may be lost then."`
	Blowfish      bool          `help:"Encrypt like agents before 3.5."`
	Check         []string      `placeholder:"HOME" help:"Homes of the nodes on this machine: look for every event in their archives. They need <logall_json>yes</logall_json> in etc/ossec.conf."`
	Alerts        bool          `help:"Send only logins, each of which raises an alert, and make --check search the alerts instead of the archives."`
	Patience      time.Duration `default:"30s" help:"Time limit of --check."`
	PasswordFile  string        `placeholder:"FILE" help:"Read the enrolment password from this file (- for standard input)."`
	CA            string        `name:"ca" placeholder:"FILE" help:"CA certificate, or the servers' own, to verify the --enrol servers with. Default: don't verify them."`
	JSON          bool          `name:"json" help:"Write the result as JSON."`
}

// Validate rejects missing, conflicting and out-of-range flags.
func (c *simulateFleetCmd) Validate() error {
	switch {
	case len(c.Enrol) == 0 && c.Keys == "":
		return errors.New("give --enrol to enrol new agents, or --keys to reuse existing ones")
	case len(c.Enrol) == 0 && c.PasswordFile+c.CA != "":
		return errors.New("--password-file and --ca require --enrol")
	case c.Count < 1 || c.Retries < 1:
		return errors.New("--count and --retries must be at least 1")
	}
	return nil
}

// agentPort is the default port for the addresses in --servers.
const agentPort = "1514"

// Run runs the simulated agents and prints the report.
func (c *simulateFleetCmd) Run(e *command.Env) error {
	display := &simulationScreen{out: terminal.New(e.Err)}
	keys, err := c.keys(e, display)
	if err != nil {
		return asUsage(err)
	}
	o := simulate.FleetOptions{
		Keys:          keys,
		ReusesKeys:    true,
		Rate:          c.Rate,
		Duration:      c.Duration,
		Keepalive:     c.Keepalive,
		Ramp:          c.Ramp,
		Retries:       c.Retries,
		RetryInterval: c.RetryInterval,
		Homes:         c.Check,
		Alerts:        c.Alerts,
		Patience:      c.Patience,
		Status:        display.fleetStatus,
	}
	if c.Blowfish {
		o.Cipher = envelope.Blowfish
	}
	for _, s := range c.Servers {
		if _, _, err := net.SplitHostPort(s); err != nil {
			s = net.JoinHostPort(strings.Trim(s, "[]"), agentPort)
		}
		o.Servers = append(o.Servers, fakeagent.Server{Address: s, UDP: c.UDP})
	}
	fleet, err := simulate.NewFleet(o)
	if err != nil {
		return asUsage(err)
	}
	display.step(fmt.Sprintf("%s connect to %s", terminal.Plural(len(keys), "agent"), strings.Join(c.Servers, ", ")))
	fleet.Run(e.Ctx)
	display.end()
	report := fleet.Report()
	if err := e.Show(c.JSON, report, fleetTable(report, e.Width())); err != nil {
		return err
	}
	if c.Keys == "" {
		display.out.Linef("The agents stay enrolled. To use them again: --keys HOME; " +
			"to remove them: 'testudo simulate enrol --cleanup HOME', with the home of the master")
	}
	if report.Problem != "" {
		return errors.New(report.Problem)
	}
	return nil
}

// keys returns the keys for the simulated agents. With --keys it reuses those of an
// earlier run; otherwise it enrols new agents.
func (c *simulateFleetCmd) keys(e *command.Env, display *simulationScreen) ([]agent.Key, error) {
	if c.Keys != "" {
		return simulate.EnrolledKeys(c.Keys, c.Count)
	}
	o := simulate.EnrolOptions{
		Servers: c.Enrol,
		Count:   c.Count,
		Tries:   3,
		Pause:   time.Second,
		CA:      c.CA,
		Status:  display.enrolStatus,
	}
	if c.PasswordFile != "" {
		var err error
		if o.Password, err = command.ReadSecret(c.PasswordFile, "password"); err != nil {
			return nil, err
		}
	}
	run, err := simulate.NewEnrolment(o)
	if err != nil {
		return nil, err
	}
	display.step(fmt.Sprintf("%s enrol at %s", terminal.Plural(c.Count, "agent"), strings.Join(c.Enrol, ", ")))
	run.Run(e.Ctx)
	display.end()
	if e.Ctx.Err() != nil {
		return nil, e.Ctx.Err()
	}
	if r := run.Report(); r.Problem != "" {
		return nil, fmt.Errorf("enrol the agents: %s: %s", r.Problem, strings.Join(sorted.Keys(r.Failures), "; "))
	}
	return run.Keys(), nil
}

// fleetStatus prints the status line of a fleet simulation.
func (s *simulationScreen) fleetStatus(st simulate.FleetStatus) {
	line := fmt.Sprintf("%4.0fs  %d of %d agents connected, %d events sent (%.0f/s)",
		st.Elapsed.Seconds(), st.Connected, st.Agents, st.Sent,
		float64(st.Sent)/st.Elapsed.Seconds())
	if st.Checked {
		line += fmt.Sprintf(", %d arrived (p50 %.0f, p99 %.0f ms)", st.Arrived, st.Latency.P50, st.Latency.P99)
	}
	if st.Waiting > 0 {
		line += fmt.Sprintf("; %d waiting", st.Waiting)
	}
	if st.Cuts > 0 || st.Failed > 0 {
		line += fmt.Sprintf("; %d connections broke, %d attempts failed", st.Cuts, st.Failed)
	}
	s.line(st.Elapsed, line)
}

// fleetTable formats a fleet report as a table.
func fleetTable(r simulate.FleetReport, width int) string {
	rows := [][]string{
		{"agents", fmt.Sprintf("%d, with %d connections; %d broke", r.Agents, r.Connections, r.Cuts)},
		{"events sent", fmt.Sprintf("%d, %.0f a second of %.0f asked, for %.1f s", r.Sent, r.Achieved, r.Asked, r.Seconds)},
		{"keep-alive to its answer", latencyText(r.Acks)},
	}
	if r.Full > 0 {
		rows = append(rows, []string{"left out", fmt.Sprintf("%d events: the agents' buffers were full", r.Full)})
	}
	for _, text := range sorted.Keys(r.Failures) {
		rows = append(rows, []string{"  could not connect", fmt.Sprintf("%d times: %s", r.Failures[text], text)})
	}
	if r.Checked {
		rows = append(rows, [][]string{
			{"events arrived", fmt.Sprintf("%d; %d duplicates", r.Arrived, r.Twice)},
			{"event to file", latencyText(r.Latency)},
			{"lost", fmt.Sprintf("%d, plus %d sent in the last second before a connection broke", r.Lost, r.Excused)},
		}...)
		for _, a := range r.Archives {
			rows = append(rows, []string{"  in " + a.Home, fmt.Sprintf("%d events", a.Events)})
		}
		for _, text := range r.Examples {
			rows = append(rows, []string{"  lost, for example", text})
		}
	}
	rows = append(rows, verdictRow(r.Problem))
	return terminal.Table([]terminal.Column{{Title: "fleet"}, {Title: ""}}, rows, width)
}
