package registrar

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"testudo/internal/agents/keystore"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	// heldPath is the file in which a master saves its holds when it stops.
	heldPath = "queue/db/testudo-held"
	heldMode = 0o640

	// crashWindow is the period before a crashed process's last write of client.keys in
	// which new entries may not have been delivered.
	crashWindow = time.Minute
	// clockSlack is how much later than that write an entry's timestamp may be, since
	// file times and entry times come from different clocks. Later entries were added
	// after the crash by another program, which has their keys.
	clockSlack = 2 * time.Second
)

// savedHold is one element of the JSON list in heldPath.
type savedHold struct {
	ID    string    `json:"id"`
	Since time.Time `json:"since"`
}

// loadHolds restores the holds that the previous process saved, for the rest of their
// holdTime. It leaves the file in place in case this process crashes.
func (m *Master) loadHolds() {
	left, err := readHolds(m.cfg.Home)
	if err != nil {
		m.log.Warn("Can't read the list of unconfirmed registrations; their agents may be refused if they enrol again.", slog.Any("err", err))
	}
	settled := time.Now().Add(-settleTime) // no delivery of these keys is in progress any more
	for _, saved := range left {
		if e, exists := m.cfg.Keys.ByID(saved.ID); exists {
			m.holds.add(e, earlier(saved.Since, settled))
		}
	}
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

// holdAfterCrash holds the entries that were added just before the previous process
// crashed. It does nothing after a clean shutdown.
func (m *Master) holdAfterCrash() {
	modified, unclean := m.cfg.Keys.Unclean()
	if !unclean {
		return
	}
	settled := time.Now().Add(-settleTime)
	m.cfg.Keys.Each(func(e keystore.Entry) bool {
		if !e.Added.IsZero() && !e.Added.Before(modified.Add(-crashWindow)) && !e.Added.After(modified.Add(clockSlack)) {
			m.holds.add(e, settled)
		}
		return true
	})
}

// readHolds reads heldPath. A missing file counts as an empty list.
func readHolds(home confine.Dir) (left []savedHold, err error) {
	data, err := home.ReadFile(heldPath)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return left, json.Unmarshal(data, &left)
}

// saveHolds writes the current holds to heldPath. It runs after the last request.
func (m *Master) saveHolds() {
	left := m.holds.snapshot()
	if len(left) == 0 {
		if err := m.cfg.Home.Remove(heldPath); err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("Can't delete the outdated list of unconfirmed registrations.", slog.Any("err", err))
		}
		return
	}
	data, err := json.Marshal(left)
	if err == nil {
		err = atomicfile.Write(m.cfg.Home, heldPath, append(data, '\n'), atomicfile.Options{
			Mode: heldMode, UID: atomicfile.Keep, GID: atomicfile.Keep, Sync: true,
		})
	}
	if err != nil {
		m.log.Warn("Can't save the list of unconfirmed registrations; their agents may be refused after the next start.", slog.Any("err", err))
	}
}
