// Package ctl queries a running node about its cluster and formats the answers. It
// serves `testudo ctl` and our replacement for Wazuh's cluster_control, whose output
// formats are in classic.go (docs/troubleshooting.md).
package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/result"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// socket is the path of a node's local socket, relative to its home directory.
const socket = "queue/cluster/c-internal.sock"

// Client sends requests to one node, through its local socket or its HTTP API.
type Client struct {
	home, path string
	remote     Remote // nil for a local node
	caller     Caller // nil if API functions go through the local socket
	options    localsock.ClientOptions
	// Trace, if set, is called before each request.
	Trace func(command string, argument []byte)
}

// New returns a client for the node in the directory home.
func New(home string) *Client { return &Client{home: home, path: filepath.Join(home, socket)} }

var (
	// ErrSilent means that the local node accepted the request but didn't answer in
	// time. The timeout error code 3020 is ambiguous, because the local node also
	// returns it when another node times out.
	ErrSilent = errors.New("the node accepts requests but does not answer")
	// ErrClosed means that the node closed the connection without an answer.
	ErrClosed = errors.New("the node closes the connection without an answer")
)

// clientError is an error detected by the client itself. It wraps both an *errcode.Error,
// for the error code, and ErrSilent or ErrClosed.
type clientError struct {
	numbered *errcode.Error
	sentinel error
}

func (e clientError) Error() string { return e.numbered.Error() }

// Unwrap returns the sentinel error and the *errcode.Error.
func (e clientError) Unwrap() []error { return []error{e.sentinel, e.numbered} }

// ask sends a command and returns the answer. The error wraps an *errcode.Error: 3012 if
// no node runs, 3023 if a worker has no master. It also matches ErrSilent or ErrClosed
// if the node doesn't answer, and fs.ErrPermission if this user may not use the socket.
func (c *Client) ask(ctx context.Context, command string, argument []byte) ([]byte, error) {
	if c.Trace != nil {
		c.Trace(command, argument)
	}
	if c.IsRemote() {
		answer, err := c.remote.Ask(ctx, command, argument, c.options.ResultTime)
		if health.IsUnknownCommand(err) {
			err = fmt.Errorf("%w in their API; run it on the master's machine", ErrTooOld)
		}
		return answer, err
	}
	answer, err := localsock.Ask(ctx, c.path, c.options, command, argument)
	if err != nil {
		f, ok := errors.AsType[*errcode.Error](err)
		_, remote := errors.AsType[*session.RemoteError](err)
		switch {
		case !ok:
			return nil, err
		case f.Code == errcode.RequestTimeout && !remote:
			return nil, clientError{f, ErrSilent}
		case !remote && (errors.Is(f, io.EOF) || errors.Is(f, syscall.ECONNRESET) || errors.Is(f, syscall.EPIPE)):
			return nil, clientError{f, ErrClosed}
		}
		return nil, f
	}
	return answer, errorInAnswer(answer)
}

// errorInAnswer returns the error that answer encodes, or nil. If a request fails after
// the node has acknowledged it, the node sends the error in place of the result.
func errorInAnswer(answer []byte) error {
	const head = `{"__wazuh_exception__"`
	if !strings.HasPrefix(string(answer[:min(len(answer), len(head))]), head) {
		return nil
	}
	if e := errcode.Parse(answer); e.Code != errcode.RemoteText {
		return e
	}
	return nil
}

// Running returns nil if the node's socket accepts connections, and error 3012 if it
// doesn't.
func (c *Client) Running(ctx context.Context) error {
	conn, err := localsock.Dial(ctx, c.path, c.options)
	if err != nil {
		return err
	}
	if err := conn.Close(); err != nil {
		return fmt.Errorf("local socket: %w", err)
	}
	return nil
}

// Config holds the main cluster settings of a running node.
type Config struct {
	Cluster  string `json:"name"`
	Node     string `json:"node_name"`
	Type     string `json:"node_type"`
	Disabled bool   `json:"disabled"`
}

// Config returns the node's configuration. It discards the cluster key in the answer.
func (c *Client) Config(ctx context.Context) (Config, error) {
	answer, err := c.ask(ctx, "get_config", nil)
	if err != nil {
		return Config{}, err
	}
	var cfg Config
	if err := json.Unmarshal(answer, &cfg); err != nil {
		return Config{}, errors.New("read the node's configuration: the answer is not a JSON object")
	}
	return cfg, nil
}

