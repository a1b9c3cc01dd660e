package simulate

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/retry"
)

// node is one node of the cluster.
type node struct {
	name   string
	home   string // installation directory; empty if only the database socket was given
	socket string
	master bool
}

var (
	// ErrNoMaster is returned when Options.Nodes lists the directories of workers but
	// not that of the master.
	ErrNoMaster = errors.New("the master is not among the nodes")
	// ErrDuplicateNode is returned when two of the nodes have the same name.
	ErrDuplicateNode = errors.New("two nodes have the same name")
)

// resolve determines the name and role of each node, given its directory or its
// database socket. The master is first in the result.
func resolve(ctx context.Context, given []string) ([]node, error) {
	nodes := make([]node, 0, len(given))
	master, worker := -1, false
	names := map[string]string{}
	for _, text := range given {
		n, err := resolveOne(ctx, text)
		if err != nil {
			return nil, err
		}
		if before, ok := names[n.name]; ok {
			return nil, fmt.Errorf("%w: %s and %s are both called %s", ErrDuplicateNode, before, text, n.name)
		}
		names[n.name] = text
		if n.master {
			if master >= 0 {
				return nil, fmt.Errorf("%s and %s are both masters; simulate in one cluster at a time", nodes[master].name, n.name)
			}
			master = len(nodes)
		} else if n.home != "" {
			worker = true
		}
		nodes = append(nodes, n)
	}
	switch {
	case master < 0 && worker:
		return nil, ErrNoMaster
	case master < 0: // only sockets were given: treat the first as the master
		master = 0
		nodes[0].master = true
	}
	nodes[0], nodes[master] = nodes[master], nodes[0]
	return nodes, nil
}

func resolveOne(ctx context.Context, text string) (node, error) {
	path, err := filepath.Abs(text)
	if err != nil {
		return node{}, fmt.Errorf("path of %s: %w", text, err)
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return node{}, fmt.Errorf("look for the node: %w", err)
	case info.Mode().Type() == os.ModeSocket:
		return resolveSocket(ctx, path)
	case !info.IsDir():
		return node{}, fmt.Errorf("%s is neither the home of a node nor a socket", path)
	}
	cfg, problems := config.Load(config.LoadOptions{Home: path})
	for _, p := range problems {
		if p.Severity == config.SeverityError {
			return node{}, fmt.Errorf("read the configuration of %s: %s", path, p)
		}
	}
	role, _, err := ctl.FindRole(ctx, cfg)
	if err != nil {
		return node{}, fmt.Errorf("find the role of the node in %s: %w", path, err)
	}
	return node{name: cfg.Cluster.NodeName, home: path, socket: filepath.Join(path, layout.DatabaseSocket), master: role == config.Master}, nil
}

// resolveSocket reads a node's name from the row of agent 0 (the manager) in its
// database. If that row has no node name, it reads the configuration of the
// installation that contains the socket.
func resolveSocket(ctx context.Context, path string) (node, error) {
	conn, err := wdb.Connect(ctx, path)
	if err != nil {
		return node{}, err
	}
	defer conn.Close()
	rows, err := agentreader.Query[struct {
		Name string `json:"node_name"`
	}](ctx, conn, "SELECT node_name FROM agent WHERE id = 0")
	if err != nil {
		return node{}, err
	}
	n := node{name: path, socket: path}
	if len(rows) > 0 && rows[0].Name != "" && rows[0].Name != "unknown" {
		n.name = rows[0].Name
	} else if home, ok := strings.CutSuffix(path, "/"+layout.DatabaseSocket); ok {
		if cfg, _ := config.Load(config.LoadOptions{Home: home}); cfg.Cluster.Present {
			n.name = cfg.Cluster.NodeName
		}
	}
	return n, nil
}

// client is a connection to a node's database that reconnects when it is lost, for
// example because the node restarted. It is not safe for concurrent use.
type client struct {
	node       *node
	conn       *wdb.Conn
	reconnects int // number of reconnections
}

func dial(ctx context.Context, n *node) (*client, error) {
	conn, err := wdb.Connect(ctx, n.socket)
	if err != nil {
		return nil, fmt.Errorf("database of %s: %w", n.name, err)
	}
	return &client{node: n, conn: conn}, nil
}

func (c *client) close() {
	if c.conn != nil {
		c.conn.Close()
	}
}

// withRetry calls work with the connection. If the connection is lost, it reconnects
// with backoff and calls work again, until ctx ends. All commands of a simulation are
// safe to repeat.
func (c *client) withRetry(ctx context.Context, work func(*wdb.Conn) error) error {
	backoff := retry.Policy{First: 20 * time.Millisecond, Max: time.Second}.Start()
	for {
		err := c.reconnect(ctx)
		if err == nil {
			if err = work(c.conn); !errors.Is(err, wdb.ErrLost) {
				return err
			}
		}
		if c.conn != nil {
			c.conn.Close()
			c.conn = nil
		}
		if !backoff.Wait(ctx) {
			return fmt.Errorf("database of %s: %w", c.node.name, errors.Join(context.Cause(ctx), err))
		}
	}
}

func (c *client) reconnect(ctx context.Context) error {
	if c.conn != nil {
		return nil
	}
	conn, err := wdb.Connect(ctx, c.node.socket)
	if err != nil {
		return err
	}
	c.conn = conn
	c.reconnects++
	return nil
}

// do sends a command and discards the reply's payload.
func (c *client) do(ctx context.Context, command string) error {
	return c.withRetry(ctx, func(conn *wdb.Conn) error { return conn.Do(ctx, command) })
}

// query runs an SQL statement and returns its rows.
func query[R any](ctx context.Context, c *client, statement string) (rows []R, err error) {
	err = c.withRetry(ctx, func(conn *wdb.Conn) error {
		rows, err = agentreader.Query[R](ctx, conn, statement)
		return err
	})
	return rows, err
}

// count runs an SQL statement that selects one number as column n.
func count(ctx context.Context, c *client, statement string) (n int, err error) {
	err = c.withRetry(ctx, func(conn *wdb.Conn) error {
		n, err = agentreader.Count(ctx, conn, statement)
		return err
	})
	return n, err
}
