package responsecmd

import (
	"fmt"
	"strings"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/cli/command"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/terminal"
)

// minute is the layout of a block's times.
const minute = "2006-01-02 15:04 MST"

// Blocks is "testudo blocks".
type Blocks struct {
	command.ClusterFlags
	Name   blockName `arg:"" optional:"" name:"block" help:"An address, to list its blocks, or the ID of a block, to show its agents."`
	Active bool      `help:"Leave out the blocks that have ended."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Blocks) Help() string { return block.Evidence }

// Run prints the blocks, or one of them.
func (c *Blocks) Run(e *command.Env) error {
	return c.Read(e, nil, func(node *ctl.Client) error {
		if c.Name != "" && !c.Name.isAddress() {
			b, err := node.BlockByID(e.Ctx, string(c.Name))
			if err != nil {
				return err
			}
			return e.Show(c.JSON, b, describeBlock(b, e.Width()))
		}
		list, err := node.Blocks(e.Ctx, string(c.Name), c.Active)
		if err != nil {
			return err
		}
		return e.Show(c.JSON, list, blockTable(list.Blocks, e.Width()))
	})
}

func blockTable(blocks []block.Block, width int) string {
	if len(blocks) == 0 {
		return "No blocks.\n"
	}
	columns := []terminal.Column{
		{Title: "id"},
		{Title: "address"},
		{Title: "state"},
		{Title: "until"},
		{Title: "on", Optional: true},
		{Title: "agents"},
		{Title: "by", Optional: true},
		{Title: "reason", Optional: true},
	}
	rows := make([][]string, len(blocks))
	for i, b := range blocks {
		rows[i] = []string{b.ID, b.IP.String(), string(b.State), b.Until.Local().Format(minute), b.Target(), b.Summary(), b.Author, b.Reason}
	}
	return command.SparseTable(columns, rows, width)
}

// describeBlock returns a block with each agent's outcome.
func describeBlock(b *block.Block, width int) string {
	var text strings.Builder
	until := b.Until.Local().Format(minute)
	fmt.Fprintf(&text, "Block %s of %s on %s ", b.ID, b.IP, b.Target())
	switch {
	case b.State == block.Active:
		fmt.Fprintf(&text, "lasts until %s.\n", until)
	case b.State == block.Expired:
		fmt.Fprintf(&text, "has expired at %s.\n", until)
	case b.LiftedBy != "":
		fmt.Fprintf(&text, "was lifted by %s at %s.\n", b.LiftedBy, until)
	default:
		fmt.Fprintf(&text, "was lifted at %s, because %s.\n", until, b.LiftedBecause)
	}
	if b.Reason != "" {
		fmt.Fprintf(&text, "Reason, by %s: %s\n", b.Author, b.Reason)
	}
	if len(b.Agents) == 0 {
		return text.String() + "No agent has it.\n"
	}
	rows := make([][]string, len(b.Agents))
	for i, a := range b.Agents {
		since := ""
		if !a.Since.IsZero() {
			since = a.Since.Local().Format(time.DateTime)
		}
		rows[i] = []string{a.ID, a.Name, a.Outcome.Text(), since, a.Detail}
	}
	columns := []terminal.Column{{Title: "id"}, {Title: "agent"}, {Title: "outcome"}, {Title: "since", Optional: true}, {Title: "detail"}}
	return text.String() + command.SparseTable(columns, rows, width) + b.Summary() + ".\n"
}
