package httpinput

import (
	"fmt"
	"net/http"
	"slices"
	"strings"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/textfile"
)

// jsonReader reads a sequence of records, arrays of records, and wrappers around such arrays.
type jsonReader struct {
	to   *writer
	text string
	// hasDamage is set once a value outside an array was invalid. From then on, a value must end within
	// its paragraph; otherwise each further flaw could cost a scan of the whole text.
	hasDamage bool
	limit     int // the end of the text, or of the paragraph
	err       error
}

func writeJSON(w *writer, text string) error {
	r := jsonReader{to: w, text: text, limit: len(text)}
	at := skip(text, 0, whiteSpace)
	for at < len(text) && r.err == nil {
		if at >= r.limit {
			r.limit = paragraphEnd(text, at)
		}
		end := r.value(at)
		at = skip(text, end, whiteSpace+"\x00")
	}
	return r.err
}

// value reads the value at an offset, and returns its end.
func (r *jsonReader) value(at int) (end int) {
	text := r.text[:r.limit]
	switch rest := text[at:]; {
	case rest[0] == '[' && (r.to.events == 0 || jsonStart.MatchString(rest)):
		return eachElement(text, at, r.record)
	case isWrapper(rest, !r.hasDamage):
		return r.wrapper(at)
	case isOTLP(rest):
		r.err = refuse(http.StatusBadRequest, "the body is OTLP; send it to %s", OTLPPath)
		return at
	}
	e := validElement(text, at)
	if e.flaw != nil || !isRecord(e.text) {
		e.text = r.damagedValue(at)
	}
	r.record(e)
	return at + len(e.text)
}

// damagedValue returns the text at an offset that is no record.
func (r *jsonReader) damagedValue(at int) string {
	if !r.hasDamage {
		r.hasDamage = true
		r.limit = paragraphEnd(r.text, at)
	}
	rest := r.text[at:r.limit]
	if rest[0] == '{' {
		return rest[:valueLength(rest, nil)]
	}
	return rest
}

func isRecord(value string) bool { return value[0] == '{' || value[0] == '"' }

// wrapper reads the records of the wrapper at an offset, and returns its end.
func (r *jsonReader) wrapper(at int) (end int) {
	text := r.text[:r.limit]
	s := jsontext.NewScanner(text[at:], jsontext.Strict)
	for s.Enter('{'); r.err == nil && s.More('}'); {
		if isList(s.Key()) {
			consumeArray(&s, text, r.record)
		} else {
			s.Skip(maxDepth)
		}
	}
	return at + s.Offset()
}

// consumeArray is like eachElement for the array that comes next in s, which reads the end of text.
func consumeArray(s *jsontext.Scanner[string], text string, visit func(element) bool) {
	if s.Peek() != '[' {
		s.Expected("'['")
		return
	}
	start := skip(text, len(text)-len(s.Rest()), whiteSpace)
	end := eachElement(text, start, visit)
	s.Accept(text[start:end])
}

// record emits an element, and reports whether the reader may go on.
func (r *jsonReader) record(e element) bool {
	position := func() string { return positionOf(r.text, e.offset) }
	var err error
	switch {
	case e.flaw != nil:
		err = r.to.keepUnreadable(e.text, causeOf(e.flaw), func() string { return positionOf(r.text, e.offset+e.flaw.Offset) })
	case !isRecord(e.text):
		err = r.to.keepUnreadable(e.text, "a record must be an object or a string", position)
	case e.text[0] == '{':
		err = r.to.object(e.text)
	default:
		s := jsontext.NewScanner(e.text, jsontext.Strict)
		err = r.to.line(s.String())
	}
	if err != nil {
		r.err = fmt.Errorf("%s: %w", position(), err)
	}
	return err == nil
}

// positionOf returns a text such as "line 2, column 6".
func positionOf(text string, at int) string {
	at = min(at, len(text))
	column := at - strings.LastIndexByte(text[:at], '\n')
	return fmt.Sprintf("line %d, column %d", textfile.LineAt(text, at), column)
}

// listNames are the names of a wrapper's array of records.
var listNames = []string{"Records", "records", "Events", "events", "value", "items", "entries", "logs", "data"}

func isList(name string) bool { return slices.Contains(listNames, name) }

// isWrapper reports whether text begins with an object that only holds records; a known wrapper may
// also have metadata. Any other object is an event, because unwrapping would lose its members.
func isWrapper(text string, mayBeDamaged bool) bool {
	hasList, hasMetadata := false, false
	s := jsontext.NewScanner(text, jsontext.Strict)
	for s.Enter('{'); s.More('}'); {
		switch name := s.Key(); {
		case name == "nextPageToken": // any list may have pages
			s.Skip(maxDepth)
		case unwrap.IsMetadata(name):
			hasMetadata = true
			s.Skip(maxDepth)
		case isList(name) && skipRecords(&s, text, mayBeDamaged):
			hasList = true
		default:
			return false
		}
	}
	isComplete := s.OK() || mayBeDamaged && s.Offset() == len(text)
	return hasList && isComplete && (!hasMetadata || unwrap.BeginsArray(text))
}

// skipRecords consumes a value, and reports whether it is an array of records. Beside an object, it may
// have bad elements.
func skipRecords(s *jsontext.Scanner[string], text string, mayBeDamaged bool) bool {
	hasObject, hasOthers, isDamaged := false, false, false
	consumeArray(s, text, func(e element) bool {
		hasObject = hasObject || e.text[0] == '{'
		hasOthers = hasOthers || !isRecord(e.text)
		isDamaged = isDamaged || e.flaw != nil
		return mayBeDamaged || !isDamaged
	})
	return s.OK() && (hasObject || !hasOthers) && (mayBeDamaged || !isDamaged)
}

func isOTLP(text string) bool {
	s := jsontext.NewScanner(text, jsontext.Strict)
	return s.Accept("{") && s.Accept(`"resourceLogs"`)
}
