package fleetapi

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/feedtest"
)

// columns returns some columns of an export, with "; " between its rows.
func (w *world) columns(function string, q Query, names string) string {
	w.Helper()
	var file strings.Builder
	check.Must(w, Export(w.Context(), w.call, function, q, &file))
	rows, err := csv.NewReader(strings.NewReader(strings.TrimPrefix(file.String(), "\ufeff"))).ReadAll()
	check.Must(w, err)
	var lines []string
	for _, row := range rows[1:] {
		var cells []string
		for name := range strings.FieldsSeq(names) {
			cells = append(cells, row[slices.Index(rows[0], name)])
		}
		if !strings.HasPrefix(row[0], "#") {
			lines = append(lines, strings.Join(cells, " "))
		}
	}
	return strings.Join(lines, "; ")
}

func TestQuestions(t *testing.T) {
	w := newShop(t)
	for _, c := range []struct {
		function      string
		query         Query
		columns, want string
	}{
		{"get_updates", Query{}, "update fixed agents cves exploited critical high reboots", "linux 6.1.2 3 1 1 0 0 1; openssl '3.11 3 2 0 1 1 0"},
		{"get_updates", Query{Status: Unfixed}, "packages fixed cves", "libssl, openssl  1"},
		{"get_updates", Query{Severity: "critical", Group: "web"}, "update fixed agents", "openssl '3.9 1"},
		{"get_cves", Query{}, "cve agents", "CVE-2024-0005 3; CVE-2024-0001 2; CVE-2024-0002 3"},
		{"get_cves", Query{IsExploited: true}, "updates", "linux"},
		{"get_cves", Query{Status: Unimportant, Match: "SSL"}, "cve", "CVE-2024-0004"},
		{"get_exposure", Query{}, "agent cves fixable", "001 3 5; 003 3 3; 002 2 2; 004  ; 005  "},
		{"get_exposure", Query{CVE: "cve-2024-0001"}, "agent versions", "001 '3.2; 003 '3.2"},
		{"get_exposure", Query{Match: "HOST2"}, "agent cves", "002 2"},
		{"get_findings", Query{CVE: "CVE-2024-0001"}, "agent package architecture", "001 libssl amd64, i386; 001 openssl amd64; 003 libssl amd64"},
		{"get_findings", Query{Agents: []string{"2"}, Status: AnyStatus, Update: "openssl"}, "status", "fixable; unfixed; unimportant"},
		{"get_packages", Query{Package: "*SSL"}, "package version agents", "libssl '3.2 2; libssl '3.10 1; openssl '3.2 1"},
		{"get_package_agents", Query{Package: "libssl", Version: "3.2"}, "agent architecture", "001 amd64; 001 i386; 003 amd64"},
		{"get_ports", Query{}, "port protocol agents exposed", "22 tcp 2 1"},
		{"get_ports", Query{System: "macOS 15"}, "port", ""},
		{"get_port_agents", Query{Port: 22, Protocol: "TCP", Group: "pci"}, "agent process", "002 sshd"},
		{"get_systems", Query{}, "system agents", "Debian 12 3; macOS 15 1"},
		{"get_system_agents", Query{System: "macos 15"}, "agent_name", "host4"},
		{"get_checks", Query{}, "title failed passed", "common 2 0; '=rare 1 1"},
		{"get_check_agents", Query{Policy: "cis", Check: 1}, "agent", "001"},
	} {
		if got := w.columns(c.function, c.query, c.columns); got != c.want {
			t.Errorf("%s %+v:\n got %q\nwant %q", c.function, c.query, got, c.want)
		}
	}
	if a := ask(w, Findings, Query{Limit: 1}); *a.Counts != (Counts{10, 4, 4, 0}) || a.Total != 10 {
		t.Errorf("%d findings, counted as %+v", a.Total, a.Counts)
	}
}

