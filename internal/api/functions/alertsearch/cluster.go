package alertsearch

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/errcode"
)

const (
	// shareFor is how long a Cluster reuses an answer for identical queries.
	shareFor = 2 * time.Second

	// nodeTimeout is how long a Cluster waits for a node's answer.
	nodeTimeout = 4 * time.Second

	maxCachedResults = 256

	rosterKey = "" // the only key of Cluster.nodes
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
	Node             string // name of this node
	Calls            dapi.Caller
	Alone            bool        // the distributed API is off, so every request runs on this node
	WazuhMaster      func() bool // reports whether this node is the worker of a Wazuh master; may be nil
	HasRemovedAgents func() bool // reports whether the cluster has removed any agent; may be nil
	Bucket           *Bucket     // this node searches it if there is no master; may be nil
	Indexer          *Indexer    // supplies what the nodes can't; may be nil
}

// Cluster searches the alerts of all nodes. It is safe for concurrent use. Users with the
// same permissions who ask the same question share one answer, which they must not change.
type Cluster struct {
	cfg     ClusterConfig
	nodes   cache[roster]
	results cache[*Result]
}

// NewCluster returns a Cluster.
func NewCluster(cfg ClusterConfig) *Cluster {
	return &Cluster{
		cfg:     cfg,
		nodes:   cache[roster]{keep: shareFor, limit: 1},
		results: cache[*Result]{keep: shareFor, limit: maxCachedResults},
	}
}

// errProvisional keeps a value out of a cache: a Result that isn't done, and anything with a loss
// that an operator may accept before the next search.
var errProvisional = errors.New("the answer is about to change")

// Search returns the alerts that match q. It returns after about a second even if the nodes
// aren't done; see Query.Now. Nodes that fail are listed in Result.Gaps. Search itself fails only
// if q is invalid, or ctx ends.
func (c *Cluster) Search(ctx context.Context, who User, q Query) (found *Result, err error) {
	if err := q.Validate(); err != nil {
		return nil, err
	}
	if who.Permissions, err = Narrow(who.Permissions); err != nil {
		return nil, err
	}
	view := c.viewInbox(ctx, who, &q)
	key, err := json.Marshal([]any{who.Permissions.JSON(), q, view})
	if err != nil {
		return nil, err
	}
	found, err = c.results.get(ctx, string(key), func(ctx context.Context) (*Result, error) {
		q.Now = orNow(q.Now)
		search := c.searchInbox
		if q.Fold != nil {
			search = c.searchFolded
		}
		found := search(ctx, who, q, view)
		if !found.Done || found.hasOpenLoss {
			return found, errProvisional
		}
		return found, nil
	})
	if errors.Is(err, errProvisional) {
		err = nil
	}
	return found, err
}

// Finish is like Search, but repeats it until it is done. It passes the results in between to
// progress, which may be nil.
func (c *Cluster) Finish(ctx context.Context, who User, q Query, progress func(*Result)) (*Result, error) {
	for {
		found, err := c.Search(ctx, who, q)
		if err != nil || found.Done {
			return found, err
		}
		q.Now = found.Now
		if progress != nil {
			progress(found)
		}
	}
}

// round holds the answers of the nodes to one request.
type round struct {
	*request
	cluster *Cluster
	who     User
	parts   []part
	unknown error     // why further nodes couldn't be asked; may be nil
	listed  time.Time // see roster.asked

	bucket     *bucketRoster // nil if there is no bucket
	fromBucket *bucketPart   // nil if the bucket isn't needed

	losses   []Loss   // losses of all periods
	outages  []Outage // outages of all periods
	spells   []Spell  // likewise
	caveats  []string // why the losses of the request's period may be incomplete
	isFilled bool     // the indexer has answered
	unfilled []Loss   // with isFilled: request.Lost, without the parts that the bucket and the indexer supply

	axesFrom, axesTo time.Time // what the charts cover
}

func (c *Cluster) search(ctx context.Context, who User, q Query, groupStates inbox.Version) *Result {
	in := c.cfg.Indexer.indices(q.Archives)
	key, _ := json.Marshal([]any{who.Permissions.JSON(), q}) // Search has encoded both
	if in != nil {
		if found := c.cfg.Indexer.flights.wait(ctx, string(key)); found != nil {
			return found
		}
	}
	first := request{Query: q, Handover: in != nil, Inbox: groupStates}
	r := &round{request: new(first), cluster: c, who: who}
	hasAxes := r.askFirst(ctx)
	if r.hasOutdatedRoster() {
		c.nodes.drop(rosterKey)
		r = &round{request: new(first), cluster: c, who: who}
		hasAxes = r.askFirst(ctx)
	}
	if !hasAxes {
		return &Result{Now: r.Now}
	}
	found, more := r.merge()
	f := newFallback(r, in)
	if found.Done && in != nil && f.isNeeded() {
		found.Done = false
		found.Progress = 0.99
		found.Older = ""
		return c.cfg.Indexer.flights.start(ctx, string(key), found, f.finish)
	}
	r.Wanted = more
	if found.Done && !more.isEmpty() {
		r.askAgain(ctx)
		found, _ = r.merge()
	}
	return found
}

