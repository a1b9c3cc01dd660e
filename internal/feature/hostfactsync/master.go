package hostfactsync

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/throttle"
	"testudo/internal/platform/wakeup"
)

const (
	// replyTimeout covers hostfacts.Patience, and the two seconds for which a worker may wait for another.
	replyTimeout = 5 * time.Second
	// probeTimeout is the wait for a worker whose last request has failed.
	probeTimeout = 500 * time.Millisecond
	// copyTime is the time after which a question asks for no further page.
	copyTime = 4 * time.Second

	aheadPause = 10 * time.Second // the least pause between two rounds of copying ahead
	aheadRest  = 20               // the pause is also this many times as long as the round
	prunePause = time.Hour
)

// MasterConfig configures a Master.
type MasterConfig struct {
	Cluster *fanout.Cluster
	Own     Source
	// Agents lists all agents with their nodes.
	Agents func(context.Context) (ids []agent.ID, nodes []string)
	// Holder returns a number that changes when an agent is removed, or its id goes to another. It must be fast.
	Holder   func(agent.ID) uint64
	Scanning *finding.Current
	Pacer    *throttle.Pacer
	Log      *slog.Logger
}

// Master is the master's end. It is safe for concurrent use.
type Master struct {
	c        MasterConfig
	copies   *copies
	pool     hostfacts.Pool
	workers  fanout.Peers[link]
	failures logging.Recurring
}

// link is the connection to one worker.
type link struct {
	session   *session.Session
	open      chan struct{} // has an element for each request under way
	hasFailed atomic.Bool
}

// NewMaster returns a Master without copies. The caller must call Run.
func NewMaster(c MasterConfig) *Master {
	c.Log = logging.OrDiscard(c.Log)
	return &Master{c: c, copies: newCopies(c.Holder)}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	return func(ctx context.Context) {
		l := &link{session: s, open: make(chan struct{}, maxOpen)}
		remove := m.workers.Add(s.Name(), l)
		defer remove()
		<-ctx.Done()
	}
}

// Entries implements fleetapi.Hosts.
func (m *Master) Entries(ctx context.Context, topic hostfacts.Topics, ids []agent.ID, nodes []string) []hostfacts.Entry {
	return m.gather(ctx, topic, ids, nodes, time.Now().Add(hostfacts.Patience))
}

// gather asks each agent's node, and no other. The nodes read databases until the deadline.
func (m *Master) gather(
	ctx context.Context, topic hostfacts.Topics, ids []agent.ID, nodes []string, deadline time.Time,
) []hostfacts.Entry {
	cluster := m.c.Cluster
	batches := byNode(ids, nodes, cluster.Self)
	holders := make(map[string][]uint64, len(batches))
	for node, b := range batches {
		holders[node] = m.copies.holders(b.ids)
	}
	answers, gaps := fanout.Ask(ctx, cluster, fanout.Question[[]hostfacts.Entry]{
		Feature: feature,
		Timeout: probeTimeout + copyTime + replyTimeout,
		Only:    func(node string) bool { return batches[node] != nil },
		Own: func(ctx context.Context) ([]hostfacts.Entry, error) {
			return m.c.Own.entries(ctx, topic, batches[cluster.Self].ids, deadline), nil
		},
		Worker: func(ctx context.Context, s *session.Session) ([]hostfacts.Entry, error) {
			return m.askWorker(ctx, s.Name(), topic, batches[s.Name()].ids, deadline)
		},
	})

	entries := make([]hostfacts.Entry, len(ids))
	for node, b := range batches {
		found, hasAnswered := answers[node]
		if !hasAnswered {
			found = padded(nil, len(b.ids), gapOf(node, gaps))
		}
		m.copies.merge(topic, node, b.ids, holders[node], found)
		b.place(entries, found)
	}
	return entries
}

// gapOf returns why the agents of a node that has given no answer have no facts.
func gapOf(node string, gaps []fanout.Gap) hostfacts.Gap {
	isUnable := func(g fanout.Gap) bool { return g.Node == node && g.IsUnsupported() }
	switch {
	case node == "":
		return hostfacts.NeverConnected
	case slices.ContainsFunc(gaps, isUnable):
		return hostfacts.NodeUnable
	}
	return hostfacts.NodeAbsent // also for a node that the cluster has forgotten
}

