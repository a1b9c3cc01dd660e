package config

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/ossecxml"
	"testudo/internal/platform/sorted"
)

// The sections that listSections skips, because Explain gets their options elsewhere: those
// of destinationSections from destinationReader.accept, and those of explainedSections from
// the tables of fields.
var (
	destinationSections = strings.Fields("agentless email_alerts integration localfile reports socket syslog_output")
	explainedSections   = strings.Fields("agent-upgrade alerts auth cluster global labels logging rule_test ruleset task-manager wdb")
)

// listSections records the unparsed options of each section that the node reads and that
// Explain wouldn't otherwise show. It also records the line numbers of the options in
// <agent-upgrade>, <global> and <task-manager>, some of which have no field.
func (d *daemonReader) listSections(sections map[string][]*ossecxml.Element) {
	for _, section := range slices.Concat(sections["agent-upgrade"], sections["global"], sections["task-manager"]) {
		for _, option := range section.Children {
			d.config.sources[section.Name+"."+option.Name] = d.source(option.Line)
		}
	}
	for _, name := range knownSections {
		if d.config.reads(name) && !slices.Contains(explainedSections, name) && !slices.Contains(destinationSections, name) {
			for i, section := range sections[name] {
				d.list(numbered(name, i), section)
			}
		}
	}
}

// list records the options below e as they are written, with secrets masked.
func (d *daemonReader) list(path string, e *ossecxml.Element) {
	count := map[string]int{}
	for _, option := range e.Children {
		at := path + "." + printable(option.Name)
		count[at]++
		if count[at] > 1 {
			at = numbered(at, count[at]-1)
		}
		if len(option.Children) > 0 {
			d.list(at, option)
			continue
		}
		value := strconv.Quote(strings.TrimSpace(option.Text))
		if e.Name == "localfile" && option.Name == "command" {
			value = strconv.Quote(withoutArguments(option.Text))
		}
		for _, a := range option.Attrs {
			value += fmt.Sprintf(" %s=%q", printable(a.Name), a.Value)
		}
		if isSecretOption(option.Name) {
			value = masked
		}
		d.config.written = append(d.config.written, Setting{at, value, d.source(option.Line)})
	}
}

// isSecretOption reports whether the value of an option may hold a credential. It goes by
// parts of the name, so that it also covers a misspelt option.
func isSecretOption(name string) bool {
	return slices.ContainsFunc([]string{"key", "url", "hook", "pass", "secret", "token", "options", "arg", "header", "body"},
		func(part string) bool { return strings.Contains(name, part) }) || strings.HasPrefix(name, "proxy")
}

// redactURL masks the user and password in a URL, which may lack its scheme.
func redactURL(url string) string {
	if at := strings.LastIndexByte(url, '@'); at >= 0 {
		return masked + url[at:]
	}
	return url
}

// prefixedAPIFields returns the fields of api.yaml with the prefix "api." in their paths,
// as Config.Source expects.
func prefixedAPIFields() []field {
	fields := apiFields()
	for i := range fields {
		fields[i].path = "api." + fields[i].path
	}
	return fields
}

// explainAPI adds the settings of api.yaml. If the node doesn't serve the API, it adds only
// the upload restrictions, which still apply.
func (c *Config) explainAPI(add func(path, value string)) {
	api, commands := &c.API, &c.API.Upload.RemoteCommands
	headers := func(h HeaderNames) string {
		text, _ := json.Marshal(h) // strings can always be encoded
		return string(text)
	}
	const upload = "api.upload_configuration."
	values := map[string]string{
		"api.cors.allow_headers": headers(api.CORS.Allow), "api.cors.expose_headers": headers(api.CORS.Expose),
		upload + "remote_commands.localfile.exceptions":     quoteAll(commands.LocalFile.Exceptions),
		upload + "remote_commands.wodle_command.exceptions": quoteAll(commands.Module.Exceptions),
	}
	for _, f := range prefixedAPIFields() {
		values[f.path] = show(f.at(c))
	}
	values["api.host"] = quoteAll(api.hosts())
	for _, path := range sorted.Keys(values) {
		if c.Runs(APIService) || strings.HasPrefix(path, upload) && c.hasAPIConf() {
			add(path, values[path])
		}
	}
}
