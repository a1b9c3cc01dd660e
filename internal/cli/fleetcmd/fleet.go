package fleetcmd

import (
	"math"
	"strconv"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// Fleet groups the subcommands of "testudo fleet".
type Fleet struct {
	Packages packagesCmd `cmd:"" help:"Show who has a package, and in which versions."`
	Ports    portsCmd    `cmd:"" help:"Show who listens on a port."`
	Systems  systemsCmd  `cmd:"" help:"Show which operating systems run."`
	Checks   checksCmd   `cmd:"" help:"Show which policy checks fail most, and where."`
}

// factFlags are the flags of the subcommands of "testudo fleet".
type factFlags struct {
	questionFlags
	Agents bool `help:"List the agents instead of the sums."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*factFlags) Help() string {
	return "With an argument, the agents follow the sums; JSON and CSV then have only the agents. " + incompleteHelp
}

// printFacts returns the function that prints the sums, the agents or both. isNamed means that the
// command has an argument.
func printFacts[S, A fleetapi.Row](f *factFlags, isNamed bool, sums list[S], agents list[A]) func(*report) error {
	return func(r *report) error {
		if f.Agents || isNamed && !r.isTable() {
			return agents.print(r)
		}
		if err := sums.print(r); err != nil || !isNamed || r.rows == 0 {
			return err
		}
		if err := r.out.WriteByte('\n'); err != nil {
			return err
		}
		return agents.print(r)
	}
}

// packagesCmd implements "testudo fleet packages".
type packagesCmd struct {
	factFlags
	systemFlag
	Name    string `arg:"" optional:"" help:"The whole name of a package; * stands for any text."`
	Version string `placeholder:"VERSION" help:"Only this version of the package."`
}

// Run prints the packages or their agents.
func (c *packagesCmd) Run(e *command.Env) error {
	query := fleetapi.Query{System: c.System, Package: c.Name, Version: c.Version}
	return c.ask(e, query, printFacts(&c.factFlags, c.Name != "", packages, packageAgents))
}

var packages = list[fleetapi.Package]{
	question: fleetapi.Packages,
	noun:     "package version",
	columns:  []terminal.Column{{Title: "package"}, {Title: "version"}, {Title: "format"}, {Title: "agents", Right: true}},
	cells: func(p fleetapi.Package) []string {
		return []string{p.Name, p.Version, p.Format, strconv.Itoa(p.Agents)}
	},
}

var packageAgents = list[fleetapi.AgentPackage]{
	question: fleetapi.PackageAgents,
	noun:     "installation",
	columns: []terminal.Column{
		{Title: "id"},
		{Title: "name"},
		{Title: "package"},
		{Title: "version"},
		{Title: "architecture", Optional: true},
		{Title: "vendor", Optional: true},
	},
	cells: func(p fleetapi.AgentPackage) []string {
		return []string{p.ID, p.Name, p.Package, p.Version, p.Architecture, p.Vendor}
	},
}

// portsCmd implements "testudo fleet ports".
type portsCmd struct {
	factFlags
	systemFlag
	Port     string `arg:"" optional:"" help:"The number of a port."`
	Protocol string `placeholder:"tcp|udp" values:"tcp,udp" help:"Only this protocol."`
	Process  string `placeholder:"NAME" help:"Only the ports of this program."`
}

// Run prints the listening ports or their agents.
func (c *portsCmd) Run(e *command.Env) error {
	port, err := optionalNumber("the port", c.Port, math.MaxUint16)
	if err != nil {
		return err
	}
	query := fleetapi.Query{System: c.System, Port: port, Protocol: c.Protocol, Process: c.Process}
	return c.ask(e, query, printFacts(&c.factFlags, port > 0, ports, portAgents))
}

// optionalNumber returns 0 for an absent argument. It refuses a given 0, which would match anything.
func optionalNumber(name, text string, highest int) (int, error) {
	n, err := strconv.Atoi(text)
	if text != "" && (err != nil || n < 1 || n > highest) {
		return 0, command.UsageError{Text: name + " must be a number from 1 to " + strconv.Itoa(highest)}
	}
	return n, nil
}

var ports = list[fleetapi.Port]{
	question: fleetapi.Ports,
	noun:     "port",
	columns: []terminal.Column{
		{Title: "port", Right: true},
		{Title: "protocol"},
		{Title: "process"},
		{Title: "agents", Right: true},
		{Title: "beyond loopback", Right: true},
	},
	cells: func(p fleetapi.Port) []string {
		return []string{strconv.Itoa(p.Number), p.Protocol, p.Process, strconv.Itoa(p.Agents), strconv.Itoa(p.Exposed)}
	},
}

var portAgents = list[fleetapi.AgentPort]{
	question: fleetapi.PortAgents,
	noun:     "socket",
	columns: []terminal.Column{
		{Title: "id"},
		{Title: "name"},
		{Title: "port", Right: true},
		{Title: "protocol"},
		{Title: "address"},
		{Title: "process"},
	},
	cells: func(p fleetapi.AgentPort) []string {
		return []string{p.ID, p.Name, strconv.Itoa(p.Number), p.Protocol, p.Address, p.Process}
	},
}

// systemsCmd implements "testudo fleet systems".
type systemsCmd struct {
	factFlags
	Name string `arg:"" optional:"" help:"A system as the sums name it, such as 'Debian 12'."`
}

// Run prints the systems or their agents.
func (c *systemsCmd) Run(e *command.Env) error {
	return c.ask(e, fleetapi.Query{System: c.Name}, printFacts(&c.factFlags, c.Name != "", systems, systemAgents))
}

var systems = list[fleetapi.System]{
	question: fleetapi.Systems,
	noun:     "system",
	columns:  []terminal.Column{{Title: "system"}, {Title: "agents", Right: true}},
	cells:    func(s fleetapi.System) []string { return []string{s.Name, strconv.Itoa(s.Agents)} },
}

var systemAgents = list[fleetapi.AgentSystem]{
	question: fleetapi.SystemAgents,
	noun:     "agent",
	columns: []terminal.Column{
		{Title: "id"},
		{Title: "name"},
		{Title: "system"},
		{Title: "version"},
		{Title: "kernel"},
		{Title: "architecture", Optional: true},
	},
	cells: func(s fleetapi.AgentSystem) []string {
		return []string{s.ID, s.Name, s.System, s.Version, s.Kernel, s.Architecture}
	},
}

// checksCmd implements "testudo fleet checks".
type checksCmd struct {
	factFlags
	systemFlag
	ID     string `arg:"" optional:"" name:"id" help:"The number of a check."`
	Policy string `placeholder:"ID" help:"Only the checks of this policy."`
}

// Run prints the failing checks or their agents.
func (c *checksCmd) Run(e *command.Env) error {
	id, err := optionalNumber("the check", c.ID, math.MaxInt32)
	if err != nil {
		return err
	}
	query := fleetapi.Query{System: c.System, Policy: c.Policy, Check: id}
	return c.ask(e, query, printFacts(&c.factFlags, id > 0, checks, checkAgents))
}

var checks = list[fleetapi.Check]{
	question: fleetapi.Checks,
	noun:     "failed check",
	columns: []terminal.Column{
		{Title: "check"},
		{Title: "policy"},
		{Title: "failed", Right: true},
		{Title: "passed", Right: true},
		{Title: "title"},
	},
	cells: func(c fleetapi.Check) []string {
		return []string{strconv.Itoa(c.ID), c.Policy, strconv.Itoa(c.Failed), strconv.Itoa(c.Passed), c.Title}
	},
}

var checkAgents = list[fleetapi.AgentCheck]{
	question: fleetapi.CheckAgents,
	noun:     "failure",
	columns: []terminal.Column{
		{Title: "id"},
		{Title: "name"},
		{Title: "check"},
		{Title: "policy"},
		{Title: "title", Optional: true},
	},
	cells: func(c fleetapi.AgentCheck) []string {
		return []string{c.ID, c.Name, strconv.Itoa(c.Check), c.Policy, c.Title}
	},
}
