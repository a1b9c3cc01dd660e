package fanout

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/sorted"
)

// introductionTime is how long after connecting a worker may still name its features. Only then is
// a worker without any known to run Wazuh.
const introductionTime = time.Second

// Cluster knows the nodes that a master expects, and its sessions with them. It is all that a
// feature needs for Ask. It is safe for concurrent use once its fields are set.
type Cluster struct {
	Self string // the master's name
	// Expected names the nodes that belong to the cluster, in any order and perhaps repeatedly. If it
	// is nil, the cluster has only the master and the connected workers.
	Expected func() []string
	// Disks keeps Ask from waiting for the master's own answer while its disk hangs. It may be nil.
	Disks *diskwatch.Watch

	workers Peers[link]

	mu     sync.Mutex
	guards map[string]*diskwatch.Guard // by Question.Feature
}

func (c *Cluster) guardOf(feature string) *diskwatch.Guard {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.guards == nil {
		c.guards = map[string]*diskwatch.Guard{}
	}
	if c.guards[feature] == nil {
		c.guards[feature] = new(diskwatch.Guard)
	}
	return c.guards[feature]
}

// link is the connection to one worker.
type link struct {
	session *session.Session
	since   time.Time
}

// Offer implements member.Exchange.
func (c *Cluster) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return func(ctx context.Context) {
		remove := c.workers.Add(s.Name(), &link{session: s, since: time.Now()})
		defer remove()
		<-ctx.Done()
	}
}

// Names returns the master, and then the other expected or connected nodes in alphabetical order.
func (c *Cluster) Names() []string {
	others := c.workers.All()
	if others == nil {
		others = map[string]*link{}
	}
	if c.Expected != nil {
		for _, name := range c.Expected() {
			others[name] = nil
		}
	}
	delete(others, c.Self)
	return append([]string{c.Self}, sorted.Keys(others)...)
}

// Absent returns the expected nodes that aren't connected, in alphabetical order.
func (c *Cluster) Absent() []string {
	isConnected := func(name string) bool { return c.Session(name) != nil }
	return slices.DeleteFunc(c.Names()[1:], isConnected)
}

// Lacking returns the connected workers that lack a feature, because they run Wazuh or an older Testudo.
func (c *Cluster) Lacking(ctx context.Context, feature string) []string {
	return slices.DeleteFunc(c.Names()[1:], func(name string) bool {
		_, err := c.sessionWith(ctx, name, feature)
		return !errors.Is(err, errTooOld) && !errors.Is(err, errWazuh)
	})
}

// Session returns the session with a worker, or nil if the worker isn't connected.
func (c *Cluster) Session(name string) *session.Session {
	if l := c.workers.Get(name); l != nil {
		return l.session
	}
	return nil
}

// sessionWith returns the session with a worker that has a feature. It waits for a worker that has
// just connected to name its features.
func (c *Cluster) sessionWith(ctx context.Context, name, feature string) (*session.Session, error) {
	l := c.workers.Get(name)
	if l == nil {
		return nil, ErrAbsent
	}
	s := l.session
	if !s.PeerIsTestudo() {
		waiting, cancel := context.WithDeadline(ctx, l.since.Add(introductionTime))
		defer cancel()
		s.WaitPeerHas(waiting, feature)
	}
	switch {
	case s.PeerHas(feature):
		return s, nil
	case s.PeerIsTestudo():
		return nil, errTooOld
	case time.Since(l.since) < introductionTime:
		return nil, context.DeadlineExceeded
	}
	return nil, errWazuh
}
