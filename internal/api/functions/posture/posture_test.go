package posture

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"testudo/internal/analysis/coverage"
	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/analysis/input/source"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// machine is an agent with all that the services know about it.
type machine struct {
	agentapi.Record
	cves        []string
	failed      int
	isBlind     bool
	isUnscanned bool
}

// firm is a fake of the services that a survey asks, around a Service with a real table.
type firm struct {
	*Service
	t        *testing.T
	home     confine.Dir
	machines []*machine
	sources  []source.Item
	accepted []coverage.Acceptance
	gaps     []coverage.Gap
	scanErr  error
}

func newFirm(t *testing.T) *firm {
	dir := t.TempDir()
	check.Must(t, os.MkdirAll(filepath.Join(dir, filepath.Dir(Table.Path())), 0o750))
	home, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	f := &firm{t: t, home: home}
	f.add("web-01", "web").cves = []string{"CVE-1"}
	f.add("web-02", "web").cves = []string{"CVE-1", "CVE-2"}
	f.add("db-01", "db").cves = []string{"CVE-3"}
	f.restart()
	return f
}

func (f *firm) add(name, group string) *machine {
	m := &machine{failed: 10}
	m.ID = agent.ID(len(f.machines) + 1)
	m.Name = name
	m.IsActive = true
	m.Version = "Wazuh v4.14.7"
	m.Groups = []string{group}
	f.machines = append(f.machines, m)
	return m
}

// restart replaces the Service with one that knows only the table's file.
func (f *firm) restart() {
	f.Service = New(Config{Agents: f.agents, Fleet: f, Coverage: f.coverage, Sources: f.list, Store: ledgertest.Master(f.home, nil).Store(Table)})
}

func (f *firm) agents(context.Context, agentapi.Range) (all []agentapi.Record, _ error) {
	for _, m := range f.machines {
		all = append(all, m.Record)
	}
	return all, nil
}

func (f *firm) visible(p rbac.Permissions, action string) (found []*machine) {
	if action == readFindings {
		p = fleetapi.ForFindings(p)
	}
	for _, m := range f.machines {
		if p.AllowsAgent(action, m.ID.String(), m.Groups, false) {
			found = append(found, m)
		}
	}
	return found
}

func (f *firm) coverage(_ context.Context, p rbac.Permissions, _ coverage.Query) (*coverage.Report, error) {
	r := &coverage.Report{Acceptances: f.accepted, Gaps: f.gaps}
	for _, m := range f.visible(p, readAgents) {
		h := coverage.Host{ID: m.ID.String(), Name: m.Name}
		if m.isBlind {
			h.Kinds = []coverage.Sight{{Kind: eventtype.Processes, State: coverage.Missing}}
		}
		r.Hosts = append(r.Hosts, h)
	}
	return r, nil
}

func (f *firm) list(context.Context, rbac.Permissions) (source.List, error) {
	return source.List{Sources: f.sources}, nil
}

func (f *firm) tally(c *dapi.Call, action string, visit func(fleetapi.Tally)) error {
	machines := f.visible(c.Permissions, action)
	if len(machines) == 0 {
		return rbac.Denied(agentResource)
	}
	for _, m := range machines {
		visit(fleetapi.Tally{Record: &m.Record, IsKnown: !m.isUnscanned, IsWhole: !m.isUnscanned, CVEs: m.cves, Failed: m.failed})
	}
	return nil
}

func (f *firm) TallyExploited(_ context.Context, c *dapi.Call, visit func(fleetapi.Tally)) (fleetapi.Coverage, error) {
	if f.scanErr != nil {
		return fleetapi.Coverage{}, f.scanErr
	}
	return fleetapi.Coverage{}, f.tally(c, readFindings, visit)
}

func (f *firm) TallyChecks(_ context.Context, c *dapi.Call, visit func(fleetapi.Tally)) (fleetapi.Coverage, error) {
	return fleetapi.Coverage{}, f.tally(c, readChecks, visit)
}

