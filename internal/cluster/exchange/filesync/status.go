package filesync

import (
	"maps"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

// Status is the state of the file synchronisation with one worker
// (docs/internals/local-socket.md#get_health).
type Status struct {
	Free                     bool      // no integrity check is running
	CheckStarted, CheckEnded time.Time // the last finished check; zero if there was none
	SyncStarted, SyncEnded   time.Time // the last transfer of files to the worker; zero if there was none

	Synced                 bool // a synchronisation has started in this session
	Missing, Extra, Shared int  // files to create, delete and update in the last synchronisation

	Ready       bool      // the master has scanned its own files
	InStepSince time.Time // zero unless the worker is known to be in sync
	BehindSince time.Time // zero unless the worker is known to be behind
	Compared    bool      // Missing, Extra and Shared describe the present state, not an earlier sync
	Busy        time.Time // start of the running check; zero if there is none

	Problem status.Problem // failed checks and synchronisations since the worker was last in step
}

// Status returns the state of the file synchronisation with a worker, or false if the
// worker is not connected.
func (m *Master) Status(worker string) (Status, bool) {
	c := m.worker(worker)
	if c == nil {
		return Status{}, false
	}
	ready := m.Ready()
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.status
	s.Ready, s.InStepSince, s.BehindSince, s.Busy = ready, c.node.InStepSince, c.behind, c.busy
	s.Compared, s.Problem = c.pending != nil, c.faults.Problem()
	s.Free = c.busy.IsZero() || time.Since(c.busy) > m.cfg.MaxLocked
	return s, true
}

// worker returns the session of a connected worker, or nil.
func (m *Master) worker(name string) *masterSession {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.workers[name]
}

// register adds a worker's session to m.workers until the returned function is called.
func (m *Master) register(c *masterSession) (leave func()) {
	name := c.s.Name()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.workers[name] = c
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.workers[name] == c {
			delete(m.workers, name)
		}
	}
}

// checked records the start and end times of an integrity check that has just ended.
func (c *masterSession) checked(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status.CheckStarted, c.status.CheckEnded = began, time.Now()
}

// syncing records the numbers of files in a synchronisation that is starting.
func (c *masterSession) syncing(d manifest.Difference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.status
	s.Synced, s.Missing, s.Extra, s.Shared = true, len(d.Missing), len(d.Extra), len(d.Shared)
}

// synced records the start and end times of a transfer of files to the worker that has
// just ended.
func (c *masterSession) synced(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status.SyncStarted, c.status.SyncEnded = began, time.Now()
	c.node.LastSync = c.status.SyncEnded
	c.m.cfg.States.SetNode(c.node)
}

// maxLeftOut is the maximum number of files that Master.LeftOut returns.
const maxLeftOut = 10

// LeftOut is a file that can't be synchronised to a worker, with the reason.
type LeftOut struct{ Path, Reason string }

// LeftOut returns the files that can't be synchronised to a connected worker: the first
// ten in path order, and their total number. They aren't part of Status because listing
// them needs a sort.
func (m *Master) LeftOut(worker string) (files []LeftOut, total int) {
	c := m.worker(worker)
	if c == nil {
		return nil, 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pending == nil {
		return nil, 0
	}
	reasons := make(map[string]string, len(c.failed)+len(c.pending.leftOut))
	maps.Copy(reasons, c.failed)
	maps.Copy(reasons, c.pending.leftOut)
	for _, path := range sorted.Keys(reasons)[:min(len(reasons), maxLeftOut)] {
		files = append(files, LeftOut{path, reasons[path]})
	}
	return files, len(reasons)
}
