package config

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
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
		{path: "active-response.agent_group", check: notEmpty, at: func(c *Config) any { return &response(c).AgentGroup }},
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

// activeResponse reads an <active-response>, except for the options of Config.Execd.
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
	isForAgents := slices.Contains(locations, "defined-agent")
	agents, badAgent := parseIDs(r.AgentID)
	_, badRule := parseIDs(r.RulesID)
	switch {
	case onlyExecd:
	case r.Command == "" || r.Location == "":
		if section.Child("repeated_offenders") == nil {
			d.errorf(section.Line, "active-response", "needs <command> and <location>")
		}
	case locations == nil:
		d.errorf(section.Line, "active-response.location", "must be local, server, defined-agent, defined-group or all, not %.32q", r.Location)
	case len(locations) > 1 && len(splitNames(r.Location)) > 1:
		d.errorf(section.Line, "active-response.location", "must be one location, not %.32q; write an <active-response> for each", r.Location)
	case r.AgentGroup != "" && !slices.Equal(locations, []string{"defined-group"}): // ignoring it would reach other agents
		d.errorf(section.Line, "active-response.location", "must be defined-group, because there is an <agent_group>")
	case slices.Contains(locations, "defined-group") && len(r.AgentGroups()) == 0:
		d.errorf(section.Line, "active-response.agent_group", "is missing; the location defined-group needs it")
	case slices.ContainsFunc(r.AgentGroups(), func(name string) bool { return agent.CheckGroupName(name) != nil }):
		d.errorf(section.Line, "active-response.agent_group", "must be names separated by commas; %v", agent.ErrGroupName)
	case isForAgents && len(splitNames(r.AgentID)) == 0:
		d.errorf(section.Line, "active-response.agent_id", "is missing; the location defined-agent needs it")
	case isForAgents && badAgent != "":
		d.errorf(section.Line, "active-response.agent_id", "must be agent IDs separated by commas, such as 001, 002; %.32q isn't one", badAgent)
	case isForAgents && slices.Equal(agents, []int{0}):
		d.warnf(section.Line, "active-response.agent_id", "(1306): Invalid agent ID. Use location=server to run AR on the manager.")
	case isForAgents && slices.Contains(agents, 0):
		d.errorf(section.Line, "active-response.agent_id", "000 is the manager; give it a response of its own with the location server")
	case badRule != "":
		d.errorf(section.Line, "active-response.rules_id", "must be rule IDs separated by commas, such as 5710, 5712; %.32q isn't one", badRule)
	default:
		r.Locations, r.Line = locations, section.Line
		return
	}
	*responses = (*responses)[:len(*responses)-1]
}

// leadingNumber returns a copy of option with only the leading digits of its text, or
// "0". Wazuh parses the value this way.
func (d *daemonReader) leadingNumber(option *ossecxml.Element) *ossecxml.Element {
	text := strings.TrimSpace(option.Text)
	number := cmp.Or(leadingDigits(text), "0")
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
		{"defined-group", []string{"defined-group"}},
		{"all", []string{"all", "any"}},
	} {
		if slices.ContainsFunc(location.words, func(word string) bool { return strings.Contains(text, word) }) {
			locations = append(locations, location.name)
		}
	}
	return locations
}

// responsesDone checks the command of each response, and drops the responses whose
// command is unusable. It runs last, because a command may be defined after its response.
func (d *daemonReader) responsesDone() {
	a := &d.config.Analysis
	var usable []ActiveResponse //nolint:prealloc // nil if there are none
	for _, r := range a.Responses {
		command, ok := a.Command(r.Command)
		both := command.Name + " " + command.Executable + " "
		switch {
		case !ok:
			d.errorf(r.Line, "active-response.command", "there is no <command> with the name %.64q", r.Command)
			continue
		case command.Name[0] == '!' || strings.Contains(both, " - ") || strings.ContainsAny(both, "\r\n"):
			d.warnf(r.Line, "active-response.command", `the response is ignored: its command starts with "!", or has " - " or a line break`)
			continue
		case !filepath.IsLocal(command.Executable):
			d.warnf(r.Line, "active-response.command", "the response is ignored: %.64q is not a file in active-response/bin", command.Executable)
			continue
		case r.Timeout > 0 && !command.TimeoutAllowed:
			d.warnf(r.Line, "active-response.timeout", "(1305): Timeout not allowed for command: '%s'.", printable(r.Command))
			r.Timeout = 0
		}
		usable = append(usable, r)
	}
	a.Responses = usable
}

// Command returns the first <command> with the given name.
func (a *Analysis) Command(name string) (command ResponseCommand, ok bool) {
	if i := slices.IndexFunc(a.Commands, func(c ResponseCommand) bool { return c.Name == name }); i >= 0 {
		return a.Commands[i], true
	}
	return command, false
}

// Agents returns the IDs in <agent_id>.
func (r *ActiveResponse) Agents() []int {
	ids, _ := parseIDs(r.AgentID)
	return ids
}

// AgentGroups returns the names in <agent_group>.
func (r *ActiveResponse) AgentGroups() []string { return splitNames(r.AgentGroup) }

// RuleIDs returns the IDs in <rules_id>.
func (r *ActiveResponse) RuleIDs() []int {
	ids, _ := parseIDs(r.RulesID)
	return ids
}

// parseIDs returns the distinct numbers in a list, and its first entry that isn't a number.
func parseIDs(text string) (ids []int, invalid string) {
	for _, entry := range splitNames(text) {
		id, err := parseDigits(entry)
		if err != nil {
			invalid = cmp.Or(invalid, entry)
		} else if !slices.Contains(ids, int(id)) {
			ids = append(ids, int(id))
		}
	}
	return ids, invalid
}

func leadingDigits(text string) string {
	return text[:len(text)-len(strings.TrimLeft(text, "0123456789"))]
}
