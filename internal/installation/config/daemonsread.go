package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/ossecxml"
)

// daemonReader reads the sections of ossec.conf that configure the services that this
// node runs itself.
type daemonReader struct {
	*report
	config *Config

	newForce bool                // the current <auth> section has a <force> element
	oldForce []*ossecxml.Element // the deprecated <force_insert> and <force_time>

	rulesetLine int            // line number of the latest <ruleset> section
	labelAt     map[string]int // index in Analysis.Labels, by key
}

// takes reports whether an element of ossec.conf decides a setting, and records it as the setting's
// source. It returns false if from is nil, or if the setting already has a source, such as testudo.yaml.
func (d *daemonReader) takes(setting string, from *ossecxml.Element) bool {
	if from == nil || !d.config.IsBuiltIn(setting) {
		return false
	}
	d.config.sources[setting] = d.source(from.Line)
	return true
}

// dropDemand keeps Unattended from warning that no daemon handles a section.
func (d *daemonReader) dropDemand(section string) {
	d.config.demands = slices.DeleteFunc(d.config.demands, func(m demand) bool { return m.path == section })
}

// tableOf indexes fields by their paths.
func tableOf(fields []field) map[string]*field {
	at := make(map[string]*field, len(fields))
	for i := range fields {
		at[fields[i].path] = &fields[i]
	}
	return at
}

// all reads the sections in all root elements. If an option is repeated, the last one
// wins.
func (d *daemonReader) all(roots []*ossecxml.Element) {
	agentDB, enrolment := d.config.Runs(AgentDBService), d.config.Runs(EnrolmentService)
	listener := d.config.Runs(ListenerService)
	at := tableOf(append(agentFields(), databaseFields()...))
	analysis := d.config.Runs(AnalysisService)
	isRead := map[string]bool{
		"global": agentDB || listener || analysis, "wdb": agentDB, "auth": enrolment, "remote": listener,
		"alerts": analysis, "rule_test": analysis, "command": analysis, "active-response": analysis,
	}
	seen := map[string]*ossecxml.Element{}
	for _, root := range roots {
		if root.Name != confRoot {
			continue
		}
		for _, section := range root.Children {
			if isRead[section.Name] && slices.Contains(joinedSections, section.Name) {
				d.strayOptions(section, section.Name, seen)
			} else if isRead[section.Name] {
				d.strayOptions(section, section.Name, map[string]*ossecxml.Element{})
			}
			if analysis {
				d.analysis(section)
			}
			switch {
			case section.Name == "global" && (agentDB || listener):
				d.options(section, "global.", at)
			case section.Name == "wdb" && agentDB:
				d.databases(section, at)
			case section.Name == "auth" && enrolment:
				d.auth(section)
			case section.Name == "remote" && listener:
				d.remote(section)
			}
		}
	}
	if analysis {
		d.responsesDone()
	}
	d.notifications(roots)
}

// databases reads <wdb>. The agent database is the only one with backups.
func (d *daemonReader) databases(section *ossecxml.Element, at map[string]*field) {
	for _, backup := range section.Children {
		if backup.Name != "backup" {
			continue
		}
		if name, _ := backup.Attr("database"); name != "global" {
			d.warnf(backup.Line, "wdb.backup", "database=%.32q has no backups; only \"global\" has", name)
			continue
		}
		d.options(backup, "wdb.backup.", at)
	}
}

func (d *daemonReader) options(section *ossecxml.Element, prefix string, at map[string]*field) {
	for _, option := range section.Children {
		if f := at[prefix+option.Name]; f != nil { // other options belong to other daemons
			d.set(f, option.Text, option.Line)
		}
	}
}

// set parses and applies an option's text, and reports whether it was valid.
func (d *daemonReader) set(f *field, text string, line int) bool {
	n, err := confNode(f, strings.TrimSpace(text), line)
	if err == nil {
		err = f.set(d.config, n, true)
	}
	if err != nil {
		d.errorf(line, f.path, "%s", err)
		return false
	}
	d.config.sources[f.path] = d.source(line)
	return true
}

// confNode parses an option's text for the field's type: yes or no, a string, an
// integer, a size, or a time such as 600, 10m, 1h or 1d.
func confNode(f *field, text string, line int) (*node, error) {
	switch f.at(Default("")).(type) {
	case *bool:
		switch text {
		case "yes":
			return &node{kind: kindBool, text: "true", line: line}, nil
		case "no":
			return &node{kind: kindBool, text: "false", line: line}, nil
		}
		return nil, fmt.Errorf("must be yes or no, not %.32q", text)
	case *string:
		return &node{kind: kindText, text: text, line: line}, nil
	case *int:
		if _, err := parseDigits(text); err != nil {
			return nil, fmt.Errorf("must be a whole number, not %.32q", text)
		}
		return &node{kind: kindNumber, text: text, line: line}, nil
	}
	if _, ok := f.at(Default("")).(*ByteSize); ok {
		return confSize(text, line)
	}
	seconds, err := parseConfTime(text)
	if err != nil {
		return nil, err
	}
	return &node{kind: kindNumber, text: strconv.FormatInt(seconds, 10), line: line}, nil
}

// confSize parses a size in ossec.conf: digits and an optional unit B, K, M or G. The
// default unit is bytes.
func confSize(text string, line int) (*node, error) {
	digits, unit := text, int64(1)
	if text != "" {
		if n := strings.IndexByte("BKMG", text[len(text)-1]); n >= 0 {
			digits, unit = text[:len(text)-1], []int64{1, 1 << 10, mebi, gibi}[n]
		}
	}
	number, err := parseDigits(digits)
	if err != nil {
		return nil, fmt.Errorf("%.32q is not a size such as 1000000, 500M or 2G", text)
	}
	return &node{kind: kindNumber, text: strconv.FormatInt(number*unit, 10), line: line}, nil
}

// parseConfTime parses a time in ossec.conf: digits and an optional unit s, m, h, d or
// w. The default unit is seconds.
func parseConfTime(text string) (seconds int64, err error) {
	digits, unit := text, int64(1)
	if text != "" {
		if n := strings.IndexByte("smhdw", text[len(text)-1]); n >= 0 {
			digits, unit = text[:len(text)-1], []int64{1, 60, hour, day, 7 * day}[n]
		}
	}
	number, err := parseDigits(digits)
	if err != nil {
		return 0, fmt.Errorf("%.32q is not a duration such as 600, 10m or 1h", text)
	}
	return number * unit, nil
}

// parseDigits parses up to nine decimal digits, so that multiplying by a unit can't
// overflow.
func parseDigits(text string) (int64, error) {
	if strings.Trim(text, "0123456789") != "" || len(text) > 9 {
		return 0, errors.New("not up to nine digits")
	}
	return strconv.ParseInt(text, 10, 64)
}
