package filesync

import (
	"sync"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
)

// maxAbsent limits the number of disconnected workers that are remembered.
const maxAbsent = 256

// absentWorkers remembers the manifests of disconnected workers, so that their file
// states stay correct when the master's files change.
type absentWorkers struct {
	states States

	mu        sync.Mutex
	manifests map[string]*manifest.Manifest
	nodes     map[string]filestate.NodeState
}

// left records that a worker has disconnected. m is the worker's manifest if its files
// equalled the master's. Otherwise m is nil, and nothing is recorded.
func (a *absentWorkers) left(n filestate.NodeState, m *manifest.Manifest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m == nil || len(a.manifests) >= maxAbsent {
		return
	}
	if a.manifests == nil {
		a.manifests, a.nodes = make(map[string]*manifest.Manifest), make(map[string]filestate.NodeState)
	}
	a.manifests[n.Node], a.nodes[n.Node] = m, n
}

// returned forgets a worker. It returns the worker's last manifest, or nil if that is unknown.
func (a *absentWorkers) returned(name string) *manifest.Manifest {
	a.mu.Lock()
	defer a.mu.Unlock()
	m := a.manifests[name]
	delete(a.manifests, name)
	delete(a.nodes, name)
	return m
}

// Forget stops updating the file states of an absent worker.
func (m *Master) Forget(worker string) { m.local.absent.returned(worker) }

// refresh updates the file states of all disconnected workers after the master's files
// have changed.
func (a *absentWorkers) refresh(g *generation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for name := range a.manifests {
		a.recordLocked(name, g)
	}
}

// keysChanged marks client.keys as pending on the disconnected workers that had package keysync.
func (a *absentWorkers) keysChanged(g *generation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, m := range a.manifests {
		if e, _ := m.Lookup(layout.Keys); e == keysPlaceholder && g != nil {
			a.manifests[name] = m.With(manifest.Edits{layout.Keys: nil})
			a.recordLocked(name, g)
		}
	}
}

func (a *absentWorkers) recordLocked(name string, g *generation) {
	m := a.manifests[name]
	if e, _ := m.Lookup(layout.Keys); e == keysPlaceholder {
		g = g.streamed
	}
	d := g.spare(manifest.Compare(g.manifest, m))
	n := a.nodes[name]
	n.Files = g.manifest.Len() - len(d.Missing) - len(d.Shared)
	a.states.Set(name, g.manifest, otherRows(g, d, nil))
	a.states.SetNode(n)
}
