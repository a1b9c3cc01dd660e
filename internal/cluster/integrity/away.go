package integrity

import (
	"sync"

	"testudo/internal/cluster/filestate"
	"testudo/internal/files/manifest"
)

// maxAbsent limits the number of disconnected workers that are remembered.
const mostAway = 256

// absentWorkers remembers the manifests of disconnected workers, so that their file
// states stay correct when the master's files change.
type away struct {
	states States

	mu   sync.Mutex
	had  map[string]*manifest.Manifest
	node map[string]filestate.NodeState
}

// left records a worker that has disconnected. m is the manifest that it was in step
// with, or nil if it was behind.
func (a *away) left(n filestate.NodeState, m *manifest.Manifest) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if m == nil || len(a.had) >= mostAway {
		return
	}
	if a.had == nil {
		a.had, a.node = make(map[string]*manifest.Manifest), make(map[string]filestate.NodeState)
	}
	a.had[n.Node], a.node[n.Node] = m, n
}

func (a *away) returned(name string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.had, name)
	delete(a.node, name)
}

// Forget stops updating the file states of an absent worker.
func (m *Master) Forget(worker string) { m.local.away.returned(worker) }

// refresh updates the file states of all absent workers for a new generation.
func (a *away) show(g *generation) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for name, m := range a.had {
		d := manifest.Compare(g.manifest, m)
		n := a.node[name]
		n.Files = g.manifest.Len() - len(d.Missing) - len(d.Shared)
		a.states.Set(name, pictureOf(name, g, d, nil))
		a.states.SetNode(n)
	}
}
