package agentreader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// startPage is the initial number of rows per query. Walk halves it whenever the server
// truncates a reply (docs/internals/agentdb.md#pages).
const startPage = 256

// errTruncated is returned when the server has truncated a long reply.
var errTruncated = errors.New("the reply was truncated")

// Query runs an SQL statement and decodes the rows into a slice of structs.
func Query[R any](ctx context.Context, c *wdb.Conn, statement string) (rows []R, err error) {
	payload, _, err := c.Call(ctx, "global sql "+statement)
	if err != nil {
		return nil, err
	}
	if len(payload)+len("ok ") >= wdb.MaxReply {
		return nil, errTruncated
	}
	if err := json.Unmarshal(payload, &rows); err != nil {
		return nil, fmt.Errorf("read the rows of the database: %w", err)
	}
	return rows, nil
}

// Count runs a statement that selects one number in a column named "n". It returns 0 if
// the statement returns no row.
func Count(ctx context.Context, c *wdb.Conn, statement string) (int, error) {
	rows, err := Query[countRow](ctx, c, statement)
	if err != nil || len(rows) == 0 {
		return 0, err
	}
	return rows[0].N, nil
}

// Walk fetches the rows with id > after, page by page, and stops after limit rows (0
// means no limit). The function page must return the SQL statement for one page. The
// function each is called for every row and must return the row's id.
func Walk[R any](ctx context.Context, c *wdb.Conn, page func(after int64, limit int) string, after int64, limit int, each func(R) (id int64, err error)) error {
	size := startPage
	for given := 0; limit == 0 || given < limit; {
		want := size
		if limit > 0 {
			want = min(size, limit-given)
		}
		rows, err := Query[R](ctx, c, page(after, want))
		if errors.Is(err, errTruncated) && size > 1 {
			size = max(want/2, 1)
			continue
		}
		if err != nil {
			return err
		}
		for _, r := range rows {
			if after, err = each(r); err != nil {
				return err
			}
		}
		given += len(rows)
		if len(rows) < want {
			return nil
		}
	}
	return nil
}

// sqlBackend queries the socket with plain SQL, which wazuh-db understands too.
type sqlBackend struct{ conn *wdb.Conn }

func (q sqlBackend) list(ctx context.Context, f Filter, each func(Agent) error) (int, error) {
	total, err := Count(ctx, q.conn, f.count())
	if err != nil {
		return 0, err
	}
	return total, Walk(ctx, q.conn, f.page, f.After, f.Limit, func(r agentRow) (int64, error) { return r.ID, each(r.agent()) })
}

func (q sqlBackend) counts(ctx context.Context) (c Counts, err error) {
	rows, err := Query[countRow](ctx, q.conn, countStatement)
	if err != nil {
		return c, err
	}
	c = Counts{ByStatus: map[string]int{}, ByNode: map[string]map[string]int{}}
	for _, r := range rows {
		c.add(r)
	}
	return c, nil
}

func (q sqlBackend) close() error { return q.conn.Close() }

// ErrNoFile is returned, together with wdb.ErrNoServer, if the installation directory
// has no database file.
var ErrNoFile = errors.New("the node has never run")

// fileBackend reads the database file directly.
type fileBackend struct {
	db   *sqlitedb.DB
	view string // WITH clause that makes an older schema look current; may be ""
}

func openFile(ctx context.Context, path string) (*fileBackend, error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%s doesn't exist; %w", path, ErrNoFile)
	}
	var view string
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, ReadOnly: true, Setup: func(c *sqlitedb.Conn) (err error) {
		view, err = agentdb.AgentView(c)
		return err
	}})
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", path, err)
	}
	return &fileBackend{db, view}, nil
}

func (b *fileBackend) close() error { return b.db.Close() }

func (b *fileBackend) list(ctx context.Context, f Filter, each func(Agent) error) (total int, err error) {
	limit := f.Limit
	if limit == 0 {
		limit = -1
	}
	err = b.db.Read(ctx, func(c *sqlitedb.Conn) error {
		err := sqlitedb.Select(c, b.view+f.count(), func(s *sqlitedb.Stmt) error {
			total = s.ColumnInt(0)
			return nil
		})
		if err != nil {
			return err
		}
		later, err := agentdb.JournalKeepalives(c) // keep-alives that a killed node had not yet written to the rows
		if err != nil {
			return err
		}
		return sqlitedb.Select(c, b.view+f.page(f.After, limit), func(s *sqlitedb.Stmt) error {
			r := agentRow{
				ID:            s.ColumnInt64(0),
				Name:          s.ColumnText(1),
				IP:            s.ColumnText(2),
				Status:        s.ColumnText(3),
				Node:          s.ColumnText(4),
				Version:       s.ColumnText(5),
				Groups:        s.ColumnText(6),
				LastKeepalive: s.ColumnInt64(7),
				System:        s.ColumnText(8),
			}
			if !s.ColumnIsNull(7) {
				r.LastKeepalive = max(r.LastKeepalive, later[agent.ID(r.ID)])
			}
			return each(r.agent())
		})
	})
	return total, err
}

func (b *fileBackend) counts(ctx context.Context) (Counts, error) {
	counts := Counts{ByStatus: map[string]int{}, ByNode: map[string]map[string]int{}}
	err := b.db.Read(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, b.view+countStatement, func(s *sqlitedb.Stmt) error {
			counts.add(countRow{Node: s.ColumnText(0), Status: s.ColumnText(1), N: s.ColumnInt(2)})
			return nil
		})
	})
	return counts, err
}

func idOf(a Agent) (int64, error) {
	id, err := agent.ParseID(a.ID)
	return int64(id), err
}
