package forward

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path"
	"strings"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/statefile"
)

const (
	// saveAfterSend is the interval between saves after deliveries. A power failure during a backlog
	// repeats the deliveries of at most this time.
	saveAfterSend = time.Second
	// saveAfterRead is the interval if nothing was sent. A crash then only causes rereading.
	saveAfterRead = 30 * time.Second
)

// state is the content of a destination's file in layout.NotifyPositions.
type state struct {
	Destination string `json:"destination"` // the destination's name
	position
	Delivered *delivered `json:"delivered,omitempty"` // only after a restore

	Trail *trail `json:"trail,omitempty"` // only of a Bulk
	Hour  int64  `json:"hour,omitempty"`  // start of the hour to which Sent refers, in Unix time
	Sent  int    `json:"sent,omitempty"`  // number of deliveries in that hour
	Level int    `json:"level,omitempty"` // the highest level that was delivered in that hour

	Lost     loss          `json:"lost,omitzero"` // only if alerts were skipped
	Skipped  skippedAlerts `json:"skipped,omitzero"`
	UnderWay underWay      `json:"under_way,omitzero"`
	Queue    *savedQueue   `json:"queue,omitempty"` // only in the mode Folded
	Noise    *heldNoise    `json:"noise,omitempty"` // the noise before the position, or before Queue.Read

	AgentGroups string `json:"agent_groups,omitempty"` // those of the destination that has filled Queue and Noise
}

// savedState describes the file with this path.
func savedState(name string) statefile.File[state] {
	return statefile.File[state]{Name: name, Mode: 0o640}
}

const stateSuffix = ".position"

// ProgramMark ends the name of an empty file in layout.NotifyPositions, which records that an
// integration has run a program.
const ProgramMark = ".program"

// stateFile returns the path of a destination's saved position. Its name has the form
// NAME.SOURCE-SETTINGS.position, with hashes for the name and the settings. number
// distinguishes identical destinations.
func stateFile(d Destination, number int) string {
	name := sha256.Sum256([]byte(d.Name))
	settings := sha256.Sum256(fmt.Appendf(nil, "%d %s", number, d.Settings))
	return path.Join(layout.NotifyPositions, fmt.Sprintf("%x.%s-%x%s", name[:8], d.Source, settings[:4], stateSuffix))
}

// splitStateFile returns the parts of a result of stateFile.
func splitStateFile(file string) (nameHash string, source Source, settingsID string) {
	nameHash, rest, _ := strings.Cut(path.Base(file), ".")
	sourceName, settingsID, _ := strings.Cut(rest, "-")
	return nameHash, Source(sourceName), settingsID
}

// restore reads the saved position. If there is none, it saves the end of the source.
func (f *Forwarder) restore() {
	if f.d.Mirror != nil {
		f.d.Mirror.Open(Reporter{f})
		f.isSettled = true
		return
	}
	defer f.in.close() // run opens the file again, if it is ever called
	defer func() { f.done = f.state.position }()
	err := f.load()
	if err == nil {
		f.saved = f.state
		f.lost = cmp.Or(f.lost, f.state.Lost)
		f.lostEarlier = f.currentLoss().span
		f.state.Destination = f.d.Name
		f.skipUnderWay()
		f.restoreHeld()
		f.save() // writes only after a crash, or if the position is inherited
		f.resume()
		if f.hasTextPosition() {
			if err := f.convertPosition(context.Background()); err != nil {
				f.reportGap(f.state.File, err)
			}
			f.state.position = f.in.at
			f.save()
			return
		}
		// Check the saved offset now, before the analysis appends to the file: after a
		// power cut the file may be shorter than the offset. Errors are left for run to
		// report. Skip a compressed file, because it can't grow and reading it would delay
		// the node's start.
		if f.in.hasPlainFile() && f.in.open(context.Background()) == nil {
			f.state.position = f.in.at
		}
		return
	}
	if !isMissing(err) {
		f.reportGap(f.stateFile, errors.Join(errors.New("the saved position can't be used"), err))
	}
	f.reportRead(f.in.seekEnd(context.Background()))
	f.state = state{Destination: f.d.Name, position: f.in.at, AgentGroups: f.d.groupKey()}
	f.resume()
	f.save()
}

