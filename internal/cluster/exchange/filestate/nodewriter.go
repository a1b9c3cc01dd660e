package filestate

import (
	"context"
	"log/slog"
	"maps"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// nodeChange either writes the state of a node or, if write is nil, deletes the node
// named forget.
type nodeChange struct {
	forget string
	write  *NodeState
}

// writeNodes writes a batch's changes to node states, including deletions of nodes, in
// one transaction. If the batch has file rows for a node that has no state yet, that
// node gets an empty state.
func (s *Store) writeNodes(ctx context.Context, names []string, batch map[string]*update) error {
	now := time.Now()
	after := maps.Clone(s.nodes) // replaces s.nodes after the commit
	var steps []nodeChange
	for _, name := range names {
		steps = s.planNode(steps, after, name, batch[name], now)
	}
	if len(steps) > 0 {
		err := s.database().Write(ctx, func(c *sqlitedb.Conn) error { return writeNodeChanges(c, steps, now) })
		if err != nil {
			return err
		}
	}
	s.nodes = after
	for _, o := range batch {
		o.forget, o.node = false, nil
	}
	return nil
}

// planNode appends to steps the database changes that the update o requires for the
// named node. It also makes the same changes to the in-memory table r.
func (s *Store) planNode(steps []nodeChange, r nodeTable, name string, o *update, now time.Time) []nodeChange {
	if o.forget {
		steps = append(steps, nodeChange{forget: name})
		delete(r, name)
	}
	if o.node == nil && o.rows == nil {
		return steps
	}
	old := r[name]
	if old != nil && (o.node == nil || old.state.equal(*o.node)) {
		return steps
	}
	next := &nodeRecord{state: NodeState{Node: name}, touched: now}
	if o.node != nil {
		next.state = o.node.stored()
	}
	if old != nil {
		next.snapshot, next.indexed, next.merged, next.updates = old.snapshot, old.indexed, old.merged, old.updates
	} else if len(r) >= s.limit {
		gone, ok := r.oldestAbsent()
		if !ok {
			s.log.Warn("Too many connected nodes: file states dropped.", slog.Int("limit", s.limit), slog.String("node", name))
			return steps
		}
		steps = append(steps, nodeChange{forget: gone})
		delete(r, gone)
	}
	r[name] = next
	return append(steps, nodeChange{write: &next.state})
}

func writeNodeChanges(c *sqlitedb.Conn, steps []nodeChange, now time.Time) error {
	for _, st := range steps {
		var err error
		if st.write != nil {
			err = writeNode(c, *st.write, now)
		} else {
			err = deleteNode(c, st.forget)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func deleteNode(c *sqlitedb.Conn, node string) error {
	source, err := sourceNode(c)
	if err == nil && source == node {
		err = expand(c, source, source)
	}
	for _, table := range []string{"inherited", "file_state", "file_count", "node_state"} {
		if err == nil {
			err = sqlitedb.Exec(c, "DELETE FROM "+table+" WHERE node = ?1", node)
		}
	}
	return err
}
