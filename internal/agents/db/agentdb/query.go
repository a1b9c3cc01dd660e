package agentdb

import (
	"context"
	"errors"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// AgentName returns the page [{"name":…}], or [] for an unknown agent.
func (s *Store) AgentName(ctx context.Context, id agent.ID) (Page, error) {
	return s.rows(ctx, "SELECT name FROM agent WHERE id = ?1", int64(id))
}

// AgentGroup returns the page [{"group":…}] with the agent's comma-separated groups.
// The page is [{}] if the agent has none, and [] for an unknown agent.
func (s *Store) AgentGroup(ctx context.Context, id agent.ID) (Page, error) {
	return s.rows(ctx, "SELECT `group` FROM agent WHERE id = ?1", int64(id))
}

// AgentInfo returns a page with all columns of the agent's row.
func (s *Store) AgentInfo(ctx context.Context, id agent.ID) (Page, error) {
	if err := s.flushAgents(ctx, id); err != nil {
		return Page{}, err
	}
	return s.rows(ctx, "SELECT * FROM agent WHERE id = ?1", int64(id))
}

// Labels returns a page with the agent's labels, ordered by key.
func (s *Store) Labels(ctx context.Context, id agent.ID) (Page, error) {
	return s.rows(ctx, "SELECT id, key, value FROM labels WHERE id = ?1 ORDER BY key", int64(id))
}

// FindAgent returns a page with the ids of the agents that have the given name and were
// registered with the address ip or with a network "ip/…".
func (s *Store) FindAgent(ctx context.Context, name, ip string) (Page, error) {
	return s.rows(ctx, "SELECT id FROM agent WHERE name = ?1 AND (register_ip = ?2 OR"+
		" substr(register_ip, 1, length(?2) + 1) = ?2 || '/' AND length(register_ip) > length(?2) + 1)", name, ip)
}

// AllAgents returns a page with the ids of all agents with id > after, in ascending
// order.
func (s *Store) AllAgents(ctx context.Context, after agent.ID) (Page, error) {
	return s.idPage(ctx, after, -1, func(*record) bool { return true })
}

// NodeFilter restricts AgentsByStatus to at most Limit agents of one node.
type NodeFilter struct {
	Node  string
	Limit int64 // negative for no limit
}

// AgentsByStatus returns a page with the ids of the agents that have the given
// connection status and id > after, in ascending order. An invalid status matches no
// agent.
func (s *Store) AgentsByStatus(ctx context.Context, after agent.ID, status string, node *NodeFilter) (Page, error) {
	if !agent.Status(status).Valid() {
		return newPager().page(), ctx.Err()
	}
	wanted, limit := agent.Status(status), int64(-1)
	if node == nil {
		return s.idPage(ctx, after, limit, func(r *record) bool { return r.status == wanted })
	}
	limit = node.Limit
	return s.idPage(ctx, after, limit, func(r *record) bool {
		return r.status == wanted && r.node == node.Node
	})
}

// idPage returns a page with the ids of the agents for which match returns true. It
// answers from memory. match runs while s.roster is locked.
func (s *Store) idPage(ctx context.Context, after agent.ID, limit int64, match func(*record) bool) (Page, error) {
	if ctx.Err() != nil {
		return Page{}, context.Cause(ctx)
	}
	p := newPager()
	for r := range s.roster.after(after) {
		if limit >= 0 && int64(p.rows) >= limit {
			break
		}
		if match(r) && !p.add(func(dst []byte) []byte { return appendID(dst, r.id) }) {
			break
		}
	}
	return p.page(), nil
}

// SQL runs one statement and ignores any text after it. It returns the rows as JSON
// objects and stops after the row that exceeds 64 KiB. A statement that writes fails
// with ErrWriteRefused unless both write and Options.AllowWrites are set. The statement
// can't access other files, change settings or control transactions. On an elected
// master, one that changes groups fails with ErrReplicated.
func (s *Store) SQL(ctx context.Context, statement string, write bool) (Page, error) {
	if endsTransaction(statement) {
		return newPager().page(), nil
	}
	ctx, cancel := context.WithTimeout(ctx, s.o.QueryTime)
	defer cancel()
	p, guard := newPagerOf(sqlLimit), newReadGuard(statement, !s.hasUnflushed())
	run := func(c *sqlitedb.Conn) error {
		*p = *newPagerOf(sqlLimit)
		return sqlitedb.GuardReads(c, guard.mayRead, func() error { return runStatement(c, statement, p) })
	}
	err := s.read(ctx, run)
	if guard.keepalive {
		s.journal.pause()
	}
	if !guard.flushed && (guard.keepalive || guard.syncStatus) {
		if err := s.flushAll(ctx); err != nil {
			return Page{}, err
		}
		guard.flushed = true
		err = s.read(ctx, run)
	}
	if err == nil || !errors.Is(err, sqlitedb.ErrReadOnly) {
		return p.page(), err
	}
	if !write || !s.o.AllowWrites {
		return Page{}, ErrWriteRefused
	}
	err = s.runExclusive(ctx, func(context.Context) error {
		// Use the caller's context, so that a slow statement can be cancelled.
		err := s.db.Load().WriteThen(ctx, sqlitedb.SyncFull, func(c *sqlitedb.Conn) error {
			// Flush first: the in-memory records are reloaded from the table
			// afterwards, which would lose their unflushed changes.
			if err := s.flushDirectly(c); err != nil {
				return err
			}
			guard.flushed = true
			if err := s.keepingGroups(c, run); err != nil {
				return err
			}
			return emptyJournal(c) // the statement may have changed or dropped the table
		}, func(c *sqlitedb.Conn) {
			s.journal.clear()
			s.noteBulkChange()
			s.reloadAfterWrite(c, setsOnlyStates(statement))
			if lower := strings.ToLower(statement); strings.Contains(lower, "belongs") || strings.Contains(lower, "group") {
				s.roster.setConsistent(false)
			}
			s.infoSignal.notify()
			s.groupsSignal.notify()
		})
		return asQueryError(err)
	})
	return p.page(), err
}

// endsTransaction reports whether a statement begins or ends a transaction. Clients send
// such statements around their own. Store.SQL ignores them, because it commits each
// statement itself.
func endsTransaction(statement string) bool {
	word, _, _ := strings.Cut(strings.TrimSpace(statement), " ")
	switch strings.ToLower(strings.TrimRight(word, ";")) {
	case "begin", "commit", "end", "rollback":
		return true
	default:
		return false
	}
}

// setsOnlyStates reports whether a statement is an UPDATE that only assigns simple
// values to agents' status and time columns. If in doubt, it returns false.
//
// Other programs use such updates to mark agents for sending to the master. The cached
// hash of each agent's data (record.fingerprint) doesn't cover these columns, so it
// stays valid after such an update.
func setsOnlyStates(statement string) bool {
	rest, ok := strings.CutPrefix(statement, "UPDATE agent SET ")
	if !ok {
		return false
	}
	rest, _, _ = strings.Cut(rest, " WHERE ")
	for assignment := range strings.SplitSeq(rest, ", ") {
		column, value, ok := strings.Cut(assignment, " = ")
		switch column {
		case "last_keepalive", "sync_status", "connection_status", "disconnection_time", "status_code":
		default:
			return false
		}
		if inner, quoted := strings.CutPrefix(value, "'"); quoted {
			if value, ok = strings.CutSuffix(inner, "'"); !ok {
				return false // no closing quote: we may have split inside a string literal
			}
		}
		if !ok || strings.Trim(value, "_0123456789abcdefghijklmnopqrstuvwxyz") != "" {
			return false
		}
	}
	return true
}

// sqlLimit is the result size, in bytes, at which Store.SQL stops reading rows. It
// equals the maximum size of a reply on the database socket.
const sqlLimit = 65536

func runStatement(c *sqlitedb.Conn, statement string, p *pager) error {
	var m members
	err := sqlitedb.SelectOne(c, statement, func(st *sqlitedb.Stmt) error {
		if m == nil {
			m = membersOf(st)
		}
		if p.rows > 0 {
			p.buf = append(p.buf, ',')
		}
		p.buf, p.rows = m.appendRow(p.buf, st), p.rows+1
		if len(p.buf) > p.limit {
			p.full = true
			return errStop
		}
		return nil
	})
	return ignoreStop(err)
}

// Query runs a read-only statement with the given parameters and calls the callback once
// for every row. It sees one consistent snapshot and times out after Options.QueryTime. The
// column sync_status may be out of date; last_keepalive is current if the statement
// mentions it by name. Recently used statements are cached. SQLite's errors are returned as
// a QueryError.
func (s *Store) Query(ctx context.Context, statement string, args []any, each func(*sqlitedb.Stmt) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.QueryTime)
	defer cancel()
	if strings.Contains(statement, "last_keepalive") {
		s.journal.pause()
		if err := s.flushJournal(ctx); err != nil {
			return err
		}
	}
	return s.read(ctx, func(c *sqlitedb.Conn) error { return s.recent.Select(c, statement, each, args...) })
}