func TestChecks_UnknownCheckDoesNotLookPassed(t *testing.T) {
	w := newShop(t)
	for _, c := range []struct {
		query     Query
		isUnknown bool
	}{
		{Query{}, false},
		{Query{Check: 2}, false},
		{Query{Check: 1, Group: "pci"}, false}, // it only passes there
		{Query{Check: 99}, true},
		{Query{Check: 1, Policy: "other"}, true},
		{Query{Policy: "other"}, true},
		{Query{Match: "99"}, true},
	} {
		sums := ask(w, Checks, c.query)
		agents := ask(w, CheckAgents, c.query)
		if sums.IsCheckUnknown() != c.isUnknown || agents.IsCheckUnknown() != c.isUnknown {
			t.Errorf("%+v: got the notes %q and %q", c.query, sums.Notes, agents.Notes)
		}
	}
}

func TestQuestions_Refusals(t *testing.T) {
	w := newShop(t)
	w.cfg.Scanning.TurnOff("Turn it on.")
	tooMany := `{"agent_list": [` + strings.Repeat(`"1",`, maxNamedAgents) + `"1"]}`
	tooLong := `{"match": "` + strings.Repeat("a", maxText) + `"}`
	for code, list := range map[errcode.Code][]string{
		errcode.NoScanner:    {`{}`},
		errcode.UnknownAgent: {`{"agent_list": ["001", "099"]}`, `{"agent_list": ["web"]}`},
		errcode.GroupAbsent:  {`{"group": "wbe"}`},
		errcode.InvalidQuestion: {
			`{"port": 22}`, `{"status": "open"}`, `{"cve": "2024-1"}`, `{"severity": "bad"}`, `{"offset": -1}`, `{"after": "x"}`, tooMany, tooLong,
		},
	} {
		for _, args := range list {
			if _, err := w.call(t.Context(), string(Updates), []byte(args)); !errcode.Has(err, code) {
				t.Errorf("%.50s: got %v, want %d", args, err, code)
			}
		}
	}
	if a := ask(w, Packages, Query{}); a.Covered != 3 {
		t.Errorf("with scanning off: %+v", a)
	}
}

func wantTexts(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in:\n%s", want, text)
		}
	}
}

func TestCoverage_NamesEveryLimit(t *testing.T) {
	w := newShop(t)
	w.add("", nil, hostfacts.Unread)
	w.entries[1].Gap = hostfacts.Stale
	w.records[2].IsActive = false
	w.records[2].KeepAlive = time.Now().Add(-2 * day)
	advisory := feedtest.Advisory{Package: "openssl", CVE: "CVE-2024-0001", Fixed: "4", Modified: time.Now().Add(-3*day - time.Hour)}
	w.cfg.Scanning.Use(feedtest.Compile(t, feedtest.OSV(t, advisory)))
	check.Must(t, w.cfg.Accepted.Home.Mkdir(accepted.Path, 0o750))
	var file strings.Builder
	c, err := writeCSVUpTo(t.Context(), w.call, string(Findings), Query{}, &file, 2)
	if err != nil || c.Agents != 6 || c.Covered != 3 {
		t.Errorf("got %+v, %v", c, err)
	}
	wantTexts(t, file.String(), c.Sentences()...)
	wantTexts(t, file.String(),
		"1 agent not scanned (004 host4)", "(005 host5): "+hostfacts.NodeAbsent.String()+" (w1).", "ask again",
		"in part (001 host1): "+hostfacts.Stale.String(), "(002 host2): it has been disconnected", "kernel isn't scanned",
		"exploited CVEs is missing", "may be a fragment", "acceptances is broken", "(3 days old)", "ends after 2 rows")
	wantTexts(t, fmt.Sprint(ask(w, CVEs, Query{CVE: "CVE-2024-9999"}).Notes), "may not know")

	w.caller.WhyAlone = "it is alone"
	w.records[3].Node = w.caller.Node
	if a := ask(w, Systems, Query{}); a.Covered != 1 || a.Lacks[0].Count != 5 || !strings.HasSuffix(a.Lacks[0].Reason, "it is alone") {
		t.Errorf("a node without the others answers %+v", a)
	}
}

