package fleetcmd

import (
	"cmp"
	"fmt"
	"time"

	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// acceptedCmd implements "testudo vulnerabilities accepted".
type acceptedCmd struct {
	command.ClusterFlags
	CSV bool `name:"csv" help:"Write CSV with all rows."`
}

// Validate checks the flags of the output.
func (c *acceptedCmd) Validate() error {
	if c.CSV && c.JSON {
		return errTwoFormats
	}
	return nil
}

// Run prints the acceptances.
func (c *acceptedCmd) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	all, err := callAcceptances[[]accepted.Acceptance](e.Ctx, node, "get_acceptances", map[string]string{})
	switch {
	case err != nil:
		return err
	case c.JSON:
		return command.WriteJSON(e.Verbatim(), map[string][]accepted.Acceptance{"items": command.OrEmpty(all)})
	case c.CSV:
		return fleetapi.WriteAcceptances(e.Verbatim(), all)
	case len(all) == 0:
		return e.Print("No acceptances.\n")
	}
	_, err = fmt.Fprint(e.Verbatim(), acceptanceTable(all, e.Width()))
	return err
}

func acceptanceTable(all []accepted.Acceptance, width int) string {
	rows := make([][]string, len(all))
	for i, a := range all {
		until := a.Expires.UTC().Format(time.DateOnly)
		if a.Expires.Before(time.Now()) {
			until += ", expired"
		}
		rows[i] = []string{a.ID, cmp.Or(a.CVE, "any"), a.Package, a.Agent, a.Group, until, a.Author, a.Reason}
	}
	return command.SparseTable([]terminal.Column{
		{Title: "id"},
		{Title: "CVE"},
		{Title: "package"},
		{Title: "agent"},
		{Title: "group"},
		{Title: "until"},
		{Title: "author"},
		{Title: "reason"},
	}, rows, width)
}