// QueryAgents is like Query for a statement that reads only the rows of the given agents. It first
// writes only their latest keep-alives to the rows, not those of all agents.
func (s *Store) QueryAgents(ctx context.Context, ids []agent.ID, statement string, args []any, each func(*sqlitedb.Stmt) error) error {
	ctx, cancel := context.WithTimeout(ctx, s.o.QueryTime)
	defer cancel()
	if strings.Contains(statement, "last_keepalive") {
		if err := s.flushRows(ctx, slices.DeleteFunc(slices.Clone(ids), func(id agent.ID) bool { return !s.journal.isBehind(id) })); err != nil {
			return err
		}
	}
	return s.read(ctx, func(c *sqlitedb.Conn) error { return s.recent.Select(c, statement, each, args...) })
}

// AgentNames returns the names of the given agents, from memory. It omits unknown agents.
func (s *Store) AgentNames(_ context.Context, ids []agent.ID) (map[agent.ID]string, error) {
	names := make(map[agent.ID]string, len(ids))
	for _, id := range ids {
		if r, ok := s.roster.get(id); ok {
			names[id] = r.name
		}
	}
	return names, nil
}

// EachContext calls the function each for every agent, including agent 0, with the JSON
// object {"id":…,"version":…,"name":…,"ip":…}. The function must not keep the slice.
func (s *Store) EachContext(ctx context.Context, each func(row []byte)) error {
	var m members
	var row []byte
	return s.Query(ctx, "SELECT id, version, name, ip FROM agent ORDER BY id", nil, func(st *sqlitedb.Stmt) error {
		if m == nil {
			m = membersOf(st)
		}
		row = m.appendRow(row[:0], st)
		each(row)
		return nil
	})
}
