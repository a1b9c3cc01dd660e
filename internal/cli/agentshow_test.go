package cli

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/sqlfile"
)

const shownData = `INSERT INTO sys_programs (scan_id, scan_time, format, name, checksum) VALUES (0, '', 'deb', 'curl', 'c'), (0, '', 'deb', 'bash', 'c');
INSERT INTO sca_policy (id, name) VALUES ('base', 'Baseline');
INSERT INTO sca_scan_info (id, policy_id, pass, fail, invalid, score) VALUES (1, 'base', 3, 1, 2, 75);
`

func TestAgentsShowAndRestart(t *testing.T) {
	f := apitest.StartFixture(t, apitest.FixtureOptions{Options: apitest.Options{FewRules: true, Prepare: func(n *apitest.Node) {
		n.Write("queue/db/001.db", string(sqlfile.Agent(t, strings.Split(strings.TrimSpace(shownData), "\n")...)))
	}}})
	worker := f.Nodes[1]
	t.Setenv(command.PasswordVariable, apitest.AdminPassword)
	name := apitest.Items[struct{ Name string }](worker.Admin().Get("/agents?agents_list=001"))[0].Name
	keepalive := regexp.MustCompile(`(last.keep|as.of).*`)
	for line, want := range map[string]string{
		"show " + name:      `(?s)^ agent 001 +` + name + `\n.* state +active\n.* groups +default, group1\n.* packages +2\n ports +none reported\n.* base +1 +3 +2 +75%\n$`,
		"show 1 --json":     `(?s)"groups": \[\s+"default",.*"packages": 2,\s+"ports": 0,.*"policy_id": "base",.*"fail": 1,`,
		"show 11":           `(?s) state +never_connected\n.* node +-\n.* policies +none reported\n$`,
		"show 000":          `^ agent 000 `,
		"show 1 --by name":  `^testudo: agent 1: there is no such agent`,
		"restart 1 2 001":   `^.*\n.*\n 001 +` + name + ` +told to restart\n 002 .* told to restart\n$`,
		"restart 9 none 1":  `(?s) 009 .* failed: .*not active.* - +- +failed: agent none: there is no such agent.* 001 .* told to restart\ntestudo: 2 of 3 restarts failed\n$`,
		"restart 2 --json":  `(?s)"argument": "2",\s+"id": "002",.*"sent": true.*"failed": 0`,
		"restart no --json": `(?s)"sent": false,\s+"error": "agent no: .*"failed": 1.*1 of 1 restart failed`,
	} {
		words := append([]string{"agents"}, strings.Fields(line)...)
		// An agent isn't active while it follows an earlier line's restart.
		await := func(flags ...string) (got string) {
			check.Within(t, time.Minute, func() string {
				got = output(t, slices.Concat(words, flags)...)
				if !regexp.MustCompile(want).MatchString(got) {
					return fmt.Sprintf("%s: got\n%s\nwant %s", line, got, want)
				}
				return ""
			})
			return got
		}
		// Its state may also change between the two answers.
		check.Within(t, time.Minute, func() string {
			local := await("--home", worker.Home)
			remote := await("--url", worker.URL, "--ca", worker.Path("api/configuration/ssl/server.crt"))
			if !strings.Contains(local, "testudo:") && keepalive.ReplaceAllString(local, "") != keepalive.ReplaceAllString(remote, "") {
				return fmt.Sprintf("%s: locally\n%s\nthrough the API\n%s", line, local, remote)
			}
			return ""
		})
	}
}
