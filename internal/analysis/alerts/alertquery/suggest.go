package alertquery

import (
	"fmt"
	"slices"
	"strings"

	"testudo/internal/platform/spelling"
)

// synonyms lists what other products call a field, in lower case and without punctuation. Advice
// leads to the widest name, which finds the value whichever decoder has read it.
var synonyms = map[string]string{
	IP:           "ip address addr ipaddress ipaddr ipv4 ipv6 remoteip remoteaddr remoteaddress relatedip",
	addressAlias: "srcip src sourceip sourceaddress sourceipaddress srcaddr srcaddress clientip clientaddress",
	targetAlias:  "dstip dst dest destip destinationip destinationaddress dstaddr targetip",
	User: "user account accountname acct username login logname actor dstuser srcuser sourceuser " +
		"targetuser targetusername subjectusername userprincipalname upn relateduser",
	Host:               "host hostname computer computername machine device devicename devname server systemname agentname",
	agentAlias:         "agentid",
	"rule":             "ruleid sid",
	"level":            "severity priority rulelevel",
	mitreAlias:         "technique",
	"rule.description": "description title",
	"full_log":         "message msg log fulllog",
	"syscheck.path":    "file filename filepath",
}

// commonFields lists the other fields that decoders share. Their names mustn't pass for typing errors.
var commonFields = []string{"srcport", "dstport", "protocol", "action", "url", "status", "command"}

// unknownField returns the error for a name that no alert has. It suggests only names that are valid.
func unknownField(name string) error {
	if meant := suggest(name); meant != "" {
		return fmt.Errorf("alerts have no field %q; did you mean %s?", name, meant)
	}
	return fmt.Errorf("alerts have no field %q; leave the field out to search all fields, or write data.%s if a decoder has that field", name, name)
}

// suggest returns the name that the writer of an unknown one most likely meant, or "".
func suggest(name string) string {
	plain := strings.NewReplacer("_", "", "-", "", ".", "").Replace(strings.ToLower(name))
	for meant, others := range synonyms {
		if slices.Contains(strings.Fields(others), plain) {
			return meant
		}
	}
	if slices.Contains(commonFields, plain) {
		return "data." + plain
	}
	top, below, isNested := strings.Cut(name, ".")
	var names []string
	for known, inside := range members {
		isObject := inside != nil
		hasMember := isObject && (inside[0] == "*" || slices.Contains(inside, below))
		if isNested && hasMember || !isNested && !isObject {
			names = append(names, known)
		}
	}
	if !isNested {
		names = append(names, groupAlias, nodeAlias)
		for known := range aliases {
			names = append(names, known)
		}
	}
	const shortestTypo = 4 // "uid" and "pid" aren't mistakes for "id"
	if near := spelling.Closest(top, names); len(near) > 0 && (isNested || len(top) >= shortestTypo) {
		return near[0] + name[len(top):]
	}
	return ""
}
