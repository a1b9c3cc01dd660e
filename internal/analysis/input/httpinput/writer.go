package httpinput

import (
	"net/http"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/event/unwrap"
	"testudo/internal/platform/jsontext"
)

const (
	maxEvent = 256 << 10 // a line with its fields
	// maxStored bounds a batch in the spool, where each event repeats the fields of its OTLP resource.
	maxStored     = 256 << 20
	spoolOverhead = 32   // for each event, rounded up
	maxDepth      = 1000 // of JSON, as in the decoders
)

var (
	errLargeEvent = refuse(http.StatusRequestEntityTooLarge, "the event has more than %d KiB; split or shorten it at its source",
		maxEvent>>10)
	errLargeBatch = refuse(http.StatusRequestEntityTooLarge, "the events need more than %d MiB in the spool; send smaller batches",
		maxStored>>20)
)

// header returns the start of each of the sender's messages.
func (s Sender) header() []byte { return []byte(string(event.HTTPKind) + ":" + s.Name + ":") }

// writer turns a batch's records into messages for the analysis. event/shipper.go has their format.
type writer struct {
	emit     func(message []byte) error
	header   []byte
	lineName string // the field that Sender.Field would become; "" if there is no Sender.Field

	// The trailer of the next event.
	written uint64
	fields  []byte

	events int
	bytes  int64 // in the spool
	work   int   // the bytes of all fields that flatten has built

	message, name []byte // reused
}

func newWriter(s Sender, emit func([]byte) error) *writer {
	w := &writer{emit: emit, header: s.header()}
	if s.Field != "" {
		w.lineName = event.ShipperPrefix + s.Field
	}
	return w
}

// line emits a text without its line end. A blank text is no event.
func (w *writer) line(text string) error {
	text = strings.TrimRight(text, "\r\n")
	if isBlank(text) {
		return nil
	}
	text = showZeros(text[:min(len(text), maxEvent+1)]) // a longer text is refused anyway
	if len(text)+len(w.fields) > maxEvent {
		return errLargeEvent
	}
	w.message = append(w.message[:0], w.header...)
	w.message = append(w.message, text...)
	if w.written != 0 || len(w.fields) > 0 {
		w.message = append(w.message, 0)
		w.message = strconv.AppendUint(w.message, w.written, 10)
		w.message = append(w.message, w.fields...)
	}
	w.bytes += int64(len(w.message) + spoolOverhead)
	if w.bytes > maxStored {
		return errLargeBatch
	}
	if err := w.emit(w.message); err != nil {
		return err
	}
	w.events++
	return nil
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }

// showZeros spells out zero bytes, at which the analysis would end a text. They are valid in strings
// of JSON and OTLP, so refusing them would let one logged byte cost a shipper its whole batch.
func showZeros(text string) string { return strings.ReplaceAll(text, "\x00", `\x00`) }

// object emits a valid JSON object. If the object has the sender's field, that is the line, and the
// other members become fields.
func (w *writer) object(text string) error {
	if strings.ContainsAny(text, "\r\n") {
		text = unwrap.Compact(text)
	}
	if w.lineName == "" {
		return w.line(text)
	}
	shared := len(w.fields)
	line, err := w.addFields(text, w.lineName)
	if err != nil {
		return err
	}
	if isBlank(line) {
		line = text
		w.fields = w.fields[:shared]
	}
	err = w.line(line)
	w.fields = w.fields[:shared]
	return err
}

// addFields adds the members of a valid JSON object to the trailer. It leaves out and returns the
// string that would become the field lineName.
func (w *writer) addFields(object, lineName string) (line string, err error) {
	if len(object) > maxEvent {
		return "", errLargeEvent
	}
	s := jsontext.NewScanner(object, jsontext.Strict)
	w.name = append(w.name[:0], event.ShipperPrefix...)
	flatten(w, &s, lineName, &line)
	return line, s.Err()
}

func flatten(w *writer, s *jsontext.Scanner[string], lineName string, line *string) {
	parent := len(w.name)
	for s.Enter('{'); s.More('}'); {
		w.name = append(w.name[:parent], showZeros(s.Key())...)
		switch next := s.Peek(); {
		case next == '{':
			w.name = append(w.name, '.')
			flatten(w, s, lineName, line)
		case next != '"':
			w.addField(s.Value(maxDepth))
		case *line == "" && string(w.name) == lineName:
			*line = s.String()
		default:
			w.addField(showZeros(s.String()))
		}
		switch { // each field repeats its parents' names
		case len(w.fields) > maxEvent:
			s.Fail(errLargeEvent)
		case w.work > maxStored:
			s.Fail(errLargeBatch)
		}
	}
}

// addField adds the field w.name.
func (w *writer) addField(value string) {
	w.fields = append(w.fields, 0)
	w.fields = append(w.fields, w.name...)
	w.fields = append(w.fields, 0)
	w.fields = append(w.fields, value...)
	w.work += len(w.name) + len(value)
}
