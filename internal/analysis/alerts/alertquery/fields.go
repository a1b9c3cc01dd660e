package alertquery

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/spelling"
)

// The fields that an index holds as columns.
const (
	RuleID    = "rule.id"
	RuleLevel = "rule.level"
	AgentID   = "agent.id"
	AgentName = "agent.name"
)

// The fields that name a device without an agent. Searches use such a name in place of AgentName.
const (
	AgentDevice   = "agent.device"
	AgentlessHost = "agentless.host"
)

// Short names that need more than a path.
const (
	agentAlias = "agent"
	groupAlias = "group"
	nodeAlias  = "node"
	mitreAlias = "mitre"

	countryAlias = "country"
	addressAlias = "srcip"
	targetAlias  = "dstip"
)

// HeaderHost is the field with the host in a line's syslog header.
const HeaderHost = "predecoder.hostname"

// The widest short names for addresses and hosts.
const (
	IP   = "ip"   // an address as the source or the destination, in any spelling
	Host = "host" // the agent or device, or the host that the line names
)

// IsNewName reports whether a name is a short name that Testudo 0.4 lacks.
func IsNewName(name string) bool { return name == IP || name == Host || name == targetAlias }

// aliases lists the short names of fields. A condition holds if it holds for any of the paths.
var aliases = map[string][]string{
	"level":      {RuleLevel},
	"rule":       {RuleID},
	mitreAlias:   {"rule.mitre.id"},
	agentAlias:   {AgentName},
	Host:         {AgentName},
	User:         accountPaths(),
	addressAlias: SourceFields[:countedAddresses],
	targetAlias:  destinationFields[:1],
	IP:           slices.Concat(SourceFields[:countedAddresses], destinationFields[:1]),
	countryAlias: {"GeoLocation.country_code"},
	"asn":        {"GeoLocation.asn"},
}

// members lists what an alert can hold at its top level. An object is listed with its
// members, or with "*" if decoders and rules choose their names.
var members = map[string][]string{
	"timestamp": nil, "event_timestamp": nil, "id": nil, "location": nil, "full_log": nil,
	"previous_output": nil, "previous_log": nil, "previous_agents": nil,
	"agent": {"id", "name", "ip", "labels", "groups", "device"}, "manager": {"name"}, "cluster": {"name", "node"},
	"predecoder": {"timestamp", "hostname", "program_name"}, "decoder": {"name", "parent", "accumulate", "fts", "ftscomment"},
	"rule": {"*"}, "data": {"*"}, "syscheck": {"*"}, "agentless": {"*"},
	"GeoLocation": {"ip", "country_code", "country_name", "region_name", "city_name", "asn", "as_org", "location"},
}

// IsText reports whether a field holds running text, in which field:value looks for words.
func IsText(field string) bool {
	return field == "" || field == "full_log" || field == "previous_output" || field == "previous_log" || field == "rule.description"
}

// IsSearched reports whether a word without a field is looked for in this field. Counters
// and the time aren't, because they would match almost any number.
func IsSearched(field string) bool {
	return field != "timestamp" && field != "event_timestamp" && field != "id" && field != "rule.firedtimes"
}

// Paths returns the fields that a name or a short name stands for. The error is worded for
// users, and suggests a name.
func Paths(name string) ([]string, error) {
	if paths := aliases[name]; paths != nil {
		return paths, nil
	}
	top, below, isNested := strings.Cut(name, ".")
	known, exists := members[top]
	member, _, _ := strings.Cut(below, ".")
	for _, common := range []string{"level", "description", "groups", "mitre"} { // rules choose further names, but none like these
		if top == "rule" && member != common && spelling.Distance(member, common, 2) <= 2 {
			return nil, fmt.Errorf("alerts have no field %q; did you mean rule.%s?", name, common+below[len(member):])
		}
	}
	switch {
	case exists && known == nil && !isNested, member != "" && (slices.Contains(known, "*") || slices.Contains(known, member)):
		return []string{name}, nil
	case known != nil && known[0] == "*":
		return nil, fmt.Errorf("%s is a group of fields; name one, as in %s.NAME", top, top)
	case known != nil:
		return nil, fmt.Errorf("alerts have no field %q; %s has %s", name, top, strings.Join(known, ", "))
	}
	return nil, unknownField(name)
}
