package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
)

// filesCmd implements "testudo files", which shows the synchronisation state of files.
type filesCmd struct {
	homeFlag
	Node         string `placeholder:"NODE" help:"Only this node."`
	State        string `placeholder:"STATE" values:"synchronized,pending,failed,to be deleted" help:"Only files in this state: synchronized, pending, failed, 'to be deleted'."`
	Prefix       string `placeholder:"PATH" help:"Only files whose path begins with this, such as etc/shared/."`
	Limit        int    `default:"100" help:"Maximum number of files; 0 for all."`
	Summary      bool   `help:"Only a summary for each node."`
	AcceptShrink bool   `help:"Let the master propagate deleted or damaged files that it is holding back. Valid for ten minutes."`
	JSON         bool   `name:"json" help:"Write JSON."`
}

const (
	// acceptedFor is how long --accept-shrink stays in effect.
	acceptedFor = 10 * time.Minute
)

// Validate checks --state and --limit.
func (c *filesCmd) Validate() error {
	if c.State == "to-be-deleted" { // alias that needs no quoting in a shell
		c.State = string(filestate.ToBeDeleted)
	}
	if c.State != "" && !filestate.State(c.State).Valid() {
		return errors.New("--state must be one of synchronized, pending, failed, 'to be deleted'")
	}
	if c.Limit < 0 {
		return errors.New("--limit must not be negative")
	}
	return nil
}

// Run prints the file states, or applies --accept-shrink.
func (c *filesCmd) Run(e *env) error {
	dir, err := c.locate("")
	if err != nil {
		return err
	}
	path := filepath.Join(dir, layout.ClusterDB)
	view, err := c.view(e.ctx, path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("no file states yet: %s does not exist; the node has never run", path)
	case err != nil:
		return err
	case c.AcceptShrink:
		return c.accept(e, path, view)
	case c.Node != "" && len(view.Nodes) == 0:
		return withNodeSuggestion(e.ctx, fmt.Errorf("no node %s is known in %s", c.Node, dir), dir, c.Node)
	}
	if ctl.New(dir).Running(e.ctx) != nil {
		view.markDisconnected()
		fmt.Fprintf(e.err, "testudo: no node is running in %s; showing the last recorded state\n", dir)
	}
	if c.JSON {
		return view.writeJSON(e.ctx, e.out)
	}
	return view.writeText(e.ctx, e.out)
}

// accept implements --accept-shrink. The master doesn't propagate a suspicious loss of
// files to its workers until the operator approves it this way.
func (c *filesCmd) accept(e *env, path string, v *fileView) error {
	if role := v.ownRole(); role == "worker" {
		return errors.New("this is a worker; only the master holds files back")
	}
	until := time.Now().Add(acceptedFor)
	if err := filestate.AcceptShrink(e.ctx, path, until); err != nil {
		return err
	}
	if c.JSON {
		return writeJSON(e.out, map[string]any{"accepted_until": until.UTC().Truncate(time.Second), "held_back": v.Held})
	}
	what := "No change is currently held back."
	if v.Held != nil {
		what = "Held back: " + v.Held.Detail + "."
	}
	_, err := fmt.Fprintf(e.out, "%s\nAccepted: the master will propagate the change at its next scan. This approval expires at %s.\n", what, until.Format("15:04:05"))
	return err
}

// view reads each node's summary from the file state database at path. It also reads
// the change that the master is holding back for the operator's approval, if any. The
// rows for individual files are read later.
func (c *filesCmd) view(ctx context.Context, path string) (*fileView, error) {
	v := &fileView{path: path, summary: c.Summary}
	v.filter = filestate.Filter{Node: c.Node, State: filestate.State(c.State), FilePrefix: c.Prefix, Limit: c.Limit}
	nodes, err := filestate.Nodes(ctx, path)
	if err != nil {
		return nil, err
	}
	counts, err := filestate.Counts(ctx, path)
	if err != nil {
		return nil, err
	}
	held, err := filestate.HeldBack(ctx, path)
	if err != nil {
		return nil, err
	}
	if held != nil {
		v.Held = &heldBack{Since: held.Since.UTC(), Detail: held.Detail, Text: held.Detail}
	}
	for _, n := range nodes {
		if c.Node == "" || c.Node == n.Node {
			v.Nodes = append(v.Nodes, summarise(n, counts[n.Node]))
		}
	}
	return v, nil
}
