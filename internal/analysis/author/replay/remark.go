package replay

import "fmt"

// remark is a kind of fault or note about lines of an input (docs/reference/rule-tools.md#notes-and-faults).
type remark uint8

// Remarks before firstNote make the answer unreliable.
const (
	unread remark = iota
	hugeLine
	tooLong
	unreadable
	withheld
	tooLate
	countedUntimed

	disordered
	inFuture
	ofModule
	ofHealth
	ofRecord
	noMessage
	hasNUL
	partlyDecoded
	droppedFirewall
	remarkCount

	firstNote = disordered
)

var remarkTexts = [remarkCount]string{
	hugeLine:        "the line has more than 8 MiB, and its rest was left out; put each event on a line of its own",
	tooLong:         "the event has more than 64 KiB and was cut, as on a node; rules don't see its end",
	unreadable:      "the entry is damaged or lacks its log, and was left out",
	withheld:        "journalctl has withheld a long message; run it with --all",
	tooLate:         "the line is too far out of order to be sorted, so rules that count may be wrong; sort the file, or name its parts separately",
	countedUntimed:  "a rule that counts fired on a line without a time, so the alert may be false",
	disordered:      "the time goes back; lines were sorted by time",
	inFuture:        "the inferred year puts the line after the file's last change; give the year in which the file begins with --year",
	ofModule:        "left out a message of file integrity, rootcheck, policies or inventory; its rules need the agent's database",
	ofHealth:        "left out a report on the cluster's health; an archive doesn't have the original event",
	ofRecord:        "left out the record of a login or change at Testudo; an archive doesn't have the original event",
	noMessage:       "left out a journal entry without a message, as a node does",
	hasNUL:          "replaced zero bytes with spaces, as a node does",
	partlyDecoded:   "the event is malformed or too large, so rules don't see all its fields, as on a node",
	droppedFirewall: "dropped a firewall event that lacks an action, a protocol, an address or a port, as a node does",
}

// occurrences counts the lines to which a remark applies.
type occurrences struct{ count, first int }

// remark is safe for concurrent use.
func (s *source) remark(r remark, line int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o := &s.remarks[r]
	o.count++
	if o.count == 1 || line < o.first {
		o.first = line
	}
}

// addRemarks adds the faults and notes of a source that has been replayed.
func (r *Report) addRemarks(s *source) {
	remarks := s.remarks
	say := func(to *[]string, format string, args ...any) { *to = append(*to, s.Name+fmt.Sprintf(format, args...)) }
	if o := remarks[unread]; o.count > 0 {
		say(&r.Faults, ":%d: can't read from here on: %s", o.first, s.damage)
	}
	switch {
	case s.records == 0 && s.damage == "" && !r.IsPartial:
		say(&r.Notes, ": it has no events")
	case s.timed == 0 && s.records > 0:
		say(&r.Faults, ": no line has a known time stamp, so all count as simultaneous and rules that count may be wrong")
		remarks[countedUntimed].count = 0
	case s.backward > s.forward+1:
		say(&r.Faults, ": the newest lines come first, so rules that count may be wrong; reverse the file with tac")
		remarks[disordered].count, remarks[tooLate].count = 0, 0
	case remarks[tooLate].count > 0:
		remarks[disordered].count = 0
	}
	for kind, o := range remarks {
		to, more := &r.Faults, ""
		if remark(kind) >= firstNote {
			to = &r.Notes
		}
		if o.count > 1 {
			more = fmt.Sprintf(" (%d times)", o.count)
		}
		if o.count > 0 && remark(kind) != unread {
			say(to, ":%d: %s%s", o.first, remarkTexts[kind], more)
		}
	}
}
