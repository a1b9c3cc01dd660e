package alert

import (
	"bytes"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
)

// titledLines lists the fields that alerts.log shows between the rule and the log.
var titledLines = [...]struct {
	field event.Field
	title string
}{
	{event.SrcIP, "Src IP: "},
	{event.SrcPort, "Src Port: "},
	{event.DstIP, "Dst IP: "},
	{event.DstPort, "Dst Port: "},
	{event.DstUser, "User: "},
}

// AppendText appends e's record for alerts.log, or a single line if custom_alert_output
// is set.
//
// An alert's id ends with its byte offset in the file, which isn't known yet. The
// caller must insert that number at index gap of the returned slice. gap is -1 if the
// custom format doesn't need it.
func (r *Renderer) AppendText(dst []byte, e *event.Event, v *event.Verdict, labels *Labels) (_ []byte, gap int) {
	e.BuildText()
	t := r.rule(v.Rule)
	if r.custom != nil {
		return r.appendCustom(dst, e, v, t)
	}
	m := r.moment(e.Received)
	dst = append(append(dst, "** Alert "...), m.epoch...)
	gap = len(dst)
	dst = append(append(dst, t.logHead...), m.text...)
	dst = append(appendSource(dst, e), '\n')
	dst = indentLines(append(dst, labels.lines()...), gap, "\nRule: ")
	dst = append(dst, t.logTitle...)
	dst = append(appendOneLine(dst, v.Description), '\'')
	isImitation := strings.HasPrefix(e.Full, placeTitle) // the log begins like the line of a field
	for _, f := range &titledLines {
		isImitation = isImitation || strings.HasPrefix(e.Full, f.title)
		if value, ok := e.Static.Get(f.field); ok {
			dst = appendOneLine(append(append(dst, '\n'), f.title...), value)
		}
		if f.field == event.SrcIP {
			dst = appendPlaceLine(dst, e.SrcPlace())
		}
	}
	dst = append(dst, '\n')
	if isImitation {
		dst = append(dst, ' ')
	}
	dst = append(append(dst, e.Full...), '\n')
	if e.IsFIM() {
		dst = r.appendAttributeBlock(dst, e)
	} else {
		dst = appendFieldLines(dst, e.Dynamic)
	}
	if e.IsLate {
		dst = append(dst, "event_timestamp: "...)
		dst = r.appendWritten(dst, e)
		dst = append(dst, '\n')
	}
	for _, text := range v.Earlier {
		dst = append(append(dst, text...), '\n')
	}
	dst = append(dst, t.logCredit...) // last, so that no log can forge it
	return append(indentLines(dst, gap, "\n** Alert "), '\n'), gap
}

// indentLines inserts a leading space into each line of text[from:] that matches marker,
// which is a newline followed by the start of a line. Readers of alerts.log recognise an
// alert and its rule by such markers, so an agent could otherwise forge alerts.
func indentLines(text []byte, from int, marker string) []byte {
	if !bytes.Contains(text[from:], []byte(marker[1:])) { // fast path; searching is faster without the marker's newline, a frequent byte
		return text
	}
	return append(text[:from], bytes.ReplaceAll(text[from:], []byte(marker), []byte("\n "+marker[1:]))...)
}

// appendFieldLines appends a line for each field that isn't empty.
func appendFieldLines(dst []byte, fields []event.DynamicField) []byte {
	for _, field := range fields {
		if field.Value != "" {
			dst = append(append(append(dst, field.Name...), ": "...), field.Value...)
			dst = append(dst, '\n')
		}
	}
	return dst
}

// AppendArchive appends e's line of archives.log.
func (r *Renderer) AppendArchive(dst []byte, e *event.Event) []byte {
	e.BuildText()
	dst = append(dst, r.moment(e.Received).text...)
	dst = append(appendSource(dst, e), ' ')
	return append(append(dst, e.Full...), '\n')
}

// appendSource appends the location, prefixed with the host name unless the location
// names its sender.
func appendSource(dst []byte, e *event.Event) []byte {
	if !strings.HasPrefix(e.Location, "(") {
		dst = append(append(dst, e.Hostname...), "->"...)
	}
	return append(dst, e.Location...)
}

// firewallFields are the fields that a line of firewall.log shows.
var firewallFields = [...]event.Field{
	event.Action, event.Protocol, event.SrcIP, event.SrcPort, event.DstIP, event.DstPort,
}

// AppendFirewall appends e's line of firewall.log.
func (r *Renderer) AppendFirewall(dst []byte, e *event.Event) []byte {
	dst = append(dst, r.moment(e.Received).text...)
	dst = append(appendSource(dst, e), ' ')
	for i, separator := range [...]string{" ", " ", ":", "->", ":", "\n"} {
		value, _ := e.Static.Get(firewallFields[i])
		if firewallFields[i] == event.Action {
			value = firewallAction(value)
		}
		dst = append(append(dst, value...), separator...)
	}
	return dst
}

// firewallAction maps the action names of various firewalls to DROP, CLOSED, ALLOW or
// UNKNOWN. The first letter usually decides. If it doesn't, a name that contains
// "accept" means ALLOW. As in Wazuh, there is no such search for "drop".
func firewallAction(action string) string {
	if action == "" {
		return "UNKNOWN"
	}
	switch fold.Lower[action[0]] {
	case 'd', 'r', 'b':
		return "DROP"
	case 'c', 't':
		return "CLOSED"
	case 'a', 'p', 'o':
		return "ALLOW"
	}
	const accept = "accept"
	for i := range max(0, len(action)-len(accept)+1) {
		if fold.EqualFold(action[i:i+len(accept)], accept) {
			return "ALLOW"
		}
	}
	return "UNKNOWN"
}
