package sqlitedb

import (
	"slices"
	"sync"
	"weak"
)

const (
	// maxCachedStmts is the number of prepared statements that a StmtCache keeps per
	// connection.
	maxCachedStmts = 16
	// maxCachedBytes limits the combined size of a cached statement's text and arguments.
	maxCachedBytes = 4 << 10
)

// StmtCache is an LRU cache of prepared statements for queries built from user input.
// Most such queries repeat, but their number is unbounded, so each connection keeps
// only the most recent ones. The zero value is ready to use. It is safe for concurrent
// use.
type StmtCache struct {
	mu     sync.Mutex
	byConn map[weak.Pointer[Conn]][]string // queries per connection, most recently used last
}

// Select is like the function Select, but limits how many statements stay prepared.
func (r *StmtCache) Select(c *Conn, query string, each func(*Stmt) error, args ...any) error {
	if !cacheable(query, args) {
		return SelectOnce(c, query, each, args...)
	}
	if old := r.touch(c, query); old != "" {
		drop(c, old)
	}
	return Select(c, query, each, args...)
}

// cacheable reports whether a query and its arguments fit within maxCachedBytes.
func cacheable(query string, args []any) bool {
	size := len(query)
	for _, a := range args {
		switch v := a.(type) {
		case string:
			size += len(v)
		case []byte:
			size += len(v)
		}
	}
	return size <= maxCachedBytes
}

// touch marks query as the most recently used on c. It returns the query to evict, or
// "".
func (r *StmtCache) touch(c *Conn, query string) (old string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := weak.Make(c)
	list, known := r.byConn[key]
	if !known {
		r.prune()
	}
	switch i := slices.Index(list, query); {
	case i >= 0:
		list = slices.Delete(list, i, i+1)
	case len(list) == maxCachedStmts:
		old, list = list[0], slices.Delete(list, 0, 1)
	}
	r.byConn[key] = append(list, query)
	return old
}

// prune removes the entries of garbage-collected connections.
func (r *StmtCache) prune() {
	if r.byConn == nil {
		r.byConn = make(map[weak.Pointer[Conn]][]string)
	}
	for key := range r.byConn {
		if key.Value() == nil {
			delete(r.byConn, key)
		}
	}
}

// drop frees the prepared statement for query. It does nothing if the query is invalid,
// since no statement was cached then.
func drop(c *Conn, query string) {
	if s, err := c.Prepare(query); err == nil {
		_ = s.Finalize() //nolint:misspell // the library's spelling; the error is that of its last run
	}
}
