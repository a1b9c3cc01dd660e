package response

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/dotted"
	"testudo/internal/platform/jsontext"
)

const (
	// maxMessage is the size limit of a command. Agents and wazuh-execd read 64 KiB,
	// including the headers.
	maxMessage = 65000
	// maxAlert is the size above which an alert's texts are shortened. It leaves room
	// for the rest of the command.
	maxAlert = 60000
	// maxText is the length to which an alert's texts are truncated. The longest Linux path
	// still fits.
	maxText = 4096
	// minText replaces maxText if the alert is still too long. JSON's escapes can make a
	// text six times as long.
	minText = 256
	// maxLine is the length at which Wazuh cuts a command for agents before 4.2.
	maxLine = 1023
)

// Agent versions that changed how commands are handled.
var (
	jsonSince      = dotted.Number{4, 2, 0} // first version that understands commands in JSON
	shellSafeSince = dotted.Number{4, 2, 5} // first version whose programs don't pass the alert to a shell
)

var errTooLong = errors.New("the command is longer than 64 KiB")

// message is the command for one response to one alert. It doesn't refer to the event's
// memory, so it can wait in a queue.
type message struct {
	*definition
	alert string // the alert's JSON object
	json  string // the command for this node and for agents from 4.2.0 on
	line  string // the command for older agents

	targets []string // the addresses that the response would act against
}

// newMessage builds the command for an alert. rendered is the alert's JSON object.
func newMessage(d *definition, node string, a *Alert, rendered string, targets []string) *message {
	text := jsontext.AppendRaw([]byte(`{"version":1,"origin":{"name":`), node)
	text = jsontext.AppendRaw(append(text, `,"module":"wazuh-analysisd"},"command":`...), d.name)
	text = append(text, `,"parameters":{"extra_args":[`...)
	for i, argument := range d.extraArgs() {
		if i > 0 {
			text = append(text, ',')
		}
		text = jsontext.AppendRaw(text, argument)
	}
	m := &message{definition: d, alert: rendered, json: string(text) + `],"alert":` + rendered + "}}", line: commandLine(d, a)}
	for _, target := range targets {
		m.targets = append(m.targets, strings.Clone(target))
	}
	return m
}

// shellCharacters masks the characters that the programs of agents 4.2.0 to 4.2.4 would
// pass to a shell.
var shellCharacters = strings.NewReplacer("!", `\\x21`, "$", `\\x24`, "'", `\\x27`, "`", `\\x60`)

// forAgent returns the datagram that makes the listener send the command to an agent.
// version is the agent's, such as "Wazuh v4.7.5".
func (m *message) forAgent(id int, version string) (string, error) {
	v, ok := dotted.Version(version)
	if !ok {
		return "", fmt.Errorf("the agent hasn't reported a valid version: %.40q", version)
	}
	text := m.json
	switch {
	case v.Compare(jsonSince) < 0:
		text = m.line
	case v.Compare(shellSafeSince) < 0:
		text = shellCharacters.Replace(text)
	}
	if len(text) > maxMessage {
		return "", errTooLong
	}
	flags := []byte("NNN")
	if m.at(local) {
		flags[1] = 'R'
	}
	if m.at(definedAgent) || m.isForMany() {
		flags[2] = 'S'
	}
	return fmt.Sprintf("(local_source) [] %s %03d %s", flags, id, text), nil
}

// commandLine returns the command for agents before 4.2.
func commandLine(d *definition, a *Alert) string {
	e := a.Event
	user, source, file, extra := "-", "-", "-", "-"
	if value, ok := e.Static.Get(event.DstUser); ok {
		user = value
	}
	if value, ok := sourceOf(e); ok {
		source = value
	}
	if e.Decoder != nil && strings.HasPrefix(e.Decoder.Name, "syscheck_") {
		if i := slices.IndexFunc(e.Dynamic, func(f event.DynamicField) bool { return f.Name == "file" }); i >= 0 {
			file = shellEscape(e.Dynamic[i].Value)
		}
	}
	if d.command.ExtraArgs != "" {
		extra = shellEscape(d.command.ExtraArgs)
	}
	line := fmt.Sprintf("%s %s %s %d.%d %d %s %s %s", d.name, user, source, e.Received.Unix(), a.Position, a.Verdict.Rule.ID, e.Location, file, extra)
	return line[:min(len(line), maxLine)]
}

// sourceOf returns an event's srcip, without the prefix of an IPv4-mapped address.
func sourceOf(e *event.Event) (source string, ok bool) {
	source, ok = e.Static.Get(event.SrcIP)
	return strings.TrimPrefix(source, "::ffff:"), ok
}

// shellEscape puts a backslash before each special character that doesn't have one.
func shellEscape(text string) string {
	const special = "\\\"'\t;`><|#*[]{}&$!:()"
	var escaped []byte
	for i := 0; i < len(text); i++ {
		if strings.IndexByte(special, text[i]) >= 0 {
			escaped = append(escaped, '\\')
			if text[i] == '\\' && i+1 < len(text) && strings.IndexByte(special, text[i+1]) >= 0 {
				i++
			}
		}
		escaped = append(escaped, text[i])
	}
	return string(escaped)
}

// render returns the alert's JSON object. If that is too long for a command, render
// shortens its texts and then leaves out its last dynamic fields, so that an attacker can't
// avoid a response with a long log line.
func (a *Alert) render() string {
	text := a.Render(a.Event, a.Verdict, a.Position)
	for _, limit := range []int{maxText, minText} {
		if len(text) > maxAlert {
			text = a.renderShortened(limit, len(a.Event.Dynamic))
		}
	}
	for fields := len(a.Event.Dynamic); len(text) > maxAlert && fields > 0; {
		fields /= 2
		text = a.renderShortened(minText, fields)
	}
	return string(text)
}

// renderShortened returns the alert's JSON object with each text cut to limit bytes, and with
// the given number of dynamic fields.
func (a *Alert) renderShortened(limit, fields int) []byte {
	shorten := func(text string) string {
		if len(text) <= limit {
			return text
		}
		return strings.ToValidUTF8(text[:limit], "")
	}
	a.Event.BuildText()
	e, v := *a.Event, *a.Verdict
	e.Full, v.Description, v.Previous, v.Earlier = shorten(e.Full), shorten(v.Description), shorten(v.Previous), nil
	v.Origins = nil
	for field := range event.FieldCount {
		if value, ok := e.Static.Get(field); ok {
			e.Static.Set(field, shorten(value))
		}
	}
	e.Dynamic = slices.Clone(e.Dynamic[:fields])
	for i := range e.Dynamic {
		e.Dynamic[i].Value = shorten(e.Dynamic[i].Value)
	}
	return a.Render(&e, &v, a.Position)
}