// noonBefore returns noon of an earlier day, in a zone without summer time.
func noonBefore(daysAgo int) time.Time {
	return time.Now().UTC().Truncate(24*time.Hour).Add(12*time.Hour).AddDate(0, 0, -daysAgo)
}

func (f *firm) recordAt(now time.Time) { check.Must(f.t, f.record(f.t.Context(), now)) }

func (f *firm) summaryFor(permissions string) *Summary {
	p, err := rbac.Parse(json.RawMessage(permissions))
	check.Must(f.t, err)
	s, err := f.summarise(f.t.Context(), &dapi.Call{Permissions: p}, noonBefore(0))
	check.Must(f.t, err)
	return s
}

func expectTrend(t *testing.T, f Figure, want ...Point) {
	t.Helper()
	if !reflect.DeepEqual(f.Trend, append([]Point{}, want...)) {
		t.Errorf("the trend is %v, want %v", f.Trend, want)
	}
}

const ownerOfWeb = `{"rbac_mode":"white","agent:read":{"agent:group:web":"allow"},"syscollector:read":{"agent:group:web":"allow"}}`

func TestSight_CountsEachHostOnce(t *testing.T) {
	f := newFirm(t)
	f.machines[0].isBlind = true
	f.machines[1].isBlind = true
	f.machines[1].IsActive = false
	gone := f.add("pod-1", "pods")
	gone.IsActive = false
	gone.IsEphemeral = true
	f.sources = []source.Item{
		{Source: source.Source{Kind: source.Device, Name: "gate", AgentID: "000"}, State: source.Silent},
		{Source: source.Source{Kind: source.Device, Name: "switch", AgentID: "000"}, State: source.Accepted},
		{Source: source.Source{Kind: source.File, Name: "/a", AgentID: "003", AgentName: "db-01"}, State: source.NotUnderstood},
		{Source: source.Source{Kind: source.File, Name: "/a", AgentID: "001", AgentName: "a former holder"}, State: source.Silent},
	}
	s := f.summaryFor("")
	const want = "5 4 [{002 web-02 0 disconnected} {000 gate 0 silent} {003 db-01 0 a log isn't understood} {001 web-01 0 lacks processes}]"
	if got := fmt.Sprint(s.Watched, s.Sight.Value, s.Sight.First); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestExploited_UnscannedHostsCountUntilAccepted(t *testing.T) {
	f := newFirm(t)
	f.add("mac-01", "macs").isUnscanned = true
	if e := f.summaryFor("").Exploited; e.Value != 3 || e.Hosts != 3 || e.Unscanned != 1 || !e.Trend[0].IsPartial {
		t.Errorf("got %+v", e)
	}
	f.accepted = []coverage.Acceptance{{Group: "macs", Kind: eventtype.Inventories}}
	if e := f.summaryFor("").Exploited; e.Unscanned != 0 {
		t.Errorf("got %+v", e)
	}
	f.scanErr = errcode.New(errcode.NoScanner, nil)
	if e := f.summaryFor("").Exploited; e.Failure == "" || e.Unscanned != 3 || len(e.Trend) > 0 {
		t.Errorf("without a scanner, got %+v", e)
	}
}

func TestTrend_OfOneGroupHasNothingElse(t *testing.T) {
	f := newFirm(t)
	f.add("mac-01", "macs").isUnscanned = true
	f.machines[2].IsActive = false
	f.recordAt(noonBefore(5))
	f.machines[1].cves = nil
	f.recordAt(noonBefore(2))
	f.restart()

	all := f.summaryFor("")
	expectTrend(t, all.Exploited.Figure, Point{5, 3, true}, Point{2, 2, true}, Point{0, 2, true})
	expectTrend(t, all.Sight.Figure, Point{5, 1, false}, Point{2, 1, false}, Point{0, 1, false})

	own := f.summaryFor(ownerOfWeb)
	expectTrend(t, own.Exploited.Figure, Point{5, 2, false}, Point{2, 1, false}, Point{0, 1, false})
	expectTrend(t, own.Sight.Figure, Point{5, 0, false}, Point{2, 0, false}, Point{0, 0, false})
	expectTrend(t, own.Checks.Figure)
	if !own.Checks.IsDenied {
		t.Errorf("the checks are %+v", own.Checks)
	}

	f.machines[2].Name = "web-03" // a new agent gets the id of db-01
	f.machines[2].Groups = []string{"web"}
	expectTrend(t, f.summaryFor(ownerOfWeb).Sight.Figure, Point{5, 0, false}, Point{2, 0, false}, Point{0, 1, false})
}

func TestRecord_ReplacesOnlyAProvisionalDay(t *testing.T) {
	f := newFirm(t)
	day := noonBefore(1)
	for _, step := range []struct {
		hour         time.Duration
		hasGap       bool
		failed, want int
	}{{0, false, 1, 1}, {5, false, 2, 1}, {12, true, 3, 3}, {13, false, 4, 4}, {14, false, 5, 4}} {
		f.gaps = nil
		if step.hasGap {
			f.gaps = []coverage.Gap{{Node: "worker1"}}
		}
		f.machines[0].failed = step.failed
		f.recordAt(day.Add((step.hour - 12) * time.Hour))
		if got := f.summaryFor("").Checks.Trend[0].Value - 20; got != step.want {
			t.Errorf("at %d o'clock, the record has %d, want %d", step.hour, got, step.want)
		}
	}
}

func TestRecord_WithAWrongClock(t *testing.T) {
	f := newFirm(t)
	f.recordAt(noonBefore(3))
	f.recordAt(noonBefore(9)) // the clock is behind
	expectTrend(t, f.summaryFor("").Checks.Figure, Point{3, 30, false}, Point{0, 30, false})

	f.recordAt(noonBefore(-400)) // it is ahead, and is then corrected
	f.recordAt(noonBefore(1))
	expectTrend(t, f.summaryFor("").Checks.Figure, Point{3, 30, false}, Point{1, 30, false}, Point{0, 30, false})
}

func TestRecord_DeletesOnlyDaysThatHaveSurelyPassed(t *testing.T) {
	f := newFirm(t)
	f.cfg.Clock = trustedtime.Jumped(400 * 24 * time.Hour)
	for ago := 100; ago > 0; ago-- {
		f.recordAt(noonBefore(ago))
	}
	if days := len(decodeTotals(f.cfg.Store.All())); days != maxDays+1 {
		t.Errorf("%d days are kept while the date isn't trusted", days)
	}
	f.cfg.Clock = nil
	f.recordAt(noonBefore(1))
	if records := len(f.cfg.Store.All()); records < 2*(Days-1) || records > 2*(Days+1) {
		t.Errorf("%d records are kept", records)
	}
}

func TestRestore_KeepsTheDaysOfBoth(t *testing.T) {
	got, _ := join(ledger.Restore{Backup: ledger.Records{"a": {1}, "b": {1}}, Present: ledger.Records{"b": {2}, "c": {2}}})
	if !got.Equal(ledger.Records{"a": {1}, "b": {2}, "c": {2}}) {
		t.Errorf("got %v", got)
	}
}

// FuzzRows checks that no stored day makes a limited user's trend panic.
func FuzzRows(f *testing.F) {
	f.Add(`{"rows":[[1,0,2,7,0,1]],"cve_sets":[["CVE-1"]]}`)
	f.Add(`{"rows":[[1,0,0,0,9]]}`)
	own := agentSet{1: 0}
	f.Fuzz(func(t *testing.T, rows string) {
		got := scope{own, own, own}.narrow(Totals{}, []byte(rows))
		if checkRecord("1/2030-01-24/hosts", []byte(rows)) != nil && !got.Checks.IsUnknown {
			t.Errorf("damaged rows give %+v", got)
		}
	})
}
