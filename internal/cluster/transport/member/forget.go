package member

import (
	"errors"
	"slices"
)

// ErrConnected is returned by Forget for a worker that is connected.
var ErrConnected = errors.New("the worker is connected")

// Expect takes the workers that were known before a restart, and lists them as absent until
// they connect. Call it before Serve.
func (m *Master) Expect(workers []Departure) {
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	oldestFirst := func(a, b Departure) int { return a.Ended.Compare(b.Ended) }
	for _, d := range slices.SortedFunc(slices.Values(workers), oldestFirst) {
		d.BeforeStart = true
		m.history.departLocked(d)
	}
}

// Release notes that a connected worker has left the cluster. It won't count as absent when its
// session ends.
func (m *Master) Release(name string) {
	for _, w := range m.members.all() {
		if w.name == name {
			w.isLeaving.Store(true)
		}
	}
}

// Forget deletes what the master remembers of a worker: its last disconnection and its
// refused attempts to join. It first calls erase to remove the worker's other data; no
// worker can join meanwhile. It returns ErrConnected if the worker is connected, or the
// error from erase.
func (m *Master) Forget(name string, erase func() error) error {
	m.members.mu.Lock()
	defer m.members.mu.Unlock()
	if m.members.byName[name] != nil {
		return ErrConnected
	}
	if err := erase(); err != nil {
		return err
	}
	m.history.mu.Lock()
	defer m.history.mu.Unlock()
	m.history.clearLocked(name, m.history.departed[name].Address)
	return nil
}
