package config

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

const debugOption = "wazuh_clusterd.debug"

// optionValue is the text and line of an internal option.
type optionValue struct {
	text string
	line int // 0 if the file doesn't set the option
}

// readDebug applies the option wazuh_clusterd.debug
// (docs/reference/settings.md#internal-options). The local file overrides the shipped one.
//
// A missing file is not an error. Wazuh requires the shipped file, but treating its
// absence as an error here would do nothing except disable the -d flag.
func (c *Config) readDebug(shipped, local *optionFile) {
	for _, r := range []*optionFile{local, shipped} {
		value, err := parseOption(r.text, debugOption)
		err = cmp.Or(r.err, err)
		if err == nil && value.line == 0 {
			continue
		}
		switch {
		case err != nil:
			c.DebugUnusable = true
			line := 0
			if at, ok := errors.AsType[*lineError](err); ok {
				line = at.line
			}
			r.warnf(line, debugOption, "%s; the log level is info", err)
		case value.text != "0" && value.text != "1" && value.text != "2":
			c.DebugUnusable = true
			r.warnf(value.line, debugOption, "%.32q is not 0, 1 or 2; the log level is info", value.text)
		default:
			c.Debug = int(value.text[0] - '0')
			c.sources[debugOption] = r.source(value.line)
		}
		return
	}
}

// parseOption finds an option in a file of "name=value" or "name: value" lines, by the
// rules of Wazuh's Python reader:
//
//   - Lines that begin with '#' or ';' are comments.
//   - An indented line continues the previous value.
//   - Names are converted to lower case.
//   - Any other line, or a repeated option, makes the whole file invalid.
//   - Options below a [section] header are ignored.
func parseOption(data, name string) (optionValue, error) {
	var found optionValue
	seen := map[string]bool{}
	indent, current := 0, ""
	inFirst := true
	data = strings.ReplaceAll(strings.ReplaceAll(data, "\r\n", "\n"), "\r", "\n")
	number := 0
	for line := range strings.SplitSeq(data, "\n") {
		number++
		text := strings.TrimSpace(line)
		if text == "" || text[0] == '#' || text[0] == ';' {
			continue
		}
		depth := len(line) - len(strings.TrimLeft(line, " \t\v\f"))
		if current != "" && depth > indent {
			if current == name && inFirst {
				found.text += "\n" + text
			}
			continue
		}
		indent = depth
		if text[0] == '[' && strings.Contains(text, "]") {
			inFirst, current = false, ""
			clear(seen)
			continue
		}
		cut := strings.IndexAny(text, "=:")
		if cut <= 0 {
			return optionValue{}, &lineError{number, "neither an option nor a comment"}
		}
		current = strings.ToLower(strings.TrimSpace(text[:cut]))
		if seen[current] {
			return optionValue{}, &lineError{number, fmt.Sprintf("option %.80q is given twice", current)}
		}
		seen[current] = true
		if current == name && inFirst {
			found = optionValue{strings.TrimSpace(text[cut+1:]), number}
		}
	}
	return found, nil
}
