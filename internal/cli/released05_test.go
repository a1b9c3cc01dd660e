package cli_test

var release05 = releaseFixture{homes: "testdata/homes-978163cb.tar.xz", state: stateOf05}

// stateOf05 is the state that all homes and backups of release 0.5 share, as commands show it. The
// fixtures are from 2027-01-10, and their first alerts from the day before.
var stateOf05 = []shownState{
	{command: "agents", want: `001 +web-01 .* web,dmz .* Debian .*\n 003 +db-01 `},
	{command: "agents data web-01 packages", want: `libshop +1\.3-1`},
	{command: "groups", want: `build +0 +\d +1h\n(?s:.*) dmz +1 (?s:.*) web +1 `},
	{command: "ctl identities", want: `a +eligible +2037-`, until: "2037-01-01"},
	{command: "config history --limit 0", want: `added etc/secrets/destination\.orders\.key(?s:.*)download +Sigma rules`},
	{command: "vulnerabilities feeds", want: `─\n debian-12 +2027-01-0[89] .* 1 +import\n\n`},
	{command: "vulnerabilities list --all", want: `web-01 +libshop +1\.3-1 +CVE-2026-0001 `},

	// Access.
	{command: "users", want: `reader +readonly\n.* webmaster +web-team\n`},
	{command: "users claims", want: `"department": "r'\^web-\.\*\$'".* web-team\n.* groups=auditors +readonly`},
	{command: "api call GET /agents --user webmaster", want: `"name": "web-01"(?s:.*)"total_affected_items": 1,`},
	{command: "tokens", want: `script +readonly +local:root +2037-`, until: "2037-01-09"},
	{command: "senders", want: `\n till `},

	// The tables that 0.5 has added.
	{command: "destinations", want: `orders +webhook +from level 13 .* 2027-01-`},
	{command: "trust list", want: `192\.0\.2\.48/29 +Our scanners`},
	{command: "blocks", want: `203\.0\.113\.9 .* the group web .* Guessing\n.* 203\.0\.113\.10 +lifted .* A mistake`},
	{command: "blocks --active", want: `203\.0\.113\.9 +active `, until: "2027-02-09"},
	{command: "coverage accepted", want: `dmz +processes .* Appliances`},
	{command: "coverage --agent web-01", want: `inventory +\D+ 2027-01-`, until: "2027-01-17"},
	{command: "api call GET /checklist", want: `"name": "heartbeat"[^}]*"dismissed"`},
	{command: "api call GET /posture", want: `"days_ago": [1-9]\d?,\s+"value": [12]\b`, since: "2027-01-12", until: "2027-02-08"},
	{command: "alerts gaps", want: `a stop +accepted `},
	{command: "status", want: `Sigma rules from http://127\.0\.0\.1:32150: 1 active, updated 2027-01-`},

	{command: "alerts history --rule 100102", want: `closed 1 alert .*\n +The cleaners`},
	{command: "alerts inbox --since all --state all door", want: ` web-01 +closed by root `},

	// These alerts are in a compressed day, whose index has values. Three are from the removed agent old-01.
	{command: "alerts count --since all parcel of old group:web", want: `\b3 alerts for`},
	{command: "alerts count --since all user:carla ip:198.51.100.23", want: `\b2 alerts for`},
	{command: "alerts list --since all --json parcel 399", want: `"name":"web-01".*"parcel 399 x"`},
}
