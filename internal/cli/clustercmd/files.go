package clustercmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/layout"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Files implements "testudo files", which shows the synchronisation state of files.
type Files struct {
	command.ClusterFlags
	Node         string `placeholder:"NODE" help:"Only this node."`
	State        string `placeholder:"STATE" values:"in-sync,pending,failed,to-be-deleted" help:"Only files in this state: in-sync, pending, failed, to-be-deleted."`
	Prefix       string `placeholder:"PATH" help:"Only files whose path begins with this, such as etc/shared/."`
	Limit        int    `default:"100" help:"Maximum number of files; 0 for all."`
	Summary      bool   `help:"Only a summary for each node."`
	AcceptShrink bool   `name:"accept" aliases:"accept-shrink" help:"Let the master propagate deleted or damaged files that it is holding back. Valid for ten minutes. On any node, also accept its emptied files of settings."`
}

// Validate checks --state and --limit.
func (c *Files) Validate() error {
	c.State = strings.ReplaceAll(c.State, "-", " ") // hyphens spare the quotes in a shell
	if c.State == inSync {
		c.State = string(filestate.Synchronized)
	}
	if c.State != "" && !filestate.State(c.State).Valid() {
		return errors.New("--state must be one of in-sync, pending, failed, to-be-deleted")
	}
	if c.Limit < 0 {
		return errors.New("--limit must not be negative")
	}
	return nil
}

// Run prints the file states, or applies --accept.
func (c *Files) Run(e *command.Env) error {
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return err
	}
	way, err := node.Way(e.Ctx, ctl.ToAsk)
	if err != nil {
		return err
	}

	filter := filestate.Filter{Node: c.Node, State: filestate.State(c.State), FilePrefix: c.Prefix, Limit: c.Limit}
	if filter.Limit > 0 {
		filter.Limit++ // to tell whether more files remain
	}
	states, err := node.Files(e.Ctx, remotectl.FileQuery{Filter: filter, Summary: c.Summary, AcceptShrink: c.AcceptShrink})
	view := c.view(states)
	path := filepath.Join(node.Where, layout.ClusterDB)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("no file states yet: %s does not exist; the node has never run", path)
	case err != nil && way == ctl.ByURL:
		return node.Advise(err)
	case err != nil:
		return err
	case c.AcceptShrink:
		return c.printAccepted(e, states, view)
	case c.Node != "" && len(view.Nodes) == 0:
		err := fmt.Errorf("no node %s is known in %s", c.Node, node.Where)
		return command.WithNodeSuggestion(e.Ctx, err, node.Client, c.Node)
	}

	if way != ctl.ByURL {
		view.stream = func(ctx context.Context, each func(filestate.Row) error) error {
			return filestate.Walk(ctx, path, filter, each)
		}
		if way == ctl.ByFiles {
			view.markDisconnected()
			fmt.Fprintf(e.Err, "testudo: no node is running in %s; showing the last recorded state\n", node.Where)
		}
	}
	view.roles = node.Roles(e.Ctx)
	if view.roles.IsVacant() {
		view.markDisconnected()
		fmt.Fprintln(e.Err, "testudo: there is no master; showing the last recorded state")
	}
	if c.JSON {
		return view.writeJSON(e.Ctx, e.Out)
	}
	return view.writeText(e.Ctx, e.Out)
}

// printAccepted reports the outcome of --accept. The master doesn't propagate a suspicious
// loss of files to its workers until the operator approves it this way.
func (c *Files) printAccepted(e *command.Env, states remotectl.FileStates, v *fileView) error {
	until := states.AcceptedUntil
	if c.JSON {
		return command.WriteJSON(e.Out, map[string]any{
			"accepted_until": until.UTC().Truncate(time.Second),
			"held_back":      v.Held,
			"emptied":        command.OrEmpty(states.Emptied),
		})
	}
	if states.Emptied != nil && v.Held == nil {
		files := terminal.Printable(strings.Join(states.Emptied, ", "))
		return e.Print("Accepted the emptied " + files + ". 'testudo reload' applies the change.\n")
	}
	what := "No change is currently held back."
	if v.Held != nil {
		what = "Held back: " + v.Held.Detail + "."
	}
	_, err := fmt.Fprintf(e.Out, "%s\nAccepted: the master will propagate the change at its next scan. This approval expires at %s.\n",
		what, until.Local().Format(time.TimeOnly))
	return err
}

// view returns the part of the states that the flags select.
func (c *Files) view(s remotectl.FileStates) *fileView {
	v := &fileView{limit: c.Limit, summary: c.Summary}
	v.stream = func(_ context.Context, each func(filestate.Row) error) error {
		for _, row := range s.Rows {
			if err := each(row); err != nil {
				return err
			}
		}
		return nil
	}
	if s.Held != nil {
		v.Held = &heldBack{Since: s.Held.Since.UTC(), Detail: s.Held.Detail, Text: s.Held.Detail}
	}
	for _, n := range s.Nodes {
		if c.Node == "" || c.Node == n.Node {
			v.Nodes = append(v.Nodes, summarise(n, s.Counts[n.Node]))
		}
	}
	return v
}
