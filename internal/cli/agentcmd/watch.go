package agentcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
)

// watchRows is the maximum number of agents that --watch lists below the counts.
const watchRows = 20

// agentSnapshot is the result of one --watch refresh. With --json it is printed as one
// line.
type agentSnapshot struct {
	Time   time.Time           `json:"time"`
	Counts *agentreader.Counts `json:"counts,omitempty"`
	Total  int                 `json:"total"`
	Agents []agentreader.Agent `json:"agents,omitempty"`
	Error  string              `json:"error,omitempty"`
}

// watch refreshes the counts and the agent list until a signal arrives, then returns
// nil. It keeps running while the node restarts.
func (c *agentsListCmd) watch(e *command.Env, open func() (*agentreader.Reader, error), v *agentView) error {
	v.filter.Limit = min(cmp.Or(v.filter.Limit, watchRows), watchRows) // --limit 0 ("all") is capped at watchRows too
	reader := &reopeningReader{open: open}
	defer reader.close()
	fetch := func() agentSnapshot { return v.snapshot(e.Ctx, reader) }
	return command.RefreshLoop(e, c.Every, 0, fetch, func(out *terminal.Screen, p agentSnapshot) error {
		switch {
		case c.JSON:
			return command.WriteLine(e.Out, p)
		case p.Error != "" && out.Terminal():
			out.Live(fmt.Sprintf("%s  %s", p.Time.Local().Format(time.TimeOnly), e.Hints.Complete(p.Error)))
		case p.Error != "":
			fmt.Fprintf(e.Err, "testudo: %s\n", p.Error)
		case out.Terminal():
			out.Live(v.render(p, out.Width()))
		default:
			out.Linef("%s", v.render(p, 0))
		}
		return nil
	})
}

// snapshot reads the counts and agents once. A failure is recorded in the Error field.
func (v *agentView) snapshot(ctx context.Context, r *reopeningReader) agentSnapshot {
	p := agentSnapshot{Time: time.Now().UTC().Truncate(time.Millisecond)}
	err := r.with(func(reader *agentreader.Reader) error {
		counts, err := reader.Counts(ctx)
		if err != nil {
			return err
		}
		p.Counts = &counts
		p.Total = counts.Total
		if v.counts {
			return nil
		}
		p.Agents = nil
		p.Total, err = reader.List(ctx, v.filter, func(a agentreader.Agent) error {
			a.Groups = command.OrEmpty(a.Groups)
			p.Agents = append(p.Agents, a)
			return nil
		})
		return err
	})
	if err != nil {
		p.Error = terminal.OneLine(err.Error())
	}
	return p
}

func (v *agentView) render(p agentSnapshot, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s  %s\n", p.Time.Local().Format(time.TimeOnly), v.home)
	b.WriteString(countTable(*p.Counts, width))
	if v.counts {
		return strings.TrimSuffix(b.String(), "\n")
	}
	rows := make([][]string, 0, len(p.Agents))
	for _, a := range p.Agents {
		rows = append(rows, agentRow(a, nil))
	}
	b.WriteString("\n" + agentTable(rows, width))
	if len(rows) < p.Total {
		fmt.Fprintf(&b, "%d of %s", len(rows), terminal.Plural(p.Total, "agent"))
	}
	return strings.TrimSuffix(b.String(), "\n")
}

// reopeningReader wraps an agentreader.Reader and reopens it after a failure.
type reopeningReader struct {
	open   func() (*agentreader.Reader, error)
	reader *agentreader.Reader
}

func (a *reopeningReader) with(ask func(*agentreader.Reader) error) error {
	// Reopen the reader on every call if it reads the database file directly, because a
	// node may have started since. Also reopen it if it reads an in-memory list, which
	// would never be updated.
	if a.reader != nil && (a.reader.Origin() == agentreader.File || a.reader.Origin() == agentreader.Memory) {
		a.close()
	}
	if a.reader == nil {
		reader, err := a.open()
		if err != nil {
			return err
		}
		a.reader = reader
	}
	err := ask(a.reader)
	if err != nil && !errors.As(err, new(*wdb.RefusedError)) {
		a.close()
	}
	return err
}

func (a *reopeningReader) close() {
	if a.reader != nil {
		a.reader.Close()
		a.reader = nil
	}
}
