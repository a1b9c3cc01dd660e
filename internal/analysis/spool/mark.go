package spool

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/layout"
)

// The file layout.EventSpoolMark exists while the node runs or events wait. It lets the next
// start report what was lost. It is outside the spool's directory, so it outlives its deletion.
//
// Its lines are markMagic, and "SEQUENCE TEXT" for each recent active response. Line feeds
// pad it to markSize, so that one write replaces it, even on a full disk. One byte for
// each segment's number follows, which says whether the segment exists.
const (
	markMagic    = "active v1\n"
	stoppedMagic = "stopped v1\n" // replaces markMagic at a clean stop
	markSize     = 4096
	maxResponses = 16
	maxLine      = (markSize - len(markMagic)) / maxResponses

	hasSegment = '#'
	noSegment  = '\n'

	// responseTime is how long a response is assumed to wait in the node's queues and sockets.
	responseTime = time.Minute
)

// mark is the open file layout.EventSpoolMark.
type mark struct {
	mu        sync.Mutex
	file      *os.File // nil before Recover
	responses []response
}

type response struct {
	line string
	at   time.Time
}

func (s *Spool) markPath() string { return filepath.Join(s.o.Home, layout.EventSpoolMark) }

// write replaces the content of a file. The caller holds m.mu.
func (m *mark) write(file *os.File) error {
	text := []byte(markMagic)
	for _, r := range m.responses {
		text = append(append(text, r.line...), '\n')
	}
	_, err := file.WriteAt(append(text, bytes.Repeat([]byte("\n"), markSize-len(text))...), 0)
	return err
}

func (s *Spool) createMark() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	// Never empty, so that the list has its block before the disk fills.
	segments := bytes.Repeat([]byte{noSegment}, len(s.segments)+1)
	for number, g := range s.segments {
		if g != nil {
			segments[number] = hasSegment
		}
	}
	m := &s.mark
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.file != nil {
		return nil
	}
	m.file, err = s.create(filepath.Join("..", filepath.Base(layout.EventSpoolMark)), func(file *os.File) error {
		if err := m.write(file); err != nil {
			return err
		}
		_, _ = file.WriteAt(segments, markSize) // as in noteSegment
		return nil
	})
	s.syncs.hasNewFiles = true
	return err
}

// noteSegment records that a segment's file was created, or is about to be deleted.
func (m *mark) noteSegment(g *segment, state byte) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, _ = m.file.WriteAt([]byte{state}, markSize+int64(g.number)) // a full disk must not stop events for the sake of a report
}

// awaitDisk waits while the disk takes no writes. Call it before storing into a mapped file;
// see diskwatch.Gate.
func (s *Spool) awaitDisk() { s.gate.Pass(s.mark.touch) }

// touch makes a write that changes nothing: it rewrites the last byte of the padding.
func (m *mark) touch() {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, _ = m.file.WriteAt([]byte{'\n'}, markSize-1) // only the wait matters
}

// sync writes the file to disk, if it exists yet.
func (m *mark) sync() error {
	m.mu.Lock()
	file := m.file
	m.mu.Unlock()
	if file == nil {
		return nil
	}
	return file.Sync()
}

// NoteResponse records that an event triggers active responses. Call it before the event can
// be committed. If the node crashes within responseTime, the next Open logs the text. The
// ticket is zero for the alert of a cluster-wide rule.
func (s *Spool) NoteResponse(event Ticket, text string) error {
	m := &s.mark
	line := fmt.Sprintf("%d %s", event.sequence, strings.ReplaceAll(text, "\n", " "))
	m.mu.Lock()
	defer m.mu.Unlock()
	m.responses = append(m.responses[max(0, len(m.responses)+1-maxResponses):], response{line[:min(len(line), maxLine-1)], time.Now()})
	return m.write(m.file)
}

// forget removes the responses that were noted before the given time.
func (m *mark) forget(before time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	n := len(m.responses)
	if m.responses = slices.DeleteFunc(m.responses, func(r response) bool { return r.at.Before(before) }); len(m.responses) < n {
		_ = m.write(m.file) // at worst, the next start warns needlessly
	}
}

// NoteStop records that the node stops in order. Call it right before Close.
func (s *Spool) NoteStop() {
	s.mark.forget(time.Now().Add(responseTime))
	if s.Statistics().Unfinished == 0 {
		_ = os.Remove(s.markPath()) // at worst, the next start warns needlessly
	} else {
		_, _ = s.mark.file.WriteAt([]byte(stoppedMagic), 0) // likewise
	}
}

// reportLosses logs what was lost since the last run. files is the sorted content of the spool's
// directory. isUnfinished reports whether the event with a sequence number is still in the spool,
// so that its responses are yet to come.
func (s *Spool) reportLosses(files []fs.DirEntry, isUnfinished func(sequence uint64) bool) {
	data, err := os.ReadFile(s.markPath())
	if err != nil {
		return
	}
	if _, err := os.Stat(s.dir); errors.Is(err, fs.ErrNotExist) {
		s.o.Log.Error("The spool was deleted while the node was down; the events that waited in it are lost.", slog.String("directory", s.dir))
	}
	s.reportMissing(data[min(markSize, len(data)):], files)
	if bytes.HasPrefix(data, []byte(markMagic)) {
		s.o.Log.Info("The node didn't stop cleanly. Events that it hadn't stored yet are lost, and cluster-wide rules may miss the last ones that it analysed.")
	}
	var doubtful []string
	for line := range strings.Lines(string(data)) {
		digits, text, _ := strings.Cut(strings.TrimSpace(line), " ")
		if sequence, err := strconv.ParseUint(digits, 10, 64); err == nil && !isUnfinished(sequence) {
			doubtful = append(doubtful, text)
		}
	}
	if len(doubtful) > 0 {
		s.o.Log.Warn("The node crashed soon after it had triggered active responses. Those that hadn't run yet are lost; check the latest.",
			slog.String("latest", strings.Join(doubtful, "; ")))
	}
}

// reportMissing reports the segments that the mark lists, but that aren't among the sorted files.
func (s *Spool) reportMissing(segments []byte, files []fs.DirEntry) {
	for number, state := range segments {
		name := (&segment{number: uint32(number)}).name()
		_, exists := slices.BinarySearchFunc(files, name, func(f fs.DirEntry, name string) int {
			return strings.Compare(f.Name(), name)
		})
		if state == hasSegment && !exists {
			s.missing++
			s.noteDamage(name, 0, "the file is missing")
		}
	}
}

// IsLeftWaiting reports whether the node of a home has stopped in order while events were waiting.
func IsLeftWaiting(home string) bool {
	data, _ := os.ReadFile(filepath.Join(home, layout.EventSpoolMark)) // without the file, none wait
	return bytes.HasPrefix(data, []byte(stoppedMagic))
}
