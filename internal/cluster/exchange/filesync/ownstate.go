package filesync

import (
	"sync"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/files/manifest"
)

// ownState holds the worker's own sync status, such as whether it is connected and when
// it last synchronised. It passes each change on to the store of file states.
type ownState struct {
	states States

	mu      sync.Mutex
	node    filestate.NodeState
	session *session.Session // the latest session; the worker's current version is read from it
}

func (l *ownState) update(change func(*filestate.NodeState)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	change(&l.node)
	if l.session != nil {
		l.node.Version = l.session.Worker().Version
	}
	l.states.SetNode(l.node)
}

// connected records the start of a session with a master. The returned function records
// the end of the session, after which the worker's files no longer count as in sync.
func (c *workerSession) connected() (left func()) {
	l := &c.w.state
	l.update(func(n *filestate.NodeState) {
		l.session = c.s
		n.Node, n.Role, n.Address = c.w.cfg.Node, "worker", c.s.LocalAddr()
		n.Connected, n.ConnectedSince = true, c.s.Opened()
	})
	return func() {
		l.update(func(n *filestate.NodeState) { n.Connected, n.InStepSince = false, time.Time{} })
	}
}

// inStep records that the worker's files equal the master's.
func (l *ownState) inStep(own *manifest.Manifest) {
	now := time.Now()
	l.update(func(n *filestate.NodeState) {
		n.LastCheck, n.Files, n.ManifestSum = now, own.Len(), own.Fingerprint()
		if n.Connected && n.InStepSince.IsZero() {
			n.InStepSince = now
		}
	})
}

// differs records that the worker's files differ from the master's.
func (l *ownState) differs() {
	l.update(func(n *filestate.NodeState) { n.LastCheck, n.InStepSince = time.Now(), time.Time{} })
}

// synced records that the worker has just processed an update from the master.
func (l *ownState) synced() {
	l.update(func(n *filestate.NodeState) { n.LastSync = time.Now() })
}
