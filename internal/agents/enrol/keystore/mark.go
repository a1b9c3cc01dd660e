package keystore

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// mark is the content of the state file: what must be remembered across restarts but
// can't be stored in client.keys.
type mark struct {
	Highest int  `json:"highest"` // highest agent id ever assigned; saved before that agent is removed
	Open    bool `json:"open"`    // a process that writes client.keys is running, or has crashed

	// Crashed is the modification time that client.keys had when its writer crashed, in
	// Unix seconds. A command-line tool (Options.ShortLived) saves this time before it
	// changes client.keys. The next master can then still tell which agents enrolled
	// just before the crash.
	Crashed int64 `json:"crashed,omitempty"`
}

// crash reports whether a process that writes client.keys has crashed, and returns the
// modification time that the file had then. Pass the file's current modification time,
// and set alone if no other process has a Store open.
func (m mark) crash(alone bool, modified time.Time) (time.Time, bool) {
	switch {
	case m.Crashed > 0:
		return time.Unix(m.Crashed, 0), true
	case m.Open && alone:
		return modified, true
	}
	return time.Time{}, false
}

// keepCrash preserves the time of a crash before client.keys is changed again. If the
// state file shows that a writer has crashed, keepCrash saves the modification time of
// client.keys in mark.Crashed.
func (o *Options) keepCrash(root confine.Dir, alone bool) error {
	m, err := readMark(root)
	if err != nil || !m.Open || !alone || m.Crashed > 0 {
		return err
	}
	info, err := root.Stat(layout.Keys)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	m.Crashed = info.ModTime().Unix()
	return o.writeMark(root, m)
}

// RecordedHighest returns the highest agent id in the state file of a home, or 0 if that
// can't be read. The id is at least that of every agent that a Store has purged.
func RecordedHighest(root confine.Dir) int {
	m, _ := readMark(root) // the Store reports a damaged file
	return m.Highest
}

// readMark reads the state file. If the file is missing, it returns the zero value.
func readMark(root confine.Dir) (m mark, err error) {
	data, err := root.ReadFile(layout.KeysMark)
	if errors.Is(err, fs.ErrNotExist) {
		return m, nil
	}
	if err != nil {
		return m, fmt.Errorf("read the state file of client.keys: %w", err)
	}
	if err := json.Unmarshal(data, &m); err != nil || m.Highest < 0 || m.Highest > maxID {
		return mark{}, fmt.Errorf("%s is damaged; delete it", layout.KeysMark)
	}
	return m, nil
}

// writeMark writes the state file atomically. It syncs the file unless NoSync is set.
func (o *Options) writeMark(root confine.Dir, m mark) error {
	data, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if _, err := replaceFile(root, layout.KeysMark, bytes.NewReader(append(data, '\n')), !o.NoSync); err != nil {
		return fmt.Errorf("write the state file of client.keys: %w", err)
	}
	return nil
}
