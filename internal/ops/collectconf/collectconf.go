// Package collectconf adds the logs that the rules need to the text of an agent.conf, and removes them
// again (docs/reference/collection.md#the-added-part).
//
// The added part stands between two comments at the start of the file. Of the sections with one
// location, an agent uses only the last, so the user's sections take precedence.
//
// An agent looks for a missing audit.log every 64 seconds. After a power cut it can repeat that log's last lines.
package collectconf

import (
	"fmt"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/feature/filecheck"
)

// State is the result of an edit for one log.
type State string

// The states.
const (
	Added   State = "added"
	Present State = "present" // the added part had it already
	Own     State = "own"     // the user's section reads it
	Removed State = "removed"
)

// Log is a log that the rules need, and its state in a file.
type Log struct {
	Name     string `json:"name"`
	System   string `json:"system"`
	Location string `json:"location"`
	State    State  `json:"state"`
	Line     int    `json:"line,omitempty"`    // of the user's section, which may be for only some hosts unless State is Own
	Warning  string `json:"warning,omitempty"` // why that section may not be enough
}

// Edit returns a changed agent.conf and the states of the logs. Its error names the line if the
// file is broken, or if the user has edited the added part.
type Edit func(text string) (string, []Log, error)

// emptyConf takes the place of a text without elements, which the API wouldn't store.
const emptyConf = "<agent_config>\n</agent_config>\n"

// conf is a valid agent.conf.
type conf struct {
	file
	added, own []*rulexml.Element // the roots of the added part and of the user's text
}

func parse(text string) (c conf, err error) {
	if err := filecheck.AgentConf([]byte(text)); err != nil {
		return conf{}, err
	}
	c.file, err = cut(text)
	if err != nil {
		return conf{}, err
	}
	c.added, _ = rulexml.ParseStrict([]byte(c.part)) // its checksum is right

	var problem *rulexml.Problem
	c.own, problem = rulexml.ParseStrict([]byte(c.before + c.after))
	all, _ := rulexml.ParseStrict([]byte(text)) // AgentConf has accepted it
	if problem != nil || len(all) != len(c.own)+len(c.added) {
		return conf{}, fmt.Errorf("line %d: the added part is inside another element or a comment; move it to the start of the file",
			c.firstLine())
	}
	return c, nil
}

// Add is the Edit that adds each log, unless the user's text reads it on all hosts of its system. It
// renews an earlier added part.
func Add(text string) (string, []Log, error) {
	c, err := parse(text)
	if err != nil {
		return "", nil, err
	}
	var body string
	var logs []Log
	for _, s := range systems {
		var sections string
		for _, log := range s.logs {
			section, state := c.plan(s, log)
			sections += section
			logs = append(logs, state)
		}
		if sections != "" {
			body += `<agent_config os="` + s.filter + "\">\n" + sections + "</agent_config>\n"
		}
	}

	var part string
	if body != "" {
		part = enclose(body)
	}
	for i, log := range logs {
		if log.Line > 0 {
			logs[i].Line = c.lineWith(part, log.Line)
		}
	}
	return c.with(part), logs, nil
}

// plan returns the section to add for a log, if any, and the log's state. Its Line counts in the user's text.
func (c conf) plan(s system, log source) (section string, _ Log) {
	state := Log{Name: log.name, System: s.name, Location: log.location, State: Added}
	if s.find(c.added, log).Element != nil {
		state.State = Present
	}
	own := s.find(c.own, log)
	if own.Element == nil {
		return s.section(log), state
	}

	state.Line = own.Line
	state.Warning = s.warningAbout(own.Element, log)
	if own.isForAll {
		state.State = Own
		return "", state
	}
	if s.hasChannels() { // an agent would read both spellings
		log.location = option(own.Element, "location")
	}
	return s.section(log), state
}

// Undo is the Edit that removes the added part. It returns only the removed logs.
func Undo(text string) (string, []Log, error) {
	c, err := parse(text)
	if err != nil {
		return "", nil, err
	}
	var logs []Log
	for _, s := range systems {
		for _, log := range s.logs {
			if s.find(c.added, log).Element != nil {
				logs = append(logs, Log{Name: log.name, System: s.name, Location: log.location, State: Removed})
			}
		}
	}
	if c.part != "" && len(c.own) == 0 {
		return c.with(emptyConf), logs, nil
	}
	return c.with(""), logs, nil
}
