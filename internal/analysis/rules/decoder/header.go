package decoder

import (
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/installation/layout"
)

// SyslogPrefix is the prefix of the fields that come from RFC 5424 structured data. An
// event can have these fields whichever decoder matched it.
const SyslogPrefix = "syslog."

// maxNames is the size of a worker's cache of field names for RFC 5424 structured data.
const maxNames = 1024

// DecodeLine is like Decode, but first decides where the line's syslog header ends, and
// adds any RFC 5424 structured data as fields. It scans the log itself, and stores the
// literals that it finds in found.
func (w *Worker) DecodeLine(e *event.Event, scanner *match.Scanner, found *match.Set) {
	isOwn := e.DecodeHealth() || e.DecodeRecord()
	scanner.Scan(e.Log, found)
	if isOwn {
		return
	}
	var h event.Header
	isDifferent := e.ParseHeader(&h)
	if !isDifferent || !w.prefers(&h, e, scanner, found) {
		w.Decode(e, found)
		if isDifferent && e.Decoder == nil && h.BeginsWithPair() {
			w.tryHeader(e, &h, scanner, found)
		}
		return
	}
	e.UseHeader(&h)
	w.Decode(e, found)
	if e.Decoder == nil && h.MayHaveLostWord() {
		rejoined := h.Rejoined()
		w.tryHeader(e, &rejoined, scanner, found)
	}
	w.addParameters(e, &h)
	w.refineParameters(e)
}

// tryHeader decodes an event that has no decoder with another header. It leaves the event as it is unless
// a product's decoder knows the result.
func (w *Worker) tryHeader(e *event.Event, h *event.Header, scanner *match.Scanner, found *match.Set) {
	before := *e
	e.UseHeader(h)
	scanner.Scan(e.Log, found)
	w.Decode(e, found)
	if e.Decoder != nil && (!e.Decoder.IsGeneral() || e.Refinement != "") {
		return
	}
	w.Undo(e)
	*e = before
	scanner.Scan(e.Log, found)
}

// prefers reports whether h should replace the header that Wazuh's fixed offsets gave the
// event. Decoders have been written for both forms, so the choice depends on which decoders
// match (docs/reference/inputs.md#existing-decoders). found holds the literals of e.Log before the
// call, and those of the preferred log after it.
//
// Wazuh's header stays if one of the user's decoders matches it; if a shipped decoder matches it, unless
// h is certain and has a decoder too; and if no decoder matches either, and h isn't certain.
func (w *Worker) prefers(h *event.Header, e *event.Event, scanner *match.Scanner, found *match.Set) bool {
	if h.Log == e.Log && h.Program == e.Program {
		return true // only the time stamp and the host differ
	}
	before, _ := w.find(e, e.HasProgram, e.Program, e.Log, found)
	// A decoder of a later turn must not hide the new header from an ordinary decoder.
	toBeat := catchAll
	if before != nil && before.turn != inOrder {
		toBeat, before = before.turn, nil
	}
	// If a decoder already matches, keep the old header. The exception is a shipped decoder
	// on a line that is certainly syslog, because that decoder may have matched text that
	// an attacker chose.
	if before != nil && (!h.IsCertain || !isShipped(before.file)) {
		return false
	}
	scanner.Scan(h.Log, found)
	if before == nil && h.IsCertain {
		return true
	}
	if after, _ := w.find(e, h.HasProgram, h.Program, h.Log, found); after != nil && after.turn < toBeat {
		return true
	}
	scanner.Scan(e.Log, found)
	return false
}

// isShipped reports whether a decoder file is below the home's ruleset/. The tools for rules name
// it by a path that includes the home.
func isShipped(file string) bool {
	return strings.HasPrefix(file, "ruleset/") || strings.Contains(file, "/"+layout.ShippedDecodersDir+"/")
}

// addParameters adds the fields "syslog.msgid" and "syslog.ID.NAME". It joins the values of
// a repeated name with commas. They count towards the limits of an event.
func (w *Worker) addParameters(e *event.Event, h *event.Header) {
	budget := e.UsedBudget()
	var repeated map[int][]string // the further values of a repeated name, by its index in e.Dynamic
	h.Parameters(func(id, name, value string) {
		name = w.fieldName(id, name)
		i, isRepeated := w.params[name]
		switch {
		case !isRepeated:
			i = len(e.Dynamic)
			budget.Add(e, name, value)
			if i < len(e.Dynamic) {
				w.params[name] = i
			}
		case repeated == nil:
			repeated = map[int][]string{i: {value}}
		default:
			repeated[i] = append(repeated[i], value)
		}
	})
	for i, values := range repeated {
		e.Dynamic[i].Value += "," + strings.Join(values, ",")
	}
	for _, f := range e.Dynamic[len(e.Dynamic)-len(w.params):] {
		delete(w.params, f.Name) // clear would take time in proportion to the largest event so far
	}
}

func (w *Worker) fieldName(id, name string) string {
	field, known := w.names[[2]string{id, name}]
	if !known {
		if len(w.names) >= maxNames {
			clear(w.names)
		}
		field = SyslogPrefix + strings.TrimPrefix(id+"."+name, ".")
		w.names[[2]string{strings.Clone(id), strings.Clone(name)}] = field
	}
	return field
}
