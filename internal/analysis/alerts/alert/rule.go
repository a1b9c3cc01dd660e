package alert

import (
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/distinct"
	"testudo/internal/platform/jsontext"
)

// Techniques looks up the MITRE ATT&CK data that alerts show.
type Techniques interface {
	// Technique returns the name and tactics of a technique such as "T1110.001". It
	// returns known == false for an unknown id.
	Technique(id string) (name string, tactics []Tactic, known bool)
}

// Tactic is a MITRE ATT&CK tactic: "TA0006", "Credential Access".
type Tactic struct {
	ID, Name string
}

// ruleText holds the pre-rendered fragments that all alerts of a rule share.
type ruleText struct {
	description string // the rule's description, before $(field) is expanded

	open      []byte // `"rule":{"level":5,"description":"`
	described []byte // the field "open", followed by the escaped description
	middle    []byte // `","id":"5760","mitre":{...},"frequency":3`
	isMail    []byte // `,"mail":false`
	counter   bool   // alerts include "firedtimes", the number of times the rule has fired
	rootcheck bool   // the rule is in the "rootcheck" group, whose logs may hold compliance data

	groups []groupArray // "groups", then one array for each compliance standard

	mitre      string // `,"mitre":{...}`, or empty
	groupsText string // the groups, as rendered for an event without standards of its own
	tags       string // see Outline.Tags

	mail     string // "mail " or ""
	logHead  []byte // `: mail  - syslog,sshd,` and a newline
	logTitle []byte // `Rule: 5760 (level 5) -> '`

	logCredit []byte // the lines with a Sigma rule's UUID and author
}

func (r *Renderer) newRuleText(rule *event.Rule) *ruleText {
	t := &ruleText{description: rule.Description, counter: !rule.NoCounter}
	t.open = []byte(`"rule":{`)
	if rule.Level != 0 {
		t.open = append(strconv.AppendInt(append(t.open, `"level":`...), int64(rule.Level), 10), ',')
	}
	t.open = append(t.open, `"description":"`...)
	t.described = jsontext.AppendValidContent(slices.Clone(t.open), rule.Description)

	t.middle = append(strconv.AppendInt([]byte(`","id":"`), int64(rule.ID), 10), '"')
	t.mitre = string(appendMitre(nil, rule.Mitre, r.options.Techniques))
	t.middle = append(t.middle, t.mitre...)
	if rule.CVE != nil {
		t.middle = jsontext.AppendValid(append(t.middle, `,"cve":`...), *rule.CVE)
	}
	if rule.Info != nil {
		t.middle = jsontext.AppendValid(append(t.middle, `,"info":`...), *rule.Info)
	}
	if rule.Context {
		t.middle = strconv.AppendInt(append(t.middle, `,"frequency":`...), int64(rule.Frequency), 10)
	}
	if s := rule.Sigma; s != nil {
		about, _ := jsontext.Marshal(s) // texts can't fail
		t.middle = append(append(t.middle, `,"sigma":`...), about...)
		t.logCredit = appendFieldLines(nil, []event.DynamicField{{Name: "sigma.id", Value: s.UUID}, {Name: "sigma.author", Value: s.Author}})
	}

	mail := r.isMail(rule)
	t.isMail = strconv.AppendBool([]byte(`,"mail":`), mail)
	groups := splitGroups(rule.Groups)
	t.groups = groups.render()
	t.rootcheck = slices.Contains(groups.values["groups"], "rootcheck")
	t.groupsText = string(appendGroups(nil, t.groups, nil, false))
	t.tags = tagsObject(t.mitre, t.groupsText)

	t.logHead = []byte(": - ")
	if mail {
		t.mail, t.logHead = "mail ", []byte(": mail  - ")
	}
	t.logHead = append(append(t.logHead, rule.Groups...), '\n')
	t.logTitle = strconv.AppendInt([]byte("Rule: "), int64(rule.ID), 10)
	t.logTitle = strconv.AppendInt(append(t.logTitle, " (level "...), int64(rule.Level), 10)
	t.logTitle = append(t.logTitle, ") -> '"...)
	return t
}

// tagsObject returns Outline.Tags for members that each begin with a comma. groups isn't empty.
func tagsObject(mitre, groups string) string { return "{" + (mitre + groups)[1:] + "}" }

// maxGroups is the maximum length, in bytes, of a rule's group list in an alert.
const maxGroups = 1023

// arrays is a set of named string arrays, in the order in which the names were added.
type arrays struct {
	names  []string
	values map[string][]string
}

func (a *arrays) add(name, value string) {
	if a.values[name] == nil {
		a.names = append(a.names, name)
	}
	a.values[name] = append(a.values[name], value)
}

// groupArray is a pre-rendered array of a rule's groups. It lacks the closing bracket,
// so that an alert can add to it.
type groupArray struct {
	name string
	open []byte // `,"pci_dss":["10.2.4"`
}

func (a *arrays) render() []groupArray {
	rendered := make([]groupArray, len(a.names))
	for i, name := range a.names {
		text := appendArray(nil, name, a.values[name])
		rendered[i] = groupArray{name, text[:len(text)-1]}
	}
	return rendered
}

// Groups returns the rule's groups as its alerts show them in rule.groups, that is, without
// the compliance groups.
func Groups(rule *event.Rule) []string { return splitGroups(rule.Groups).values["groups"] }

// splitGroups sorts a rule's comma-separated groups into arrays: "groups", and one for
// each compliance standard.
func splitGroups(text string) *arrays {
	a := &arrays{names: []string{"groups"}, values: map[string][]string{"groups": {}}}
	for group := range strings.SplitSeq(text[:min(len(text), maxGroups)], ",") {
		name := "groups"
		for _, prefix := range event.CompliancePrefixes {
			if rest, ok := strings.CutPrefix(group, prefix); ok {
				name, group = strings.TrimSuffix(prefix, "_"), rest
				break
			}
		}
		if group != "" || name != "groups" {
			a.add(name, group)
		}
	}
	return a
}

// appendArray appends `,"name":["value",...]`.
func appendArray(dst []byte, name string, values []string) []byte {
	dst = append(jsontext.AppendValid(append(dst, ','), name), ":["...)
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendValid(dst, value)
	}
	return append(dst, ']')
}

// appendMitre appends `,"mitre":{...}` with the ids of all entries, and with the names of
// their tactics and techniques. The ids that known lacks come last, so that each name in
// "technique" has the index of its id. known may be nil.
func appendMitre(dst []byte, entries []event.Technique, known Techniques) []byte {
	if len(entries) == 0 {
		return dst
	}
	var ids, unknown, tactics, names []string
	for _, entry := range entries {
		name, all, ok := "", []Tactic(nil), false
		if known != nil {
			name, all, ok = known.Technique(entry.ID)
		}
		if !ok {
			unknown = distinct.Append(unknown, entry.ID)
			continue
		}
		if !slices.Contains(ids, entry.ID) {
			ids, names = append(ids, entry.ID), append(names, name)
		}
		for _, tactic := range all {
			if entry.Tactic == "" || entry.Tactic == tactic.ID {
				tactics = distinct.Append(tactics, tactic.Name)
			}
		}
	}
	dst = append(dst, `,"mitre":{`...)
	start := len(dst)
	dst = appendArray(dst, "id", append(ids, unknown...))
	dst = slices.Delete(dst, start, start+1) // remove the comma before the first member
	if names != nil {
		dst = appendArray(appendArray(dst, "tactic", tactics), "technique", names)
	}
	return append(dst, '}')
}
