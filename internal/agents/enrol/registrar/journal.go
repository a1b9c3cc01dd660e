package registrar

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
)

// journalEntry records the groups of one agent. An entry without groups cancels earlier
// entries for the same id.
type journalEntry struct {
	ID     string   `json:"id"`
	Groups []string `json:"groups"`
}

// journal maintains layout.UnwrittenGroups, so that requested groups survive a crash or a power
// cut. Each line of the file is a JSON list of journalEntry.
type journal struct {
	home confine.Dir
	log  *slog.Logger

	mu       sync.Mutex // acquired before rowWriter.mu
	mayExist bool       // the file may exist
	stale    bool       // the file doesn't match the queue and must be rewritten
	failing  logging.Recurring
}

// groupsOf returns one journal entry for each change.
func groupsOf(changes []change) (list []journalEntry) {
	for _, c := range changes {
		entry := journalEntry{ID: c.entry.ID}
		if c.insert != nil {
			entry.Groups = c.insert.Groups
		}
		list = append(list, entry)
	}
	return list
}

// add appends the changes to the journal file. It first calls
// begin, which must queue the same changes for the database. Both steps happen under
// one lock, so compact can't run in between.
//
// If an earlier write failed (j.stale), add rewrites the whole file instead. For that
// it calls the function "all", which must return every change that is still queued.
func (j *journal) add(changes []change, begin func(), all func() []change) {
	j.mu.Lock()
	defer j.mu.Unlock()
	begin()
	j.mayExist = true
	if j.stale {
		j.compactLocked(all())
		return
	}
	data, err := json.Marshal(groupsOf(changes))
	if err == nil {
		err = j.append(append(data, '\n'))
	}
	j.recordResultLocked(err)
}

// append appends data to the file, and syncs it. On failure it restores the file's previous length.
func (j *journal) append(data []byte) error {
	f, err := j.home.OpenFile(layout.UnwrittenGroups, os.O_WRONLY|os.O_APPEND|os.O_CREATE, heldMode)
	if err != nil {
		return err
	}
	before, err := f.Stat()
	if err != nil {
		return errors.Join(err, f.Close())
	}
	if before.Size() == 0 { // the new file's name must be on disk too
		return errors.Join(j.replace(data), f.Close())
	}
	if _, err = f.Write(data); err == nil {
		err = f.Sync()
	}
	if err != nil {
		// Undo the failed write: a partial line would make all later lines unreadable.
		err = errors.Join(err, f.Truncate(before.Size()))
	}
	return errors.Join(err, f.Close())
}

func (j *journal) replace(data []byte) error {
	return atomicfile.Write(j.home, layout.UnwrittenGroups, data, atomicfile.Options{Mode: heldMode, Sync: true})
}

func (j *journal) recordResultLocked(err error) {
	j.stale = err != nil
	if err != nil {
		j.failing.Fail(j.log, slog.LevelWarn, "Can't save the groups of new agents; they will be lost if this node is killed before the agent database is back.",
			slog.Any("err", err))
		return
	}
	j.failing.Recovered(j.log, "Saving the groups of new agents works again.")
}

// compact rewrites the journal file with only the changes that haven't reached the
// database yet, which the callback "waiting" returns. If none of them has groups, it
// removes the file.
func (j *journal) compact(waiting func() []change) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.mayExist {
		j.compactLocked(waiting())
	}
}

func (j *journal) compactLocked(waiting []change) {
	list := finalGroups(waiting)
	if len(list) == 0 {
		err := j.home.Remove(layout.UnwrittenGroups)
		if errors.Is(err, fs.ErrNotExist) {
			err = nil
		}
		j.mayExist = err != nil
		j.recordResultLocked(err)
		return
	}
	data, err := json.Marshal(list)
	if err == nil {
		err = j.replace(append(data, '\n'))
	}
	j.recordResultLocked(err)
}

// finalGroups returns the groups that each agent has after all changes. It omits agents
// without groups.
func finalGroups(changes []change) (list []journalEntry) {
	all := groupsOf(changes)
	last := make(map[string]int, len(all))
	for i, entry := range all {
		last[entry.ID] = i
	}
	for i, entry := range all {
		if last[entry.ID] == i && len(entry.Groups) > 0 {
			list = append(list, entry)
		}
	}
	return list
}

// read returns the last entry for each agent. A missing file counts as empty. For a
// damaged file it returns the entries before the damage, and an error.
func (j *journal) read() (list []journalEntry, err error) {
	f, err := j.home.Open(layout.UnwrittenGroups)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	j.mayExist = true
	if err != nil {
		return nil, err
	}
	defer f.Close()
	places := map[string]int{}
	for in := json.NewDecoder(f); err == nil; {
		var entries []journalEntry
		if err = in.Decode(&entries); err != nil {
			break
		}
		for _, entry := range entries {
			at, known := places[entry.ID]
			if !known {
				at = len(list)
				places[entry.ID], list = at, append(list, entry)
			}
			list[at] = entry
		}
	}
	if !errors.Is(err, io.EOF) {
		j.stale = true
		return list, fmt.Errorf("%s: %w", layout.UnwrittenGroups, err)
	}
	return list, nil
}

// loadJournal requeues the insertions that the previous process left in the journal.
func (m *Master) loadJournal() {
	list, err := m.rows.journal.read()
	if err != nil {
		m.log.Warn("Can't read the saved groups of new agents; some agents may have to be assigned to their groups again.", slog.Any("err", err))
	}
	var changes []change
	for _, entry := range list {
		e, exists := m.cfg.Keys.ByID(entry.ID)
		if len(entry.Groups) == 0 || !exists || !m.rows.reserve(1) {
			continue
		}
		w := candidate{groups: entry.Groups}
		if w.address, err = enrolment.ParseAddress(e.Address); err != nil {
			w.address.Bare = e.Address // another program wrote this address; use it verbatim
		}
		changes = append(changes, m.insertion(e, w))
	}
	m.rows.postpone(changes)
	m.rows.journal.compact(m.rows.pending)
}

// saveJournal compacts the journal, and logs a warning if changes are pending.
func (m *Master) saveJournal() {
	if waiting := m.rows.pending(); len(waiting) > 0 {
		m.log.Warn("Some enrolment changes haven't reached the agent database; they will be applied after the next start.", slog.Int("changes", len(waiting)))
	}
	m.rows.journal.compact(m.rows.pending)
}
