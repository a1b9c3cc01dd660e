package keystore

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"strings"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// timesBatch is the number of enrolment times that an elected master copies from the ledger to the
// timestamps file at once.
const timesBatch = 10_000

// times holds enrolment times in Unix seconds, by the agents' ids as they are written.
type times map[uint32]uint32

func timesKey(id string) uint32 { return uint32(numericID(id)<<4 | len(id)&15) }

// of returns an agent's enrolment time, or 0 if it is unknown.
func (t times) of(id string) int64 { return int64(t[timesKey(id)]) }

// readTimes reads the enrolment times of t's agents from the timestamps file. Of several lines
// with an agent's id and name, the last one wins.
func (s *Store) readTimes(t *keytable.Text) times {
	all := times{}
	err := keytable.ReadTimes(s.root, 0, func(id, name string, added int64) {
		if l, ok := find(t, keytable.ID, id, nil); ok && strings.HasPrefix(l.Text[len(id)+1:], name+" ") {
			all[timesKey(id)] = uint32(added)
		}
	})
	if err != nil {
		s.o.Log.Warn("Can't read the agents' enrolment times.", slog.Any("error", err))
	}
	return all
}

// timestamp appends e's line for the timestamps file to b, unless its enrolment time is unknown.
func timestamp(b []byte, e Entry) []byte {
	if e.Added.IsZero() {
		return b
	}
	b = append(b, e.ID+" "+e.Name+" "+e.Address+" "...)
	return append(e.Added.Local().AppendFormat(b, time.DateTime), '\n')
}

// noteTimes logs when writing the agents' enrolment timestamps fails or works again.
// Such a failure doesn't fail the change to client.keys.
func (s *Store) noteTimes(err error) {
	if err != nil {
		s.timestampFailures.Fail(s.o.Log, slog.LevelWarn, "Can't write the agents' enrolment times.", slog.Any("error", err))
		return
	}
	s.timestampFailures.Recovered(s.o.Log, "Writing the agents' enrolment times works again.")
}

// appendTimes records the enrolment times of new agents. It returns a function that removes them
// from the file again.
func (s *Store) appendTimes(added []*line) (undo func()) {
	if len(added) == 0 {
		return func() {}
	}
	var data []byte
	s.timesMu.Lock()
	for _, l := range added {
		data = timestamp(data, l.Entry)
		if s.times != nil {
			s.times[timesKey(l.ID)] = uint32(l.Added.Unix())
		}
	}
	s.timesMu.Unlock()
	undo, err := s.o.appendTimestamps(s.root, data)
	s.noteTimes(err)
	if undo == nil {
		return func() {}
	}
	return undo
}

// rewriteTimes replaces the timestamps file with the times of the present agents. With a ledger it
// writes only the first batch, and leaves the others to continueTimes.
func (s *Store) rewriteTimes() {
	s.unstamped = 0
	data := s.nextTimes()
	_, err := replaceFile(s.root, layout.AgentTimestamps, bytes.NewReader(data), s.o.syncsTimes())
	if errors.Is(err, fs.ErrPermission) { // only root may write to the directory
		err = s.o.overwriteTimes(s.root, bytes.NewReader(data))
	}
	s.noteTimes(err)
}

// continueTimes appends the next batch of times that rewriteTimes has left out.
func (s *Store) continueTimes() {
	if s.unstamped > 0 {
		_, err := s.o.appendTimestamps(s.root, s.nextTimes())
		s.noteTimes(err)
	}
}

// nextTimes returns the timestamps of the lines from s.unstamped on, and advances that offset.
func (s *Store) nextTimes() (data []byte) {
	from, count := s.unstamped, 0
	s.unstamped = 0
	for l := range s.text().LinesFrom(from) {
		count++
		if count > timesBatch && s.o.Ledger != nil {
			s.unstamped = l.At
			break
		}
		if l.Kind == keytable.Live {
			data = timestamp(data, s.entry(l))
		}
	}
	return data
}

// appendTimestamps appends lines to the timestamps file. It returns a function that removes them
// again, or nil.
func (o *Options) appendTimestamps(root confine.Dir, data []byte) (undo func(), err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("write enrolment times: %w", err)
		}
	}()
	f, err := home.ForNode(root).OpenFile(layout.AgentTimestamps, os.O_RDWR|os.O_CREATE|os.O_APPEND, keytable.FileMode)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if size := info.Size(); size > 0 {
		var last [1]byte
		if _, err := f.ReadAt(last[:], size-1); err == nil && last[0] != '\n' {
			data = append([]byte{'\n'}, data...)
		}
	}
	n, err := f.Write(data)
	undo = func() { _ = cutFile(root, layout.AgentTimestamps, info.Size(), info.Size()+int64(n)) }
	if err == nil {
		err = o.syncTimes(f)
	}
	if err == nil && info.Size() == 0 { // the file may be new
		err = o.syncTimesDir(root)
	}
	if err != nil {
		undo()
	}
	return undo, err
}

// syncsTimes reports whether an enrolment time must be on disk before its key. After a power cut,
// only the time tells that a key is new, and may not have reached its agent. A ledger records that itself.
func (o *Options) syncsTimes() bool { return !o.NoSync && o.Ledger == nil }

func (o *Options) syncTimes(f *os.File) error {
	if !o.syncsTimes() {
		return nil
	}
	return o.sync(f)
}

func (o *Options) syncTimesDir(root confine.Dir) error {
	dir, err := root.Open(path.Dir(layout.AgentTimestamps))
	if err != nil {
		return err
	}
	defer dir.Close()
	return o.syncTimes(dir)
}

// cutFile truncates a file to the size "to". It does nothing if the file's current size
// isn't "from".
func cutFile(root confine.Dir, name string, to, from int64) error {
	f, err := root.OpenFile(name, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || info.Size() != from {
		return err
	}
	return f.Truncate(to)
}

// overwriteTimes replaces the content of the timestamps file in place.
func (o *Options) overwriteTimes(root confine.Dir, r io.Reader) error {
	f, err := root.OpenFile(layout.AgentTimestamps, os.O_WRONLY|os.O_TRUNC, 0)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, r)
	if err == nil {
		err = o.syncTimes(f)
	}
	return errors.Join(err, f.Close())
}
