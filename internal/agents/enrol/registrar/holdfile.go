package registrar

import (
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
	"testudo/internal/platform/timeorder"
)

const (
	heldMode = 0o640

	// crashWindow is used after a crash. A key that was added at most this long before
	// the last write of client.keys may not have reached its agent.
	crashWindow = time.Minute
	// clockSlack is a tolerance for comparing enrolment times with the modification
	// time of client.keys, because the two come from different clocks. A key that is
	// newer than the file by more than this was added by another program after the
	// crash, so the crash didn't affect it.
	clockSlack = 2 * time.Second
)

// savedHold is one element of the JSON list in layout.UnconfirmedKeys.
type savedHold struct {
	ID    string    `json:"id"`
	Since time.Time `json:"since"`
}

var heldFile = statefile.File[[]savedHold]{Name: layout.UnconfirmedKeys, Mode: heldMode, Newline: true}

// loadHolds restores the unconfirmed registrations that the previous process saved.
// They keep their original expiry time. It leaves the file in place in case this
// process crashes.
func (m *Master) loadHolds() {
	left, err := readHolds(m.cfg.Home)
	if err != nil {
		m.log.Warn("Can't read the list of unconfirmed registrations; their agents may be refused if they enrol again.", slog.Any("err", err))
	}
	settled := time.Now().Add(-settleTime) // backdated, so that conflicting requests don't wait for a confirmation
	for _, saved := range left {
		if e, exists := m.cfg.Keys.ByID(saved.ID); exists {
			m.holds.add(e, timeorder.Earlier(saved.Since, settled), timeorder.Earlier(saved.Since, time.Now()))
		}
	}
}

// holdAfterCrash marks the agents that were added just before the previous process
// crashed as unconfirmed, since they may not have received their keys. It does nothing
// after a clean shutdown.
func (m *Master) holdAfterCrash() {
	modified, unclean := m.cfg.Keys.Unclean()
	if !unclean {
		return
	}
	settled := time.Now().Add(-settleTime)
	m.cfg.Keys.Each(func(e keystore.Entry) bool {
		if !e.Added.IsZero() && !e.Added.Before(modified.Add(-crashWindow)) && !e.Added.After(modified.Add(clockSlack)) {
			m.holds.add(e, settled, timeorder.Earlier(e.Added.Add(time.Second), time.Now())) // add a second, because Added is rounded down to whole seconds
		}
		return true
	})
	m.saveHolds() // after a second crash, these keys may no longer be the latest
}

// readHolds reads layout.UnconfirmedKeys. A missing file counts as an empty list.
func readHolds(home confine.Dir) ([]savedHold, error) {
	left, err := statefile.Load(home, heldFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return left, err
}

// saveHolds writes the unconfirmed registrations to layout.UnconfirmedKeys. It runs at shutdown,
// after the last request, and at the start after a crash.
func (m *Master) saveHolds() {
	left := m.holds.snapshot()
	if len(left) == 0 {
		if err := m.cfg.Home.Remove(layout.UnconfirmedKeys); err != nil && !errors.Is(err, fs.ErrNotExist) {
			m.log.Warn("Can't delete the outdated list of unconfirmed registrations.", slog.Any("err", err))
		}
		return
	}
	if err := statefile.Save(m.cfg.Home, heldFile, left); err != nil {
		m.log.Warn("Can't save the list of unconfirmed registrations; their agents may be refused after the next start.", slog.Any("err", err))
	}
}
