package inventory

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
)

// Removal is the outcome of Remove for one agent, worded as in the wdb socket's reply
// (docs/internals/agentdb.md#other-actors).
type Removal string

// The outcomes of a removal.
const (
	Removed      Removal = "ok"
	CannotClose  Removal = "Can't close"
	CannotDelete Removal = "Can't delete" // also returned if the file doesn't exist
)

// Remove deletes the agents' databases and queued commands. It interrupts slow SQL
// statements that are running on them.
func (s *Store) Remove(ctx context.Context, ids []agent.ID) map[agent.ID]Removal {
	done := make(map[agent.ID]Removal, len(ids))
	for _, id := range ids {
		if _, ok := done[id]; ok {
			continue
		}
		done[id] = CannotClose
		if f, err := s.lock(ctx, id, forRemoval); err == nil {
			done[id] = s.remove(f)
			s.unlock(f)
		}
	}
	return done
}

// RemoveOrphan deletes the database of an agent that isn't registered, and reports
// whether there was one. Call it before an id is given to a new agent.
func (s *Store) RemoveOrphan(ctx context.Context, id agent.ID) (removed bool, err error) {
	f, err := s.lock(ctx, id, forRemoval)
	if err != nil {
		return false, err
	}
	defer s.unlock(f)
	// Check Exists before registered. In the other order, a new agent could register and
	// post commands between the two checks, and those commands would be deleted.
	return s.Exists(id) && !s.registered(id) && s.remove(f) == Removed, nil
}

// Orphans returns the agents that have a database but aren't registered, in ascending
// order. It doesn't notice files that another program has added since Open.
func (s *Store) Orphans() []agent.ID {
	s.mu.Lock()
	ids := slices.Collect(maps.Keys(s.files))
	s.mu.Unlock()
	ids = slices.DeleteFunc(ids, func(id agent.ID) bool { return s.registered(id) || !s.Exists(id) })
	slices.Sort(ids)
	return ids
}

// remove deletes an agent's database file. The caller must hold the file's lock.
func (s *Store) remove(f *file) Removal {
	queued := s.drop(f)
	s.closeFile(f)
	f.stamp = nil
	s.invalidate(f, agenttable.AllParts, Deleted)
	s.mu.Lock()
	s.clearFailureLocked(f)
	s.mu.Unlock()
	path := s.path(f.id)
	err := errors.Join(removeSidecars(path), removeIfExists(path+damagedSuffix), removeSidecars(path+damagedSuffix))
	mainErr := os.Remove(path)
	if err == nil {
		err = mainErr
	}
	switch missing := errors.Is(err, fs.ErrNotExist); {
	case err == nil, missing && queued > 0:
		return Removed
	case !missing:
		s.o.Log.Warn("Can't delete the database of a removed agent; remove it by hand", "agent", f.id.String(), "error", err)
	}
	return CannotDelete
}

// removeSidecars deletes the files that SQLite keeps next to a database.
func removeSidecars(path string) error {
	return errors.Join(removeIfExists(path+"-journal"), removeIfExists(path+"-wal"), removeIfExists(path+"-shm"))
}

func removeIfExists(path string) error {
	if err := os.Remove(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
