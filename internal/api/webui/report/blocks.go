package report

import (
	"context"
	"slices"

	"testudo/internal/analysis/respond/block"
)

// addBlocks lists the blocks that users placed in the period, the newest first.
func (c *collector) addBlocks(ctx context.Context) {
	t := &c.Blocks
	list, err := c.ask.Blocks(ctx)
	if err != nil {
		t.Failure = c.ask.Explain(err)
		return
	}
	var placed []*block.Block
	hasOthers := false
	for i := range list.Blocks {
		b := &list.Blocks[i]
		switch {
		case b.Created.Before(c.Since) || !b.Created.Before(c.Until):
		case c.Group == "" || b.All || b.Group == c.Group:
			placed = append(placed, b)
		default:
			hasOthers = true
		}
	}
	if hasOthers {
		t.Notes = append(t.Notes, "Blocks for single agents or for other groups aren’t listed.")
	}
	slices.SortStableFunc(placed, func(a, b *block.Block) int { return b.Created.Compare(a.Created) })
	t.keep(placed, maxActions)
}
