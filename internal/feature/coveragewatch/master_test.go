package coveragewatch

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

const day = 24 * time.Hour

// fleet is a master with agents that a test can change.
type fleet struct {
	t      testing.TB
	home   confine.Dir
	hosts  []agentapi.Host
	groups []string
	nodes  []string // expected, but absent
	own    Analysis
	*Master
}

func (f *fleet) Hosts(context.Context) ([]agentapi.Host, error) { return f.hosts, nil }
func (f *fleet) GroupNames() ([]string, error)                  { return f.groups, nil }

func (f *fleet) Visible(context.Context, rbac.Permissions, string) (func(agent.ID) bool, error) {
	return nil, nil
}

// loadRules returns copies of one rule each for Windows' processes, its registry, and Linux's processes.
func loadRules(t testing.TB, copies int) *rulemap.Map {
	var text strings.Builder
	for i := range copies {
		for _, r := range [][3]string{
			{"windows", "process_creation", "CommandLine"}, {"windows", "registry_set", "Details"}, {"linux", "process_creation", "Image"},
		} {
			fmt.Fprintf(&text, "title: %s %s %d\nlevel: high\nlogsource: {product: %[1]s, category: %[2]s}\n", r[0], r[1], i)
			fmt.Fprintf(&text, "detection: {s: {%s: a%d}, condition: s}\n---\n", r[2], i)
		}
	}
	return mapRules(t, text.String())
}

func mapRules(t testing.TB, sigmaRules string) *rulemap.Map {
	home := t.TempDir()
	for name, content := range map[string]string{
		"decoders/a.xml": `<decoder name="sshd"><program_name>sshd</program_name></decoder>` +
			`<decoder name="a"><prematch>^a</prematch></decoder>`,
		"rules/a.xml": `<group name="a,"><rule id="1" level="5"><category>syslog</category><decoded_as>sshd</decoded_as>` +
			`<description>a</description></rule></group>`,
		"rules/b.yml": sigmaRules,
	} {
		path := filepath.Join(home, "ruleset", name)
		check.Must(t, os.MkdirAll(filepath.Dir(path), 0o750))
		check.Must(t, os.WriteFile(path, []byte(content), 0o640))
	}
	rules, _, err := ruleset.Load(home, ruleset.Settings{})
	check.Must(t, err)
	return rulemap.New(rules, 3)
}

func newFleet(t testing.TB, rules *rulemap.Map) *fleet {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(Table.Path())), 0o750))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	f := &fleet{t: t, home: home, groups: []string{"default", "lab"}, own: Analysis{Rules: rules}}
	f.restart()
	return f
}

// restart replaces the master with one whose node has had no events.
func (f *fleet) restart() {
	f.own.Table = new(eventtype.Table)
	f.Master = NewMaster(Config{
		Node:    Node{Analysis: func() Analysis { return f.own }},
		Tables:  ledgertest.Master(f.home, nil),
		Cluster: &fanout.Cluster{Self: "a", Expected: func() []string { return f.nodes }},
		Agents:  f,
		Log:     slog.New(slog.DiscardHandler),
	})
}

func (f *fleet) add(platform string, types ...eventtype.Type) *agentapi.Host {
	id := agent.ID(len(f.hosts) + 1)
	f.hosts = append(f.hosts, agentapi.Host{
		ID: id, Presence: agentapi.Presence{Name: "host" + id.String(), Node: "a", IsActive: true, KeepAlive: time.Now()},
		Groups: []string{"default"}, HasConnected: true, Added: time.Now().Unix(), Platform: platform,
	})
	f.send(id, types...)
	return &f.hosts[id-1]
}

func (f *fleet) send(id agent.ID, types ...eventtype.Type) {
	for _, of := range types {
		f.own.Table.Note(id, agent.HashName(f.hosts[id-1].Name), of, time.Now().Unix())
	}
}

func (f *fleet) report(q coverage.Query) *coverage.Report {
	f.t.Helper()
	r, err := f.Report(f.t.Context(), rbac.All(), q)
	check.Must(f.t, err)
	return r
}

