package sourcewatch

import (
	"context"
	"math"
	"slices"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/sorted"
)

// askTime is how long a node may take to send all shapes, or rowsInAskTime of its rows.
const askTime, rowsInAskTime = 4 * time.Second, 40_000

// snapshot holds the tables of all nodes at one moment.
type snapshot struct {
	nodes   map[string]*nodeState
	sources map[string]*sourceTotal // by key
}

type nodeState struct {
	ask      asker
	gap      *fanout.Gap // why the node gave no table
	isBehind bool
	full     []source.Sender
}

// sourceTotal is the sum of a source's rows.
type sourceTotal struct {
	source.Row
	nodes  []string
	latest string        // the node with the last event
	idle   time.Duration // since that event, by that node's clock
}

// table is a node's first answer, with the rows of all further ones.
type table struct {
	answer
	ask asker
}

// takeSnapshot asks all nodes for their tables. n is this node.
func (n Node) takeSnapshot(ctx context.Context, cluster *fanout.Cluster) *snapshot {
	maxRows := source.MaxSources(n.Enrolled())
	tables, gaps := fanout.Ask(ctx, cluster, fanout.Question[table]{
		Feature: protocol.Feature,
		Timeout: askTime * time.Duration(max(maxRows/rowsInAskTime, 1)),
		Own: func(ctx context.Context) (table, error) {
			all, err := n.answer(ctx, question{rows: math.MaxInt})
			return table{answer: all, ask: n.answer}, err
		},
		Worker: func(ctx context.Context, s *session.Session) (table, error) {
			return readTable(ctx, askerOf(s), maxRows)
		},
	})
	c := &snapshot{nodes: map[string]*nodeState{}, sources: map[string]*sourceTotal{}}
	for _, gap := range gaps {
		c.nodes[gap.Node] = &nodeState{gap: &gap}
	}
	for name, t := range tables {
		c.nodes[name] = &nodeState{ask: t.ask, isBehind: t.IsBehind, full: t.Full[:min(len(t.Full), maxFull)]}
		c.add(name, t.answer)
	}
	return c
}

func askerOf(s *session.Session) asker {
	return func(ctx context.Context, q question) (answer, error) {
		return fanout.Call(ctx, s, nodeCommand, q, maxAnswerBytes)
	}
}

// readTable reads a worker's table. Beyond maxRows, it reports the table as full: a worker keeps the
// sources of removed agents for a while.
func readTable(ctx context.Context, ask asker, maxRows int) (table, error) {
	all, err := ask(ctx, question{})
	if err != nil {
		return table{}, err
	}
	page := all
	for len(page.Rows) == rowsPerAnswer && len(all.Rows) <= maxRows {
		last := page.Rows[len(page.Rows)-1]
		if page, err = ask(ctx, question{After: last.Key()}); err != nil {
			return table{}, err
		}
		all.Rows = append(all.Rows, page.Rows...)
	}
	if len(all.Rows) > maxRows {
		all.Rows = all.Rows[:maxRows]
		all.Full = source.AllClasses()
	}
	return table{answer: all, ask: ask}, nil
}

func (c *snapshot) add(node string, a answer) {
	for _, row := range a.Rows {
		isForeign := row.LocalTo != "" && row.LocalTo != node
		if isForeign || !row.IsValid() {
			continue
		}
		id := row.Key()
		s := c.sources[id]
		if s == nil {
			s = new(sourceTotal)
			c.sources[id] = s
		}
		if idle := a.Now.Sub(row.Last).Abs(); s.latest == "" || idle < s.idle {
			s.latest = node
			s.idle = idle
		}
		s.Add(row)
		s.nodes = append(s.nodes, node)
	}
}

// wouldShow reports whether the snapshot would show new lines of a source that arrive at a node.
func (c *snapshot) wouldShow(node, id string, s source.Source) bool {
	n := c.nodes[node]
	if n == nil || n.gap != nil || n.isBehind {
		return false
	}
	// A file's row doesn't prove that the table has room for the file with the next date.
	hasRoom := c.sources[id] != nil && slices.Contains(c.sources[id].nodes, node) && !s.IsSeries()
	return hasRoom || !slices.ContainsFunc(n.full, func(full source.Sender) bool { return full.Covers(s) })
}

// blindNodes returns the nodes to which a device or an HTTP sender may have moved unnoticed.
func (c *snapshot) blindNodes(id string, s source.Source) []string {
	if s.HasAgent() || s.LocalTo != "" {
		return nil
	}
	nodes := sorted.Keys(c.nodes)
	return slices.DeleteFunc(nodes, func(node string) bool { return c.wouldShow(node, id, s) })
}