// askFirst sets the axes and asks all nodes. It returns false if the axes aren't known yet.
func (r *round) askFirst(ctx context.Context) bool {
	var known roster
	known, r.unknown = r.cluster.listNodes(ctx, r.who)
	nodes := known.Nodes
	r.listed = known.asked
	r.bucket = known.Bucket
	r.losses = known.Losses
	r.outages = known.Outages
	r.spells = known.Spells
	r.HasBucket = r.bucket != nil
	r.IsShared = len(nodes) > 1 || r.Handover || r.HasBucket
	since, until := r.bounds()
	r.Lost = lossesIn(known.Losses, r.Text, since, until)
	r.caveats = known.Caveat.notes(since)
	if r.Archives {
		r.caveats = append(r.caveats, known.ArchivesCaveat.notes(since)...)
	}
	first, last := since, r.Now
	if r.Bars > 0 || r.Groups > 0 {
		if !until.IsZero() {
			last = until.Add(-time.Millisecond)
		}
		if first.IsZero() { // the charts begin with the oldest alert
			ends := *r
			ends.request = &request{Archives: r.Archives, Now: r.Now, HasBucket: r.HasBucket, Lost: r.Lost}
			ends.parts = r.cluster.askAll(ctx, r.who, nodes, ends.request)
			ends.addBucket(ctx)
			found, _ := ends.merge()
			if !found.Done {
				return false
			}
			first = cmp.Or(found.Oldest, last)
		}
		r.axesFrom = slices.MinFunc([]time.Time{first, last}, time.Time.Compare)
		r.axesTo = last
		r.setAxes(r.axesFrom, r.axesTo)
	}
	r.parts = r.cluster.askAll(ctx, r.who, nodes, r.request)
	r.addBucket(ctx)
	return true
}

// hasOutdatedRoster reports whether a node has started after the master listed the losses. It may have
// come back without its files.
func (r *round) hasOutdatedRoster() bool {
	isNewer := func(p part) bool { return p.started.After(r.listed) }
	return !r.listed.IsZero() && slices.ContainsFunc(r.parts, isNewer)
}

// askAgain repeats the request, and reports whether the nodes are done. It doesn't wait for a
// silent node again.
func (r *round) askAgain(ctx context.Context) (isDone bool) {
	var answered []Node
	r.parts = slices.DeleteFunc(r.parts, func(p part) bool {
		if p.err == nil {
			answered = append(answered, p.node)
		}
		return p.err == nil
	})
	r.parts = append(r.parts, r.cluster.askAll(ctx, r.who, answered, r.request)...)
	r.askBucket(ctx)
	return r.isDone()
}

func (r *round) isDone() bool {
	return !slices.ContainsFunc(r.withBucket(), func(p part) bool { return p.err == nil && !p.Done })
}

func (c *Cluster) askAll(ctx context.Context, who User, nodes []Node, r *request) []part {
	parts := make([]part, len(nodes))
	var wg sync.WaitGroup
	for i, n := range nodes {
		wg.Go(func() {
			own := *r
			own.Lost = slices.DeleteFunc(slices.Clone(r.Lost), func(l Loss) bool { return l.Node != n.Name })
			parts[i].node = n
			parts[i].reply, parts[i].err = c.findOn(ctx, who, n, own)
			if parts[i].Uptime > 0 {
				parts[i].started = time.Now().Add(-parts[i].Uptime)
			}
		})
	}
	wg.Wait()
	return parts
}

