package statuscmd

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/ops/apiclient"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// Sources groups the subcommands of "testudo sources".
type Sources struct {
	List   sourcesListCmd   `cmd:"" default:"withargs" help:"List the devices, files, channels and HTTP senders."`
	Accept sourcesAcceptCmd `cmd:"" help:"Accept that a source is hardly understood, or silent."`
}

type sourcesListCmd struct {
	command.ClusterFlags
	Search string `arg:"" optional:"" help:"An ID, kind or state, or a part of a name, agent, node or address."`
	Limit  int    `default:"100" placeholder:"N" help:"Show at most this many sources; 0 shows all. Default: 100."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*sourcesListCmd) Help() string {
	return "With a search, it also shows samples of the lines that aren't understood. The exit code is 3 if the list is incomplete."
}

// Validate refuses a negative limit.
func (c *sourcesListCmd) Validate() error {
	if c.Limit < 0 {
		return errors.New("--limit can't be negative")
	}
	return nil
}

// Run prints the sources.
func (c *sourcesListCmd) Run(e *command.Env) error {
	query := sourcewatch.Query{Search: c.Search, Limit: c.Limit}
	list, err := askSources(e, &c.ClusterFlags, sourcewatch.Request{Query: query})
	if err != nil {
		return err
	}
	return e.EndWithGaps(e.Show(c.JSON, list, c.describe(e, list)), gapsOf(list))
}

func gapsOf(list source.List) []fanout.Gap {
	gaps := make([]fanout.Gap, len(list.Gaps))
	for i, gap := range list.Gaps {
		gaps[i] = fanout.Gap{Node: gap.Node, Detail: gap.Reason}
	}
	return gaps
}

func (c *sourcesListCmd) describe(e *command.Env, list source.List) string {
	if list.Total == 0 {
		return "No source was found.\n"
	}
	var b strings.Builder
	b.WriteString(sourceTable(list.Sources, e.Width()))
	if len(list.Sources) < list.Total {
		fmt.Fprintf(&b, "%d of %d sources; --limit 0 shows all.\n", len(list.Sources), list.Total)
	}
	for _, item := range list.Sources {
		if flaws := item.Flaws(); flaws != "" {
			fmt.Fprintf(&b, "%s has %s.\n", terminal.Printable(item.Title()), flaws)
		}
	}
	shown := map[source.Fold]bool{} // one host's samples stand for the same log on the others
	for _, item := range list.Sources {
		fold, isFolded := item.Fold()
		isWanted := c.Search != "" || item.State == source.NotUnderstood
		if len(item.Shapes) == 0 || !isWanted || shown[fold] {
			continue
		}
		shown[fold] = isFolded
		fmt.Fprintf(&b, "\nNot understood, from %s (ID %s):\n", terminal.Printable(item.Title()), terminal.Printable(item.ID))
		for _, s := range item.Shapes {
			text := terminal.Printable(cmp.Or(s.Sample, s.Shape))
			if s.IsCut {
				text += "..."
			}
			fmt.Fprintf(&b, "  about %d like: %s\n", s.Lines, text)
		}
	}
	if c.Search == "" {
		b.WriteString(e.Hints.Complete("\n'testudo sources NAME' shows a source's lines that aren't understood.\n"))
	}
	return b.String()
}

func sourceTable(items []source.Item, width int) string {
	columns := []terminal.Column{
		{Title: "source"},
		{Title: "kind", Optional: true},
		{Title: "per min", Right: true},
		{Title: "last event (UTC)"},
		{Title: "understood", Right: true},
		{Title: "state"},
		{Title: "node", Optional: true},
		{Title: "id", Optional: true},
	}
	rows := make([][]string, len(items))
	for i, item := range items {
		rate := fmt.Sprintf("%.1f", item.PerMinute)
		last := item.Last.UTC().Format(time.DateTime)
		if item.Events == 0 {
			rate = "-"
			last += " or later"
		}
		cells := []string{item.Title(), string(item.Kind), rate, last, item.Share(), string(item.State), item.Node, item.ID}
		for _, cell := range cells {
			rows[i] = append(rows[i], terminal.OrDash(terminal.Printable(cell)))
		}
	}
	return terminal.Table(columns, rows, width)
}

type sourcesAcceptCmd struct {
	command.ClusterFlags
	Source string `arg:"" help:"The source's ID; a path, for all hosts; or the name, address or sender of a source without an agent."`
	Undo   bool   `help:"Name the source again while it is hardly understood."`
}

// Validate refuses an empty name.
func (c *sourcesAcceptCmd) Validate() error {
	if c.Source == "" {
		return errors.New("name a source; 'testudo sources' lists them")
	}
	return nil
}

// Run accepts the sources, and prints them.
func (c *sourcesAcceptCmd) Run(e *command.Env) error {
	acceptance := sourcewatch.Acceptance{Source: c.Source, Undo: c.Undo}
	list, err := askSources(e, &c.ClusterFlags, sourcewatch.Request{Acceptance: acceptance})
	if err != nil {
		return err
	}
	e.WarnOfGaps("a node's lines aren't counted, and its new sources aren't changed", gapsOf(list))
	if c.JSON {
		return command.WriteJSON(e.Out, map[string][]source.Item{"sources": list.Sources})
	}
	return e.Print(sourceTable(list.Sources, e.Width()))
}

func askSources(e *command.Env, flags *command.ClusterFlags, r sourcewatch.Request) (list source.List, err error) {
	if flags.IsRemote() {
		err = flags.WithCluster(e, flags.HomeFlag, func(c apiclient.Cluster) (err error) {
			list, err = c.Sources(e.Ctx, r)
			return err
		})
		return list, err
	}
	err = flags.Read(e, nil, func(c *ctl.Client) (err error) {
		list, err = ctl.Send(e.Ctx, c, sourcewatch.Command, r)
		return err
	})
	return list, err
}