// askWorker returns an entry for each agent. If a page fails, the earlier ones still count.
func (m *Master) askWorker(
	ctx context.Context, node string, topic hostfacts.Topics, ids []agent.ID, deadline time.Time,
) ([]hostfacts.Entry, error) {
	l := m.workers.Get(node)
	switch {
	case l == nil:
		return nil, fanout.ErrAbsent
	case l.isHanging(ctx):
		return nil, context.DeadlineExceeded
	}

	entries := make([]hostfacts.Entry, 0, len(ids))
	began := time.Now()
	for len(entries) < len(ids) && time.Since(began) < copyTime {
		rest := ids[len(entries):]
		q := request{topic: topic, patience: time.Until(deadline), ids: rest[:min(len(rest), pageAgents)]}
		page, err := m.askPage(ctx, l, q)
		if err != nil {
			m.noteFailure(ctx, l, err)
			return padded(entries, len(ids), hostfacts.NodeAbsent), nil
		}
		entries = append(entries, page...)
	}
	return padded(entries, len(ids), hostfacts.Unread), nil
}

// askPage completes the request with the revisions of the copies, and returns the entries of its first agents.
func (m *Master) askPage(ctx context.Context, l *link, q request) ([]hostfacts.Entry, error) {
	known := m.copies.hostsFrom(q.topic, l.session.Name(), q.ids)
	q.revisions = make([]uint64, len(known))
	for i, h := range known {
		if h != nil {
			q.revisions[i] = h.Revision
		}
	}
	reply, err := l.ask(ctx, q, replyTimeout)
	if err != nil {
		return nil, err
	}
	entries, err := decodeReply(reply, q.ids, known)
	if err != nil {
		return nil, err
	}

	hasRoom := sync.OnceValue(func() bool { return m.copies.admit(l.session.Name(), len(reply)) })
	for i, e := range entries {
		switch {
		case e.Host == nil, e.Host == known[i]:
		case hasRoom():
			m.pool.Share(e.Host)
		default:
			entries[i] = hostfacts.Entry{Gap: hostfacts.Oversized}
		}
	}
	return entries, nil
}

func (m *Master) noteFailure(ctx context.Context, l *link, err error) {
	if ctx.Err() != nil {
		return
	}
	l.hasFailed.Store(true)
	m.failures.Fail(m.c.Log, slog.LevelInfo, "A worker doesn't send its agents' inventory; answers about the fleet name these agents until it does.",
		slog.String("node", l.session.Name()), slog.String("error", logging.Quote(err.Error())))
}

func (l *link) ask(ctx context.Context, q request, timeout time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	select {
	case l.open <- struct{}{}:
		defer func() { <-l.open }()
		return l.session.Request(ctx, command, q.encode())
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// isHanging sends an empty request to a worker that has failed, so that only one question waits long for it.
func (l *link) isHanging(ctx context.Context) bool {
	if !l.hasFailed.Load() {
		return false
	}
	_, err := l.ask(ctx, request{topic: hostfacts.Software}, probeTimeout)
	l.hasFailed.Store(err != nil)
	return err != nil
}

// Run drops unneeded copies until ctx ends. While scanning is on, it also copies the agents' Software
// ahead of the questions.
func (m *Master) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		state := m.c.Scanning.State()
		pause := prunePause
		began := time.Now()
		m.copies.prune()
		if state.Matcher != nil {
			m.copyAhead(ctx)
			rest := min(aheadRest*time.Since(began), time.Minute)
			pause = aheadPause + rest.Truncate(aheadPause)
		}
		wakeup.WaitUntil(ctx, state.Changed, lifecycle.Tick(pause))
	}
	return nil
}

func (m *Master) copyAhead(ctx context.Context) {
	ids, nodes := m.c.Agents(ctx)
	since := time.Now()
	for from := 0; from < len(ids) && ctx.Err() == nil; from += pageAgents {
		to := min(from+pageAgents, len(ids))
		m.gather(ctx, hostfacts.Software, ids[from:to], nodes[from:to], time.Now())
		m.c.Pacer.Rest(ctx, &since)
	}
}
