package agentreader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
)

// Origin names the data source of a Reader.
type Origin string

// The data sources of a Reader.
const (
	ViaNode Origin = "node"    // a Testudo node, through its extension commands
	ViaSQL  Origin = "service" // another database server, through SQL
	File    Origin = "file"    // the database file, if no server is running
	Memory  Origin = "memory"  // the list passed to FromList
)

// backend implements Reader for one Origin.
type backend interface {
	// list implements Reader.List.
	list(ctx context.Context, f Filter, each func(Agent) error) (total int, err error)
	counts(ctx context.Context) (Counts, error)
	close() error
}

// Reader reads the agents of one node. It is safe for concurrent use.
type Reader struct {
	conn  *wdb.Conn // the database socket; nil if local is set
	local backend   // the database file or an in-memory list; nil if conn is set

	mu     sync.Mutex
	origin Origin // for a socket: ViaNode, or ViaSQL after falling back to plain SQL
}

// Open returns a Reader for the database in the installation directory home. It uses
// the socket if a process serves it, and the database file otherwise. If neither is
// available, the error is wdb.ErrNoServer.
func Open(ctx context.Context, home string) (*Reader, error) {
	conn, err := wdb.ConnectHome(ctx, home)
	if err == nil {
		return &Reader{conn: conn, origin: ViaNode}, nil
	}
	if !errors.Is(err, wdb.ErrNoServer) {
		return nil, err
	}
	file, fileErr := openFile(ctx, filepath.Join(home, layout.GlobalDB))
	if fileErr != nil {
		return nil, errors.Join(err, fileErr)
	}
	return &Reader{local: file, origin: File}, nil
}

// OpenSocket returns a Reader for the database socket at path.
func OpenSocket(ctx context.Context, path string) (*Reader, error) {
	conn, err := wdb.Connect(ctx, path)
	if err != nil {
		return nil, err
	}
	return &Reader{conn: conn, origin: ViaNode}, nil
}

// Origin returns the data source. A Reader on a socket first reports [ViaNode]. That
// changes to [ViaSQL] if a query shows that the server lacks Testudo's extension
// commands.
func (r *Reader) Origin() Origin {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.origin
}

// Close closes the connection or the file.
func (r *Reader) Close() error {
	if r.local != nil {
		return r.local.close()
	}
	return r.conn.Close()
}

// List calls the function each for every agent that f selects, in order of id. It
// returns the number of agents that match f, ignoring f.After and f.Limit. If each
// returns an error, List stops and returns it.
func (r *Reader) List(ctx context.Context, f Filter, each func(Agent) error) (total int, err error) {
	if strings.Contains(f.Status+f.Node, ",") { // backends can't filter by a list of statuses or nodes, so do it here
		s := selection{filter: f, each: each}
		_, err := r.List(ctx, Filter{Version: f.Version, Group: f.Group, Name: f.Name}, s.offer)
		return s.total, err
	}
	err = r.withBackend(func(b backend) error {
		total, err = b.list(ctx, f, each)
		return err
	})
	return total, err
}

// Counts counts the agents by state and node.
func (r *Reader) Counts(ctx context.Context) (c Counts, err error) {
	err = r.withBackend(func(b backend) error {
		c, err = b.counts(ctx)
		return err
	})
	return c, err
}

// withBackend runs query on the best available backend. If the server rejects Testudo's
// extension commands, the Reader switches to plain SQL permanently and runs query
// again. That is safe because the first attempt can't have delivered any results.
func (r *Reader) withBackend(query func(backend) error) error {
	if r.local != nil {
		return query(r.local)
	}
	if r.Origin() == ViaNode {
		err := query(extensionBackend{r.conn})
		if !isUnknownCommand(err) {
			return err
		}
		r.mu.Lock()
		r.origin = ViaSQL
		r.mu.Unlock()
	}
	return query(sqlBackend{r.conn})
}

// isUnknownCommand reports whether the server rejected a command as unknown.
func isUnknownCommand(err error) bool {
	refused, ok := errors.AsType[*wdb.RefusedError](err)
	return ok && strings.HasPrefix(refused.Text, "Invalid DB query syntax")
}

// extensionBackend queries a Testudo node with its extension commands
// (docs/internals/extensions.md).
type extensionBackend struct{ conn *wdb.Conn }

// listRequest is the argument of list-agents.
type listRequest struct {
	Status  string `json:"status,omitempty"`
	Node    string `json:"node,omitempty"`
	Version string `json:"version,omitempty"`
	Group   string `json:"group,omitempty"`
	Name    string `json:"name,omitempty"`
	After   int64  `json:"after"`
	Limit   int    `json:"limit,omitempty"`
}

type listReply struct {
	Total  int     `json:"total"`
	Agents []Agent `json:"agents"`
}

// listPage is the number of agents per request. A reply may hold fewer.
const listPage = 1000

func (v extensionBackend) list(ctx context.Context, f Filter, each func(Agent) error) (total int, err error) {
	request := listRequest{Status: f.Status, Node: f.Node, Version: f.Version, Group: f.Group, Name: f.Name, After: f.After}
	for given, first := 0, true; first || f.Limit == 0 || given < f.Limit; first = false {
		request.Limit = listPage
		if f.Limit > 0 {
			request.Limit = min(listPage, f.Limit-given)
		}
		reply, more, err := v.page(ctx, request)
		if err != nil {
			return total, err
		}
		if first {
			total = reply.Total
		}
		for _, a := range reply.Agents {
			if err := each(a); err != nil {
				return total, err
			}
		}
		given += len(reply.Agents)
		if len(reply.Agents) == 0 || !more && len(reply.Agents) < request.Limit {
			return total, nil
		}
		if request.After, err = idOf(reply.Agents[len(reply.Agents)-1]); err != nil {
			return total, fmt.Errorf("read the list of agents: %w", err)
		}
	}
	return total, nil
}

func (v extensionBackend) page(ctx context.Context, request listRequest) (reply listReply, more bool, err error) {
	text, err := json.Marshal(request)
	if err != nil {
		return reply, false, fmt.Errorf("write the filter: %w", err)
	}
	payload, more, err := v.conn.Call(ctx, "global list-agents "+string(text))
	if err != nil {
		return reply, false, err
	}
	if err := json.Unmarshal(payload, &reply); err != nil {
		return reply, false, fmt.Errorf("read the list of agents: %w", err)
	}
	return reply, more, nil
}

func (v extensionBackend) counts(ctx context.Context) (c Counts, err error) {
	payload, _, err := v.conn.Call(ctx, "global count-agents")
	if err != nil {
		return c, err
	}
	if err := json.Unmarshal(payload, &c); err != nil {
		return c, fmt.Errorf("read the counts of agents: %w", err)
	}
	return c, nil
}

func (v extensionBackend) close() error { return v.conn.Close() }
