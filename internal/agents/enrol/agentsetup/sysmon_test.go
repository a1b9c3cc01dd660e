package agentsetup

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

// sysmonTags has the configuration's tag for each event that the rules read. The events 4 and 16 have
// none, because they can't be filtered.
var sysmonTags = map[int]string{
	1: "ProcessCreate", 3: "NetworkConnect", 6: "DriverLoad", 8: "CreateRemoteThread", 10: "ProcessAccess", 11: "FileCreate",
	13: "RegistryEvent", 17: "PipeEvent", 18: "PipeEvent", 20: "WmiEvent", 21: "WmiEvent", 25: "ProcessTampering",
}

// sysmonNode is an element of Sysmon's configuration.
type sysmonNode struct {
	XMLName   xml.Name
	OnMatch   string       `xml:"onmatch,attr"`
	Relation  string       `xml:"groupRelation,attr"`
	Condition string       `xml:"condition,attr"`
	Text      string       `xml:",chardata"`
	Children  []sysmonNode `xml:",any"`
}

// sysmonCase is an event of Sysmon for which a test case of the shipped rules expects a match.
type sysmonCase struct {
	log     string
	ID      int    `xml:"System>EventID"`
	Channel string `xml:"System>Channel"`
	Data    []struct {
		Name  string `xml:"Name,attr"`
		Value string `xml:",chardata"`
	} `xml:"EventData>Data"`
}

func (c sysmonCase) field(name string) string {
	for _, data := range c.Data {
		if data.Name == name {
			return data.Value
		}
	}
	return ""
}

// matches evaluates a filter, a rule or a field as Microsoft's page "Sysmon" describes it, in
// "Event filtering entries".
func (n sysmonNode) matches(t *testing.T, c sysmonCase) bool {
	t.Helper()
	holds := func(child sysmonNode) bool { return child.matches(t, c) }
	if n.Relation == "and" {
		return !slices.ContainsFunc(n.Children, func(child sysmonNode) bool { return !holds(child) })
	}
	if n.OnMatch != "" {
		return slices.ContainsFunc(n.Children, holds)
	}

	value := strings.ToLower(c.field(n.XMLName.Local))
	text := strings.ToLower(n.Text)
	parts := strings.Split(text, ";")
	switch n.Condition {
	case "is":
		return value == text
	case "is any":
		return slices.Contains(parts, value)
	case "begin with":
		return strings.HasPrefix(value, text)
	case "end with":
		return strings.HasSuffix(value, text)
	case "image":
		return value == text || strings.HasSuffix(value, `\`+text)
	case "contains any":
		return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(value, part) })
	case "contains all":
		return !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(value, part) })
	}
	t.Fatalf("<%s> has the unknown condition %q", n.XMLName.Local, n.Condition)
	return false
}

// alternatives returns the lines of a filter, with a line of its own for each text of a "contains any".
func (n sysmonNode) alternatives() (lines []sysmonNode) {
	for _, line := range n.Children {
		if line.Condition != "contains any" {
			lines = append(lines, line)
			continue
		}
		for part := range strings.SplitSeq(line.Text, ";") {
			lines = append(lines, sysmonNode{XMLName: line.XMLName, Condition: line.Condition, Text: part})
		}
	}
	return lines
}

// sysmonFilters returns the filters of the configuration by their tags.
func sysmonFilters(t *testing.T) map[string][]sysmonNode {
	t.Helper()
	text, err := os.ReadFile("host/sysmon.xml")
	check.Must(t, err)
	var config struct {
		Groups []sysmonNode `xml:"EventFiltering>RuleGroup"`
	}
	check.Must(t, xml.Unmarshal(text, &config))

	filters := map[string][]sysmonNode{}
	for _, group := range config.Groups {
		if group.Relation != "or" || len(group.Children) != 1 {
			t.Fatalf(`a <RuleGroup> needs groupRelation="or" and one filter: %+v`, group)
		}
		filter := group.Children[0]
		tag := filter.XMLName.Local
		// With two filters that exclude, and none that includes, Sysmon logs nothing.
		if slices.ContainsFunc(filters[tag], func(other sysmonNode) bool { return other.OnMatch == filter.OnMatch }) {
			t.Fatalf("<%s onmatch=%q> occurs twice", tag, filter.OnMatch)
		}
		filters[tag] = append(filters[tag], filter)
	}
	return filters
}

// sysmonCases returns the cases by the tags of their events.
func sysmonCases(t *testing.T) map[string][]sysmonCase {
	t.Helper()
	files, err := filepath.Glob("../../../installation/home/starter/ruleset/rules/06[01]?-testudo-windows-*.ini")
	check.Must(t, err)
	cases := map[string][]sysmonCase{}
	for _, file := range files {
		text, err := os.ReadFile(file)
		check.Must(t, err)
		var c sysmonCase
		for line := range strings.Lines(string(text)) {
			key, value, _ := strings.Cut(strings.TrimSpace(line), " = ")
			if key == "log" {
				c = sysmonCase{log: value}
				check.Must(t, xml.Unmarshal([]byte(value), &c))
			}
			isFiltered := c.Channel == "Microsoft-Windows-Sysmon/Operational" && c.ID != 4 && c.ID != 16
			if key == "sigma" && value != "none" && isFiltered {
				cases[sysmonTags[c.ID]] = append(cases[sysmonTags[c.ID]], c)
			}
		}
	}
	if len(cases) == 0 {
		t.Fatal("the shipped rules have no cases with Sysmon's events")
	}
	return cases
}

func TestSysmon_LogsWhatTheRulesNeed(t *testing.T) {
	filters := sysmonFilters(t)
	for tag, cases := range sysmonCases(t) {
		if filters[tag] == nil {
			t.Errorf("sysmon.xml has no filter for event %d", cases[0].ID)
		}
		for _, filter := range filters[tag] {
			for _, c := range cases {
				if filter.matches(t, c) != (filter.OnMatch == "include") {
					t.Errorf("<%s onmatch=%q> drops %s", tag, filter.OnMatch, c.log)
				}
			}
		}
	}
}

func TestSysmon_LogsLittleElse(t *testing.T) {
	cases := sysmonCases(t)
	for tag, filters := range sysmonFilters(t) {
		for _, filter := range filters {
			if filter.OnMatch == "exclude" {
				if cases[tag] == nil {
					t.Errorf("no rule needs <%s>", tag)
				}
				continue
			}
			for _, line := range filter.alternatives() {
				if !slices.ContainsFunc(cases[tag], func(c sysmonCase) bool { return line.matches(t, c) }) {
					t.Errorf("no rule needs %q in <%s>", line.Text, tag)
				}
			}
		}
	}
}
