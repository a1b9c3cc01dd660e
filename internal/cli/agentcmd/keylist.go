package agentcmd

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// agentListCmd implements the hidden "testudo agent list", which keeps its output
// format for existing scripts. Its replacement is "testudo agents --keys".
type agentListCmd struct {
	command.HomeFlag
	Name    string `placeholder:"TEXT" help:"Only agents whose name contains this text."`
	Removed bool   `help:"Only removed agents that still have a line in etc/client.keys."`
	JSON    bool   `name:"json" help:"Write JSON."`
}

// listedAgent is one row of "testudo agent list". It never includes the key.
type listedAgent struct {
	agentReport
	State string `json:"state,omitempty"` // empty if the agent isn't in the database or the database is unavailable
}

// Run lists the agents in client.keys with their states.
func (c *agentListCmd) Run(e *command.Env) error {
	dir, err := c.Locate("")
	if err != nil {
		return err
	}
	agents, err := agentadmin.KeyedAgents(e.Ctx, e.LocalTarget(dir), c.Removed)
	if err != nil {
		return err
	}
	var list []listedAgent
	for _, a := range agents {
		if strings.Contains(a.Name, c.Name) {
			list = append(list, listedAgent{agentReport{a.ID, a.Name, a.IP}, a.Status})
		}
	}
	if c.JSON {
		return writeListJSON(e.Out, list)
	}
	return writeList(e.Out, list)
}

func writeListJSON(w io.Writer, list []listedAgent) error {
	out := bufio.NewWriter(w)
	fmt.Fprint(out, `{"agents":[`)
	for i, a := range list {
		line, err := json.Marshal(a)
		if err != nil {
			return fmt.Errorf("write JSON: %w", err)
		}
		if i > 0 {
			fmt.Fprint(out, ",")
		}
		fmt.Fprintf(out, "\n%s", terminal.Escape(string(line)))
	}
	fmt.Fprintf(out, "],\n\"total\":%d}\n", len(list))
	if err := out.Flush(); err != nil {
		return fmt.Errorf("write JSON: %w", err)
	}
	return nil
}

func writeList(w io.Writer, list []listedAgent) error {
	out := bufio.NewWriter(w)
	columns := []terminal.Column{{Title: "id"}, {Title: "name"}, {Title: "address"}, {Title: "state"}}
	width := terminal.New(w).Width()
	for page := range slices.Chunk(list, terminal.PageRows) {
		rows := make([][]string, 0, len(page))
		for _, a := range page {
			rows = append(rows, []string{a.ID, a.Name, a.Address, terminal.OrDash(a.State)})
		}
		fmt.Fprint(out, terminal.Table(columns, rows, width))
	}
	if len(list) == 0 {
		fmt.Fprintln(out, "No such agents.")
	} else {
		fmt.Fprintln(out, terminal.Plural(len(list), "agent")+".")
	}
	if err := out.Flush(); err != nil {
		return errors.Join(errors.New("write the agents"), err)
	}
	return nil
}
