// Package coveragecmd implements "testudo coverage".
package coveragecmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Coverage groups the subcommands of "testudo coverage".
type Coverage struct {
	Show     showCmd     `cmd:"" default:"withargs" help:"Show which kinds of events have arrived in the last week."`
	Rules    rulesCmd    `cmd:"" help:"List the rules that need each kind of events."`
	Accept   acceptCmd   `cmd:"" help:"Accept that the agents of a group lack a kind of events."`
	Accepted acceptedCmd `cmd:"" help:"List the accepted kinds."`
	Revoke   revokeCmd   `cmd:"" help:"Remove an acceptance."`
}

const kindsHelp = "The kinds are logins, processes, scripts, file-changes, inventory and policy-scans."

// defaultRows is the number of hosts in a table.
const defaultRows = 20

type showCmd struct {
	command.ClusterFlags
	Group *string        `placeholder:"GROUP" help:"Only the agents of this group."`
	Agent *string        `placeholder:"AGENT" help:"Only this agent, by ID or name, with its details."`
	Lacks eventtype.Kind `placeholder:"KIND" help:"List only the hosts on which this kind isn't covered."`
	Limit *int           `placeholder:"N" help:"List at most this many hosts; 0 lists all. Default: 20 in a table, all with --json."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*showCmd) Help() string { return kindsHelp + " The exit code is 3 if a node can't answer." }

// Validate refuses an empty selection, as from an unset variable of the shell.
func (c *showCmd) Validate() error {
	switch {
	case c.Group != nil && *c.Group == "", c.Agent != nil && *c.Agent == "":
		return errors.New("--group and --agent must not be empty")
	case c.Limit != nil && *c.Limit < 0:
		return errors.New("--limit can't be negative")
	case c.Lacks != "":
		return coverage.CheckKind(c.Lacks)
	}
	return nil
}

func (c *showCmd) query() coverage.Query {
	q := coverage.Query{Lacks: c.Lacks}
	if c.Group != nil {
		q.Group = *c.Group
	}
	if c.Agent != nil {
		q.Agent = *c.Agent
	}
	switch {
	case c.Limit != nil:
		q.Limit = *c.Limit
	case !c.JSON:
		q.Limit = defaultRows
	}
	return q
}

// Run prints the coverage.
func (c *showCmd) Run(e *command.Env) error {
	var report *coverage.Report
	err := c.Read(e, nil, func(node *ctl.Client) (err error) {
		report, err = node.Coverage(e.Ctx, c.query())
		return err
	})
	if err != nil {
		return err
	}
	p := printer{env: e}
	if c.Agent != nil && len(report.Hosts) == 1 {
		p.host(report)
	} else {
		p.fleet(report)
	}
	return e.EndWithGaps(e.Show(c.JSON, report, p.String()), gapsOf(report.Gaps))
}

func gapsOf(gaps []coverage.Gap) []fanout.Gap {
	converted := make([]fanout.Gap, len(gaps))
	for i, gap := range gaps {
		converted[i] = fanout.Gap{Node: gap.Node, Detail: gap.Reason}
	}
	return converted
}

type rulesCmd struct {
	command.ClusterFlags
	Kind     eventtype.Kind     `arg:"" optional:"" help:"The kind of events. Default: all."`
	Platform eventtype.Platform `xor:"host" placeholder:"NAME" help:"Only the rules for linux, windows, macos or unix."`
	Agent    string             `xor:"host" placeholder:"AGENT" help:"Say which rules can fire on this agent, by ID or name."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*rulesCmd) Help() string { return kindsHelp }

// Run prints the rules.
func (c *rulesCmd) Run(e *command.Env) error {
	var list *coverage.RuleList
	err := c.Read(e, nil, func(node *ctl.Client) (err error) {
		list, err = node.CoverageRules(e.Ctx, coverage.RuleQuery{Kind: c.Kind, Platform: c.Platform, Agent: c.Agent})
		return err
	})
	if err != nil {
		return err
	}
	return e.EndWithGaps(e.Show(c.JSON, list, ruleTable(list.Rules, e.Width())), gapsOf(list.Gaps))
}

func ruleTable(rules []coverage.Rule, width int) string {
	if len(rules) == 0 {
		return "No rule needs such events.\n"
	}
	columns := []terminal.Column{
		{Title: "kind"},
		{Title: "rule", Right: true},
		{Title: "level", Right: true},
		{Title: "can fire"},
		{Title: "description"},
		{Title: "reads", Optional: true},
	}
	rows := make([][]string, len(rules))
	for i, r := range rules {
		rows[i] = []string{string(r.Kind), strconv.Itoa(r.ID), strconv.Itoa(r.Level), yesOrNo(r.CanFire), r.Description, strings.Join(r.Reads, ", ")}
	}
	return fmt.Sprintf("%s%s.\n", command.SparseTable(columns, rows, width), terminal.Plural(len(rules), "rule"))
}

// yesOrNo returns "" for an unknown answer.
func yesOrNo(answer *bool) string {
	switch {
	case answer == nil:
		return ""
	case *answer:
		return "yes"
	}
	return "no"
}
