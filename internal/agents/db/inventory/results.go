package inventory

import (
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// The analysis asks for the previous result of each policy check before it posts the new
// one. If more agents are scanning than the limit on open files allows, each such query
// would open one file and commit another. To avoid that, an agent's first query caches all
// its results. Post keeps the cache up to date, and every other change to the table
// discards it.

const (
	// resultsTime is how long an agent's results stay cached. It is longer than a typical
	// scan takes.
	resultsTime = time.Minute

	// defaultMaxResults limits the cached results of all agents, about 15 bytes each.
	defaultMaxResults = 4 << 20
)

// cachedResults is the cache of one agent.
type cachedResults struct {
	*agenttable.Results
	expiry *time.Timer
}

// cachedReply returns the reply to a query, or false if the cache doesn't have it.
func (s *Store) cachedReply(id agent.ID, c agenttable.CheckCommand) (reply string, ok bool) {
	if !c.IsQuery() {
		return "", false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f, err := s.fileLocked(id, forEvent)
	if err != nil || f.results == nil {
		return "", false
	}
	return f.results.Answer(c)
}

// cacheResults fills the cache of a locked file whose queued commands have run.
func (s *Store) cacheResults(f *file) error {
	s.mu.Lock()
	skip := f.results != nil || s.cachedResults >= s.o.MaxResults
	s.mu.Unlock()
	if skip {
		return nil
	}
	cache := new(cachedResults)
	err := f.tx.Do(func(c *sqlitedb.Conn) (err error) {
		cache.Results, err = agenttable.ReadResults(c)
		return err
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	// Don't keep the cache if commands were posted while it was read, because it lacks
	// their changes. Nor keep it if it would exceed Options.MaxResults.
	if err != nil || len(f.queue) > 0 || s.cachedResults+cache.Len() > s.o.MaxResults {
		return err
	}
	cache.expiry = time.AfterFunc(resultsTime, func() { s.forgetResults(f) })
	f.results = cache
	s.cachedResults += cache.Len()
	return nil
}

// applyLocked updates the cache for a command that has just been queued.
func (s *Store) applyLocked(f *file, c agenttable.CheckCommand) {
	if f.results == nil || !c.Writes() {
		return
	}
	before := f.results.Len()
	valid := f.results.Apply(c)
	s.cachedResults += f.results.Len() - before
	if !valid || s.cachedResults > s.o.MaxResults {
		s.forgetResultsLocked(f)
	}
}

// forgetResults discards an agent's cache, if it has one.
func (s *Store) forgetResults(f *file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetResultsLocked(f)
}

func (s *Store) forgetResultsLocked(f *file) {
	if f.results != nil {
		f.results.expiry.Stop()
		s.cachedResults -= f.results.Len()
		f.results = nil
	}
}
