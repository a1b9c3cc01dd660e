package sqlitedb

import (
	"slices"
	"sync"
	"weak"
)

const (
	// recentStatements is the number of prepared statements that a StmtCache keeps per
	// connection.
	recentStatements = 16
	// recentBytes limits the combined size of a cached statement's text and arguments.
	recentBytes = 4 << 10
)

// StmtCache is an LRU cache of prepared statements for queries built from user input.
// Most such queries repeat, but their number is unbounded, so each connection keeps
// only the most recent ones. The zero value is ready to use. It is safe for concurrent
// use.
type Recent struct {
	mu sync.Mutex
	of map[weak.Pointer[Conn]][]string // queries per connection, most recently used last
}

// Select is like the function Select, but limits how many statements stay prepared.
func (r *Recent) Select(c *Conn, query string, each func(*Stmt) error, args ...any) error {
	if !keepable(query, args) {
		return SelectOnce(c, query, each, args...)
	}
	if old := r.used(c, query); old != "" {
		drop(c, old)
	}
	return Select(c, query, each, args...)
}

// cacheable reports whether a query and its arguments fit within recentBytes.
func keepable(query string, args []any) bool {
	size := len(query)
	for _, a := range args {
		switch v := a.(type) {
		case string:
			size += len(v)
		case []byte:
			size += len(v)
		}
	}
	return size <= recentBytes
}

// touch marks query as the most recently used on c. It returns the query to evict, or
// "".
func (r *Recent) used(c *Conn, query string) (old string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	key := weak.Make(c)
	list, known := r.of[key]
	if !known {
		r.forget()
	}
	switch i := slices.Index(list, query); {
	case i >= 0:
		list = slices.Delete(list, i, i+1)
	case len(list) == recentStatements:
		old, list = list[0], slices.Delete(list, 0, 1)
	}
	r.of[key] = append(list, query)
	return old
}

// prune removes the entries of garbage-collected connections.
func (r *Recent) forget() {
	if r.of == nil {
		r.of = make(map[weak.Pointer[Conn]][]string)
	}
	for key := range r.of {
		if key.Value() == nil {
			delete(r.of, key)
		}
	}
}

// drop frees the prepared statement for query. A query that doesn't compile has none.
func drop(c *Conn, query string) {
	if s, err := c.Prepare(query); err == nil {
		_ = s.Finalize() //nolint:misspell // the library's spelling; the error is that of its last run
	}
}
