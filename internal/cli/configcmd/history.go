package configcmd

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"testudo/internal/cli/command"
	"testudo/internal/feature/confighistory"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// historyFlags are the flags of the subcommands for the history (docs/reference/configuration.md#history).
type historyFlags struct {
	command.ClusterFlags
	File []string `sep:"none" placeholder:"PATH" help:"Only this file or directory of the home, such as etc/rules. Repeatable."`
}

// ask sends a request to the master.
func (f *historyFlags) ask(e *command.Env, request confighistory.Request) (confighistory.Report, error) {
	client, dir, err := f.Connect(e)
	if err != nil {
		return confighistory.Report{}, err
	}
	for _, file := range f.File {
		if below, err := filepath.Rel(dir, file); err == nil && filepath.IsAbs(file) {
			file = below
		}
		request.Paths = append(request.Paths, filepath.Clean(file))
	}
	report, err := client.History(e.Ctx, request)
	return report, command.WithRemedy(err, dir)
}

// run sends a request and prints its answer.
func (f *historyFlags) run(e *command.Env, request confighistory.Request, text func(confighistory.Report) string) error {
	report, err := f.ask(e, request)
	if err != nil {
		return err
	}
	if f.JSON {
		return command.WriteJSON(e.Out, report)
	}
	return e.Print(text(report))
}

type historyCmd struct {
	historyFlags
	Limit int `default:"20" placeholder:"N" help:"Show the latest N entries, or all with 0. Default: 20."`
}

// Run lists the latest entries.
func (c *historyCmd) Run(e *command.Env) error {
	return c.run(e, confighistory.Request{Op: confighistory.OpList, Limit: c.Limit}, func(r confighistory.Report) string {
		return ctl.HistoryText(r, e.Width())
	})
}

type diffCmd struct {
	historyFlags
	Entries []int `arg:"" optional:"" name:"entry" help:"One entry shows its change; two show the difference between them. Default: the edits that are held back, or else the last change."`
}

// Validate rejects more than two entries.
func (c *diffCmd) Validate() error {
	if len(c.Entries) > 2 {
		return errors.New("give at most two entries")
	}
	return nil
}

// Run prints a diff.
func (c *diffCmd) Run(e *command.Env) error {
	return c.run(e, confighistory.Request{Op: confighistory.OpDiff, Numbers: c.Entries}, ctl.DiffText)
}

type rollbackCmd struct {
	historyFlags
	command.YesFlag
	Entry *int `arg:"" optional:"" name:"entry" help:"Make the files as they were after this entry."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*rollbackCmd) Help() string {
	return "Without an entry, it discards the edits that the master holds back, or else undoes the last change. " +
		"It shows the difference and asks first. " +
		"The result is checked like any change and becomes a new entry. A held edit that it replaces is saved in backup/db. " +
		"If settings change, it says on which nodes they are in force."
}

// Run shows the plan, asks for confirmation and rolls back.
func (c *rollbackCmd) Run(e *command.Env) error {
	request := confighistory.Request{Op: confighistory.OpPlan}
	if c.Entry != nil {
		request.Numbers = []int{*c.Entry}
	}
	if !c.Yes {
		plan, err := c.ask(e, request)
		if err != nil {
			return err
		}
		if len(plan.Files) > 0 {
			question := fmt.Sprintf("Roll back %s?", terminal.Plural(len(plan.Files), "file"))
			fmt.Fprint(e.VerbatimErr(), ctl.DiffText(plan))
			if err := c.Confirm(e, "", question); err != nil {
				return err
			}
		}
		request.ID = cmp.Or(plan.Plan, "nothing")
	}
	request.Op = confighistory.OpRollback
	return c.run(e, request, ctl.RollbackText)
}