func TestLacks_AreBounded(t *testing.T) {
	var l lacks
	const agents = 2 * maxExtraNames
	for i := range agents {
		l.add(cause{reason: fmt.Sprint(i % (2 * maxReasons))}, Agent{ID: fmt.Sprint(i)}, true)
	}
	c := Coverage{Lacks: l.sorted()}
	var counted, named int
	for _, lack := range c.Lacks {
		counted += lack.Count
		named += len(lack.Agents)
	}
	if len(c.Lacks) != maxReasons+1 || counted != agents || named != maxExtraNames+alwaysNamed*len(c.Lacks) {
		t.Errorf("%d lacks count %d agents and name %d", len(c.Lacks), counted, named)
	}
	wantTexts(t, c.Sentences()[0], " more): further reasons")
}

func TestPermissions(t *testing.T) {
	w := newShop(t)
	const web = "allow syscollector:read agent:group:web"
	for _, c := range []struct {
		mode     rbac.Mode
		policies []string
		want     string
	}{
		{rbac.White, []string{web}, "001; 002"},
		{rbac.White, []string{"deny vulnerability:read agent:group:pci", web}, "001"},
		{rbac.White, []string{"allow vulnerability:read agent:id:003"}, "003"},
		{rbac.Black, []string{"deny syscollector:read agent:group:web"}, "003; 004; 005"},
	} {
		w.logIn(c.mode, c.policies...)
		if got := w.columns("get_exposure", Query{}, "agent"); got != c.want {
			t.Errorf("%v: got %s, want %s", c.policies, got, c.want)
		}
	}
	w.logIn(rbac.White, web)
	for _, q := range []Query{{Group: "db"}, {Group: "none"}, {Agents: []string{"003"}}, {Agents: []string{"099"}}} {
		if _, err := Ask(t.Context(), w.call, Packages, q); !errcode.Has(err, errcode.PermissionDenied) {
			t.Errorf("%+v: %v", q, err)
		}
	}
	if _, err := Ask(t.Context(), w.call, Checks, Query{}); !errcode.Has(err, errcode.PermissionDenied) {
		t.Errorf("checks: %v", err)
	}
	if a := ask(w, Updates, Query{Agents: []string{"002", "003"}}); a.Counts.Fixable != 2 || a.Lacks[0].Agents[0] != (Agent{ID: "003"}) {
		t.Errorf("with one denied agent: %+v", a)
	}
	w.logIn(rbac.White, "allow syscollector:read agent:group:desk")
	if a := ask(w, Updates, Query{}); a.Agents != 1 || len(a.Lacks) != 1 || len(a.Feeds) != 1 || *a.Counts != (Counts{}) {
		t.Errorf("the reader of the Mac learns %+v", a)
	}
}

func TestAcceptances_StayWithinTheUsersAgents(t *testing.T) {
	w := newShop(t)
	run := func(function, members string, want errcode.Code) accepted.Acceptance {
		t.Helper()
		body, err := w.call(t.Context(), function, []byte(`{"author": "root"`+members+`}`))
		if (err != nil || want != 0) && !errcode.Has(err, want) {
			t.Fatalf("%s%s: got %v, want %d", function, members, err, want)
		}
		var reply struct{ Data accepted.Acceptance }
		json.Unmarshal(body, &reply)
		return reply.Data
	}
	const terms = `, "cve": "CVE-2024-0002", "reason": "unused", "expires": "9000-01-01T00:00:00Z"`
	ofAll := run("accept", terms+`, "package": "other"`, 0)
	ofOthers := run("accept", terms+`, "group": "db"`, 0)
	run("accept", terms+`, "agent": "003"`, 0)
	run("accept", terms+`, "group": "none"`, errcode.GroupAbsent)

	w.logIn(rbac.White, "allow syscollector:read agent:id:*")
	run("accept", terms+`, "agent": "001"`, errcode.PermissionDenied)
	w.logIn(rbac.White, "allow syscollector:read agent:group:web", "allow "+AcceptAction+" agent:id:*")
	for _, reach := range []string{``, `, "agent": "003"`, `, "agent": "099"`, `, "group": "db"`, `, "group": "pci"`} {
		run("accept", terms+reach, errcode.PermissionDenied)
	}
	run("revoke", `, "id": "`+ofAll.ID+`"`, errcode.PermissionDenied)
	run("revoke", `, "id": "`+ofOthers.ID+`"`, errcode.UnknownAcceptance)
	run("revoke", `, "id": "`+run("accept", terms+`, "group": "web"`, 0).ID+`"`, 0)
	own := run("accept", terms+`, "agent": "002"`, 0)
	list, err := w.visibleAcceptances(t.Context(), &w.caller)
	if err != nil || len(list) != 2 || list[0].Author != "root" || list[1].ID != own.ID {
		t.Errorf("the user sees %+v, %v", list, err)
	}
	if got := w.columns("get_findings", Query{Status: Accepted}, "agent acceptance"); got != "002 by ann until 9000-01-01T00:00:00Z: unused" {
		t.Errorf("accepted: %s", got)
	}
	w.caller.Master = false
	run("accept", terms+`, "agent": "001"`, errcode.NotForWorkers)
}

