package config

import (
	"cmp"
	"slices"
	"strings"

	"testudo/internal/installation/ossecxml"
)

// responseFields returns the options of <command> and <active-response>. Each field
// points into the last element of Analysis.Commands or Analysis.Responses, which is the
// one being read.
func responseFields() []field {
	command := func(c *Config) *ResponseCommand { return last(c.Analysis.Commands) }
	response := func(c *Config) *ActiveResponse { return last(c.Analysis.Responses) }
	return []field{
		{path: "command.name", check: notEmpty, at: func(c *Config) any { return &command(c).Name }},
		{path: "command.executable", check: notEmpty, at: func(c *Config) any { return &command(c).Executable }},
		{path: "command.extra_args", check: anyText, at: func(c *Config) any { return &command(c).ExtraArgs }},
		{path: "command.timeout_allowed", at: func(c *Config) any { return &command(c).TimeoutAllowed }},
		{path: "active-response.command", check: notEmpty, at: func(c *Config) any { return &response(c).Command }},
		{path: "active-response.location", check: notEmpty, at: func(c *Config) any { return &response(c).Location }},
		{path: "active-response.agent_id", check: notEmpty, at: func(c *Config) any { return &response(c).AgentID }},
		{path: "active-response.rules_id", check: notEmpty, at: func(c *Config) any { return &response(c).RulesID }},
		{path: "active-response.rules_group", check: notEmpty, at: func(c *Config) any { return &response(c).RulesGroup }},
		{path: "active-response.level", max: 20, at: func(c *Config) any { return &response(c).Level }},
		{path: "active-response.timeout", max: 1e9, at: func(c *Config) any { return &response(c).Timeout }},
	}
}

// last returns a pointer to the last element of list. For an empty list it returns a
// new element, so that callers can still inspect a field's type.
func last[T any](list []T) *T {
	if len(list) == 0 {
		return new(T)
	}
	return &list[len(list)-1]
}

// command reads a <command>.
func (d *daemonReader) command(section *ossecxml.Element) {
	commands := &d.config.Analysis.Commands
	*commands = append(*commands, ResponseCommand{})
	at := tableOf(responseFields())
	for _, option := range section.Children {
		if option.Name != "expect" { // obsolete option
			d.setOption(option, "command."+option.Name, at)
		}
	}
	if c := last(*commands); c.Name == "" || c.Executable == "" {
		d.errorf(section.Line, "command", "needs <name> and <executable>")
		*commands = (*commands)[:len(*commands)-1]
	}
}

// activeResponse reads an <active-response>. It ignores the options that only
// wazuh-execd reads.
func (d *daemonReader) activeResponse(section *ossecxml.Element) {
	if e := section.Child("disabled"); e != nil {
		switch text := strings.TrimSpace(e.Text); text {
		case "yes":
			return
		case "no":
		default:
			d.errorf(e.Line, "active-response.disabled", "must be yes or no, not %.32q", text)
			return
		}
	}
	responses := &d.config.Analysis.Responses
	*responses = append(*responses, ActiveResponse{})
	at := tableOf(responseFields())
	onlyExecd := true
	for _, option := range section.Children {
		switch option.Name {
		case "disabled", "repeated_offenders", "ca_store", "ca_verification":
		default:
			onlyExecd = false
			if option.Name == "timeout" {
				option = d.leadingNumber(option)
			}
			d.setOption(option, "active-response."+option.Name, at)
		}
	}
	r := last(*responses)
	locations := responseLocations(r.Location)
	switch {
	case onlyExecd:
	case r.Command == "" || r.Location == "":
		if section.Child("repeated_offenders") == nil {
			d.errorf(section.Line, "active-response", "needs <command> and <location>")
		}
	case locations == nil:
		d.errorf(section.Line, "active-response.location", "must be local, server, defined-agent or all, not %.32q", r.Location)
	case slices.Contains(locations, "defined-agent") && r.AgentID == "":
		d.errorf(section.Line, "active-response.agent_id", "is missing; the location defined-agent needs it")
	default:
		r.Location = locations[0]
		d.responseLines = append(d.responseLines, section.Line)
		return
	}
	*responses = (*responses)[:len(*responses)-1]
}

// leadingNumber returns a copy of option with only the leading digits of its text, or
// "0". Wazuh parses the value this way.
func (d *daemonReader) leadingNumber(option *ossecxml.Element) *ossecxml.Element {
	text := strings.TrimSpace(option.Text)
	number := cmp.Or(text[:len(text)-len(strings.TrimLeft(text, "0123456789"))], "0")
	if number != text {
		d.warnf(option.Line, "active-response."+option.Name, "%.32q is not a whole number; it counts as %.32s", text, number)
	}
	changed := *option
	changed.Text = number
	return &changed
}

// responseLocations returns the locations that the text of a <location> names, or nil.
// A keyword counts wherever it appears in the text, in any letter case. The first
// location returned is the one that Wazuh shows when asked for its configuration.
func responseLocations(text string) (locations []string) {
	text = strings.ToLower(text)
	for _, location := range []struct {
		name  string
		words []string
	}{
		{"server", []string{"server", "as", "analysisd"}},
		{"local", []string{"local"}},
		{"defined-agent", []string{"defined-agent"}},
		{"all", []string{"all", "any"}},
	} {
		if slices.ContainsFunc(location.words, func(word string) bool { return strings.Contains(text, word) }) {
			locations = append(locations, location.name)
		}
	}
	return locations
}

// responsesDone checks that the command of each response exists. It runs last, because
// a command may be defined after its response.
func (d *daemonReader) responsesDone() {
	for i := range d.config.Analysis.Responses {
		r := &d.config.Analysis.Responses[i]
		line := d.responseLines[i]
		var command *ResponseCommand
		for j := range d.config.Analysis.Commands {
			if d.config.Analysis.Commands[j].Name == r.Command {
				command = &d.config.Analysis.Commands[j]
				break
			}
		}
		if command == nil {
			d.errorf(line, "active-response.command", "there is no <command> with the name %.64q", r.Command)
			continue
		}
		if r.Timeout > 0 && !command.TimeoutAllowed {
			d.warnf(line, "active-response.timeout", "(1305): Timeout not allowed for command: '%s'.", printable(r.Command))
			r.Timeout = 0
		}
		d.warnf(line, "active-response", "this node sends no active responses; the section has no effect")
	}
}
