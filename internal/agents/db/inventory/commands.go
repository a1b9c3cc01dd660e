package inventory

import (
	"context"
	"errors"
	"strings"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/wakeup"
)

// commandOverhead estimates the memory of a queued command apart from its text.
const commandOverhead = 96

// command is a command that isn't committed yet.
type command struct {
	text    string
	arrived time.Time
	settled bool // its reply was already returned or logged; don't report it again after a rollback
}

func (c command) bytes() int { return len(c.text) + commandOverhead }

// Post queues a command for [agenttable.Run], such as "syscheck save2 {...}". A refusal
// is logged and counted. Post waits while the queue is full. It returns ErrNoAgent,
// ErrClosed or the context's error.
func (s *Store) Post(ctx context.Context, id agent.ID, text string) error {
	err := s.post(ctx, id, text)
	if errors.Is(err, ErrNoAgent) && s.Admit(ctx, id) {
		err = s.post(ctx, id, text)
	}
	if errors.Is(err, ErrNoAgent) {
		s.countUnknown(id, 1)
	}
	return err
}

func (s *Store) post(ctx context.Context, id agent.ID, text string) error {
	c, check := command{text: text, arrived: time.Now()}, agenttable.ParseCheckCommand(text)
	s.mu.Lock()
	defer s.mu.Unlock()
	for {
		f, err := s.fileLocked(id, forEvent)
		if err != nil {
			return err
		}
		if !s.fullLocked(f) {
			f.queue = append(f.queue, c)
			s.addLocked(f, c)
			s.applyLocked(f, check)
			s.announceCommand(f, text)
			return nil
		}
		f.awaited = f.locked
		began := time.Now()
		wakeup.Notify(s.wake)
		err = s.waitLocked(ctx, &s.released)
		s.counts.Blocked += time.Since(began)
		if err != nil {
			return err
		}
	}
}

// fullLocked reports whether the whole queue, or the share of f's agent, is at its limit.
func (s *Store) fullLocked(f *file) bool {
	return s.queueBytes >= s.o.QueueBytes || f.bytes >= s.agentBytes()
}

// addLocked accounts for a new uncommitted command, and wakes the scheduler if it
// makes a write due.
func (s *Store) addLocked(f *file, c command) {
	idle, short, large := len(s.pending) == 0, s.shortLocked(), f.bytes >= s.batchBytes()
	if f.bytes == 0 {
		f.oldest = c.arrived
		s.pending[f] = struct{}{}
		if f.failure.err != nil && c.arrived.Sub(f.failure.retryAt) > quietTime {
			f.failure.since = c.arrived // restart graceTime, so that an old failure doesn't get new commands discarded
		}
	}
	f.bytes += c.bytes()
	s.queueBytes += c.bytes()
	if idle || short != s.shortLocked() || large != (f.bytes >= s.batchBytes()) {
		wakeup.Notify(s.wake)
	}
}

// Query runs a command after the agent's queued ones and returns its reply. The change
// is committed later, like that of a posted command. Query returns ErrNoAgent, ErrOpen,
// ErrClosed, the context's error or a failure of the database; the command then has no
// effect.
func (s *Store) Query(ctx context.Context, id agent.ID, text string) (reply string, err error) {
	check := agenttable.ParseCheckCommand(text)
	if reply, ok := s.cachedReply(id, check); ok {
		return reply, nil
	}
	f, err := s.lock(ctx, id, forEvent)
	if errors.Is(err, ErrNoAgent) && s.Admit(ctx, id) {
		f, err = s.lock(ctx, id, forEvent)
	}
	if errors.Is(err, ErrNoAgent) {
		s.countUnknown(id, 1)
	}
	if err != nil {
		return "", err
	}
	defer s.unlock(f)
	c := command{text: text, arrived: time.Now(), settled: true}
	if c.arrived.Before(f.failure.retryAt) {
		return "", f.failure.err
	}
	global, isGlobal := agenttable.ParseGlobalCheck(text)
	if isGlobal && s.isRepeat(f, global) {
		return "ok ", nil
	}
	if check.Writes() {
		s.forgetResults(f)
	}
	// Fill the cache of policy results only if this query has to open the file. Otherwise
	// an agent could make every query read its whole table.
	fillsCache := check.IsQuery() && f.db == nil
	err = s.attempt(ctx, f, func() (err error) {
		if err = s.catchUp(ctx, f); err != nil {
			return err
		}
		if isGlobal {
			reply, err = s.runCheck(f, c, global)
			return err
		}
		reply, err = s.runAndAnnounce(f, c)
		if err == nil && fillsCache && strings.HasPrefix(reply, "ok") {
			err = s.cacheResults(f)
		}
		return err
	})
	if err != nil {
		return "", err
	}
	if strings.HasPrefix(reply, "err") && f.version.LacksTable(text) {
		s.noteLackingTable(f)
	}
	f.taken, f.ran = append(f.taken, c), f.ran+1
	s.mu.Lock()
	s.addLocked(f, c)
	// Commit here if the queue is full or the commit is overdue. The background writer
	// skips locked files, so it may never get to a file that is queried constantly.
	missed := s.fullLocked(f) || c.arrived.Sub(f.oldest) > s.delayLocked()+minDelay
	if s.cacheFullLocked() {
		s.trimLocked(s.o.MaxIdle)
	}
	s.mu.Unlock()
	if missed {
		_ = s.write(f) // the failure is reported, and the commands stay queued
	}
	return reply, nil
}

// Exec is like Query, but commits before it returns.
func (s *Store) Exec(ctx context.Context, id agent.ID, text string) (reply string, err error) {
	f, err := s.lock(ctx, id, forClient)
	if err != nil {
		return "", err
	}
	defer s.unlock(f)
	if agenttable.ParseCheckCommand(text).Writes() {
		s.forgetResults(f)
	}
	err = s.attempt(ctx, f, func() (err error) {
		if err = s.catchUp(ctx, f); err != nil {
			return err
		}
		if reply, err = s.runAndAnnounce(f, command{text: text, arrived: time.Now()}); err != nil {
			return err
		}
		return s.commit(f)
	})
	return reply, err
}

// Commit writes the agent's queued commands. Its errors are those of Query.
func (s *Store) Commit(ctx context.Context, id agent.ID) error {
	return s.withFile(ctx, id, func(*file) error { return nil })
}

// CloseFile is like Commit, but also closes the agent's database until its next use.
func (s *Store) CloseFile(ctx context.Context, id agent.ID) error {
	return s.withFile(ctx, id, func(f *file) error {
		s.closeFile(f)
		return nil
	})
}

// withFile commits the agent's queued commands and calls fn with the open, locked file.
// If fn fails because the file was damaged or overwritten, it is called once more with
// a usable file.
func (s *Store) withFile(ctx context.Context, id agent.ID, fn func(*file) error) error {
	f, err := s.lock(ctx, id, forClient)
	if err != nil {
		return err
	}
	defer s.unlock(f)
	err = s.attempt(ctx, f, func() error {
		if err := s.flush(ctx, f); err != nil {
			return err
		}
		return s.ensureOpen(ctx, f)
	})
	if err != nil {
		return err
	}
	if err = fn(f); err != nil && s.closeIfUnusable(ctx, f, err) {
		if err = s.ensureOpen(ctx, f); err == nil {
			err = fn(f)
		}
	}
	return err
}