// expect compares the start of "STATE CAN_FIRE/RULES DETAIL STEP" for one kind of an agent.
func (f *fleet) expect(id agent.ID, kind eventtype.Kind, want string) {
	f.t.Helper()
	for _, s := range f.report(coverage.Query{Agent: id.String()}).Hosts[0].Kinds {
		got := fmt.Sprintf("%s %d/%d %s %s", s.State, s.CanFire, s.Rules, s.Detail, s.Step)
		if s.Kind == kind && !strings.HasPrefix(got, want) {
			f.t.Errorf("%s of agent %s: got %q, want %q", kind, id, got, want)
		}
	}
}

// wait lets days pass, with a round on each. It must run in a bubble of synctest.
func (f *fleet) wait(days int) {
	for range days {
		time.Sleep(day)
		f.report(coverage.Query{})
	}
}

func TestStates(t *testing.T) {
	f := newFleet(t, loadRules(t, 1))
	type types = []eventtype.Type
	for _, c := range []struct {
		platform string
		sent     types
		kind     eventtype.Kind
		want     string
	}{
		{"windows", types{eventtype.Sysmon(1), eventtype.Sysmon(13)}, eventtype.Processes, "reported 2/2  "},
		{"windows", types{eventtype.ProcessCreation}, eventtype.Processes, "reported 1/2 Event 4688 arrives, but only Sysmon"},
		{"windows", types{eventtype.Sysmon(1)}, eventtype.Processes, "reported 1/2 Sysmon reports processes, but nothing about"},
		{"windows", types{eventtype.ProcessCreation}, eventtype.Logins, "not-seen-yet 0/0 The Security log arrives without logons"},
		{"windows", types{eventtype.BareProcessCreation}, eventtype.Processes, "partial 0/2 Event 4688 arrives without command lines"},
		{"windows", types{eventtype.Sysmon(13)}, eventtype.Processes, "partial 1/2 Sysmon's events arrive, but none"},
		{"windows", types{eventtype.AuditExecve}, eventtype.Processes, "not-seen-yet 0/2 Neither"},
		{"windows", types{eventtype.ScriptBlock}, eventtype.Scripts, "unjudged 0/0"},
		{"windows", types{eventtype.SuspectScriptBlock}, eventtype.Scripts, "partial"},
		{"windows", types{eventtype.SecurityLog}, eventtype.Logins, "not-seen-yet 0/0 The Security log arrives without logons"},
		{"debian", types{eventtype.AuditExecve}, eventtype.Processes, "reported 1/1"},
		{"debian", types{eventtype.AuditSyscall}, eventtype.Processes, "partial 0/1 The audit log arrives without execve"},
		{"debian", types{eventtype.SudoCommand, eventtype.Inventory}, eventtype.Processes, "not-seen-yet 0/1 The audit log doesn't arrive. These"},
		{"rocky", nil, eventtype.Processes, "not-seen-yet 0/1 The audit log doesn't arrive. Run 'testudo groups collect default', " +
			"and on each host what 'testudo agents setup rpm --only host' prints."},
		{"debian", nil, eventtype.Scripts, "not-applicable"},
		{"debian", types{eventtype.AuthLog}, eventtype.Logins, "quiet 1/1"},
		{"debian", types{eventtype.Inventory}, eventtype.Inventories, "reported 0/0"},
		{"darwin", nil, eventtype.Processes, "not-seen-yet 0/0 Testudo reads no log"},
		{"", types{eventtype.UnixLogin}, eventtype.Logins, "unknown"},
		{"", nil, eventtype.Scripts, "unknown"},
	} {
		f.expect(f.add(c.platform, c.sent...).ID, c.kind, c.want)
	}
}

func TestSentences(t *testing.T) {
	f := newFleet(t, loadRules(t, 61))
	for range 60 {
		f.add("debian", eventtype.AuditExecve)
	}
	for range 140 {
		f.add("debian")
	}
	f.send(1, eventtype.FileIntegrity)
	r := f.report(coverage.Query{Lacks: eventtype.Processes, Limit: 5})
	if got := r.Kinds[1].Findings[0].Text; got != "140 of 200 hosts report no processes, so 61 rules can't fire there." {
		t.Error(got)
	}
	if len(r.Unjudged) != 1 || r.Unjudged[0].Text != "1 of 200 hosts sends events about file changes that no rule can judge." {
		t.Errorf("%+v", r.Unjudged)
	}
	if r.Total != 140 || len(r.Hosts) != 5 || r.Blind != 200 {
		t.Errorf("%d of %d hosts are listed, and %d are blind", len(r.Hosts), r.Total, r.Blind)
	}
}

