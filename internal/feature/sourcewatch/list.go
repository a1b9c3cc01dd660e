package sourcewatch

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
)

// maxWithShapes bounds the sources of one list that get their shapes.
const maxWithShapes = 100

// viewer filters the sources by a user's permissions.
type viewer struct {
	sees        func(source.Source) bool
	seesSamples bool
	skipsShapes bool
}

// localUser is the user of the local socket, who sees everything.
var localUser = viewer{sees: func(source.Source) bool { return true }, seesSamples: true}

// items returns the sources by their keys, without states.
func (c *snapshot) items() map[string]source.Item {
	items := make(map[string]source.Item, len(c.sources))
	for id, s := range c.sources {
		item := source.Item{ID: id, Source: s.Source, Counts: s.Counts, Node: s.latest}
		rate := min(max(item.PerMinute, 0), math.MaxInt32) // a worker can send any number
		item.PerMinute = math.Round(100*rate) / 100
		items[id] = item
	}
	return items
}

// list returns the page of items that q selects. It adds the nodes' gaps to the given ones.
func (c *snapshot) list(ctx context.Context, items map[string]source.Item, q Query, v viewer, gaps []source.Gap) source.List {
	page := []source.Item{}
	for _, item := range items {
		if v.sees(item.Source) && matches(item, strings.ToLower(q.Search)) {
			page = append(page, item)
		}
	}
	slices.SortFunc(page, compareItems)
	total := len(page)
	page = page[min(max(q.Offset, 0), total):]
	if q.Limit > 0 {
		page = page[:min(q.Limit, len(page))]
	}

	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	gaps = append([]source.Gap{}, gaps...)
	for _, name := range sorted.Keys(c.nodes) {
		n := c.nodes[name]
		if n.gap != nil {
			gaps = append(gaps, source.Gap{Node: name, Reason: n.gap.Detail})
			continue
		}
		if err := c.addShapes(ctx, name, page, v); err != nil {
			gaps = append(gaps, source.Gap{Node: name, Reason: fanout.NewGap(name, err).Detail})
		}
		if n.isBehind {
			gaps = append(gaps, source.Gap{
				Node:   name,
				Reason: "its analysis is behind, so its latest events aren't counted yet",
			})
		}
		if senders := v.describe(n.full); senders != "" {
			gaps = append(gaps, source.Gap{
				Node:   name,
				Reason: "its table is full, and leaves out sources of " + senders,
			})
		}
	}
	return source.List{Sources: page, Total: total, Complete: len(gaps) == 0, Gaps: gaps}
}

func matches(item source.Item, text string) bool {
	exactValues := []string{item.ID, string(item.Kind), string(item.State), item.AgentID}
	if text == "" || slices.Contains(exactValues, text) {
		return true
	}
	names := strings.ToLower(item.Name + "\n" + item.Log + "\n" + item.Place())
	return strings.Contains(names, text)
}

func compareItems(a, b source.Item) int {
	switch {
	case a.IsProblem() == b.IsProblem():
		return cmp.Or(cmp.Compare(b.PerMinute, a.PerMinute), cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
	case a.IsProblem():
		return -1
	}
	return 1
}

// addShapes adds the shapes that one node has for the first items.
func (c *snapshot) addShapes(ctx context.Context, node string, items []source.Item, v viewer) error {
	if v.skipsShapes {
		return nil
	}
	wanted := map[string]*source.Item{}
	for i, item := range items[:min(len(items), maxWithShapes)] {
		if item.Understood < item.Recent && slices.Contains(c.sources[item.ID].nodes, node) {
			wanted[item.ID] = &items[i]
		}
	}
	for ids := range slices.Chunk(slices.Collect(maps.Keys(wanted)), shapesPerAnswer) {
		a, err := c.nodes[node].ask(ctx, question{Shapes: ids})
		if err != nil {
			return err
		}
		for _, id := range ids {
			shapes := a.Shapes[id]
			if !v.seesSamples {
				for i, s := range shapes {
					shapes[i] = source.Shape{Shape: s.Shape, Lines: s.Lines}
				}
			}
			wanted[id].Shapes = source.MergeShapes(wanted[id].Shapes, shapes)
		}
	}
	return nil
}

// describe names the senders that the user may know of. It returns "" without such senders.
func (v viewer) describe(senders []source.Sender) string {
	var names []string
	for _, s := range senders {
		owner := event.NodeID
		name := cmp.Or(logging.Cut(s.Name), "devices or nodes")
		if s.Class == source.OfAgents {
			owner = s.Name
			name = "agent " + name
		}
		switch {
		case owner == "":
			names = append(names, "agents")
		case v.sees(source.Source{AgentID: owner}):
			names = append(names, name)
		}
	}
	return enumerate(names)
}

// enumerate sorts names, and joins the first few.
func enumerate(names []string) string {
	const shown = 5
	sort.Strings(names)
	if len(names) > shown {
		return strings.Join(names[:shown], ", ") + " and others"
	}
	return strings.Join(names, ", ")
}

// missingNodes returns the nodes that have given no table.
func (c *snapshot) missingNodes() (gaps []source.Gap) {
	for _, name := range sorted.Keys(c.nodes) {
		if gap := c.nodes[name].gap; gap != nil {
			gaps = append(gaps, source.Gap{Node: name, Reason: gap.Detail})
		}
	}
	return gaps
}
