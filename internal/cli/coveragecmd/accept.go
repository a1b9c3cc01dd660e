package coveragecmd

import (
	"fmt"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// acceptanceFlags name one acceptance.
type acceptanceFlags struct {
	command.ClusterFlags
	Kind  eventtype.Kind `arg:"" help:"The kind: logins, processes, scripts, file-changes, inventory or policy-scans."`
	Group string         `required:"" placeholder:"GROUP" help:"The group of agents."`
}

// Validate checks the kind and the group's name.
func (f *acceptanceFlags) Validate() error {
	if err := coverage.CheckKind(f.Kind); err != nil {
		return err
	}
	if err := agent.CheckGroupName(f.Group); err != nil {
		return fmt.Errorf("--group: %w", err)
	}
	return nil
}

// change makes a change, and prints its acceptance or a confirmation.
func (f *acceptanceFlags) change(e *command.Env, confirmation string, do func(*ctl.Client) (*coverage.Acceptance, error)) error {
	var a *coverage.Acceptance
	err := f.Read(e, nil, func(node *ctl.Client) (err error) {
		a, err = do(node)
		return err
	})
	if err != nil {
		return err
	}
	return e.Show(f.JSON, a, e.Hints.Complete(confirmation))
}

type acceptCmd struct {
	acceptanceFlags
	Reason string `required:"" placeholder:"TEXT" help:"Why the group can do without these events."`
}

// Run stores the acceptance.
func (c *acceptCmd) Run(e *command.Env) error {
	confirmation := fmt.Sprintf("Accepted: the agents of %s may lack %s. 'testudo coverage revoke %s --group %[1]s' undoes that.\n",
		c.Group, c.Kind.Noun(), c.Kind)
	return c.change(e, confirmation, func(node *ctl.Client) (*coverage.Acceptance, error) {
		return node.AcceptKind(e.Ctx, c.Group, c.Kind, c.Reason)
	})
}

type revokeCmd struct{ acceptanceFlags }

// Run removes the acceptance.
func (c *revokeCmd) Run(e *command.Env) error {
	confirmation := fmt.Sprintf("The agents of %s are expected to report %s again.\n", c.Group, c.Kind.Noun())
	return c.change(e, confirmation, func(node *ctl.Client) (*coverage.Acceptance, error) {
		return node.RevokeKind(e.Ctx, c.Group, c.Kind)
	})
}

type acceptedCmd struct{ command.ClusterFlags }

// Run prints the acceptances.
func (c *acceptedCmd) Run(e *command.Env) error {
	var all *[]coverage.Acceptance
	err := c.Read(e, nil, func(node *ctl.Client) (err error) {
		all, err = node.AcceptedKinds(e.Ctx)
		return err
	})
	if err != nil {
		return err
	}
	text := "No acceptances.\n"
	if len(*all) > 0 {
		text = acceptanceTable(*all, e.Width())
	}
	return e.Show(c.JSON, map[string][]coverage.Acceptance{"items": *all}, text)
}

func acceptanceTable(all []coverage.Acceptance, width int) string {
	rows := make([][]string, len(all))
	for i, a := range all {
		rows[i] = []string{a.Group, string(a.Kind), a.Created.UTC().Format(time.DateOnly), a.Author, a.Reason}
	}
	columns := []terminal.Column{{Title: "group"}, {Title: "accepted"}, {Title: "on"}, {Title: "by"}, {Title: "reason"}}
	return command.SparseTable(columns, rows, width)
}
