package cli_test

import (
	"context"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
)

var release04 = releaseFixture{homes: "testdata/homes-4af57c10.tar.xz", state: stateOf04}

// stateOf04 is the state that all homes and backups of release 0.4 share, as commands show it. The
// fixtures are from 2027-01-04.
var stateOf04 = []shownState{
	{command: "agents", want: `001 +web-01 .* web,dmz .* Debian .*\n 002 +db-01 `},
	{command: "agents data web-01 packages", want: `lib28f53 +1\.3\.2`},
	{command: "agents data web-01 files", want: `/usr/bin/ff4ae3-1 +7921`},
	{command: "groups", want: `dmz +1 (?s:.*) web +1 `},
	{command: "api call GET /security/users/me --user reader", want: `"readonly"`},
	{command: "senders", want: `noisy .*\n till `},
	{command: "ctl identities", want: `j +worker +203[67]-`, until: "2037-01-01"},
	{command: "ctl invitations", want: `worker +2028-01-0[34] `, until: "2028-01-04"},
	{command: "config history --limit 0", want: `API user wazuh +deleted etc/lists/removed(?s:.*)mounted file +added etc/rules/mounted\.xml`},
	{command: "config diff 8", want: `-.*>Door<.*\n\+.*>Open door<`},
	{command: "silences", want: `rule +100106\nif +agent is web-01\nreason +Our own bell`, until: "2126-12-31"},
	{command: "sources till", want: `till \(HTTP\) .* silent`, until: "2027-04-03"},
	{command: "vulnerabilities feeds", want: `debian-12 +2026-12-01 .* 2 +import\n kev +20`},
	{command: "vulnerabilities list --all", want: `web-01 +lib28f53 .* CVE-2026-0002 +Unrated, accepted`, until: "2200-01-01"},

	// The inbox. The closing is in the table's file of changes.
	{command: "alerts history --rule 100102", want: `closed 2 alerts .*\n +The cleaners\n.*\n +They come on Mondays(?s:.*)a backup was restored`},
	{command: "alerts inbox --since all --state all door", want: ` web-01 +closed by root, 1 note `},
	{command: "alerts inbox --since all --state taken", want: ` taken by root, 1 note +Window`},

	// The workers x, y and z have left, and only y had uploaded its alerts.
	{command: "alerts gaps", want: `after its backup +accepted\n(?: a .*\n)* x .* open\n z .* accepted\n`},
	{command: "alerts count --since all parcel of y", want: `\b3 alerts for`},

	// These alerts are in a compressed day, and from before the agent got its present name.
	{command: "alerts count --since all parcel group:web", want: `\b400 alerts for`},
	{command: "alerts list --since all --json parcel 399", want: `"name":"web-00".*"parcel 399 x"`},
}

// connectDroppingAgent implements "dropping KEYS ADDRESS N", which connects the first agent of a
// client.keys until the script ends. The agent has dropped N lines since the start that the fixtures know.
func connectDroppingAgent(ts *testscript.TestScript, _ bool, args []string) {
	line, _, _ := strings.Cut(ts.ReadFile(args[0]), "\n")
	key, _, err := agent.ParseKey(line)
	ts.Check(err)
	counters := `{"data":{"global":{"start":"2027-01-01 00:00:00","files":[` +
		`{"location":"/var/log/app.log","events":9000,"targets":[{"name":"agent","drops":` + args[2] + `}]}]}}}`
	dropper, err := fakeagent.New(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: args[1]}}, ReusesKey: true, NotifyTime: time.Second, RetryInterval: time.Second,
		Answer: func(target, _ string) string {
			if target == "logcollector" {
				return counters
			}
			return ""
		},
	})
	ts.Check(err)
	ts.Defer(poll.Start(context.Background(), dropper.Run))
}
