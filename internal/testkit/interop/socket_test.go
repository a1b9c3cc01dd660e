//go:build interop

package interop

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// socket is the path of the agent database's socket, relative to the node's directory.
const socket = "queue/db/wdb"

// dbConn is a connection to an agent database. It implements the framing itself, to
// stay independent of the code under test (docs/internals/agentdb.md#messages).
type dbConn struct{ conn net.Conn }

func (n *node) dialDatabase() (*dbConn, error) {
	conn, err := net.DialTimeout("unix", filepath.Join(n.home, socket), 5*time.Second)
	if err != nil {
		return nil, fmt.Errorf("database of %s: %w", n, err)
	}
	return &dbConn{conn}, nil
}

// ask sends a request and splits the answer into its first word and the rest.
func (c *dbConn) ask(request string) (word, payload string, err error) {
	if err := c.conn.SetDeadline(time.Now().Add(waitTimeout)); err != nil {
		return "", "", err
	}
	message := binary.LittleEndian.AppendUint32(nil, uint32(len(request)))
	if _, err := c.conn.Write(append(message, request...)); err != nil {
		return "", "", err
	}
	return c.receive()
}

// receive reads the next message of an answer, and splits it into its first word and the
// payload.
func (c *dbConn) receive() (word, payload string, err error) {
	var size [4]byte
	if _, err := io.ReadFull(c.conn, size[:]); err != nil {
		return "", "", err
	}
	answer := make([]byte, binary.LittleEndian.Uint32(size[:]))
	if _, err := io.ReadFull(c.conn, answer); err != nil {
		return "", "", err
	}
	word, payload, _ = strings.Cut(string(answer), " ")
	return word, payload, nil
}

// errRefused is returned for an answer that is not "ok".
var errRefused = errors.New("the database refuses")

// exec sends a request and returns the payload of its "ok" answer. Any other answer is
// an error.
func (c *dbConn) exec(request string) (string, error) {
	word, payload, err := c.ask(request)
	if err == nil && word != "ok" {
		err = fmt.Errorf("%w: %s %s", errRefused, word, payload)
	}
	if err != nil {
		return "", fmt.Errorf("%.100s: %w", request, err)
	}
	return payload, nil
}

// exec sends one request to the node's database and fails the test unless the answer is
// "ok".
func (n *node) exec(request string) string {
	n.cluster.t.Helper()
	c, err := n.dialDatabase()
	if err != nil {
		n.cluster.t.Fatal(err)
	}
	defer c.conn.Close()
	payload, err := c.exec(request)
	if err != nil {
		n.cluster.t.Fatalf("%s: %v", n, err)
	}
	return payload
}

// execAll is like exec for many requests, which it spreads over a few connections.
func (n *node) execAll(requests []string) {
	t := n.cluster.t
	t.Helper()
	const connections = 6
	work := make(chan string)
	var asking sync.WaitGroup
	for range min(connections, len(requests)) {
		asking.Go(func() {
			c, err := n.dialDatabase()
			if err != nil {
				t.Error(err)
			} else {
				defer c.conn.Close()
			}
			for request := range work {
				if err != nil {
					continue // keep draining the channel, so that the sender doesn't block
				}
				if _, err = c.exec(request); err != nil {
					t.Errorf("%s: %v", n, err)
				}
			}
		})
	}
	for _, request := range requests {
		work <- request
	}
	close(work)
	asking.Wait()
	if t.Failed() {
		t.FailNow()
	}
}

// row is one row of a table, keyed by column name. NULL columns are absent.
type row map[string]any

// rows runs an SQL query on the node's database.
func (n *node) rows(statement string) ([]row, error) {
	c, err := n.dialDatabase()
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	return c.rows(statement)
}

func (c *dbConn) rows(statement string) (rows []row, err error) {
	payload, err := c.exec("global sql " + statement)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal([]byte(payload), &rows); err != nil {
		return nil, fmt.Errorf("%s: %w", statement, err)
	}
	return rows, nil
}

// rowsOfAgents runs an SQL query for one range of agent IDs at a time and calls f for
// each row. The word AGENTS in statement is replaced by "BETWEEN x AND y".
func (c *dbConn) rowsOfAgents(statement string, f func(id int, r row)) error {
	last, err := c.rows("SELECT max(id) AS id FROM agent")
	if err != nil {
		return err
	}
	const atATime = 50 // an answer longer than 64 KiB would be cut
	for id := 1; id <= number(last[0]["id"]); id += atATime {
		rows, err := c.rows(strings.ReplaceAll(statement, "AGENTS", fmt.Sprintf("BETWEEN %d AND %d", id, id+atATime-1)))
		if err != nil {
			return err
		}
		for _, r := range rows {
			f(number(r["id"]), r)
		}
	}
	return nil
}

func number(v any) int {
	f, _ := v.(float64)
	return int(f)
}
