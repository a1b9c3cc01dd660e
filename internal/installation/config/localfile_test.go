package config

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/ossecxml"
)

func readLocalFiles(t *testing.T, sections ...string) (LocalFiles, []Problem) {
	t.Helper()
	roots, err := ossecxml.Parse(strings.NewReader("<localfile>"+strings.Join(sections, "</localfile><localfile>")+"</localfile>"), ossecxml.Limits{})
	if err != nil {
		t.Fatal(err)
	}
	d := daemonReader{report: &report{}, config: Default("")}
	for _, section := range roots {
		d.localFile(section)
	}
	return d.config.LocalFiles, d.problems
}

func TestLocalFile_Values(t *testing.T) {
	got, problems := readLocalFiles(t,
		`<log_format>full_command</log_format><command>ls | sed 's/\(a\)/\1/' 2>&1</command><frequency>hourly</frequency>`,
		`<location>/a/*</location><log_format>multi-line-regex</log_format><multiline_regex match="END" timeout="9">x</multiline_regex>
		<only-future-events max-size="2MB">no</only-future-events><age>2d</age><target>agent</target>`)
	const command = `ls | sed 's/\(a\)/\1/' 2>&1`
	want := []LocalFile{
		{Setting: "localfile.1", Format: FormatFullCommand, Location: command, Command: command, Frequency: time.Hour},
		{Setting: "localfile.2", Format: FormatRegex, Location: "/a/*", Frequency: 6 * time.Minute, Age: 48 * time.Hour, ReadsPast: true, MaxSize: 2 << 20,
			Multiline: Multiline{"x", "end", "no-replace", 9 * time.Second}},
	}
	if diff := cmp.Diff(want, got.List); diff != "" || len(problems) > 0 {
		t.Error(diff, problems)
	}
}

func TestLocalFile_MistakesOnlyWarn(t *testing.T) {
	const file = "<log_format>syslog</log_format><location>/a</location>"
	for _, test := range []struct {
		section, want string
		isRead        bool
	}{
		{"<location>/a</location>", "<log_format> is missing", false},
		{"<log_format>syslog</log_format>", "<location> is missing", false},
		{"<log_format>eventchannel</log_format><location>System</location>", "agent.conf", false},
		{"<log_format>mysql_log</log_format><location>/a</location>", "let an agent", false},
		{"<log_format>multi-line</log_format><location>/a</location>", "number of lines", false},
		{"<log_format>text</log_format><location>/a</location>", "must be one of", false},
		{"<log_format>journald</log_format><filter>x</filter>", "attribute field", false},
		{file + "<target>mine</target>", "only to its analysis", false},
		{file + "<target>mine, agent</target>", "only to its analysis", true},
		{file + "<exlude>x</exlude>", "exclude", true},
		{file + "<age>soon</age>", "such as 90", true},
		{file + "<command>rm x</command>", "no effect with the format syslog", true},
		{file + "<location>/b</location>", "of its own", true},
		{file + "</localfile><localfile>" + file, "already", true},
	} {
		got, problems := readLocalFiles(t, test.section)
		if len(problems) != 1 || HasErrors(problems) || !strings.Contains(problems[0].String(), test.want) {
			t.Errorf("%s: got %v, want a warning with %q", test.section, problems, test.want)
		}
		if len(got.List) > 1 || len(got.List) == 1 != test.isRead || len(got.Unusable) == 0 != test.isRead || test.isRead && got.List[0].Command != "" {
			t.Errorf("%s: got %+v", test.section, got)
		}
	}
}

// The API's upload restrictions check only the text of <command>, so no other option may
// supply a command to run.
func TestLocalFile_CommandComesOnlyFromItsOption(t *testing.T) {
	got, _ := readLocalFiles(t, "<log_format>command</log_format><location>rm x</location><alias>rm y</alias>",
		"<log_format>command</log_format><command>df<bb>x</bb>; rm x</command>")
	if len(got.List) != 1 || got.List[0].Command != "df" {
		t.Errorf("got %+v", got.List)
	}
}

func TestLocalFile_TitleOmitsArguments(t *testing.T) {
	for command, want := range map[string]string{"uptime": "uptime", "mysql -phunter2": "mysql ...", "TOKEN=hunter2 report": "TOKEN ..."} {
		f := LocalFile{Format: FormatFullCommand, Command: command, Location: command}
		if got := f.Title(); got != want {
			t.Errorf("%q is logged as %q, want %q", command, got, want)
		}
	}
}
