package inventory

import (
	"context"
	"log/slog"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/wakeup"
)

// purpose says why a file is locked.
type purpose int

const (
	forClient  purpose = iota // a request that can wait
	forEvent                  // an event; while it waits, other agents' events wait too
	forRemoval                // a removal, which is allowed even if the agent isn't registered
)

// lock waits until the caller is the only user of the agent's file. The caller must
// call unlock. It returns ErrClosed, ErrNoAgent or the context's error.
func (s *Store) lock(ctx context.Context, id agent.ID, p purpose) (*file, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		f, err := s.fileLocked(id, p)
		if err != nil {
			return nil, err
		}
		if !f.locked {
			s.clock++
			f.locked, f.used = true, s.clock
			return f, nil
		}
		f.awaited = f.awaited || p != forClient
		if err := s.waitLocked(ctx, &f.unlocked); err != nil {
			return nil, err
		}
	}
}

// fileLocked returns the state of the agent's database, which needn't exist on disk.
func (s *Store) fileLocked(id agent.ID, p purpose) (*file, error) {
	if s.closing.Err() != nil {
		return nil, ErrClosed
	}
	if p != forRemoval && !s.registered(id) {
		return nil, ErrNoAgent
	}
	f := s.files[id]
	if f == nil {
		f = &file{id: id}
		s.files[id] = f
	}
	return f, nil
}

func (s *Store) registered(id agent.ID) bool { return id == agent.Manager || s.o.Registered(id) }

// Admit reports whether an agent is registered, after giving Options.Register a chance
// to register it. So an agent that is only in client.keys is added at once, whereas an external
// wazuh-db refuses its data until it has added the agent itself.
func (s *Store) Admit(ctx context.Context, id agent.ID) bool {
	if s.registered(id) {
		return true
	}
	if s.o.Register != nil {
		s.o.Register(ctx, id)
	}
	return s.registered(id)
}

// countUnknown reports n commands that were dropped because their agent isn't registered.
func (s *Store) countUnknown(id agent.ID, n int) {
	if n == 0 {
		return
	}
	s.dropped.Note(slog.LevelInfo, DropUnknownAgent, "agent "+id.String(), "Dropped data of an agent that has been removed, or isn't in the database yet.")
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.Unknown += uint64(n)
}

// unlock lets the next caller use the file.
func (s *Store) unlock(f *file) {
	cacheBytes := 0
	if f.tx != nil {
		cacheBytes = f.tx.CacheBytes()
	} else if f.db != nil {
		s.saveStamp(f)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.cacheBytes += cacheBytes - f.cacheBytes
	f.cacheBytes, f.locked, f.awaited = cacheBytes, false, false
	if f.db == nil && f.stamp == nil && f.bytes == 0 && f.failure.err == nil && s.files[f.id] == f {
		delete(s.files, f.id)
	}
	f.unlocked.Notify()
	s.released.Notify()
}

// waitLocked releases s.mu until b is notified or ctx ends.
func (s *Store) waitLocked(ctx context.Context, b *wakeup.Broadcast) error {
	next := b.Next()
	s.mu.Unlock()
	defer s.mu.Lock()
	select {
	case <-next:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
