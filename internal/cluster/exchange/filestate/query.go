package filestate

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// Filter selects rows. The zero value selects all rows.
type Filter struct {
	Node       string // only this node
	State      State  // only this state
	FilePrefix string // only paths with this prefix
	Limit      int    // maximum number of rows; 0 means no limit
}

// Walk calls each for the rows that match f in the database at path, sorted by node and file. It
// stops at the first error from each and returns it. A missing database is fs.ErrNotExist.
//
// Another process may be writing the database. Walk reads page by page, so each row then appears at
// most once, in its old or new state.
func Walk(ctx context.Context, path string, f Filter, each func(Row) error) error {
	return withDatabase(ctx, path, func(db *sqlitedb.DB) error {
		var nodes []string
		err := db.Read(ctx, func(c *sqlitedb.Conn) error {
			return readNodes(c, func(n NodeState, _ time.Time) {
				if f.Node == "" || f.Node == n.Node {
					nodes = append(nodes, n.Node)
				}
			})
		})
		if err != nil {
			return err
		}
		return walkNodes(ctx, db, nodes, f, each)
	})
}

// Walk calls each for the files of one node whose paths have the prefix, in order. It
// stops at the first error from each and returns it.
func (s *Store) Walk(ctx context.Context, node, prefix string, each func(Row) error) error {
	return walkNodes(ctx, s.database(), []string{node}, Filter{FilePrefix: prefix}, each)
}

func walkNodes(ctx context.Context, db *sqlitedb.DB, nodes []string, f Filter, each func(Row) error) error {
	left := f.Limit
	for _, f.Node = range nodes {
		k := cursor{db: db, filter: f, size: pageRows}
		for {
			r, err := k.peek(ctx)
			if err != nil {
				return err
			}
			if r == nil {
				break
			}
			k.advance()
			left--
			if err := each(*r); err != nil || left == 0 {
				return err
			}
		}
	}
	return nil
}

// Counts returns the number of files by node and state from the database at path.
func Counts(ctx context.Context, path string) (map[string]map[State]int, error) {
	var counts map[string]map[State]int
	err := withDatabase(ctx, path, func(db *sqlitedb.DB) (err error) {
		counts, err = readCounts(ctx, db)
		return err
	})
	return counts, err
}

// Counts returns the number of files by node and state.
func (s *Store) Counts(ctx context.Context) (map[string]map[State]int, error) {
	counts, err := readCounts(ctx, s.database())
	if err != nil {
		return nil, fmt.Errorf("count file states in %s: %w", s.path, err)
	}
	return counts, nil
}

func readCounts(ctx context.Context, db *sqlitedb.DB) (map[string]map[State]int, error) {
	counts := make(map[string]map[State]int)
	err := db.Read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, `SELECT node, state, files FROM file_count`, func(s *sqlitedb.Stmt) error {
			node := s.ColumnText(0)
			if counts[node] == nil {
				counts[node] = make(map[State]int, 4)
			}
			counts[node][State(s.ColumnText(1))] = s.ColumnInt(2)
			return nil
		})
	})
	return counts, err
}

// Nodes returns all nodes of the database at path, sorted by name.
func Nodes(ctx context.Context, path string) ([]NodeState, error) {
	var nodes []NodeState
	err := withDatabase(ctx, path, func(db *sqlitedb.DB) error {
		return db.Read(ctx, func(c *sqlitedb.Conn) error {
			return readNodes(c, func(n NodeState, _ time.Time) { nodes = append(nodes, n) })
		})
	})
	return nodes, err
}

// withDatabase opens the database at path read-only, calls use and closes the database.
func withDatabase(ctx context.Context, path string, use func(*sqlitedb.DB) error) (err error) {
	o := options(path)
	o.Readers, o.ReadOnly = 1, true
	db, err := openAnyVersion(ctx, o)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if err := use(db); err != nil {
		return fmt.Errorf("read file states from %s: %w", path, err)
	}
	return nil
}
