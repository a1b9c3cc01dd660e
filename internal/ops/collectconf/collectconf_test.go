package collectconf

import (
	"encoding/xml"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/rules/rulexml"
	"testudo/internal/feature/filecheck"
	"testudo/internal/testkit/check"
)

const sysmon = "Microsoft-Windows-Sysmon/Operational"

func own(attributes, location, format, more string) string {
	return "<agent_config" + attributes + ">\n<localfile><location>" + location + "</location><log_format>" + format +
		"</log_format>" + more + "</localfile>\n</agent_config>\n"
}

func TestAdd_OwnSections(t *testing.T) {
	for _, tc := range []struct {
		name, text, log string
		state           State
		isFound         bool
		warning         string
	}{
		{"for all", own("", sysmon, "eventchannel", ""), "Sysmon", Own, true, ""},
		{"for its system", own(` os="Linux|WINDOWS"`, sysmon, "eventchannel", ""), "Sysmon", Own, true, ""},
		{"other case", own("", strings.ToLower(sysmon), "eventchannel", ""), "Sysmon", Own, true, ""},
		{"query", own("", sysmon, "eventchannel", "<query>*</query>"), "Sysmon", Own, true, "<query>"},
		{"some versions", own(` os="Windows Server"`, sysmon, "eventchannel", ""), "Sysmon", Added, true, ""},
		{"negated", own(` os="!Linux|Windows"`, sysmon, "eventchannel", ""), "Sysmon", Added, true, ""},
		{"profile", own(` profile="dc"`, sysmon, "eventchannel", ""), "Sysmon", Added, true, ""},
		{"all, then some", own("", sysmon, "eventchannel", "") + own(` name="a"`, sysmon, "eventchannel", ""), "Sysmon", Own, true, ""},
		{"comment", "<!-- " + own("", sysmon, "eventchannel", "") + " -->" + emptyConf, "Sysmon", Added, false, ""},
		{"pattern", own(` os="^Linux"`, "/var/log/*/*.log", "syslog", ""), "auditd", Own, true, "<log_format> audit"},
		{"excluded", own("", "/var/log/*/*.log", "syslog", "<exclude>/var/log/audit/*</exclude>"), "auditd", Added, false, ""},
		{"other file", own("", "/var/log/Audit/audit.log", "audit", ""), "auditd", Added, false, ""},
	} {
		t.Run(tc.name, func(t *testing.T) {
			text, logs, err := Add(tc.text)
			check.Must(t, err)
			log := logs[slices.IndexFunc(logs, func(l Log) bool { return l.Name == tc.log })]
			hasWarning := strings.Contains(log.Warning, tc.warning) && (log.Warning == "") == (tc.warning == "")
			if log.State != tc.state || (log.Line > 0) != tc.isFound || !hasWarning {
				t.Fatalf("got %+v", log)
			}
			if tc.isFound && !strings.HasPrefix(strings.Split(text, "\n")[log.Line-1], "<localfile><location>") {
				t.Errorf("line %d isn't the user's section in:\n%s", log.Line, text)
			}
			added, isFirst := strings.CutSuffix(text, tc.text)
			if !isFirst || strings.Contains(added, log.Location) != (tc.state == Added) {
				t.Errorf("got:\n%s", text)
			}
		})
	}
}

// An agent compares locations with their case, and Windows without.
func TestAdd_TakesTheUsersSpelling(t *testing.T) {
	lower := strings.ToLower(sysmon)
	text, _, err := Add(own(` name="a"`, lower, "eventchannel", ""))
	check.Must(t, err)
	if strings.Count(text, lower) != 2 || strings.Contains(text, sysmon) {
		t.Errorf("got:\n%s", text)
	}
}