func TestRulesForBothProcessesAndScriptsAreNamed(t *testing.T) {
	f := newFleet(t, mapRules(t, "title: a\nlevel: high\nlogsource: {product: windows, category: process_creation, service: commands}\n"+
		"detection: {s: {CommandLine: a}, condition: s}\n"))
	f.add("windows", eventtype.ScriptBlock)
	f.expect(1, eventtype.Scripts, "reported 1/1")
	f.expect(1, eventtype.Processes, "not-seen-yet 0/1 Neither Sysmon's events nor event 4688 arrive. 1 of the rules can still fire on scripts")
}

func TestAWeek(t *testing.T) {
	rules := loadRules(t, 1)
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, rules)
		f.add("debian", eventtype.UnixLogin)
		f.add("debian", eventtype.UnixLogin).IsActive = false
		f.add("debian").HasConnected = false
		f.expect(3, eventtype.Logins, "unknown")
		f.wait(6)
		f.restart()
		f.expect(1, eventtype.Logins, "reported")
		f.expect(2, eventtype.Logins, "reported")
		f.expect(1, eventtype.Processes, "not-seen-yet")
		f.wait(2)
		f.expect(1, eventtype.Logins, "missing")
		f.expect(2, eventtype.Logins, "unknown")

		f.hosts[1].IsActive = true
		f.expect(2, eventtype.Logins, "not-seen-yet")

		f.send(1, eventtype.UnixLogin)
		time.Sleep(30 * day) // as after a jump of the clock, or a long stop
		f.expect(1, eventtype.Logins, "not-seen-yet")
	})
}

func TestAClockThatWasAheadLeavesNothingCurrent(t *testing.T) {
	f := newFleet(t, loadRules(t, 1))
	h := f.add("debian")
	ahead := time.Now().Add(365 * day).Unix()
	r := record{Version: version, Name: agent.HashName(h.Name), Added: h.Added, Since: 1, Watched: ahead}
	r.Times[eventtype.UnixLogin] = uint32(ahead)
	value, err := json.Marshal(r)
	check.Must(t, err)
	store := f.Tables.Store(Table)
	_, err = store.Load(t.Context())
	check.Must(t, err)
	check.Must(t, store.Commit(t.Context(), ledger.Records{"001": value}))
	f.own.Table.Note(1, r.Name, eventtype.UnixLogin, ahead)
	f.expect(1, eventtype.Logins, "not-seen-yet")
}

func TestANewHolderOfAnIDInheritsNothing(t *testing.T) {
	rules := loadRules(t, 1)
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, rules)
		f.add("debian", eventtype.UnixLogin)
		f.add("debian", eventtype.UnixLogin)
		f.wait(1)
		f.hosts[0].Added++ // as the next master may date the same agent
		f.restart()
		f.expect(1, eventtype.Logins, "reported")

		f.send(2, eventtype.UnixLogin)
		time.Sleep(time.Second)
		f.hosts[0].Name = "other"
		f.hosts[1].Added = time.Now().Unix()
		f.expect(1, eventtype.Logins, "not-seen-yet")
		f.expect(2, eventtype.Logins, "not-seen-yet")

		f.hosts = nil
		if r := f.report(coverage.Query{}); r.Agents != 0 || len(f.Tables.Store(Table).All()) != 0 {
			t.Errorf("removed agents stay: %+v", r)
		}
	})
}

func TestNodesWithoutATable(t *testing.T) {
	rules := loadRules(t, 1)
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, rules)
		f.add("debian", eventtype.UnixLogin).Node = "b"
		f.add("debian")
		f.nodes = []string{"b"}
		f.expect(1, eventtype.Logins, "unknown")
		if r := f.report(coverage.Query{}); r.Complete || r.Gaps[0].Node != "b" || r.Unknown != 1 {
			t.Errorf("with an absent node: %+v", r)
		}
		f.wait(8)
		f.expect(2, eventtype.Logins, "missing")
		f.own.Table = nil
		f.expect(2, eventtype.Logins, "unknown")
		f.own.Table = new(eventtype.Table)
		f.expect(2, eventtype.Logins, "not-seen-yet")
	})
}

