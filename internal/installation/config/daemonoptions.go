package config

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/platform/textfile"
)

// otherOptions are internal options that are valid for the Wazuh daemons that a node
// replaces, but that the node itself ignores.
var otherOptions = strings.Fields(`analysisd.dbsync_threads analysisd.geoip_jsonout analysisd.hostinfo_threads
	analysisd.rootcheck_threads analysisd.sca_threads analysisd.syscheck_threads analysisd.syscollector_threads
	analysisd.winevt_threads authd.debug maild.geoip monitord.debug remoted.control_msg_queue_size
	remoted.router_forwarding_disabled wazuh_db.debug wazuh_db.rlimit_nofile`)

// optionFile is a file of internal options.
type optionFile struct {
	*report
	saved string // the raw content, as it is on disk
	text  string // the content as UTF-8 with LF line ends; empty if the file is missing
	err   error  // the read error, if any
}

// readOptionFile reads the file in any encoding that package textfile supports.
func (r *report) readOptionFile() *optionFile {
	data, err := r.read()
	if errors.Is(err, fs.ErrNotExist) {
		return &optionFile{report: r}
	} else if err != nil {
		return &optionFile{report: r, err: err}
	}
	text, _, err := textfile.Decode(data)
	if damage, ok := errors.AsType[*textfile.Error](err); ok {
		r.warnf(damage.Line, "", "options may be missing: %s", damage.Cause)
	}
	return &optionFile{report: r, saved: string(data), text: textfile.UnixLines(text)}
}

// readDaemonOptions applies the internal options of the services that this node runs
// itself. The local file (local_internal_options.conf) overrides the shipped one. As in
// Wazuh's C daemons, a malformed line does not affect other lines.
func (c *Config) readDaemonOptions(shipped, local *optionFile) {
	var missing []field
	if c.Runs(AgentDBService) {
		missing = optionFields()
	}
	if c.CanEnrol() {
		missing = append(missing, authOptionFields()...)
	}
	if c.Runs(ListenerService) {
		missing = append(missing, remoteOptionFields()...)
	}
	if c.Runs(AnalysisService) {
		missing = append(missing, analysisOptionFields()...)
	}
	if missing == nil {
		return
	}
	for _, file := range []optionFile{*local, *shipped} {
		file.report = file.ifEnabled(c)
		if file.err != nil {
			file.errorf(0, "", "%s", file.err)
		}
		values := parseOptions(file.text)
		file.strayLines(values, parseOptions(shipped.text))
		missing = slices.DeleteFunc(missing, func(f field) bool {
			value, ok := values[f.path]
			return ok && file.apply(c, &f, value)
		})
	}
}

// readLenientOptions applies internal options for which an invalid value only causes a
// warning.
func (c *Config) readLenientOptions(fields []field, shipped, local *optionFile) {
	for _, file := range []*optionFile{shipped, local} {
		values := parseOptions(file.text)
		for _, f := range fields {
			value, ok := values[f.path]
			if !ok {
				continue
			}
			if err := f.setOption(c, value.text); err != nil {
				file.ifEnabled(c).warnf(value.line, f.path, "%s; the line is ignored", err)
				continue
			}
			c.sources[f.path] = file.source(value.line)
		}
	}
}

// apply sets an option. It returns false if the line is ignored.
func (o *optionFile) apply(c *Config, f *field, value optionValue) bool {
	switch err := f.setOption(c, value.text); {
	case err == nil:
		c.sources[f.path] = o.source(value.line)
	case strings.Contains("\n"+o.saved, "\n"+f.path+"="):
		o.errorf(value.line, f.path, "%s", err)
	default: // the line isn't exactly NAME=VALUE; only warn, because Testudo 0.1 skipped it
		o.warnf(value.line, f.path, "%s; the line is ignored", err)
		return false
	}
	return true
}

func (f *field) setOption(c *Config, text string) error {
	number, err := parseDigits(text)
	switch _, isFlag := f.at(c).(*bool); {
	case err != nil:
		return fmt.Errorf("must be a whole number, not %.32q", text)
	case float64(number) < f.min || float64(number) > f.max:
		return fmt.Errorf("%d is not between %.0f and %.0f", number, f.min, f.max)
	case isFlag:
		return f.set(c, &node{kind: kindBool, text: strconv.FormatBool(number == 1)}, true)
	}
	return f.set(c, &node{kind: kindNumber, text: text}, true)
}

// strayLines warns about lines that seem meant to set an option but have no effect. It
// doesn't call a name misspelt if it appears in the shipped file, which may come from a
// Wazuh release with other options.
func (o *optionFile) strayLines(values, shipped map[string]optionValue) {
	known := slices.Concat(otherOptions, []string{debugOption})
	for _, f := range slices.Concat(optionFields(), authOptionFields(), remoteOptionFields(), analysisOptionFields(), mailOptionFields(),
		dailyOptionFields(), monitorOptionFields()) {
		known = append(known, f.path)
	}
	for i, line := range strings.Split(o.text, "\n") {
		name := strings.TrimSpace(line)
		if end := strings.IndexAny(name, "=: \t"); end >= 0 {
			name = name[:end]
		}
		value, isSet := values[name]
		_, isShipped := shipped[name]
		switch {
		case name == "" || name[0] == '#' || name[0] == ';' || strings.EqualFold(name, debugOption):
		case !slices.Contains(known, name):
			if hint := didYouMean(name, known); hint != "" && !isShipped {
				o.warnf(i+1, printable(name), "there is no such option%s", hint)
			}
		case isSet && value.line != i+1:
			o.warnf(i+1, name, "is ignored, because line %d sets it; remove one of the two", value.line)
		case !isSet:
			o.warnf(i+1, name, "is ignored; write %s=VALUE at the very start of the line", name)
		}
	}
}

// parseOptions returns the "name=value" lines of a file and ignores all others. If a
// name is repeated, the first line wins.
func parseOptions(data string) map[string]optionValue {
	found := map[string]optionValue{}
	for i, line := range strings.Split(data, "\n") {
		name, value, ok := strings.Cut(line, "=")
		if !ok || name == "" || strings.ContainsAny(name[:1], "# \t;") {
			continue
		}
		name = strings.TrimRight(name, " \t")
		if _, again := found[name]; !again {
			found[name] = optionValue{strings.TrimSpace(value), i + 1}
		}
	}
	return found
}