func TestAcceptances_UserOfOneGroupCannotFillTheFile(t *testing.T) {
	w := newShop(t)
	const terms = `"cve": "CVE-2024-0002", "group": "web", "reason": "unused", "expires": "9000-01-01T00:00:00Z"`
	lines := make([]string, maxOwnAcceptances-1)
	for i := range lines {
		lines[i] = fmt.Sprintf(`{"id": "%d", "author": "ann", %s}`, i, terms)
	}
	file := `{"version": 1, "acceptances": [` + strings.Join(lines, ",") + `]}`
	check.Must(t, w.cfg.Accepted.Home.WriteFile(accepted.Path, []byte(file), 0o660))
	acceptAs := func(resource string) error {
		w.logIn(rbac.White, "allow syscollector:read "+resource, "allow "+AcceptAction+" "+resource)
		_, err := w.call(t.Context(), "accept", []byte("{"+terms+"}"))
		return err
	}
	check.Must(t, acceptAs("agent:group:web"))
	if err := acceptAs("agent:group:web"); !errcode.Has(err, errcode.InvalidAcceptance) {
		t.Errorf("beyond the quota: %v", err)
	}
	check.Must(t, acceptAs("agent:id:*"))
}

// The summaries count with shared bitsets. The list of findings must give the same numbers.
func TestSummaries_AgreeWithTheFindings(t *testing.T) {
	var advisories []feedtest.Advisory
	for i := range 120 {
		advisories = append(advisories, feedtest.Advisory{
			Package: fmt.Sprint("p", i%11),
			CVE:     fmt.Sprint("CVE-2024-", 1000+i%80),
			Fixed:   fmt.Sprint(2 + i%3),
		})
	}
	w := newWorld(t, advisories...)
	for i := range 140 {
		w.add(fmt.Sprint("g", i%2), debian(fmt.Sprintf("a %d p%d all", 1+i%3, i%11), fmt.Sprintf("b 3 p%d all", i%7)), hostfacts.NoGap)
	}
	for _, a := range []accepted.Acceptance{{Package: "p1", Group: "g0"}, {CVE: "CVE-2024-1001", Group: "g1"}, {Package: "a", Agent: "070"}} {
		a.Author = "ann"
		a.Reason = "unused"
		a.Expires = time.Now().Add(day)
		_, err := w.cfg.Accepted.Add(t.Context(), a)
		check.Must(t, err)
	}
	related := map[string][]string{}
	for _, f := range ask(w, Findings, Query{Status: AnyStatus, Limit: MaxRows}).Items {
		if f.Status == Fixable {
			related[f.ID] = append(related[f.ID], f.CVE)
			related[f.CVE] = append(related[f.CVE], f.ID)
			related[f.Update] = append(related[f.Update], f.ID)
		}
	}
	counted := map[string]int{}
	for _, row := range ask(w, Exposed, Query{}).Items {
		counted[row.ID] = row.CVEs
	}
	for _, row := range ask(w, CVEs, Query{}).Items {
		counted[row.ID] = row.Agents
	}
	for _, row := range ask(w, Updates, Query{}).Items {
		counted[row.Name] = row.Agents
	}
	if len(counted) != 140+80+11 {
		t.Errorf("got %d rows", len(counted))
	}
	for name, got := range counted {
		if want := len(distinct(related[name])); got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
}

func TestNotes_CountExploitedCVEsWithoutAFix(t *testing.T) {
	w := newWorld(t,
		feedtest.Advisory{Package: "ink", CVE: "CVE-2024-0001", IsExploited: true},
		feedtest.Advisory{Package: "ink", CVE: "CVE-2024-0002", IsExploited: true},
		feedtest.Advisory{Package: "ink", CVE: "CVE-2024-0003", IsExploited: true, Fixed: "2"},
		feedtest.Advisory{Package: "ink", CVE: "CVE-2024-0004"},
	)
	w.add("web", debian("ink 1 ink all", "libink 1 ink all"), hostfacts.NoGap)
	w.add("db", debian("ink 1 ink all"), hostfacts.NoGap)
	w.add("desk", debian("pen 1 pen all"), hostfacts.NoGap)
	forDB := accepted.Acceptance{CVE: "CVE-2024-0001", Group: "db", Author: "ann", Reason: "unused", Expires: time.Now().Add(day)}
	_, err := w.cfg.Accepted.Add(t.Context(), forDB)
	check.Must(t, err)

	first := ask(w, Findings, Query{Limit: 1})
	wantTexts(t, fmt.Sprint(first.Notes), "no fix yet for 2 known exploited CVEs ")
	wantTexts(t, fmt.Sprint(ask(w, Updates, Query{Group: "db"}).Notes), "no fix yet for 1 known exploited CVE ")
	for _, q := range []Query{{Group: "desk"}, {Status: AnyStatus}, {After: first.Next}} {
		if notes := ask(w, Findings, q).Notes; notes != nil {
			t.Errorf("%+v: %q", q, notes)
		}
	}
}

func TestUpdates_OmitEpochZero(t *testing.T) {
	for inFeed, want := range map[string]string{"0:2-1.el9": "2-1.el9", "10:2-1.el9": "10:2-1.el9"} {
		w := newWorld(t, feedtest.Advisory{Ecosystem: "AlmaLinux:9", Package: "ink", CVE: "CVE-2024-0001", Fixed: inFeed})
		w.add("", &hostfacts.Host{
			System:   hostfacts.System{Platform: "almalinux", Major: "9"},
			Packages: handles(hostfacts.Package{Name: "ink", Version: "1-1.el9", Format: "rpm"}),
		}, hostfacts.NoGap)
		if got := ask(w, Updates, Query{}).Items[0].Fixed; got != want {
			t.Errorf("the update has %s, want %s", got, want)
		}
		if got := ask(w, Findings, Query{}).Items[0].Fixed; got != inFeed {
			t.Errorf("the finding has %s, want %s", got, inFeed)
		}
	}
}

func TestNotes_ExplainFiltersThatMiss(t *testing.T) {
	w := newShop(t)
	wantTexts(t, fmt.Sprint(ask(w, Findings, Query{Package: "linux"}).Notes), "select the update")
	if notes := ask(w, Findings, Query{Package: "libssl", System: "debian 12"}).Notes; notes != nil {
		t.Errorf("got %q", notes)
	}
}

func TestAnswers_SayThatOldAgentsOmitHeldPackages(t *testing.T) {
	w := newShop(t)
	for version, want := range map[string]int{"Wazuh v4.8.2": 3, "Wazuh v4.10.0": 0} {
		w.records[1].Version = version
		notes := fmt.Sprint(ask(w, Updates, Query{}).Notes, ask(w, Packages, Query{}).Notes, ask(w, PackageAgents, Query{}).Notes)
		if strings.Count(notes, "on hold") != want {
			t.Errorf("%s: got %s", version, notes)
		}
	}
}
