// Package alertcmd has the commands that search, follow, close, test, resend and verify alerts.
package alertcmd

import (
	"fmt"
	"time"

	"testudo/internal/analysis/daily"
	"testudo/internal/cli/command"
	"testudo/internal/ops/delivery"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Alerts groups the subcommands of "testudo alerts".
type Alerts struct {
	List   alertsListCmd   `cmd:"" help:"List the alerts of all nodes that match a query, the newest first."`
	Top    alertsTopCmd    `cmd:"" help:"Show the most frequent values of a field in the matching alerts."`
	Count  alertsCountCmd  `cmd:"" help:"Count the matching alerts over time."`
	Show   alertsShowCmd   `cmd:"" help:"Show one alert with all its fields."`
	Follow alertsFollowCmd `cmd:"" help:"Print the matching alerts of all nodes as they are raised."`
	Gaps   alertsGapsCmd   `cmd:"" help:"List the periods whose alerts are gone, and accept their loss."`
	Prune  alertsPruneCmd  `cmd:"" help:"Show the alerts and archives beyond a retention, and delete them. The exit code is 3 if a node is left out."`
	Test   alertsTestCmd   `cmd:"" help:"Send a sample alert to each destination, and print its answer. The exit code is 1 if one fails."`
	Resend alertsResendCmd `cmd:"" help:"Send stored alerts to a destination again. Only the indexer recognises alerts that it has already, unless the node's name or the indices' suffixes have changed since. For the indexer, the command refuses if it finds indices of another period or Filebeat's alerts; if it may not look, it only warns."`
	Verify alertsVerifyCmd `cmd:"" help:"Compare old alerts and archives with their checksums. The exit code is 1 if they differ."`

	Inbox   alertsInboxCmd   `cmd:"" help:"List the open incidents and alerts, the most important first."`
	Take    alertsTakeCmd    `cmd:"" help:"Say that you deal with rows of the inbox."`
	Release alertsReleaseCmd `cmd:"" help:"Give taken rows back."`
	Close   alertsCloseCmd   `cmd:"" help:"Close the listed alerts of rows. A later alert is open again."`
	Reopen  alertsReopenCmd  `cmd:"" help:"Reopen closed alerts."`
	Note    alertsNoteCmd    `cmd:"" help:"Add a note to rows of the inbox."`
	History alertsHistoryCmd `cmd:"" help:"List who has taken, closed or commented on which alerts."`
}

// alertsVerifyCmd implements "testudo alerts verify".
type alertsVerifyCmd struct {
	command.HomeFlag
	Since time.Time `format:"2006-01-02" placeholder:"YYYY-MM-DD" help:"Skip earlier days."`
	JSON  bool      `name:"json" help:"Write JSON."`
}

// verifyReport is the JSON output of "testudo alerts verify".
type verifyReport struct {
	OK     bool          `json:"ok"`
	Chains []daily.Chain `json:"chains"`
}

// Run verifies the files and prints the result. The exit code is 1 if there are problems.
func (c *alertsVerifyCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	report := verifyReport{OK: true}
	if report.Chains, err = daily.Verify(e.Ctx, dir, c.Since); err != nil {
		return fmt.Errorf("verify the old logs of %s: %w", dir, err)
	}
	for i := range report.Chains {
		report.OK = report.OK && len(report.Chains[i].Problems) == 0
	}
	cfg, _ := localnode.LoadWithAnalysis(dir) // a mistake in the settings doesn't matter to the checksums
	if cfg.Bucket.IsUsed() {
		e.Note("Only this node's files were verified, not the bucket.")
	}
	if c.JSON {
		err = command.WriteJSON(e.Out, report)
	} else {
		report.write(e)
	}
	if err == nil && !report.OK {
		return command.CodeError(command.ExitFailed)
	}
	return err
}

func (r *verifyReport) write(e *command.Env) {
	if len(r.Chains) == 0 {
		fmt.Fprintln(e.Out, "There are no alerts, archives or firewall logs.")
	}
	for i := range r.Chains {
		c := &r.Chains[i]
		fmt.Fprintf(e.Out, "%s: %s\n", c.Name, describeChain(c))
		for _, name := range c.Restarts {
			fmt.Fprintf(e.Out, "  a new chain begins at %s\n", name)
		}
		for _, problem := range c.Problems {
			fmt.Fprintf(e.Out, "  %s\n", problem)
		}
	}
}

func describeChain(c *daily.Chain) string {
	line := "no checksums"
	if c.Days > 0 {
		result := "intact"
		if len(c.Problems) > 0 {
			result = terminal.Plural(len(c.Problems), "problem")
		}
		line = fmt.Sprintf("%s; checked %s from %s to %s", result, terminal.Plural(c.Days, "day"), c.First, c.Last)
	} else if len(c.Problems) > 0 {
		line = terminal.Plural(len(c.Problems), "problem") + "; " + line
	}
	if c.Unsigned > 0 {
		line += "; " + terminal.Plural(c.Unsigned, "day") + " not signed"
	}
	return line
}

// senderFlags are the flags of the commands that send alerts in the node's place.
type senderFlags struct {
	command.HomeFlag
	Root bool `short:"r" help:"Stay root, as a stopped node would with --root. By default alerts are sent as the node's user."`
}

// open becomes the node's user. The caller closes the sender.
func (f *senderFlags) open(e *command.Env) (*delivery.Sender, error) {
	dir, err := f.Locate("")
	if err != nil {
		return nil, err
	}
	return delivery.Open(e.Ctx, dir, f.Root)
}
