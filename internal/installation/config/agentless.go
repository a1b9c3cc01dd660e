package config

import (
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"

	"testudo/internal/installation/ossecxml"
)

// Agentless holds the <agentless> sections (docs/get-logs-in.md#check-a-device-with-a-script). They are read only if the
// node runs AgentlessService.
type Agentless struct {
	Checks   []AgentlessCheck
	Unusable []Problem // the errors in the sections that were skipped
}

// AgentlessCheck is one <agentless> section.
type AgentlessCheck struct {
	Script    string // <type>: a file in the directory agentless
	Hosts     []AgentlessHost
	Arguments Secret // the script's arguments, which may include a password
	Frequency time.Duration
	Diff      bool // <state> is periodic_diff: compare the script's output with the last one
}

// AgentlessHost is a device that a script logs in to.
type AgentlessHost struct {
	Name   string // such as "admin@router"
	Become string // "use_su", "use_sudo" or ""
}

// AgentlessSettings is the "agentless" section of testudo.yaml.
type AgentlessSettings struct {
	TimeLimit time.Duration // how long a script may run for one host
}

func agentlessFields() []field {
	return []field{{
		path: "agentless.time_limit", min: 1, max: day, at: func(c *Config) any { return &c.Testudo.Agentless.TimeLimit },
		doc: "How long a script of an <agentless> section may run for one host.",
		see: "docs/get-logs-in.md#check-a-device-with-a-script",
	}}
}

var agentlessOptions = strings.Fields("arguments frequency host port run_command state type")

// maxHostBytes is the maximum length of a host's name. The host's directory is named after
// both the host and the script, so the limit leaves room for the script's name.
const maxHostBytes = 120

func (d *daemonReader) agentless(section *ossecxml.Element) {
	all := &d.config.Agentless
	r := d.strictSection(section, agentlessOptions, &all.Unusable)
	check := AgentlessCheck{
		Script: r.text("type"), Arguments: Secret(childText(section, "arguments")),
		Frequency: time.Duration(r.number("frequency", day, 0, math.MaxInt32)) * time.Second,
		Diff:      r.choice("state", "periodic", "periodic_diff") == "periodic_diff",
	}
	if !programName.MatchString(check.Script) {
		r.reject("type", "must be the name of a file in the directory agentless, not %.32q", check.Script)
	}
	for _, name := range []string{"host", "state"} {
		if section.Child(name) == nil {
			r.reject(name, "is missing")
		}
	}
	for _, option := range section.Children {
		switch option.Name {
		case "host":
			check.Hosts = append(check.Hosts, r.agentlessHost(option))
		case "port", "run_command":
			d.warnf(option.Line, "agentless."+option.Name, "has no effect, as in Wazuh; remove it")
		}
	}
	if r.accept(len(all.Checks)) {
		all.Checks = append(all.Checks, check)
	}
}

func (r *destinationReader) agentlessHost(option *ossecxml.Element) AgentlessHost {
	host := AgentlessHost{Name: strings.TrimSpace(option.Text)}
	if word, rest, ok := strings.Cut(host.Name, " "); ok && (word == "use_su" || word == "use_sudo") {
		host = AgentlessHost{Name: strings.TrimSpace(rest), Become: word}
	}
	isInvalid := func(c rune) bool { return c == '/' || unicode.IsSpace(c) || unicode.IsControl(c) }
	if host.Name == "" || host.Name[0] == '-' || len(host.Name) > maxHostBytes || strings.ContainsFunc(host.Name, isInvalid) {
		r.rejectAt(option.Line, option.Name, "must be one word such as admin@router, without a slash, of at most %d bytes", maxHostBytes)
	}
	return host
}

// explainChecksAndReports adds one line for each <agentless> and <reports> section.
func (c *Config) explainChecksAndReports(add func(path, value string)) {
	for i, check := range c.Agentless.Checks {
		names := make([]string, len(check.Hosts))
		for j, host := range check.Hosts {
			names[j] = host.Name
		}
		add(numbered("agentless", i), fmt.Sprintf("%q every %s on %s", check.Script, shortDuration(check.Frequency), quoteAll(names)))
	}
	for i := range c.Reports.List {
		add(numbered("reports", i), fmt.Sprintf("%q to %s", c.Reports.List[i].Title, quoteAll(c.Reports.List[i].To)))
	}
}
