package ctl

import (
	"slices"
	"strings"
	"testing"

	"testudo/internal/feature/confighistory"
)

func TestHistoryText_ShortensRows(t *testing.T) {
	long := "etc/rules/sigma/public/rules/windows/process_creation/a_download_with_a_program.yml"
	for _, test := range []struct {
		path  string
		files int
		want  string
	}{
		{"a", 3, "added a, added a, added a"},
		{"a", 4, "added a, added a, added a, and 1 more"},
		{long, 1, "added " + long},
		{long, 3780, "added " + long + ", and 3779 more"},
	} {
		entry := confighistory.Entry{By: confighistory.Author{Kind: confighistory.ByEdit}, Files: slices.Repeat([]confighistory.File{{Action: "added", Path: test.path}}, test.files)}
		got := HistoryText(confighistory.Report{Entries: []confighistory.Entry{entry}}, 0)
		if !strings.Contains(got, "  "+test.want+"\n") || strings.Contains(got, "--json names all files") != strings.HasSuffix(test.want, "more") {
			t.Errorf("want the row %q in\n%s", test.want, got)
		}
	}
}

func TestHistoryText_LeadsToTheAccount(t *testing.T) {
	for account, want := range map[string]string{"root": "local command by root", "": "location:testudo-record"} {
		entry := confighistory.Entry{By: confighistory.Author{Kind: confighistory.ByCommand, Account: account}}
		if got := HistoryText(confighistory.Report{Entries: []confighistory.Entry{entry}}, 0); !strings.Contains(got, want) {
			t.Errorf("want %q in\n%s", want, got)
		}
	}
}

func TestHistoryText_NamesAHeldFileOnce(t *testing.T) {
	for _, reason := range []string{"line 3: unknown key", "etc/testudo.yaml:3: unknown key"} {
		got := HistoryText(confighistory.Report{Held: map[string]string{"etc/testudo.yaml": reason}}, 0)
		if !strings.Contains(got, reason) || strings.Count(got, "etc/testudo.yaml") != 1 {
			t.Errorf("want the file once, and %q, in\n%s", reason, got)
		}
	}
}
