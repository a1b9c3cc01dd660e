package inventory

import (
	"log/slog"
	"time"

	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// The pause after a failed write equals the time since the first failure, within
	// these bounds.
	minRetry = time.Second
	maxRetry = 10 * time.Second

	// graceTime is how long a file must have been unwritable before its commands are
	// discarded to free memory. Until then, a full queue makes Post wait.
	graceTime = 10 * time.Second

	// quietTime is the time without a failure after which the health condition is
	// cleared, even if some files have had nothing to write since they failed.
	quietTime = 3 * maxRetry

	// maxLogged limits how much of a refused command is logged.
	maxLogged = 200
)

// condUnwritable means that an agent's inventory, files or policy results can't be saved
// (docs/reference/databases.md#files-that-cant-be-written).
var condUnwritable = status.Declaration{
	Name:     "agent-data-unwritable",
	Severity: status.Critical,
	Title:    "An agent's data can't be saved",
}

// failure describes why a file can't be written. It is zero after a successful commit.
// Store.mu guards it; the holder of the file's lock may also read err and retryAt.
type failure struct {
	err     error
	since   time.Time
	retryAt time.Time
}

// hopeless reports whether the file has been unwritable for graceTime.
func (f failure) hopeless(now time.Time) bool { return f.err != nil && now.Sub(f.since) >= graceTime }

// noteFailure reports that a locked file can't be written, and schedules a retry. Other agents wait for at most
// graceTime if the queue is full, and for a second or two at each attempt that meets another program's lock.
func (s *Store) noteFailure(f *file, err error) {
	s.failures.Fail(s.o.Log, slog.LevelError, "Can't write the database of an agent; retrying.",
		slog.String("file", s.path(f.id)), slog.Any("error", err))
	now := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if f.failure.err == nil {
		f.failure.since = now
		s.failing++
	}
	s.forgetResultsLocked(f)
	f.failure.err = err
	f.failure.retryAt = now.Add(min(max(now.Sub(f.failure.since), minRetry), maxRetry))
	s.counts.Failures++
	s.raiseConditionLocked(f, err)
}

func (s *Store) raiseConditionLocked(f *file, err error) {
	s.lastFailure = time.Now()
	s.o.Health.Raise(condUnwritable, "The database "+s.path(f.id)+" can't be written: "+sqlitedb.Text(err)+".",
		"Check the free space and the permissions of queue/db, and that no other program locks the file. "+
			"Delete a file that comes from a later release. The node recovers automatically.")
	wakeup.Notify(s.wake)
}

func (s *Store) clearFailureLocked(f *file) {
	if f.failure.err == nil {
		return
	}
	f.failure = failure{}
	s.failing--
	if s.failing == 0 {
		s.clearConditionLocked()
		s.failures.Recovered(s.o.Log, "The databases of all agents can be written again.")
	}
}

func (s *Store) expireConditionLocked(now time.Time) {
	if !s.lastFailure.IsZero() && now.Sub(s.lastFailure) >= quietTime {
		s.clearConditionLocked()
	}
}

func (s *Store) clearConditionLocked() {
	s.lastFailure = time.Time{}
	s.o.Health.Clear(condUnwritable)
}

// discard drops the uncommitted commands of a locked file that can't be written.
func (s *Store) discard(f *file, cause error) {
	n := s.drop(f)
	s.dropped.Note(slog.LevelError, dropUnwritable, "agent "+f.id.String(), "Discarding data of an agent because its database can't be written.",
		slog.String("file", s.path(f.id)), slog.Int("commands", n), slog.Any("error", cause))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.Lost += uint64(n)
	s.raiseConditionLocked(f, cause)
}

// noteRefusal reports that a posted command was answered with an error.
func (s *Store) noteRefusal(f *file, text, reply string) {
	if f.version.LacksTable(text) {
		s.noteLackingTable(f)
		return
	}
	s.dropped.Note(slog.LevelWarn, DropRefused, "agent "+f.id.String(), "The database refused data that an agent sent.",
		slog.String("agent", f.id.String()), slog.String("command", text[:min(len(text), maxLogged)]), slog.String("reply", reply))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.counts.Refused++
	s.forgetResultsLocked(f)
}

// noteLackingTable warns that an agent has sent a kind of inventory for which its database
// has no table. It warns only once, whichever agent is affected.
func (s *Store) noteLackingTable(f *file) {
	s.lackingTables.Do(func() {
		s.o.Log.Warn("An agent reports users, groups, services or browser extensions. Rules see their changes, but storing them needs the databases of release 4.14.",
			"agent", f.id.String(), "schema", int(f.version),
			"remedy", "Set 'version: "+wazuhversion.Newest.String()+"' in the master's etc/testudo.yaml and restart it. In a home with a Wazuh installation, upgrade or remove that too.")
	})
}
