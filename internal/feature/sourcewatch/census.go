package sourcewatch

import (
	"context"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/input/source"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/platform/sorted"
)

// askTime is how long a node may take to send all its rows, or all shapes.
const askTime = 4 * time.Second

// census holds the tables of all nodes at one moment.
type census struct {
	nodes   map[string]*nodeState
	sources map[string]*sighting // by key
}

type nodeState struct {
	ask      asker
	err      error // why the node gave no table
	isBehind bool
	full     []source.Sender
}

// sighting is the sum of a source's rows.
type sighting struct {
	source.Row
	nodes  []string
	latest string        // the node with the last event
	idle   time.Duration // since that event, by that node's clock
}

// takeCensus asks all nodes at the same time.
func takeCensus(ctx context.Context, nodes map[string]asker) *census {
	ctx, cancel := context.WithTimeout(ctx, askTime)
	defer cancel()
	c := &census{nodes: map[string]*nodeState{}, sources: map[string]*sighting{}}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for name, ask := range nodes {
		asking.Go(func() {
			table, err := readTable(ctx, ask)
			mu.Lock()
			defer mu.Unlock()
			c.nodes[name] = &nodeState{
				ask:      ask,
				err:      err,
				isBehind: table.IsBehind,
				full:     table.Full[:min(len(table.Full), maxFull)],
			}
			c.add(name, table)
		})
	}
	asking.Wait()
	return c
}

// readTable returns a node's first answer, with the rows of all further ones.
func readTable(ctx context.Context, ask asker) (answer, error) {
	table, err := ask(ctx, question{})
	if err != nil {
		return answer{}, err
	}
	page := table
	for len(page.Rows) == rowsPerAnswer && len(table.Rows) < source.MaxSources {
		last := page.Rows[len(page.Rows)-1]
		if page, err = ask(ctx, question{After: last.Key()}); err != nil {
			return answer{}, err
		}
		table.Rows = append(table.Rows, page.Rows...)
	}
	if len(table.Rows) > source.MaxSources {
		return answer{}, fanout.ErrTooLong
	}
	return table, nil
}

func (c *census) add(node string, table answer) {
	for _, row := range table.Rows {
		isForeign := row.LocalTo != "" && row.LocalTo != node
		if isForeign || !row.IsValid() {
			continue
		}
		id := row.Key()
		s := c.sources[id]
		if s == nil {
			s = new(sighting)
			c.sources[id] = s
		}
		if idle := table.Now.Sub(row.Last).Abs(); s.latest == "" || idle < s.idle {
			s.latest = node
			s.idle = idle
		}
		s.Add(row)
		s.nodes = append(s.nodes, node)
	}
}

// wouldShow reports whether the census would show new lines of a source that arrive at a node.
func (c *census) wouldShow(node, id string, s source.Source) bool {
	n := c.nodes[node]
	if n == nil || n.err != nil || n.isBehind {
		return false
	}
	// A file's row doesn't prove that the table has room for the file with the next date.
	hasRoom := c.sources[id] != nil && slices.Contains(c.sources[id].nodes, node) && !s.IsSeries()
	return hasRoom || !slices.ContainsFunc(n.full, func(full source.Sender) bool { return full.Covers(s) })
}

// blindNodes returns the nodes to which a device or an HTTP sender may have moved unnoticed.
func (c *census) blindNodes(id string, s source.Source) []string {
	if s.HasAgent() || s.LocalTo != "" {
		return nil
	}
	nodes := sorted.Keys(c.nodes)
	return slices.DeleteFunc(nodes, func(node string) bool { return c.wouldShow(node, id, s) })
}
