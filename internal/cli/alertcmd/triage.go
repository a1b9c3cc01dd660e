package alertcmd

import (
	"fmt"
	"strings"

	"testudo/internal/api/functions/inbox"
	"testudo/internal/cli/command"
	"testudo/internal/ops/alertclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// triageFlags are the flags of the commands that change groups of alerts.
type triageFlags struct {
	command.ClusterFlags
	Query string   `placeholder:"QUERY" help:"The query with which you have listed the rows, if it left out some of their alerts."`
	IDs   []string `arg:"" name:"id" help:"An ID from 'testudo alerts inbox', or a ticket from its JSON."`
}

// noteFlags are the flags of the actions whose text is optional.
type noteFlags struct {
	triageFlags
	Note string `short:"m" placeholder:"TEXT" help:"Add this note."`
}

type (
	alertsTakeCmd    struct{ noteFlags }
	alertsReleaseCmd struct{ noteFlags }
	alertsReopenCmd  struct{ noteFlags }

	alertsCloseCmd struct {
		triageFlags
		Reason string `short:"m" required:"" placeholder:"TEXT" help:"Why the alerts need no further work."`
	}
	alertsNoteCmd struct {
		triageFlags
		Note string `short:"m" required:"" placeholder:"TEXT" help:"The note."`
	}
)

// Run takes the groups.
func (c *alertsTakeCmd) Run(e *command.Env) error { return c.act(e, inbox.Take, c.Note) }

// Run gives the groups back.
func (c *alertsReleaseCmd) Run(e *command.Env) error { return c.act(e, inbox.Release, c.Note) }

// Run reopens the groups.
func (c *alertsReopenCmd) Run(e *command.Env) error { return c.act(e, inbox.Reopen, c.Note) }

// Run closes the groups.
func (c *alertsCloseCmd) Run(e *command.Env) error { return c.act(e, inbox.Close, c.Reason) }

// Run adds the note to the groups.
func (c *alertsNoteCmd) Run(e *command.Env) error { return c.act(e, inbox.Note, c.Note) }

func (f *triageFlags) act(e *command.Env, action inbox.Action, text string) error {
	node, err := f.Target(e, f.HomeFlag)
	if err != nil {
		return err
	}
	source := alertclient.Open(node)
	defer source.Close()
	r := inbox.Request{Action: action, Text: text, Author: ctl.Account()}
	for _, id := range f.IDs {
		if err := source.AddGroup(e.Ctx, &r, id, f.Query); err != nil {
			return fmt.Errorf("nothing was changed: %w", err)
		}
	}
	outcome, err := node.Triage(e.Ctx, r)
	if err != nil {
		return node.Advise(err)
	}
	e.Record.Details.Add("alerts", outcome.Names()...)
	e.Record.IsPartial = len(outcome.Changed) > 0
	if f.JSON {
		err = command.WritePlainJSON(e.Out, outcome)
	} else {
		err = printEntries(e, outcome.Changed)
	}
	if err != nil || len(outcome.Skipped) == 0 {
		return err
	}
	for _, sentence := range outcome.Skipped {
		e.Note("testudo: skipped: %s", terminal.OneLine(sentence))
	}
	if strings.TrimSpace(text) != "" {
		e.Note("testudo: your text was saved as a note on the skipped alerts")
	}
	return command.CodeError(command.ExitFailed)
}

func printEntries(e *command.Env, entries []*inbox.Entry) error {
	var b strings.Builder
	for _, x := range entries {
		head := fmt.Sprintf("%s UTC  %s %s %s of rule %d on %s: %s",
			alertTime(x.Time), x.User, x.Action.Done(), terminal.Plural(x.Count, "alert"), x.Rule, x.AgentName, x.Description)
		b.WriteString(inOneLine(head) + "\n")
		for line := range strings.Lines(x.Text) {
			b.WriteString("    " + terminal.Printable(strings.TrimSuffix(line, "\n")) + "\n")
		}
	}
	return e.Print(b.String())
}
