package spool

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

const (
	temporarySuffix = ".new"
	// maxSegments bounds the number in a segment's name.
	maxSegments = 1_000_000
)

// partSkipped means that a damaged or missing part of the spool was skipped, within the last ten minutes.
var partSkipped = status.Declaration{
	Name:     "spool-damaged",
	Severity: status.Warning,
	Title:    "Part of the event spool was damaged",
}

// Open reads the spool of a home, and queues the events that aren't finished. It creates none
// of the spool's files. It skips and reports the damaged parts of segments. It returns an error if a file
// can't be opened, or has the format of a later release.
func Open(o Options) (*Spool, error) {
	s := &Spool{
		o: o, dir: filepath.Join(o.Home, layout.EventSpoolDir), next: 1, queues: make([]queue, o.Workers),
		senders: map[string]*sender{}, positions: map[string]note{}, answers: map[uint64][]note{},
		losses: status.Losses{Health: o.Health, Condition: partSkipped},
	}
	s.commits.current = commitFile{path: filepath.Join(s.dir, commitFiles[0]), targets: map[string]*target{}}
	s.commits.previous = commitFile{path: filepath.Join(s.dir, commitFiles[1]), targets: map[string]*target{}}
	s.written.L = &s.mu
	for i := range s.queues {
		s.queues[i].arrived = make(chan struct{}, 1)
	}
	if err := s.load(); err != nil {
		return nil, errors.Join(fmt.Errorf("read the spool of events: %w; repair or delete %s", err, s.dir), s.Close())
	}
	s.first = s.next
	s.setLimit()
	s.recordLoss()
	return s, nil
}

// found is a waiting event that Open has found.
type found struct {
	entry
	sequence uint64
	sender   int // index in loader.names
}

// loader collects the records of all segments.
type loader struct {
	events   []found
	notes    []record // their texts are copies
	finished []Ticket // finished events of the last commits
	names    []string
	indexes  map[string]int // position of each name in names
}

func (s *Spool) load() error {
	files, err := os.ReadDir(s.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	committed, err := s.loadCommits(files)
	if err != nil {
		return err
	}
	for sequence := range committed {
		s.next = max(s.next, sequence+1)
	}
	l := loader{indexes: map[string]int{}}
	for _, file := range files {
		digits, isSegment := strings.CutSuffix(file.Name(), segmentSuffix)
		number, _ := strconv.ParseUint(digits, 10, 32)
		if g := (&segment{number: uint32(number)}); isSegment && number < maxSegments && g.name() == file.Name() {
			if err := s.loadSegment(g, func(r *record) { l.add(s, r, committed[r.ticket.sequence]) }); err != nil {
				return err
			}
		} else if strings.HasSuffix(file.Name(), temporarySuffix) {
			_ = os.Remove(filepath.Join(s.dir, file.Name())) // a file that stays only wastes space
		}
	}
	l.queue(s)
	s.reportLosses(files, l.hasEvent)
	return s.loadInbox(l.hasEvent)
}

// add takes a waiting record, whose text is only valid during the call.
func (l *loader) add(s *Spool, r *record, isCommitted bool) {
	switch {
	case isCommitted:
		l.finished = append(l.finished, r.ticket)
	case r.kind == eventRecord:
		name := s.o.Sender(r.text)
		index, ok := l.indexes[string(name)]
		if !ok {
			index = len(l.names)
			l.names = append(l.names, string(name))
			l.indexes[l.names[index]] = index
		}
		l.events = append(l.events, found{r.entry(), r.ticket.sequence, index})
	default:
		r.text = slices.Clone(r.text)
		l.notes = append(l.notes, *r)
	}
}

// queue passes the records to the spool, in the order in which they were stored.
func (l *loader) queue(s *Spool) {
	slices.SortFunc(l.events, func(x, y found) int { return cmp.Compare(x.sequence, y.sequence) })
	slices.SortFunc(l.notes, func(x, y record) int { return cmp.Compare(x.ticket.sequence, y.ticket.sequence) })
	for _, e := range l.events {
		s.enqueue([]byte(l.names[e.sender]), e.entry)
	}
	for _, r := range l.notes {
		switch {
		case r.kind == positionRecord:
			s.setPosition(r.note())
		case l.hasEvent(r.stamp):
			s.answers[r.stamp] = append(s.answers[r.stamp], r.note())
		default:
			l.finished = append(l.finished, r.ticket)
		}
	}
	s.finish(l.finished...)
}

// hasEvent reports whether the event with a sequence number is waiting. l.events must be sorted.
func (l *loader) hasEvent(sequence uint64) bool {
	_, ok := slices.BinarySearchFunc(l.events, sequence, func(e found, sequence uint64) int { return cmp.Compare(e.sequence, sequence) })
	return ok
}

// loadSegment maps a segment's file, and calls yield with each waiting record.
func (s *Spool) loadSegment(g *segment, yield func(*record)) error {
	path := filepath.Join(s.dir, g.name())
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err != nil {
		return errors.Join(err, file.Close())
	}
	if info.Size() < int64(segmentHeader) || info.Size() > 2*maxSegment {
		s.noteDamage(g.name(), 0, "the file has an impossible size")
		return errors.Join(file.Close(), os.Remove(path))
	}
	if g.data, err = mapFile(file, int(info.Size())); err != nil {
		return err
	}
	s.segments = append(s.segments, make([]*segment, max(0, int(g.number)+1-len(s.segments)))...)
	s.segments[g.number] = g
	s.total += info.Size()
	g.end = len(g.data)
	g.isDirty = true // a killed node hasn't synced its last changes
	s.syncs.hasNewFiles = true
	if fault := guard(func() { err = s.scan(g, yield) }); fault != nil {
		s.noteDamage(g.name(), len(g.data), fault.Error())
		g.isRetired = true
	}
	s.used += int64(g.end - segmentHeader)
	if g.live == 0 && err == nil {
		s.empty(g)
	}
	return err
}

// scan reads a segment's header and records. After a damaged record it searches the next
// valid one.
func (s *Spool) scan(g *segment, yield func(*record)) error {
	magic := string(g.data[:len(segmentMagic)])
	field := order.Uint64(g.data[len(segmentMagic):])
	if version, ok := strings.CutPrefix(magic, segmentMagic[:len(segmentMagic)-1]); ok && version > "1" && version <= "9" {
		return fmt.Errorf("%s has format %s of a later release", g.name(), version)
	}
	end := int(uint32(field))
	hasHeader := magic == segmentMagic && field == endField(end) && end >= segmentHeader
	skipped := 0
	if hasHeader {
		g.end = min(end, len(g.data))
		skipped = max(0, end-len(g.data))
	}
	for at := segmentHeader; at < g.end; {
		r, ok := parseRecord(g.data[:g.end], at)
		if !ok {
			at++
			skipped++
			continue
		}
		at += r.size()
		s.next = max(s.next, r.ticket.sequence+1)
		r.ticket.segment = g.number
		if !r.isFinished {
			yield(&r)
			g.live++
		}
	}
	g.isRetired = !hasHeader || skipped > 0
	if !hasHeader {
		s.noteDamage(g.name(), segmentHeader, "the header is invalid") // the skipped bytes may be unused ones
	} else if skipped > 0 {
		s.noteDamage(g.name(), skipped, "records are invalid or missing")
	}
	return nil
}
