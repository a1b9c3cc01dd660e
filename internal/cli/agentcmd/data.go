package agentcmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/cli/command"
	"testudo/internal/installation/agent"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/platform/terminal"
)

// agentDataCmd implements "testudo agents data".
type agentDataCmd struct {
	command.ClusterFlags
	Agent  string   `arg:"" help:"ID or name of the agent; 000 for the master itself."`
	Kind   string   `arg:"" enum:"files,os,hardware,packages,hotfixes,processes,ports,interfaces,addresses,gateways,users,groups,services,extensions,sca,rootcheck,ciscat" help:"What to show: files, os, hardware, packages, hotfixes, processes, ports, interfaces, addresses, gateways, users, groups, services, extensions (of browsers), sca, rootcheck or ciscat."`
	Policy string   `placeholder:"ID" help:"With sca: list the checks of this policy."`
	Search string   `placeholder:"TEXT" help:"Only rows that contain this text. In it, % stands for any text and _ for any character."`
	Query  string   `placeholder:"QUERY" help:"Only rows that match this API query, such as 'name~ssh;size>100'."`
	Fields []string `placeholder:"FIELD" help:"Show these fields. With --json, the default is all fields."`
	Sort   string   `placeholder:"FIELD" help:"Sort by this field."`
	Desc   bool     `help:"Sort in descending order."`
	Offset int      `help:"Skip this many rows."`
	Limit  int      `default:"100" help:"Maximum number of rows; 0 for all."`
	byFlag
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentDataCmd) Help() string {
	return "The node must be running. It asks the node that the agent reports to, so the command works on any node; " +
		"a worker that has joined needs --url."
}

// Validate rejects invalid flag values.
func (c *agentDataCmd) Validate() error {
	switch {
	case c.Limit < 0 || c.Offset < 0:
		return errors.New("--limit and --offset must not be negative")
	case c.Policy != "" && c.Kind != "sca":
		return errors.New("--policy is only for sca")
	}
	return nil
}

// dataReport is the JSON output of "testudo agents data".
type dataReport struct {
	ID    string          `json:"id"`
	Name  string          `json:"name"`
	Total int             `json:"total"`
	Items []result.Object `json:"items"`

	Scanned time.Time `json:"end_scan,omitzero"` // with --policy
	AsOf    time.Time `json:"as_of,omitzero"`
	IsStale bool      `json:"in_doubt,omitempty"`
}

// Run prints a page of the agent's data.
func (c *agentDataCmd) Run(e *command.Env) error {
	admin, err := openAdmin(e, &c.RemoteFlags, c.HomeFlag)
	if err != nil {
		return err
	}
	key, err := admin.FindOrManager(e.Ctx, c.Agent, c.By)
	if err != nil {
		return err
	}
	query := agentadmin.DataQuery{
		Kind: c.Kind, Policy: c.Policy, Search: c.Search, Query: c.Query, Fields: c.Fields,
		Sort: c.Sort, Desc: c.Desc, Offset: c.Offset, Limit: c.Limit,
	}
	rows, err := admin.Data(e.Ctx, key.ID.String(), query)
	if err != nil {
		return err
	}
	var scanned time.Time
	if c.Policy != "" {
		scanned, err = admin.LastScan(e.Ctx, key.ID.String(), c.Policy)
		if err != nil {
			return err
		}
	}
	err = c.print(e, key, query, rows, scanned)
	if rows.IsStale {
		return errors.Join(err, agentadmin.ErrStale)
	}
	noteUnknownAge(e, key.ID, rows.AsOf)
	return err
}

// noteUnknownAge warns about data without an age. Wazuh nodes give none, and
// answer after a move with the rows that they happen to have.
func noteUnknownAge(e *command.Env, id agent.ID, asOf time.Time) {
	if asOf.IsZero() && id != agent.Manager {
		e.Note("The node doesn't know the age of this data. If the agent has moved between nodes, it may be incomplete or outdated.")
	}
}

func (c *agentDataCmd) print(e *command.Env, key agent.Key, query agentadmin.DataQuery, rows agentadmin.Rows, scanned time.Time) error {
	items := rows.Items
	total := rows.Total
	switch {
	case c.JSON:
		return command.WritePlainJSON(e.Out, dataReport{
			ID:      key.Text,
			Name:    key.Name,
			Total:   total,
			Items:   command.OrEmpty(items),
			Scanned: scanned,
			AsOf:    rows.AsOf,
			IsStale: rows.IsStale,
		})
	case total == 0 && rows.IsStale:
		return nil
	case total == 0 && c.Search+c.Query+c.Policy == "":
		line := fmt.Sprintf("Agent %s, %s, has reported no data of the kind %s.", key.Text, key.Name, c.Kind)
		return e.Print(terminal.Printable(line) + "\n")
	case total == 0:
		return e.Print("No such rows.\n" + scanLine(scanned))
	}
	text := dataTable(query.Columns(), items, e.Width())
	if len(items) < total {
		text += fmt.Sprintf("%d of %s; see --offset and --limit.\n", len(items), terminal.Plural(total, "row"))
	}
	return e.Print(text + scanLine(scanned))
}

// scanLine dates a policy's results, which stay when the agent can no longer scan it. It returns ""
// for the zero time.
func scanLine(scanned time.Time) string {
	if scanned.IsZero() {
		return ""
	}
	return "The agent last scanned this policy at " + scanned.UTC().Format(time.DateTime) + " UTC.\n"
}

// dataTable formats the named fields of the items as a table.
func dataTable(names []string, items []result.Object, width int) string {
	columns := make([]terminal.Column, len(names))
	for i, name := range names {
		columns[i].Title = name
	}
	rows := make([][]string, len(items))
	for i, item := range items {
		for _, name := range names {
			rows[i] = append(rows[i], terminal.Printable(fieldText(item, name)))
		}
	}
	return terminal.Table(columns, rows, width)
}

// fieldText returns the value of a field such as "name" or "os.name" as text, or "-" if
// the item has none.
func fieldText(item result.Object, name string) string {
	outer, inner, nested := strings.Cut(name, ".")
	value := item.Get(outer)
	if value == nil {
		value, nested = item.Get(name), false // the API flattens an object with one member to "outer.inner"
	}
	if value == nil {
		return "-"
	}
	if nested && value[0] == '{' {
		if object, err := result.SplitObject(value); err == nil {
			return fieldText(object, inner)
		}
	}
	var text string
	if json.Unmarshal(value, &text) != nil {
		return string(value)
	}
	return cmp.Or(text, "-")
}
