package alertapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
)

const (
	// shareFor is how long a Cluster reuses an answer for identical queries.
	shareFor = 2 * time.Second

	// nodeTimeout is how long a Cluster waits for a node's answer.
	nodeTimeout = 4 * time.Second

	maxCachedResults = 256
)

// ErrNoAlert means that an alert doesn't exist, or that the user may not read its agent.
var ErrNoAlert = errors.New("no such alert")

// User is the person who searches.
type User struct {
	Name        string
	Permissions rbac.Permissions
}

// ClusterConfig configures a Cluster.
type ClusterConfig struct {
	Node        string // name of this node
	Calls       dapi.Caller
	Alone       bool        // the distributed API is off, so every request runs on this node
	WazuhMaster func() bool // reports whether this node is the worker of a Wazuh master; may be nil
}

// Cluster searches the alerts of all nodes. It is safe for concurrent use. Users with the
// same permissions who ask the same question share one answer, which they must not change.
type Cluster struct {
	cfg     ClusterConfig
	nodes   cache[[]Node]
	results cache[*Result]
}

// NewCluster returns a Cluster.
func NewCluster(cfg ClusterConfig) *Cluster {
	return &Cluster{
		cfg:     cfg,
		nodes:   cache[[]Node]{keep: shareFor, limit: 1},
		results: cache[*Result]{keep: shareFor, limit: maxCachedResults},
	}
}

// Search returns the newest alerts that match q. A cursor from Result.Older continues an
// earlier search. Nodes that fail are listed in Result.Gaps; Search itself fails only if
// q or the cursor is invalid, or ctx ends.
func (c *Cluster) Search(ctx context.Context, who User, q Query, cursor string) (*Result, error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	before, err := parseCursor(cursor)
	if err != nil {
		return nil, err
	}
	if who.Permissions, err = Narrow(who.Permissions); err != nil {
		return nil, err
	}
	key := fmt.Sprintf("%s %#v %s", who.Permissions.JSON(), q, cursor)
	return c.results.get(ctx, key, func(ctx context.Context) (*Result, error) {
		return c.search(ctx, who, request{Query: q, Now: time.Now().UTC()}, before), nil
	})
}

func (c *Cluster) search(ctx context.Context, who User, r request, before map[string]Position) *Result {
	nodes, unknown := c.listNodes(ctx, who)
	parts := make([]part, 0, len(nodes))
	for _, n := range nodes {
		if at, ok := before[n.Name]; ok || before == nil {
			parts = append(parts, part{node: n, before: at})
			delete(before, n.Name)
		}
	}
	for name, at := range before { // these nodes are in the cursor, but have left the cluster since the previous page
		parts = append(parts, part{node: Node{Name: name}, before: at})
	}
	var wg sync.WaitGroup
	for i := range parts {
		wg.Go(func() {
			p, own := &parts[i], r
			own.Before = p.before
			p.reply, p.err = ask[reply](ctx, c, who, p.node, searchFunction, "request", own)
		})
	}
	wg.Wait()
	merged := merge(&r, parts)
	if unknown != nil {
		merged.Gaps = append(merged.Gaps, Gap{Reason: unknown.Error()})
	}
	return merged
}

// Alert returns one alert of a node. The error is ErrNoAlert, or a message for users about
// the node.
func (c *Cluster) Alert(ctx context.Context, who User, node string, at Position) (a *Alert, err error) {
	if who.Permissions, err = Narrow(who.Permissions); err != nil {
		return nil, err
	}
	nodes, unknown := c.listNodes(ctx, who)
	i := slices.IndexFunc(nodes, func(n Node) bool { return n.Name == node })
	if i < 0 {
		return nil, cmp.Or(unknown, ErrNoAlert)
	}
	if a, err = ask[*Alert](ctx, c, who, nodes[i], alertFunction, "position", at); a == nil {
		return nil, cmp.Or(err, ErrNoAlert)
	}
	a.Node = node
	return a, nil
}

// sentence is an error whose text is shown to users as it is.
type sentence string

func (s sentence) Error() string { return string(s) }

// listNodes returns the nodes of the cluster. If the master can't list them, it returns
// only this node, and the reason.
func (c *Cluster) listNodes(ctx context.Context, who User) ([]Node, error) {
	alone := []Node{{Name: c.cfg.Node, Connected: true, Testudo: true}}
	if c.cfg.Alone {
		return alone, sentence("The distributed API is turned off on this node. Open the page of each node.")
	}
	if c.cfg.WazuhMaster != nil && c.cfg.WazuhMaster() {
		return alone, sentence("The master runs Wazuh, which doesn’t pass on alerts. Open the page of each Testudo node.")
	}
	nodes, err := c.nodes.get(ctx, "", func(ctx context.Context) ([]Node, error) {
		return call[[]Node](ctx, c.cfg.Calls, who, &dapi.Request{Function: dapi.Callable(module, nodesFunction), Type: dapi.LocalMaster})
	})
	if err != nil {
		return alone, sentence("The master doesn’t pass on requests. " + err.Error())
	}
	return nodes, nil
}

// ask calls a function with one argument on one node.
func ask[T any](ctx context.Context, c *Cluster, who User, n Node, function, name string, value any) (none T, err error) {
	switch {
	case !n.Connected:
		return none, sentence("It isn’t connected to the master.")
	case !n.Testudo:
		return none, sentence("It runs Wazuh, which doesn’t share its alerts.")
	}
	r := &dapi.Request{Function: dapi.Callable(module, function), Type: dapi.LocalAny}
	if n.Name != c.cfg.Node {
		r.Type = dapi.DistributedMaster
		err = r.Args.Set("node_id", n.Name)
	}
	if err = errors.Join(err, r.Args.Set(name, value)); err != nil {
		return none, err
	}
	return call[T](ctx, c.cfg.Calls, who, r)
}

func call[T any](ctx context.Context, calls dapi.Caller, who User, r *dapi.Request) (none T, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	r.User, r.Permissions = who.Name, who.Permissions
	r.Services = []string{"wazuh-clusterd"} // alerts can be read while other daemons are down
	a := calls.Call(ctx, r)
	defer a.Done()
	switch {
	case a.Err == nil:
	case ctx.Err() != nil:
		return none, sentence("It doesn’t answer in time.")
	case a.Err.Code == fault.NotConnected:
		return none, sentence("This node isn’t connected to it.")
	default:
		return none, sentence("It answers: " + a.Err.Error())
	}
	var decoded answer[T]
	if plain, ok := a.Result.(*result.Plain); !ok || json.Unmarshal(plain.Body, &decoded) != nil {
		return none, sentence("Its answer can’t be read.")
	}
	return decoded.Data, nil
}

// Narrow reduces p to the permissions for reading agents, and adds the permission that the
// master requires to forward a request to a node. Users don't need that permission
// themselves, because they may see their agents' alerts on any node.
func Narrow(p rbac.Permissions) (rbac.Permissions, error) {
	all, err := result.SplitObject(p.JSON())
	if err != nil {
		return rbac.Permissions{}, err
	}
	entries := all.Get(agentRead)
	if entries == nil {
		entries = json.RawMessage("{}")
	}
	return rbac.Parse(fmt.Appendf(nil, `{"rbac_mode":%q,"cluster:read":{"node:id:*":"allow"},%q:%s}`, p.Mode(), agentRead, entries))
}