// Nodes returns the named nodes, or all nodes if names is nil.
func (c *Client) Nodes(ctx context.Context, names []string) ([]nodeinfo.Node, error) {
	argument, err := nodeinfo.NodeFilter{Names: names}.JSON()
	if err != nil {
		return nil, fmt.Errorf("names of nodes: %w", err)
	}
	answer, err := c.ask(ctx, localsock.GetNodes, argument)
	if c.needsOperation(err) {
		return c.remote.Nodes(ctx, names)
	}
	if err != nil {
		return nil, err
	}
	nodes, _, err := nodeinfo.ParseNodes(answer)
	return nodes, err
}

// Health returns the health of the named nodes, or of all nodes if names is nil.
func (c *Client) Health(ctx context.Context, names []string) (nodeinfo.Health, error) {
	argument, err := json.Marshal(names)
	if err != nil {
		return nodeinfo.Health{}, fmt.Errorf("names of nodes: %w", err)
	}
	answer, err := c.ask(ctx, localsock.GetHealth, argument)
	if c.needsOperation(err) {
		return c.remote.Health(ctx, names)
	}
	if err != nil {
		return nodeinfo.Health{}, err
	}
	return nodeinfo.ParseHealth(answer)
}

// Why returns reports on the named node, or on all nodes if name is empty. For a local Wazuh
// node, which lacks the command, it builds the reports from get_health.
func (c *Client) Why(ctx context.Context, name string) ([]health.Report, error) {
	answer, err := operator.Call(ctx, c.sender(health.Command.Spec()), health.Command, name)
	if !health.IsUnknownCommand(err) {
		return answer.Reports, err
	}
	h, err := c.Health(ctx, nil)
	if err != nil {
		return nil, err
	}
	return health.FromHealth(name, h, time.Now()), nil
}

// Agent is one agent as [Client.Agents] returns it. Unknown values are empty.
type Agent struct {
	ID      string `json:"id"`
	Name    string `json:"name,omitempty"`
	IP      string `json:"ip,omitempty"`
	Status  string `json:"status,omitempty"`
	Version string `json:"version,omitempty"`
	Node    string `json:"node_name,omitempty"`
}

// Agents returns the agents that are connected to one of the given nodes and are in one
// of the given states. A nil list matches everything.
func (c *Client) Agents(ctx context.Context, nodes, states []string) ([]Agent, error) {
	if c.IsRemote() {
		return c.filterAgents(ctx, nodes, states)
	}
	request, err := overviewRequest(nodes, states)
	if err != nil {
		return nil, err
	}
	answer, err := c.ask(ctx, "dapi", request)
	if err != nil {
		return nil, err
	}
	return parseOverview(answer)
}

// These types encode the get_agents_overview request in the same way as Wazuh's
// cluster_control.
type (
	overview struct {
		Function result.Callable `json:"f"`
		Args     overviewArgs    `json:"f_kwargs"`
		Cluster  bool            `json:"from_cluster"`
		Complete bool            `json:"wait_for_complete"`
	}
	overviewArgs struct {
		Filters overviewFilters `json:"filters"`
		Limit   *int            `json:"limit"`
		Select  []string        `json:"select"`
	}
	overviewFilters struct {
		Status string `json:"status"`
		Node   string `json:"node_name"`
	}
)

func overviewRequest(nodes, states []string) ([]byte, error) {
	orAll := func(list []string) string {
		if list == nil {
			return "all"
		}
		return strings.Join(list, ",")
	}
	request, err := json.Marshal(overview{
		Function: result.Callable{
			Name:     "get_agents_overview",
			Module:   "wazuh.core.agent",
			Qualname: "Agent.get_agents_overview",
			Type:     "function",
		},
		Args: overviewArgs{
			Filters: overviewFilters{Status: orAll(states), Node: orAll(nodes)},
			Select:  []string{"id", "ip", "name", "status", "node_name", "version"},
		},
	})
	if err != nil {
		return nil, fmt.Errorf("ask for the agents: %w", err)
	}
	return request, nil
}

// parseOverview returns the agents in the answer to a get_agents_overview request.
func parseOverview(answer []byte) ([]Agent, error) {
	outcome, err := result.Decode(answer, result.Limits{})
	if err != nil {
		return nil, fmt.Errorf("read the agents: %w", err)
	}
	if outcome.Err != nil {
		return nil, outcome.Err
	}
	plain, ok := outcome.Result.(*result.Plain)
	if !ok {
		return nil, errors.New("read the agents: unexpected kind of result")
	}
	var body struct {
		Items []Agent `json:"items"`
	}
	if err := json.Unmarshal(plain.Body, &body); err != nil {
		return nil, fmt.Errorf("read the agents: %w", err)
	}
	return body.Items, nil
}
