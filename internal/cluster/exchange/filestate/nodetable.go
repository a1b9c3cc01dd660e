package filestate

import (
	"context"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// nodeTable is the writer's in-memory copy of the nodes in the database, by name.
type nodeTable map[string]*nodeRecord

type nodeRecord struct {
	state    NodeState        // the state as stored in the database
	touched  time.Time        // when the node was last written to the database
	snapshot summary          // counts and hashes of the node's last stored file list; valid only if merged is set
	merged   bool             // the node's rows in the database match the snapshot field
	indexed  *indexedSnapshot // that file list itself; valid only if merged is set, and nil if it has many other rows
	updates  int              // number of times that mergeChanges has written the node's rows
}

// readNodeTable loads the nodes that an earlier process stored, and marks them all as
// disconnected.
func readNodeTable(ctx context.Context, db *sqlitedb.DB) (nodeTable, error) {
	r := make(nodeTable)
	err := db.Write(ctx, func(c *sqlitedb.Conn) error {
		if err := sqlitedb.Exec(c, `UPDATE node_state SET connected = 0 WHERE connected <> 0`); err != nil {
			return err
		}
		return readNodes(c, func(n NodeState, touched time.Time) {
			r[n.Node] = &nodeRecord{state: n, touched: touched}
		})
	})
	return r, err
}

// oldestAbsent returns the least recently updated of the disconnected nodes.
func (r nodeTable) oldestAbsent() (node string, ok bool) {
	var oldest time.Time
	for name, k := range r {
		if k.state.Connected {
			continue
		}
		if !ok || k.touched.Before(oldest) || k.touched.Equal(oldest) && name < node {
			node, oldest, ok = name, k.touched, true
		}
	}
	return node, ok
}

// master returns the name of the running master, or "" in a worker's database.
func (r nodeTable) master() string {
	for name, k := range r {
		if k.state.Role == "master" && k.state.Connected {
			return name
		}
	}
	return ""
}

// inheritFrom decides whether a node's new rows, summarised by sum, may be deduplicated
// against the master's (see compact). It returns the master's name if so, and ""
// otherwise.
//
// A worker qualifies if it has a row for each of the master's files and none is
// pending. Waiting for pending files means that files which changed together mostly get
// the same timestamp on the worker too.
func (r nodeTable) inheritFrom(node string, sum summary) string {
	master := r.master()
	if k := r[master]; node == master || k != nil && k.merged && k.snapshot.names == sum.names && sum.counts[Pending] == 0 {
		return master
	}
	return ""
}
