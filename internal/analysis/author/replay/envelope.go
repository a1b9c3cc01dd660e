package replay

import (
	"io"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/analysis/rules/engine"
)

// This file splits arrays and joins partial events, as a node does (docs/reference/inputs.md#envelopes).

// maxArrayLine replaces maxRecord as the longest line of a file that begins with an array.
const maxArrayLine = 256 << 20

// arrays holds the lines that may belong to an array of records.
type arrays struct {
	cursor unwrap.Cursor
	unread []byte
	wanted int // the size of unread from which the next attempt pays
}

// take passes a line to add, unless it belongs to an array.
func (p *splitter) take(line string) error {
	a := &p.arrays
	if len(a.unread) == 0 && !a.cursor.IsInside() && !p.mayOpenArray(line) {
		p.lines++
		return p.add(line)
	}
	a.unread = append(a.unread, line...)
	a.unread = append(a.unread, '\n')
	if len(a.unread) < a.wanted {
		return nil
	}
	return p.readArrays(false)
}

func (p *splitter) mayOpenArray(line string) bool {
	if !unwrap.MayBeArray(line) {
		return false
	}
	_, _, isContinuation := p.continuation(line)
	return !isContinuation
}

// readArrays emits the records in the unread lines. isEnd says that no more lines follow.
func (p *splitter) readArrays(isEnd bool) (err error) {
	a := &p.arrays
	text := string(a.unread)
	for text != "" && err == nil {
		var used int
		used, err = p.readStep(text, isEnd)
		if used < 0 {
			break
		}
		text = text[used:]
	}
	a.unread = []byte(text)
	a.wanted = 2 * len(text)
	return err
}

// readStep reads a record or a line from text, which ends with a line end. It returns the bytes
// used, or -1 if it needs more lines.
func (p *splitter) readStep(text string, isEnd bool) (used int, err error) {
	cursor := &p.arrays.cursor
	if !cursor.IsInside() {
		line, _, isShort := strings.Cut(text[:min(len(text), maxMessage)], "\n")
		if records := unwrap.Records(line); isShort && records != nil {
			return len(line) + 1, p.emitArray(line, records)
		}
	}
	step := cursor.Next(text[:min(len(text), maxRecord)], len(text) >= maxRecord)
	switch {
	case step.Outcome == unwrap.Advanced:
		p.lines += strings.Count(text[:step.Start], "\n")
		err = p.emitRecord(unwrap.Compact(text[step.Start:step.End]), logLine)
		p.lines += strings.Count(text[step.Start:step.End], "\n")
		return step.End, err
	case step.Outcome != unwrap.NotArray && !isEnd:
		return -1, nil
	case step.Outcome == unwrap.Drained:
		p.lines += strings.Count(text, "\n")
		return len(text), nil
	case cursor.IsInside():
		return 0, io.ErrUnexpectedEOF
	}
	line, _, _ := strings.Cut(text, "\n")
	p.lines++
	return len(line) + 1, p.add(line)
}

// emitArray emits the records of a line, and then the line itself.
func (p *splitter) emitArray(line string, records []string) error {
	defer func() { p.lines++ }()
	for _, text := range records {
		if err := p.emitRecord(text, logLine); err != nil {
			return err
		}
	}
	return p.emitRecord(line, wholeArray)
}

// emitRecord emits a text that begins in the next line, unless it is empty.
func (p *splitter) emitRecord(text string, f form) error {
	if err := p.flush(); err != nil || text == "" {
		return err
	}
	if f == logLine {
		f = formOf(text)
	}
	p.hasOthers = true
	return p.emit(record{text: strings.Clone(text), line: p.lines + 1, form: f})
}

// isNeeded reports whether the rules of any worker need the message of a wholeArray.
func isNeeded(workers []*engine.Worker, message string, at time.Time, host string) bool {
	var e event.Event
	if e.Parse(message, at, host) != nil {
		return false
	}
	records := unwrap.Records(e.Full)
	return slices.ContainsFunc(workers, func(w *engine.Worker) bool { return w.NeedsWhole(&e, records) })
}

// join holds a record that has its time, once the rest of its event has been read.
func (s *source) join(r record) {
	at := time.Unix(0, r.at)
	if !s.joiner.IsEmpty() {
		s.holdJoined(s.joiner.Expire(at, nil))
	}
	mayBePart := r.form == auditEvent || r.form == logLine && strings.Contains(r.text, "std") // stdout or stderr
	if !mayBePart {
		s.hold(r)
		return
	}
	r.text = s.container.AddTo(r.text, s.Location)
	e := event.Event{Received: at}
	e.SetText(r.text)
	if s.joiner.Takes(&e) {
		s.holdJoined(s.joiner.Add(&e, r))
	} else {
		s.hold(r)
	}
}

func (s *source) holdJoined(lines []unwrap.Line[record]) {
	for _, line := range lines {
		r := line.Tags[0]
		r.text, r.isFragment = line.Text, line.IsFragment
		s.hasJoined = true
		s.hold(r)
	}
}
