package forward

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"time"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// StateDir is the directory of the saved positions, relative to the home. Destinations
// may keep temporary files there; New deletes them.
const StateDir = "queue/db/testudo-notifications"

const (
	saveAfterSend = time.Second      // a crash repeats at most the deliveries of this time
	saveAfterRead = 30 * time.Second // a crash only makes the destination read these records again
)

// state is the content of a destination's file in StateDir.
type state struct {
	Destination string `json:"destination"` // only for messages
	position
	Hour int64 `json:"hour,omitempty"` // start of the hour to which Sent refers, in Unix time
	Sent int   `json:"sent,omitempty"` // number of deliveries
}

const stateSuffix = ".position"

func stateFile(name string, source Source) string {
	sum := sha256.Sum256([]byte(name))
	return path.Join(StateDir, fmt.Sprintf("%x.%s%s", sum[:8], source, stateSuffix))
}

// restore reads the saved position. If there is none, it saves the end of the source.
func (f *Forwarder) restore() {
	defer f.in.close() // run opens the file again, if it is ever called
	data, err := f.o.Home.ReadFile(f.stateFile)
	if err == nil {
		err = json.Unmarshal(data, &f.state)
	}
	if err == nil && f.state.Offset >= 0 && (f.state.File == "" || dayFile.MatchString(f.state.File)) {
		f.saved, f.in.at = f.state, f.state.position
		// After a power cut the file may be shorter than the saved offset. Find that out
		// before the analysis appends to it. run reports any error.
		if f.state.File != "" && f.in.open() == nil {
			f.state.position = f.in.at
		}
		return
	}
	if !isMissing(err) {
		f.reportGap(f.stateFile, errors.Join(errors.New("the saved position can't be used"), err))
	}
	f.reportRead(f.in.seekEnd())
	f.state = state{Destination: f.d.Name, position: f.in.at}
	f.save()
}

func (f *Forwarder) saveIfDue() {
	since := time.Since(f.savedAt)
	if since >= saveAfterRead || f.hasSent && since >= saveAfterSend {
		f.save()
	}
}

// save writes the state if it has changed.
func (f *Forwarder) save() {
	if f.state == f.saved {
		return
	}
	f.savedAt = time.Now()
	data, err := json.Marshal(f.state)
	if err == nil {
		err = MakeStateDir(f.o.Home, f.o.UID, f.o.GID)
	}
	if err == nil {
		err = atomicfile.Write(f.o.Home, f.stateFile, append(data, '\n'), atomicfile.Options{Mode: 0o640, UID: f.o.UID, GID: f.o.GID, Sync: true})
	}
	if err != nil {
		f.saveLog.Fail(f.log, slog.LevelError, "Can't save which alerts were sent; a restart may repeat or skip some.", slog.Any("error", err))
		return
	}
	f.saveLog.Recovered(f.log, "Saving which alerts were sent works again.")
	f.saved, f.hasSent = f.state, false
}

// MakeStateDir creates StateDir if it is missing.
func MakeStateDir(home confine.Dir, uid, gid int) error {
	if _, err := home.Stat(StateDir); !isMissing(err) {
		return err
	}
	if err := home.MkdirAll(StateDir, 0o750); err != nil {
		return err
	}
	return home.Chown(StateDir, uid, gid)
}

// removeOthers deletes the files in StateDir that aren't in keep.
func removeOthers(o Options, keep map[string]bool) error {
	entries, err := fs.ReadDir(o.Home.FS(), StateDir)
	if isMissing(err) {
		return nil
	}
	for _, entry := range entries {
		name := path.Join(StateDir, entry.Name())
		if keep[name] {
			continue
		}
		var old state
		if data, _ := o.Home.ReadFile(name); path.Ext(name) == stateSuffix && json.Unmarshal(data, &old) == nil {
			o.Log.Info("A destination is no longer in use; alerts that were waiting for it won't be sent.", "destination", old.Destination)
		}
		err = errors.Join(err, o.Home.Remove(name))
	}
	return err
}
