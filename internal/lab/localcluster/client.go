package localcluster

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
)

const (
	// pageTimeout bounds one HTTP request. It is short because the node is local.
	pageTimeout = 2 * time.Second
	// pageBytes bounds the response body.
	pageBytes = 16 << 20
)

// Get fetches a path from the node's metrics port, such as "/metrics", "/readyz" or
// "/status". Any status other than 200 is an error.
func (n *Node) Get(ctx context.Context, path string) (body []byte, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("ask %s for %s: %w", n.Name, path, err)
		}
	}()
	ctx, cancel := context.WithTimeout(ctx, pageTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+n.Metrics+path, nil)
	if err != nil {
		return nil, err
	}
	request.Close = true // no keep-alive: an idle connection would leave a goroutine behind
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	body, err = io.ReadAll(io.LimitReader(answer.Body, pageBytes))
	if err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("status %s", answer.Status)
	}
	return body, err
}

// LocalSocket returns the path of the node's c-internal.sock.
func (n *Node) LocalSocket() string { return filepath.Join(n.Home, layout.ClusterDir, home.Socket) }

// EnrolAddress returns the host:port at which agents enrol.
func (n *Node) EnrolAddress() string { return loopback(n.EnrolPort) }

// AgentAddress returns the host:port to which agents connect.
func (n *Node) AgentAddress() string { return loopback(n.AgentPort) }

func loopback(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }

// States returns the file sync state that the master has recorded for each node. It
// fails until the master has created its database.
func (c *Cluster) States(ctx context.Context) ([]filestate.NodeState, error) {
	path := filepath.Join(c.Master().Home, layout.ClusterDB)
	if _, err := os.Stat(path); err != nil {
		return nil, err
	}
	return filestate.Nodes(ctx, path)
}