// restoreHeld takes over the waiting messages of the saved state. If they were selected for other
// groups of agents, the queue's alerts are read again, and only the count of the noise stays.
func (f *Forwarder) restoreHeld() {
	f.noise.restore(f.state.Noise)
	if f.state.AgentGroups != f.d.groupKey() {
		f.state.Queue = nil
		f.noise.forgetSample()
	}
	f.state.AgentGroups = f.d.groupKey()
	f.state.Noise = f.noise.toSave()
	f.showNoise()
}

// resume moves the reader, which must be closed or already there, to f.state.
func (f *Forwarder) resume() {
	if f.d.Bulk != nil && f.state.Trail == nil {
		f.state.Trail = &trail{Since: f.state.File}
	}
	f.in.at = f.state.position
	f.in.trail = f.state.Trail
	f.in.order, _ = orderIn(f.in.dir, f.in.source) // the reader reads it again before it leaves a file
	f.in.delivered = f.state.Delivered
}

// load reads f.state from its file.
func (f *Forwarder) load() (err error) {
	f.state, err = statefile.Load(f.o.Home, savedState(f.stateFile))
	if err == nil && (!f.state.isValid() || !f.state.UnderWay.End.isValid()) {
		return errors.New("the position is no place in a day file")
	}
	return err
}

func (p position) isValid() bool {
	return p.Offset >= 0 && (p.File == "" || dayfile.IDOf(p.File).Day > 0)
}

func (f *Forwarder) saveIfDue() {
	since := time.Since(f.savedAt)
	if since >= saveAfterRead || f.hasSent && since >= saveAfterSend {
		f.save()
	} else if f.mustNote {
		f.note()
	}
	if f.atEnd && f.isNoteUnsynced { // no alert waits, so sync now; a power failure then repeats nothing
		f.isNoteUnsynced = false
		_ = f.noting.Sync() // the next save reports a failing disk
	}
}

// stateSize is the size to which a state is padded with spaces, so that note can overwrite it.
// A disk writes this much at once, even in a power failure.
const stateSize = 512

func (f *Forwarder) encodeState() ([]byte, error) {
	data, err := statefile.Encode(savedState(f.stateFile), f.state)
	return append(append(data, strings.Repeat(" ", max(0, stateSize-1-len(data)))...), '\n'), err
}

// note overwrites the saved state in place, or calls save if it can't. Overwriting is cheap
// enough for every delivery, and survives a crash of the process.
func (f *Forwarder) note() {
	f.state.Lost = f.lossToSave()
	data, err := f.encodeState()
	f.mustNote = false
	isTooLong := (f.state.Noise != nil || f.state.Skipped.isPending()) && len(data) > stateSize
	if err == nil && len(data) == f.savedSize && !isTooLong {
		if f.noting == nil {
			f.noting, _ = f.o.Home.OpenFile(f.stateFile, os.O_WRONLY, 0) // WriteAt fails for a nil file
		}
		if _, err := f.noting.WriteAt(data, 0); err == nil {
			f.isNoteUnsynced = true
			return
		}
	}
	f.save()
}

func (f *Forwarder) closeNoting() {
	if f.noting != nil {
		_ = f.noting.Close() // save writes the same state again
		f.noting = nil
		f.isNoteUnsynced = false
	}
}

// save writes the state if it has changed.
func (f *Forwarder) save() {
	f.state.Lost = f.lossToSave()
	if f.state == f.saved || f.period != nil {
		return
	}
	f.savedAt = time.Now()
	if (f.d.Bulk != nil || f.state.Queue != nil) && f.in.file != nil {
		// If the position outlived its records in a power cut, it would skip those that take
		// their place. A failure is no reason to keep an older position.
		_ = f.in.file.Sync()
	}
	f.closeNoting()
	data, err := f.encodeState()
	if err == nil {
		err = atomicfile.MakeDirs(f.o.Home, layout.NotifyPositions, 0o750)
	}
	if err == nil {
		err = statefile.Write(f.o.Home, savedState(f.stateFile), data)
	}
	if err != nil {
		f.saveLog.Fail(f.log, slog.LevelError, "Can't save which alerts were sent; a restart may repeat or skip some.", slog.Any("error", err))
		return
	}
	f.saveLog.Recovered(f.log, "Saving which alerts were sent works again.")
	f.saved = f.state
	f.savedSize = len(data)
	f.hasSent = false
	f.mustNote = false
}