// The query must be the XML that Windows expects after the agent has removed its backslashes.
func TestAdd_AccessEvents(t *testing.T) {
	text, _, err := Add(own("", "Security", "eventchannel", "<query>*</query>"))
	check.Must(t, err)
	roots, _ := rulexml.ParseStrict([]byte(text))
	section := systems[0].find(roots, source{location: "Security-Testudo"})
	unescaped := regexp.MustCompile(`\\(.)`).ReplaceAllString(option(section.Element, "query"), "$1")
	var list struct {
		Select []string `xml:"Query>Select"`
	}
	check.Must(t, xml.Unmarshal([]byte(unescaped), &list))
	for _, want := range []string{"EventID=5145", `='\\*\ADMIN$'`, "EventID=4656", "EventID=4663"} {
		if !strings.Contains(strings.Join(list.Select, " "), want) {
			t.Errorf("%s lacks %s", unescaped, want)
		}
	}
}

func TestAdd_KeepsTheForm(t *testing.T) {
	text, _, err := Add(byteOrderMark + "<agent_config>\r\n</agent_config>")
	check.Must(t, err)
	if !strings.HasPrefix(text, byteOrderMark+beginMark) || strings.Count(text, "\n") != strings.Count(text, "\r\n") {
		t.Errorf("got %q", text)
	}
}

func TestEdits_AfterTheUsersChanges(t *testing.T) {
	added, _, err := Add(emptyConf)
	check.Must(t, err)
	part := strings.TrimSuffix(added, emptyConf)
	mine := own("", sysmon, "eventchannel", "")
	crlf := strings.NewReplacer("\n", "\r\n").Replace
	_, afterBegin, _ := strings.Cut(added, "\n")
	beforeEnd, _, _ := strings.Cut(added, endMark)

	for _, tc := range []struct{ name, text, undone, problem string }{
		{name: "text around", text: "<!-- head -->\n" + added + mine, undone: "<!-- head -->\n" + emptyConf + mine},
		{name: "other line ends", text: crlf(added), undone: crlf(emptyConf)},
		{name: "nothing else", text: part, undone: emptyConf},
		{name: "edit", text: strings.Replace(added, ">no<", ">yes<", 1), problem: "lines 1 to 39: the added part was edited"},
		{name: "text on the last line", text: strings.TrimSuffix(part, "\n") + emptyConf, problem: "was edited"},
		{name: "twice", text: part + added, problem: "lines 1 to 78"},
		{name: "no begin", text: "\n" + afterBegin, problem: "line 39: the added part has lost"},
		{name: "no end", text: beforeEnd, problem: "line 1: the added part has lost"},
		{name: "nested", text: "<agent_config>\n" + part + "</agent_config>", problem: "line 2: the added part is inside"},
		{name: "broken", text: added + "<agent_config>\n", problem: "line 42"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			renewed, _, addErr := Add(tc.text)
			undone, _, undoErr := Undo(tc.text)
			if tc.problem == "" {
				check.Must(t, addErr, undoErr)
				if undone != tc.undone || strings.Count(renewed, sysmon) != 1 {
					t.Errorf("undone:\n%s\nrenewed:\n%s", undone, renewed)
				}
				return
			}
			for _, err := range []error{addErr, undoErr} {
				if err == nil || !strings.Contains(err.Error(), tc.problem) {
					t.Errorf("got %v, want %q", err, tc.problem)
				}
			}
		})
	}
}

// FuzzAdd checks that the result is valid, that a second run changes nothing, and that Undo restores the bytes.
func FuzzAdd(f *testing.F) {
	added, _, _ := Add(emptyConf)
	for _, seed := range []string{
		"", emptyConf, added, byteOrderMark + "<agent_config/>\r\n", "<agent_config/>\\", "<agent_config>\r</agent_config>",
		"<!-- \xe9 -->" + own(` profile="a"`, sysmon, "eventchannel", ""), own("", "[", "audit", ""),
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		once, _, err := Add(text)
		if err != nil {
			return
		}
		twice, _, err := Add(once)
		check.Must(t, err, filecheck.AgentConf([]byte(once)))
		if twice != once {
			t.Errorf("a second run made %q of %q", twice, once)
		}
		undone, _, err := Undo(once)
		check.Must(t, err)
		roots, _ := rulexml.ParseStrict([]byte(text))
		if undone != text && len(roots) > 0 && !strings.Contains(text, beginMark) {
			t.Errorf("got %q back", undone)
		}
	})
}
