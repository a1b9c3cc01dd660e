package fanout

import (
	"maps"
	"sync"
)

// Peers holds an exchange's state for each connected worker. The zero value is ready to use, and is
// safe for concurrent use.
type Peers[P any] struct {
	mu     sync.Mutex
	byName map[string]*P
}

// Add registers a worker until the caller calls remove. If the worker has reconnected by then, its
// newer entry stays.
func (p *Peers[P]) Add(name string, peer *P) (remove func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byName == nil {
		p.byName = map[string]*P{}
	}
	p.byName[name] = peer
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if p.byName[name] == peer {
			delete(p.byName, name)
		}
	}
}

// Get returns a worker's entry, or nil if the worker isn't connected.
func (p *Peers[P]) Get(name string) *P {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.byName[name]
}

// All returns a copy of the entries, by name.
func (p *Peers[P]) All() map[string]*P {
	p.mu.Lock()
	defer p.mu.Unlock()
	return maps.Clone(p.byName)
}
