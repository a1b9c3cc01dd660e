package config

import (
	"strings"

	"testudo/internal/installation/ossecxml"
)

// FileIntegrity holds the options of <syscheck> that the manager applies to the events
// of agents before version 3.11. Later agents decide for themselves what to report.
type FileIntegrity struct {
	AlertNewFiles   bool // <alert_new_files>: raise an event for each new file
	AutoIgnore      bool // <auto_ignore>: ignore a file that changes too often
	IgnoreFrequency int  // number of changes after which a file is ignored
	IgnoreTimeframe int  // seconds without a recorded change after which the count restarts
}

// syscheck reads the manager's options in <syscheck>. An invalid value is only a
// warning, because the section mainly belongs to wazuh-syscheckd.
func (d *daemonReader) syscheck(section *ossecxml.Element) {
	f := &d.config.Analysis.FileIntegrity
	for _, option := range section.Children {
		switch option.Name {
		case "alert_new_files":
			d.syscheckFlag(option, &f.AlertNewFiles)
		case "auto_ignore":
			d.syscheckFlag(option, &f.AutoIgnore)
			d.syscheckAttribute(option, "frequency", 1, 99, &f.IgnoreFrequency)
			d.syscheckAttribute(option, "timeframe", 0, 12*hour, &f.IgnoreTimeframe)
		}
	}
}

func (d *daemonReader) syscheckFlag(option *ossecxml.Element, flag *bool) {
	text := strings.TrimSpace(option.Text)
	if text != "yes" && text != "no" {
		d.warnf(option.Line, "syscheck."+option.Name, "must be yes or no, not %.32q; the value is ignored", text)
		return
	}
	path := "syscheck." + option.Name
	if _, line := d.config.Source(path); line > 0 && *flag != (text == "yes") {
		d.warnf(option.Line, path, "overrides the value on line %d; remove one of the two", line)
	}
	*flag, d.config.sources[path] = text == "yes", d.source(option.Line)
}

func (d *daemonReader) syscheckAttribute(option *ossecxml.Element, name string, low, high int64, number *int) {
	text, ok := option.Attr(name)
	if !ok {
		return
	}
	n, err := parseDigits(text)
	if err != nil || n < low || n > high {
		d.warnf(option.Line, "syscheck."+option.Name, "%s must be between %d and %d, not %.32q; using %d", name, low, high, text, *number)
		return
	}
	*number = int(n)
}
