package alert

import (
	"slices"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/jsontext"
)

// Techniques is the MITRE ATT&CK data that alerts show.
type Techniques interface {
	// Technique returns the name and the tactics of a technique such as
	// "T1110.001"; known is false if there is none with this id.
	Technique(id string) (name string, tactics []Tactic, known bool)
}

// Tactic is a MITRE ATT&CK tactic: "TA0006", "Credential Access".
type Tactic struct {
	ID, Name string
}

// ruleText is what the alerts of a rule have in common.
type ruleText struct {
	description string // the description in described

	open      []byte // `"rule":{"level":5,"description":"`
	described []byte // open and the escaped description
	middle    []byte // `","id":"5760","mitre":{...},"frequency":3`
	isMail    []byte // `,"mail":false`
	groups    []byte // `,"groups":[...],"pci_dss":[...]`
	counter   bool   // alerts show how often the rule fired
	rootcheck bool   // the full text may hold compliance data

	mail     string // "mail " or ""
	logHead  []byte // `: mail  - syslog,sshd,` and a line feed
	logTitle []byte // `Rule: 5760 (level 5) -> '`
}

func (r *Renderer) newRuleText(rule *event.Rule) *ruleText {
	t := &ruleText{description: rule.Description, counter: !rule.NoCounter}
	t.open = []byte(`"rule":{`)
	if rule.Level != 0 {
		t.open = append(strconv.AppendInt(append(t.open, `"level":`...), int64(rule.Level), 10), ',')
	}
	t.open = append(t.open, `"description":"`...)
	t.described = jsontext.AppendRawContent(slices.Clone(t.open), rule.Description)

	t.middle = append(strconv.AppendInt([]byte(`","id":"`), int64(rule.ID), 10), '"')
	t.middle = appendMitre(t.middle, rule.Mitre, r.options.Techniques)
	if rule.CVE != nil {
		t.middle = jsontext.AppendRaw(append(t.middle, `,"cve":`...), *rule.CVE)
	}
	if rule.Info != nil {
		t.middle = jsontext.AppendRaw(append(t.middle, `,"info":`...), *rule.Info)
	}
	if rule.Context {
		t.middle = strconv.AppendInt(append(t.middle, `,"frequency":`...), int64(rule.Frequency), 10)
	}

	mail := r.isMail(rule)
	t.isMail = strconv.AppendBool([]byte(`,"mail":`), mail)
	groups := splitGroups(rule.Groups)
	t.groups = groups.append(nil)
	t.rootcheck = slices.Contains(groups.values["groups"], "rootcheck")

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

// compliancePrefixes are the standards whose requirements stand among the groups
// of a rule, and in an array of their own in alerts.
var compliancePrefixes = []string{"pci_dss_", "cis_", "gdpr_", "gpg13_", "hipaa_", "nist_800_53_", "tsc_"}

// maxGroups is how much of a group text alerts show.
const maxGroups = 1023

// arrays are members that are lists of texts, in the order of their names.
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

func (a *arrays) append(dst []byte) []byte {
	for _, name := range a.names {
		dst = appendArray(dst, name, a.values[name])
	}
	return dst
}

// splitGroups returns the arrays for a group text: groups, and one for each
// compliance standard.
func splitGroups(text string) *arrays {
	a := &arrays{names: []string{"groups"}, values: map[string][]string{"groups": {}}}
	for group := range strings.SplitSeq(text[:min(len(text), maxGroups)], ",") {
		name := "groups"
		for _, prefix := range compliancePrefixes {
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
	dst = append(jsontext.AppendRaw(append(dst, ','), name), ":["...)
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = jsontext.AppendRaw(dst, value)
	}
	return append(dst, ']')
}

// appendMitre appends `,"mitre":{...}`, or nothing if none of the techniques is
// known. Without MITRE data it shows the ids alone.
func appendMitre(dst []byte, entries []event.Technique, known Techniques) []byte {
	if len(entries) == 0 {
		return dst
	}
	var ids, tactics, names []string
	for _, entry := range entries {
		if known == nil {
			ids = appendNew(ids, entry.ID)
			continue
		}
		name, all, ok := known.Technique(entry.ID)
		if entry.Tactic == "" {
			ids = append(ids, entry.ID)
			if !ok {
				continue
			}
			names = append(names, name)
			for _, tactic := range all {
				tactics = appendNew(tactics, tactic.Name)
			}
			continue
		}
		i := slices.IndexFunc(all, func(t Tactic) bool { return t.ID == entry.Tactic })
		if !ok || i < 0 {
			continue
		}
		tactics = appendNew(tactics, all[i].Name)
		if !slices.Contains(names, name) {
			ids, names = append(ids, entry.ID), append(names, name)
		}
	}
	if known != nil && len(tactics) == 0 {
		return dst
	}
	dst = append(dst, `,"mitre":{`...)
	start := len(dst)
	dst = appendArray(dst, "id", ids)
	dst = slices.Delete(dst, start, start+1) // the comma before the first member
	if known != nil {
		dst = appendArray(appendArray(dst, "tactic", tactics), "technique", names)
	}
	return append(dst, '}')
}

func appendNew(list []string, s string) []string {
	if slices.Contains(list, s) {
		return list
	}
	return append(list, s)
}
