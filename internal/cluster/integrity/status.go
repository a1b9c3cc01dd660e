package integrity

import (
	"maps"
	"slices"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/status"
)

// Status is how the exchange with a worker stands, for overviews
// (docs/nodeinfo.md §2).
type Status struct {
	Free                     bool      // no check is under way
	CheckStarted, CheckEnded time.Time // the last comparison that ended; zero when there was none
	SyncStarted, SyncEnded   time.Time // the last package that was sent; zero when there was none

	Synced                 bool // a synchronisation has begun; what was to be done in the last one:
	Missing, Extra, Shared int  // files to create, to delete and to update

	Ready       bool      // the master has read its own files
	InStepSince time.Time // since when the worker's files are the master's; zero when they are not known to be
	BehindSince time.Time // since when they are known not to be; zero when they are not
	Compared    bool      // Missing, Extra and Shared are current; they may not be when the worker is behind
	Busy        time.Time // since when a check is under way; zero when none is

	Problem status.Problem // failed checks and synchronisations since the worker was last in step
}

// Status is how the exchange with a connected worker stands.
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
	s.Compared, s.Problem = c.open != nil, c.faults.Problem()
	s.Free = c.busy.IsZero() || time.Since(c.busy) > m.cfg.MaxLocked
	return s, true
}

// worker is a connected worker by name, nil when there is none.
func (m *Master) worker(name string) *checking {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.workers[name]
}

// enter makes a worker known until the returned function is called.
func (m *Master) enter(c *checking) (leave func()) {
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

// checked takes down that a comparison has ended.
func (c *checking) checked(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status.CheckStarted, c.status.CheckEnded = began, time.Now()
}

// syncing takes down what a synchronisation is to do.
func (c *checking) syncing(d manifest.Difference) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := &c.status
	s.Synced, s.Missing, s.Extra, s.Shared = true, len(d.Missing), len(d.Extra), len(d.Shared)
}

// synced takes down that its package has been sent.
func (c *checking) synced(began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.status.SyncStarted, c.status.SyncEnded = began, time.Now()
	c.node.LastSync = c.status.SyncEnded
	c.m.cfg.States.SetNode(c.node)
}

// mostLeft bounds the files that Master.LeftOut returns.
const mostLeft = 10

// LeftOut is a file that does not reach a worker.
type LeftOut struct{ Path, Reason string }

// LeftOut returns the first ten files, by path, that don't reach a connected worker, and the
// number of all such files. They aren't part of Status because listing them needs a sort.
func (m *Master) LeftOut(worker string) (files []LeftOut, total int) {
	c := m.worker(worker)
	if c == nil {
		return nil, 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open == nil {
		return nil, 0
	}
	reasons := make(map[string]string, len(c.failed)+len(c.open.left))
	maps.Copy(reasons, c.failed)
	maps.Copy(reasons, c.open.left)
	for _, path := range slices.Sorted(maps.Keys(reasons))[:min(len(reasons), mostLeft)] {
		files = append(files, LeftOut{path, reasons[path]})
	}
	return files, len(reasons)
}