// Alert returns one alert of a node. The error is ErrNoAlert, or a message for users about
// the node.
func (c *Cluster) Alert(ctx context.Context, who User, node string, at Position) (a *Alert, err error) {
	if who.Permissions, err = Narrow(who.Permissions); err != nil {
		return nil, err
	}
	if in := c.cfg.Indexer.indices(at.Archive); at.Document != "" && in != nil {
		return in.alert(ctx, who, node, at)
	} else if at.Document != "" {
		return nil, ErrNoAlert
	}
	known, unknown := c.listNodes(ctx, who)
	i := slices.IndexFunc(known.Nodes, func(n Node) bool { return n.Name == node })
	err = unknown
	if i >= 0 && at.Run == 0 {
		a, err = c.alertOn(ctx, who, known.Nodes[i], at)
	}
	var bucketErr error
	if !at.refersTo(a) && known.Bucket != nil && node != "" {
		a, bucketErr = ask[*Alert](ctx, c, who, known.Bucket.reader(), alertFunction, "position", place{at, node})
	}
	if !at.refersTo(a) {
		return nil, cmp.Or(err, bucketErr, ErrNoAlert)
	}
	a.Node = node
	a.Position.Check = ""
	return a, nil
}

// sentence is an error whose text is shown to users as it is.
type sentence string

func (s sentence) Error() string { return string(s) }

// answersPrefix begins the sentence that quotes a node's error.
const answersPrefix = "It answers: "

const errDisconnected = sentence("It isn’t connected to the master.")

// listNodes returns the nodes of the cluster. If the master can't list them, it returns
// only this node, and the reason.
func (c *Cluster) listNodes(ctx context.Context, who User) (roster, error) {
	if c.cfg.Alone {
		return c.alone(), sentence("The distributed API is turned off on this node. Search on each node.")
	}
	if c.cfg.WazuhMaster != nil && c.cfg.WazuhMaster() {
		return c.alone(), sentence("The master runs Wazuh, which doesn’t pass on alerts. Search on each Testudo node.")
	}
	nodes, err := c.nodes.get(ctx, rosterKey, func(ctx context.Context) (roster, error) {
		r := &dapi.Request{Function: dapi.Callable(module, nodesFunction), Type: dapi.LocalMaster}
		asked := time.Now()
		known, err := call[roster](ctx, c.cfg.Calls, who, r)
		known.asked = asked
		if known.isOpen() {
			return known, errProvisional
		}
		return known, err
	})
	if err != nil && !errors.Is(err, errProvisional) {
		return c.alone(), sentence("The master doesn’t pass on requests. " + err.Error())
	}
	return nodes, nil
}

// alone returns a roster that has only this node.
func (c *Cluster) alone() roster {
	self := []Node{{Name: c.cfg.Node, Connected: true, Testudo: true}}
	return roster{Nodes: self, Bucket: c.cfg.Bucket.roster(self)}
}

// ask calls a function with one argument on one node.
func ask[T any](ctx context.Context, c *Cluster, who User, n Node, function, name string, value any) (none T, err error) {
	switch {
	case !n.Connected:
		return none, errDisconnected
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
	a, err := call[answer[T]](ctx, c.cfg.Calls, who, r)
	return a.Data, err
}

func call[T any](ctx context.Context, calls dapi.Caller, who User, r *dapi.Request) (none T, err error) {
	ctx, cancel := context.WithTimeout(ctx, nodeTimeout)
	defer cancel()
	r.User, r.Permissions = who.Name, who.Permissions
	r.Services = []string{"wazuh-clusterd"} // alerts can be read while other daemons are down
	a := calls.Call(ctx, r)
	defer a.Done()
	switch {
	case isDisconnected(a.Outcome): // the cached roster still had the node
		return none, errDisconnected
	case a.Err == nil:
	case ctx.Err() != nil:
		return none, sentence("It doesn’t answer in time.")
	case a.Err.Code == errcode.NoInbox:
		return none, sentence(fmt.Sprintf("The cause: %v.", a.Err.Extra))
	case a.Err.Code == errcode.NotConnected:
		return none, sentence("This node isn’t connected to it.")
	case strings.Contains(a.Err.Error(), r.Function.Key()+" is not there"):
		return none, errOutdated
	default:
		return none, sentence(answersPrefix + a.Err.Error())
	}
	var decoded T
	if plain, ok := a.Result.(*result.Plain); !ok || json.Unmarshal(plain.Body, &decoded) != nil {
		return none, sentence("Its answer can’t be read.")
	}
	return decoded, nil
}

// isDisconnected reports whether the master has lost the node that it should ask. If that has happened
// before the call, the master returns the node as a failed item.
func isDisconnected(o result.Outcome) bool {
	err := o.Err
	if list, ok := o.Result.(*result.Affected); ok && len(list.Failed) > 0 {
		err = list.Failed[0].Err
	}
	return err != nil && (err.Code == errcode.NodeAbsent || err.Code == errcode.UnknownNode)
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