func TestReadAll_CorrectsClocksAndEnds(t *testing.T) {
	ahead := time.Now().Add(day).Unix()
	rows := make([]eventtype.Row, rowsPerAnswer)
	rows[0].Times[eventtype.Inventory] = uint32(ahead)
	all, err := readAll(t.Context(), func(context.Context, question) (answer, error) { return answer{Now: ahead, Rows: rows[:1]}, nil })
	if err != nil || int64(all.Rows[0].Times[eventtype.Inventory]) > time.Now().Unix() {
		t.Errorf("got %+v, %v", all, err)
	}
	endless := func(context.Context, question) (answer, error) {
		return answer{Now: time.Now().Unix(), Rows: rows}, nil
	}
	if _, err := readAll(t.Context(), endless); err == nil {
		t.Error("an endless table passes")
	}
}

func TestAcceptances(t *testing.T) {
	f := newFleet(t, loadRules(t, 1))
	f.add("debian").Groups = []string{"default", "lab"}
	f.add("debian")
	f.add("debian", eventtype.AuditExecve).Groups = []string{"lab"}
	accept := func() {
		check.Must(t, f.accept(t.Context(), coverage.Acceptance{Group: "lab", Kind: eventtype.Processes, Reason: "too old"}))
		f.expect(1, eventtype.Processes, "accepted 0/1")
	}
	accept()
	f.restart()
	f.expect(1, eventtype.Processes, "accepted")
	f.expect(2, eventtype.Processes, "not-seen-yet")
	f.expect(3, eventtype.Processes, "reported")

	f.ForgetGroup(t.Context(), "lab")
	f.expect(1, eventtype.Processes, "not-seen-yet")

}

func TestAcceptances_OutlastAShortAbsenceOfTheirGroup(t *testing.T) {
	rules := loadRules(t, 1)
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t, rules)
		check.Must(t, f.accept(t.Context(), coverage.Acceptance{Group: "lab", Kind: eventtype.Processes, Reason: "too old"}))
		for _, c := range []struct {
			absence time.Duration
			kept    int
		}{{grace, 1}, {time.Hour, 1}, {grace + time.Second, 0}} {
			f.groups = nil
			check.Must(t, f.forgetRemovedGroups(t.Context()))
			time.Sleep(c.absence)
			check.Must(t, f.forgetRemovedGroups(t.Context()))
			f.groups = []string{"lab"}
			check.Must(t, f.forgetRemovedGroups(t.Context()))
			if all, err := f.acceptances(t.Context()); len(all) != c.kept || err != nil {
				t.Errorf("after %v: got %v, %v", c.absence, all, err)
			}
		}
	})
}

// BenchmarkReport measures the whole answer for 10,000 agents and 3,000 rules, with their rows passing
// through JSON as a worker's do. It leaves out the query of the agent database.
func BenchmarkReport(b *testing.B) {
	f := newFleet(b, loadRules(b, 1000))
	for i := range 10_000 {
		types := []eventtype.Type{eventtype.UnixLogin, eventtype.WindowsLogon, eventtype.FileIntegrity, eventtype.Inventory}
		for bit := range 10 {
			if i>>(bit+1)&1 == 1 {
				types = append(types, eventtype.Sysmon(bit+1))
			}
		}
		f.add([]string{"debian", "windows"}[i%2], types...).Groups = []string{"default", fmt.Sprint("group", i%100)}
	}
	f.report(coverage.Query{})
	for b.Loop() {
		text, err := json.Marshal(f.own.Table.Rows(time.Now().Unix(), 0, eventtype.MaxAgents))
		check.Must(b, err)
		check.Must(b, json.Unmarshal(text, new([]eventtype.Row)))
		_, err = json.Marshal(f.report(coverage.Query{}))
		check.Must(b, err)
	}
}
