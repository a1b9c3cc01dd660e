package fleetcmd

import (
	"strconv"

	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// namesInCell is the number of versions or agents that a cell of a table names.
const namesInCell = 2

// uncoveredCmd implements "testudo vulnerabilities uncovered".
type uncoveredCmd struct {
	factFlags
	systemFlag
	Package string `placeholder:"NAME" help:"Only this package; * stands for any text."`
	Version string `placeholder:"VERSION" help:"Only this version of the package."`
	Origin  string `placeholder:"NAME" help:"Only this origin, as the rows name it."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*uncoveredCmd) Help() string {
	return "These packages come from other vendors or sources, or are left over from an earlier release. " +
		"They have no findings, but may have CVEs. " +
		"With --package, the agents follow the sums; JSON and CSV then have only the agents. " + incompleteHelp
}

// Run prints the uncovered packages or their agents.
func (c *uncoveredCmd) Run(e *command.Env) error {
	query := fleetapi.Query{System: c.System, Package: c.Package, Version: c.Version, Origin: c.Origin}
	return c.ask(e, query, func(r *report) error {
		r.hint = "These packages may have CVEs. Follow their vendors' own advisories, and remove leftovers."
		return printFacts(&c.factFlags, c.Package != "", uncoveredPackages, uncoveredAgents)(r)
	})
}

var uncoveredPackages = list[fleetapi.UncoveredPackage]{
	question: fleetapi.UncoveredPackages,
	noun:     "uncovered package",
	columns: []terminal.Column{
		{Title: "origin"},
		{Title: "package"},
		{Title: "versions"},
		{Title: "agents", Right: true},
		{Title: "names", Optional: true},
		{Title: "note"},
	},
	cells: func(p fleetapi.UncoveredPackage) []string {
		return []string{
			p.Origin,
			p.Name,
			firstOf(p.Versions, p.VersionCount),
			strconv.Itoa(p.Agents),
			firstOf(p.AgentNames, p.Agents),
			describeUncovered(p.IsKernel, p.IsLeftover, p.Advice),
		}
	},
}

var uncoveredAgents = list[fleetapi.AgentUncovered]{
	question: fleetapi.UncoveredAgents,
	noun:     "uncovered installation",
	columns: []terminal.Column{
		{Title: "id"},
		{Title: "name"},
		{Title: "origin"},
		{Title: "package"},
		{Title: "version"},
		{Title: "note"},
	},
	cells: func(p fleetapi.AgentUncovered) []string {
		return []string{p.ID, p.Name, p.Origin, p.Package, p.Version, describeUncovered(p.IsKernel, p.IsLeftover, p.Advice)}
	},
}

// firstOf joins the first names of a list that has total names in all.
func firstOf(names []string, total int) string {
	return terminal.ListSome(names[:min(len(names), namesInCell)], total)
}

// describeUncovered is empty for an ordinary package, whose advice stands once below the table.
func describeUncovered(isKernel, isLeftover bool, advice string) string {
	switch {
	case isKernel && isLeftover:
		return "RUNNING KERNEL, left over: " + advice
	case isKernel:
		return "RUNNING KERNEL"
	case isLeftover:
		return "left over: " + advice
	case advice != fleetapi.UsualAdvice:
		return advice
	}
	return ""
}
