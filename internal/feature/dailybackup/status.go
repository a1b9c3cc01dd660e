package dailybackup

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/objectstore"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// condFailing means that the daily backup fails, or its store fails the master's probe
// (docs/reference/backup.md#the-daily-backup).
var condFailing = status.Declaration{
	Name:     "backup-failing",
	Severity: status.Warning,
	Title:    "The daily backup fails",
	Shared:   true,
}

// condIncomplete means that the last daily backup lacks files that the node's account can't read, or
// linked directories.
var condIncomplete = status.Declaration{
	Name:     "backup-incomplete",
	Severity: status.Warning,
	Title:    "The daily backup lacks files",
}

// condUnprepared means that a standby lacks the keys for the daily backup, or can't reach its store.
var condUnprepared = status.Declaration{
	Name:      "backup-unprepared",
	Severity:  status.Warning,
	Title:     "A standby couldn't make the daily backup",
	CoveredBy: []string{"backup-failing"},
}

const localWarning = "The backup is on the node's own disk, and would be lost with it; mount a share at backup.url."

const timeForm = "2006-01-02 15:04 MST"

// conditions returns a master's problems. err is that of the latest round.
func conditions(last Saved, err error) (list status.Conditions) {
	if err != nil {
		before := "this node has made none there yet"
		if last.URL != "" {
			before = "this node's last one is from " + last.Made.Local().Format(timeForm)
		}
		detail := fmt.Sprintf("The daily backup fails, and %s: %s.", before, terminal.Printable(err.Error()))
		list = append(list, condFailing.With(detail, remedyFor(err)))
	}
	if lacked := slices.Concat(last.Unreadable, last.Links); len(lacked) > 0 {
		names := terminal.Printable(strings.Join(lacked, ", "))
		list = append(list, condIncomplete.With(
			fmt.Sprintf("The last daily backup lacks unreadable files or linked directories, such as %.300s.", names),
			"Let the node's group read the files and replace the links with directories, or move them out of the home. "+
				"This warning ends with the next backup."))
	}
	return list
}

func remedyFor(err error) string {
	if _, isStoreError := errors.AsType[*objectstore.Error](err); isStoreError {
		return objectstore.Remedy(err)
	}
	return "Remove the cause; 'testudo reload' then retries at once."
}

// Status is the key "backup" of /status.
type Status struct {
	URL      string            `json:"url"`
	Time     string            `json:"time"`
	Last     Saved             `json:"last,omitzero"`   // latest backup of this node
	Error    string            `json:"error,omitempty"` // of the latest attempt with these settings
	Failures map[string]uint64 `json:"failures"`        // by cause

	AwaitsTime bool `json:"-"` // no backup is due before Time, as after a restore
}

// Status returns nil unless the node is a master with a daily backup.
func (k *Keeper) Status() *Status {
	k.mu.Lock()
	defer k.mu.Unlock()
	if !k.isMaster || !k.settings.IsUsed() {
		return nil
	}
	s := &Status{
		URL:      k.settings.Store.URL,
		Time:     k.settings.Time,
		Last:     k.record.in(k.settings),
		Failures: maps.Clone(k.failures),

		AwaitsTime: !k.record.isDue(k.settings, time.Now()),
	}
	if k.outcome.err != nil && k.outcome.store == k.settings.Store {
		s.Error = terminal.Printable(k.outcome.err.Error())
	}
	return s
}

// Measure implements status.Measurer.
func (s *Status) Measure(m status.Samples) {
	m.Gauge("daily_backup_timestamp_seconds", "When this master made its last daily backup; 0 before the first.",
		float64(max(s.Last.Made.Unix(), 0)))
	m.Gauge("daily_backup_bytes", "Size of this master's last daily backup.", float64(s.Last.Bytes))
	m.Counters("daily_backup_failures_total", "Failed attempts at the daily backup, by cause.", "cause", s.Failures)
}

// Explain implements health.Explainer.
func (s *Status) Explain() health.Finding {
	text := "This master hasn't made a daily backup yet; its time is " + s.Time + "."
	if s.Last.URL != "" {
		text = fmt.Sprintf("The last daily backup is from %s, and has %s.",
			s.Last.Made.Local().Format(timeForm), terminal.Size(s.Last.Bytes))
	}
	if s.Last.IsLocal {
		text += " " + localWarning
	}
	return health.Finding{Severity: health.Note, Text: text}
}
