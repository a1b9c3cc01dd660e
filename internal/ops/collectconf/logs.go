package collectconf

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/analysis/rules/rulexml"
)

// system is a kind of hosts.
type system struct {
	name   string
	filter string // the attribute "os"; anchored, because an agent's description includes its host's name
	prefix string // how each agent's description of the system begins, in lower case
	format string // the <log_format> of its logs
	logs   []source
}

// source is a log that the rules need.
type source struct{ name, location, query string }

// scriptEvents selects the script blocks. No shipped rule reads the rest of the channel.
const scriptEvents = "Event/System[EventID=4104]"

// accessEvents selects those of the events 5145, 4656 and 4663 that the rules read: accesses to
// administrative shares, except for the pipes of everyday requests, and to processes. An agent's own
// section for the Security log leaves them all out, because file servers write millions.
//
// Windows ignores the location of such a structured query. So the section has a location of its own,
// and adds to the agent's section instead of replacing it. The agent removes one level of backslashes.
const accessEvents = `\<QueryList>\<Query Id="0" Path="Security">` +
	`\<Select Path="Security">*[System[EventID=5145]] and *[EventData[` +
	`Data[@Name='ShareName']='\\\\*\\ADMIN$' or Data[@Name='ShareName']='\\\\*\\C$' or Data[@Name='ShareName']='\\\\*\\IPC$']]\</Select>` +
	`\<Select Path="Security">*[System[EventID=4656 or EventID=4663]] and *[EventData[Data[@Name='ObjectType']='Process']]\</Select>` +
	`\<Suppress Path="Security">*[EventData[` +
	`Data[@Name='RelativeTargetName']='lsarpc' or Data[@Name='RelativeTargetName']='samr' or ` +
	`Data[@Name='RelativeTargetName']='NETLOGON' or Data[@Name='RelativeTargetName']='netlogon' or ` +
	`Data[@Name='RelativeTargetName']='srvsvc' or Data[@Name='RelativeTargetName']='wkssvc' or ` +
	`Data[@Name='RelativeTargetName']='netdfs' or Data[@Name='RelativeTargetName']='spoolss' or ` +
	`Data[@Name='RelativeTargetName']='winreg' or Data[@Name='RelativeTargetName']='MsFteWds']]\</Suppress>` +
	`\</Query>\</QueryList>`

var systems = []system{
	{name: "Windows", filter: "^Microsoft", prefix: "microsoft windows", format: "eventchannel", logs: []source{
		{name: "Sysmon", location: "Microsoft-Windows-Sysmon/Operational"},
		{name: "PowerShell", location: "Microsoft-Windows-PowerShell/Operational", query: scriptEvents},
		{name: "PowerShell 7", location: "PowerShellCore/Operational", query: scriptEvents},
		{name: "Defender", location: "Microsoft-Windows-Windows Defender/Operational"},
		{name: "Shares/LSASS", location: "Security-Testudo", query: accessEvents},
	}},
	{name: "Linux", filter: "^Linux", prefix: "linux", format: "audit", logs: []source{
		{name: "auditd", location: "/var/log/audit/audit.log"},
	}},
}

// section returns the <localfile> of a log.
func (s system) section(log source) string {
	text := "  <localfile>\n"
	text += "    <location>" + log.location + "</location>\n"
	text += "    <log_format>" + s.format + "</log_format>\n"
	if log.query != "" {
		text += "    <query>" + log.query + "</query>\n"
	}
	text += "    " + agentsetup.SendBacklog + "\n"
	return text + "  </localfile>\n"
}

// ownSection is a <localfile> that the user has written.
type ownSection struct {
	*rulexml.Element
	isForAll bool // it applies to all hosts of the system
}

// find returns the user's section that reads a log: the last one for all hosts, else the last one for some.
func (s system) find(roots []*rulexml.Element, log source) (found ownSection) {
	for _, root := range roots {
		isForAll := s.isAllOf(root)
		for _, section := range root.Children {
			if section.Name == "localfile" && s.reads(section, log) && (isForAll || !found.isForAll) {
				found = ownSection{section, isForAll}
			}
		}
	}
	return found
}

// isAllOf reports whether an <agent_config> surely applies to all hosts of the system.
func (s system) isAllOf(root *rulexml.Element) bool {
	matchesAll := func(pattern string) bool { return strings.Contains("^"+s.prefix, pattern) }
	for _, a := range root.Attrs {
		switch a.Name {
		case "name", "profile":
			return false
		case "os":
			isNegated := strings.HasPrefix(a.Value, "!")
			alternatives := strings.Split(strings.ToLower(a.Value), "|")
			if isNegated || !slices.ContainsFunc(alternatives, matchesAll) {
				return false
			}
		}
	}
	return true
}

// hasChannels reports whether the system's locations are event channels, whose names ignore case.
func (s system) hasChannels() bool { return s.format == "eventchannel" }

// reads reports whether a <localfile> reads a log. Agents don't trim a location.
func (s system) reads(section *rulexml.Element, log source) bool {
	location := option(section, "location")
	if s.hasChannels() {
		return strings.EqualFold(location, log.location)
	}
	isIncluded, _ := path.Match(location, log.location) // a malformed pattern matches nothing
	isExcluded, _ := path.Match(option(section, "exclude"), log.location)
	return isIncluded && !isExcluded
}

// warningAbout returns the reason why the user's section may not send all that the rules need, or "".
func (s system) warningAbout(section *rulexml.Element, log source) string {
	if option(section, "log_format") != s.format {
		return "the rules need the <log_format> " + s.format
	}
	for _, filter := range []string{"query", "ignore", "restrict"} {
		if text := option(section, filter); text != "" && text != log.query {
			return fmt.Sprintf("its <%s> may leave out events that the rules need", filter)
		}
	}
	return ""
}

// option returns the text of a section's last option with this name, or "".
func option(section *rulexml.Element, name string) string {
	for _, child := range slices.Backward(section.Children) {
		if child.Is(name) {
			return child.Text
		}
	}
	return ""
}
