package httpinput

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/textfile"
)

// jsonStart matches the start of JSON records, but not a line such as "[Mon Mar 03] ...".
var jsonStart = lazyregexp.New(`^\s*(\{\s*"|\[\s*(\{|"|\]\s*$))`)

// textBatch reads a body as JSON or as lines. If the content type names neither, the body's start decides.
func textBatch(media string, body []byte) (batch, error) {
	text, err := decodeText(body)
	if strings.Contains(media, "json") || media != "text/plain" && jsonStart.MatchString(text) {
		return func(w *writer) error { return writeJSON(w, text) }, err
	}
	return func(w *writer) error { return writeLines(w, text) }, err
}

// decodeText converts UTF-16 and UTF-32, and the line ends of a text that has only CR.
func decodeText(body []byte) (string, error) {
	text, _, err := textfile.Decode(body)
	if err != nil {
		return "", refuse(http.StatusBadRequest, "%v", err)
	}
	if !strings.Contains(text, "\n") {
		text = strings.ReplaceAll(text, "\r", "\n")
	}
	return text, nil
}

func writeLines(w *writer, text string) error {
	number := 0
	for line := range strings.Lines(text) {
		number++
		if err := w.line(line); err != nil {
			return fmt.Errorf("line %d: %w", number, err)
		}
	}
	return nil
}

// writeJSON reads a sequence of records, arrays of records, and wrappers around such arrays.
func writeJSON(w *writer, text string) error {
	r := jsonReader{Scanner: jsontext.NewScanner(text, jsontext.Strict), text: text, to: w}
	for r.OK() && r.Peek() != 0 {
		switch {
		case r.Peek() == '[':
			r.array()
		case isWrapper(r.Rest()):
			r.wrapper()
		case isOTLP(r.Rest()):
			return refuse(http.StatusBadRequest, "the body is OTLP; send it to %s", OTLPPath)
		default:
			r.record()
		}
	}
	return locate(r.Err(), text, "; correct it, or send lines as text/plain")
}

// locate turns a syntax error in text into a refusal with its line and column.
func locate(err error, text, advice string) error {
	syntax, ok := errors.AsType[*jsontext.SyntaxError](err)
	if !ok {
		return err
	}
	at := min(syntax.Offset, len(text))
	column := at - strings.LastIndexByte(text[:at], '\n')
	line := textfile.LineAt(text, at)
	return refuse(http.StatusBadRequest, "line %d, column %d: the JSON needs %s here%s", line, column, syntax.Want, advice)
}

type jsonReader struct {
	jsontext.Scanner[string]
	text    string
	to      *writer
	records int
}

func (r *jsonReader) array() {
	for r.Enter('['); r.More(']'); {
		r.record()
	}
}

func (r *jsonReader) wrapper() {
	for r.Enter('{'); r.More('}'); {
		if isList(r.Key()) {
			r.array()
		} else {
			r.Skip(maxDepth)
		}
	}
}

func (r *jsonReader) record() {
	r.records++
	first := r.Peek()
	start := r.Offset()
	var value string
	write := r.to.line
	switch first {
	case '"':
		value = r.String()
	case '{':
		value = r.Value(maxDepth)
		write = r.to.object
	default:
		r.Expected("an object or a string")
	}
	if !r.OK() {
		return
	}
	if err := write(value); err != nil {
		r.Fail(fmt.Errorf("line %d, record %d: %w", textfile.LineAt(r.text, start), r.records, err))
	}
}

// listNames are the names of a wrapper's array of records.
var listNames = []string{"Records", "records", "Events", "events", "value", "items", "entries", "logs", "data"}

func isList(name string) bool { return slices.Contains(listNames, name) }

// isWrapper reports whether text begins with an object that only holds records; a known wrapper may
// also have metadata. Any other object is an event, because unwrapping would lose its members.
func isWrapper(text string) bool {
	hasList, hasMetadata := false, false
	s := jsontext.NewScanner(text, jsontext.Strict)
	for s.Enter('{'); s.More('}'); {
		switch name := s.Key(); {
		case name == "nextPageToken": // any list may have pages
			s.Skip(maxDepth)
		case unwrap.IsMetadata(name):
			hasMetadata = true
			s.Skip(maxDepth)
		case isList(name) && skipRecords(&s):
			hasList = true
		default:
			return false
		}
	}
	return hasList && (!hasMetadata || unwrap.BeginsArray(text))
}

// skipRecords consumes a value, and reports whether it is an array of objects and strings.
func skipRecords(s *jsontext.Scanner[string]) bool {
	for s.Enter('['); s.More(']'); s.Skip(maxDepth) {
		if first := s.Peek(); first != '{' && first != '"' {
			return false
		}
	}
	return s.OK()
}

func isOTLP(text string) bool {
	s := jsontext.NewScanner(text, jsontext.Strict)
	return s.Accept("{") && s.Accept(`"resourceLogs"`)
}
