package daily

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

func login(address, user string) string {
	return "** Alert 1.0: - sshd,authentication_failed,\n2026 Dec 17 10:00:00 (web) any->/var/log/auth.log\n" +
		"Rule: 5716 (level 5) -> 'Login failed.'\nSrc IP: " + address + "\nUser: " + user + "\nFailed password"
}

const change = "** Alert 2.0: - syscheck,\n2026 Dec 17 11:00:00 vm->syscheck\nFile '/label': x\nRule: 550 (level 7) -> 'Changed.'\nFile '/etc/hosts' modified\nMode: scheduled"

func reportOf(t *testing.T, c config.Report, records ...string) string {
	t.Helper()
	r, err := newReport(&c)
	if err != nil {
		t.Fatal(err)
	}
	for _, record := range records {
		a, ok := forward.Text.Parse(record)
		if !ok {
			t.Fatalf("can't parse %q", record)
		}
		r.Add(a)
	}
	return r.Text()
}

func row(value string, count int) string { return fmt.Sprintf("%-78s|%-8d|\n", value, count) }

func TestReportText(t *testing.T) {
	table := func(title string, rows ...string) string {
		return title + "\n" + tableRule + strings.Join(rows, "") + " \n \n"
	}
	want := " \nReport 'All' completed.\n" + tableRule +
		"->Processed alerts: 3\n->Post-filtering alerts: 3\n->First alert: 2026 Dec 17 10:00:00\n->Last alert: 2026 Dec 17 11:00:00\n \n \n" +
		table("Top entries for 'Source ip':", row("192.0.2.1", 2)) +
		table("Top entries for 'Username':", row("ann", 1), row("root", 1)) +
		table("Top entries for 'Level':", row("Severity 5", 2), row("Severity 7", 1)) +
		table("Top entries for 'Group':", row("authentication_failed", 2), row("sshd", 2), row("syscheck", 1)) +
		table("Top entries for 'Location':", row("(web) any->/var/log/auth.log", 2), row("vm->syscheck", 1)) +
		table("Top entries for 'Rule':", row("5716 - Login failed.", 2), row("550 - Changed.", 1)) +
		table("Top entries for 'Filenames':", row("/etc/hosts", 1)) +
		table("Related entries for 'Source ip':", row("192.0.2.1", 2), "   user: 'root'\n   user: 'ann'\n")
	c := config.Report{Title: "All", Related: map[string][]string{"srcip": {"user"}}}
	if diff := cmp.Diff(want, reportOf(t, c, login("192.0.2.1", "root"), login("192.0.2.1", "ann"), change)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReportText_Filters(t *testing.T) {
	for _, test := range []struct {
		c    config.Report
		want int
	}{
		{config.Report{Level: 6}, 1},
		{config.Report{Level: 8}, 0},
		{config.Report{RuleIDs: []int{1, 5716}}, 2},
		{config.Report{Group: "authentication"}, 2},
		{config.Report{Location: "db|web"}, 2},
		{config.Report{SrcIP: "192.0.2."}, 1},
		{config.Report{User: "ann", Group: "syscheck"}, 0},
	} {
		got := reportOf(t, test.c, login("192.0.2.1", "root"), login("198.51.100.1", "ann"), change)
		if (got == "") != (test.want == 0) || got != "" && !strings.Contains(got, fmt.Sprintf("Post-filtering alerts: %d\n", test.want)) {
			t.Errorf("%+v: want %d alerts, got\n%s", test.c, test.want, got)
		}
	}
}

func TestReportText_IsBounded(t *testing.T) {
	records := make([]string, maxEntries+7)
	for i := range records {
		records[i] = login("192.0.2.1", fmt.Sprint("u", i)) + strings.Repeat("!", 500)
	}
	got := reportOf(t, config.Report{ShowLogs: true, Related: map[string][]string{"srcip": {"user"}}}, records...)
	for _, want := range []string{row(others, 7), "   user: 'u19'\n   user: '(others)'\n \n", "'Login failed.'\nFailed password!", " more alerts are left out.\n"} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing", want)
		}
	}
}

func TestReportText_NamesTheAuthorsOfSigmaRules(t *testing.T) {
	const record = "** Alert 3.0: - sigma,linux,\n2026 Dec 17 11:00:00 vm->x\nRule: 987654321 (level 8) -> 'Title'\nlog\nsigma.id: 4711\nsigma.author: The maintainers"
	if got := reportOf(t, config.Report{}, record, change); !strings.Contains(got, tableRule+"987654321 - Sigma rule 4711 by The maintainers\n \n") {
		t.Error(got)
	}
}

func TestReport_MasksSecrets(t *testing.T) {
	const command = "** Alert 1.0: - audit,\n2026 Dec 17 10:00:00 db->a\nRule: 1 (level 9) -> 'Ran with sesame'\nmysqldump --password=sesame"
	got := reportOf(t, config.Report{ShowLogs: true}, command)
	if strings.Contains(got, "sesame") || !strings.Contains(got, "mysqldump --password=***") {
		t.Errorf("got %s", got)
	}
}
