package alertcmd

import (
	"errors"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// alertsGapsCmd groups the subcommands of "testudo alerts gaps".
type alertsGapsCmd struct {
	List   gapsListCmd   `cmd:"" default:"withargs" help:"List the periods of lost alerts, and the outages of the cluster."`
	Accept gapsAcceptCmd `cmd:"" help:"Accept the present gaps. Searches then still mention them, but count as complete."`
}

type gapsListCmd struct{ command.ClusterFlags }

// Help returns the extra paragraph shown by --help and in the man page.
func (*gapsListCmd) Help() string { return command.IncompleteHelp }

// Run prints the gaps.
func (c *gapsListCmd) Run(e *command.Env) error {
	missing, err := showGaps(e, &c.ClusterFlags, alertcoverage.Request{})
	return e.EndWithGaps(err, missing)
}

type gapsAcceptCmd struct {
	command.ClusterFlags
	Node string `arg:"" optional:"" help:"Name of the node that had the alerts."`
	All  bool   `help:"Accept the gaps of all nodes, and the outages."`

	Outages bool `help:"Accept the outages of the cluster."`
}

// Validate demands a node, --outages or --all.
func (c *gapsAcceptCmd) Validate() error {
	choosesSome := c.Node != "" || c.Outages
	if c.All == choosesSome {
		return errors.New("give either a node's name, --outages or --all")
	}
	return nil
}

// Run accepts gaps, and prints all.
func (c *gapsAcceptCmd) Run(e *command.Env) error {
	request := alertcoverage.Request{Accept: c.Node, AcceptAll: c.All, AcceptOutages: c.Outages}
	missing, err := showGaps(e, &c.ClusterFlags, request)
	e.WarnOfGaps("a node may have further gaps", missing)
	return err
}

var causeTexts = map[alertsearch.Cause]string{
	alertsearch.Left:       "the node has left",
	alertsearch.Vanished:   "files are gone",
	alertsearch.Restored:   "after its backup",
	alertsearch.Unanalysed: "events were lost",
}

// showGaps runs a request, and prints the gaps. It returns the nodes that haven't reported their alerts.
func showGaps(e *command.Env, flags *command.ClusterFlags, q alertcoverage.Request) (missing []fanout.Gap, err error) {
	client, where, err := flags.Connect(e)
	if err != nil {
		return nil, err
	}
	report, err := ctl.Send(e.Ctx, client, alertcoverage.Command, q)
	if err != nil {
		return nil, command.WithRemedy(err, where)
	}
	return report.Missing, e.Show(flags.JSON, report, gapsText(report, e.Width()))
}

// gapsText returns the gaps, and why the list may be wrong.
func gapsText(report alertcoverage.Report, width int) string {
	text := gapsTable(report.Gaps, width) + outagesTable(report.Outages, width)
	if report.Note != "" {
		text += "\n" + terminal.Printable(report.Note) + "\n"
	}
	return text
}

// gapsTable returns the table of gaps, and what to do about them.
func gapsTable(gaps []alertsearch.Loss, width int) string {
	if len(gaps) == 0 {
		return "No alerts are known to be gone.\n"
	}
	advice := ""
	rows := make([][]string, len(gaps))
	for i, gap := range gaps {
		from := "unknown"
		state := "accepted"
		if !gap.From.IsZero() {
			from = alertTime(gap.From)
		}
		if !gap.Accepted {
			state = "open"
			advice = "\nAn open gap makes searches incomplete. Put its files back, or run 'testudo alerts gaps accept NODE'.\n"
		}
		rows[i] = []string{terminal.Printable(gap.Node), from, alertTime(gap.Until), terminal.OrDash(causeTexts[gap.Cause]), state}
	}
	columns := []terminal.Column{
		{Title: "Node"},
		{Title: "From (UTC)"},
		{Title: "Until (UTC)"},
		{Title: "Cause"},
		{Title: "State"},
	}
	return terminal.Table(columns, rows, width) + advice
}

// outagesTable returns the table of outages after a heading, or "" if there are none.
func outagesTable(outages []alertsearch.Outage, width int) string {
	if len(outages) == 0 {
		return ""
	}
	advice := ""
	rows := make([][]string, len(outages))
	for i, o := range outages {
		cause := "a failure"
		if o.Count > 1 {
			cause = terminal.Plural(o.Count, "outage")
		} else if o.Planned {
			cause = "a stop"
		}
		state := "short"
		if o.IsOpen() {
			state = "open"
			advice = "\nAn open outage makes searches incomplete, until you run '" + alertsearch.AcceptOutages + "'.\n"
		} else if o.Accepted {
			state = "accepted"
		}
		unknown := terminal.OrDash(terminal.Printable(strings.Join(o.Unknown, ", ")))
		rows[i] = []string{alertTime(o.From), alertTime(o.Until), cause, state, unknown}
	}
	columns := []terminal.Column{
		{Title: "From (UTC)"},
		{Title: "Until (UTC)"},
		{Title: "Cause"},
		{Title: "State"},
		{Title: "No record of"},
	}
	return "\nOutages, in which no node is known to have analysed events:\n" + terminal.Table(columns, rows, width) + advice
}
