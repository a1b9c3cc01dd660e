package recovery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/posture"
	"testudo/internal/cluster/election/masterport"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/feature/blocking"
	"testudo/internal/feature/sigmarefresh"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/memnet"
	"testudo/internal/testkit/testlog"
)

// These tests take every declared table through every accident. A table has a first record, then a
// backup is made, and then it gets a second record.

func TestMain(m *testing.M) {
	long.UseMemory()
	testlog.Compacting(m).Run()
}

// marker identifies the nth record of a table. It is also a valid shared key.
func marker(n int) string { return strings.Repeat(strconv.Itoa(n), 32) }

// sample returns the nth record of a table. Only a table that rejects all empty JSON values needs a case.
func sample(d *ledger.Declaration, n int) ledger.Records {
	switch d {
	case sharedkey.Table:
		keys := []string{marker(2), marker(1)}[2-n:]
		return ledger.Records{"state": fmt.Appendf(nil, `{"version":1,"keys":["%s"],"users":{}}`, strings.Join(keys, `","`))}
	case inbox.Table:
		return ledger.Records{"1/act/" + marker(n): []byte("\x01\x02\x00\xfd\xff{}")} // deflated
	case removedagents.State:
		return ledger.Records{marker(n): []byte("\x01" + strings.Repeat("\x00", 12))}
	case sourcewatch.Table:
		return ledger.Records{marker(n): []byte(`{"agent_id":"001"}`)}
	case sigmarefresh.Table:
		return ledger.Records{marker(n): []byte(`{"version":1}`)}
	case posture.Table:
		return ledger.Records{"1/2026-01-0" + strconv.Itoa(n): fmt.Appendf(nil, `{"marker":%q}`, marker(n))}
	case blocking.Table:
		return ledger.Records{"block/" + marker(n): []byte(`{"version":1,"ip":"192.0.2.7"}`)}
	case ledger.GapsTable:
		return ledger.Records{"1/" + marker(n): []byte(`[]`)}
	}
	for _, value := range []string{`{}`, `[]`, `""`, `0`} {
		if d.Check == nil || d.Check(marker(n), []byte(value)) == nil {
			return ledger.Records{marker(n): []byte(value)}
		}
	}
	panic("add a case for the table " + d.Name + " to the function sample")
}

// found returns which of the two records a table has: "", "1", "2" or "12".
func found(records ledger.Records) (numbers string) {
	for n := 1; n <= 2; n++ {
		if strings.Contains(fmt.Sprintf("%s", records), marker(n)) {
			numbers += strconv.Itoa(n)
		}
	}
	return numbers
}

// afterRestore returns the records that a table must have after a restore, by the text that the
// reference shows. isLost says whether the present records are lost.
func afterRestore(d *ledger.Declaration, isLost bool) string {
	switch rule := d.OnRestore.Text; {
	case rule == ledger.Discard.Text && isLost:
		return ""
	case strings.HasPrefix(rule, ledger.GoBack.Text) || isLost:
		return "1"
	}
	return "12"
}

// hasPast reports whether an accident must leave a gap for the table.
func hasPast(d *ledger.Declaration) bool {
	return d.HasFile() && d.IsReplicated() && d != ledger.GapsTable && d.OnRestore.Text != ledger.Discard.Text
}

var withFile = statetables.All().Where((*ledger.Declaration).HasFile)

// master is a home in the master's role.
type master struct {
	*ledger.Tables
	t      *testing.T
	root   confine.Dir
	health *status.Board
}

// lead opens a home. lease is nil for a fixed master.
func lead(t *testing.T, dir string, lease ledger.Lease) *master {
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseDir), 0o750))
	root, err := confine.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { root.Close() })
	health := status.NewBoard()
	tables := ledger.NewTables(ledger.Config{Home: root, IsMaster: true, Lease: lease, Declared: withFile, Health: health})
	return &master{tables, t, root, health}
}

// declared returns the tables that this master has.
func (m *master) declared() ledger.Declarations {
	if m.Lease() == nil {
		return withFile
	}
	return statetables.All().Where((*ledger.Declaration).IsReplicated)
}

// add gives each table its nth record.
func (m *master) add(n int) {
	for _, d := range m.declared() {
		if d.Storage == ledger.OwnFiles {
			check.Must(m.t, m.Lease().Commit(m.t.Context(), sample(d, n).AsChanges(d.Name)...))
			continue
		}
		m.records(d)
		check.Must(m.t, m.Store(d).Commit(m.t.Context(), sample(d, n)))
	}
}

func (m *master) records(d *ledger.Declaration) ledger.Records {
	if !d.HasFile() {
		return ledger.Collect(m.Lease().All(d.Name))
	}
	records, err := m.Store(d).Load(m.t.Context())
	check.Must(m.t, err)
	return records
}

func (m *master) hasGap(d *ledger.Declaration, cause ledger.Cause) bool {
	return slices.ContainsFunc(m.Store(d).Gaps(m.t.Context()), func(g ledger.Gap) bool { return g.Cause == cause })
}

// wantRestored checks the records and gaps of all tables after a restore, and the operator's warnings.
func (m *master) wantRestored(isLost bool, warnings []string) {
	m.t.Helper()
	for _, d := range m.declared() {
		got, want := found(m.records(d)), afterRestore(d, isLost)
		if got != want {
			m.t.Errorf("%s has the records %q, want %q", d.Name, got, want)
		}
		hasLost := hasPast(d) && want != "12"
		if m.hasGap(d, ledger.Restored) != hasLost || slices.Contains(warnings, d.IfLost) != hasLost {
			m.t.Errorf("%s has lost changes: %t, but has the gaps %v; the warnings are %q", d.Name, hasLost, m.Gaps()[d.Name], warnings)
		}
	}
}

// newFixedMaster returns the home of a fixed master that has an identity.
func newFixedMaster(t *testing.T) string {
	dir := t.TempDir()
	const conf = "<ossec_config><cluster><node_name>m</node_name><node_type>master</node_type></cluster></ossec_config>"
	check.Must(t, os.MkdirAll(filepath.Join(dir, "etc"), 0o750))
	check.Must(t, os.MkdirAll(filepath.Join(dir, layout.DatabaseBackupDir), 0o750))
	check.Must(t, os.WriteFile(filepath.Join(dir, config.ConfPath), []byte(conf), 0o640))

	issuer, err := identity.NewAuthority(nil)
	check.Must(t, err)
	own := identity.New()
	certificate, err := issuer.Issue("m", identity.Eligible, own.PublicKey(), time.Now().Add(time.Hour))
	check.Must(t, err)
	own.Chain = append([][]byte{certificate}, issuer.Chain...)
	own.Trust.Authority = issuer.Fingerprint()
	holder, err := identity.Open(dir)
	check.Must(t, err)
	check.Must(t, holder.Save(own))
	return dir
}

func TestAccident_RestoreOfAFixedMaster(t *testing.T) {
	dir := newFixedMaster(t)
	m := lead(t, dir, nil)
	m.add(1)
	source, err := OpenSource(t.Context(), dir, SourceOptions{})
	check.Must(t, err)
	source.Manifest.Stopped = false
	var content bytes.Buffer
	archive, err := source.Stream(t.Context(), &content, "backup")
	check.Must(t, err)
	m.add(2)

	for into, isLost := range map[string]bool{dir: false, t.TempDir(): true} {
		plan, err := NewPlan(t.Context(), archive, Options{Dir: into})
		check.Must(t, err)
		_, err = plan.Apply(t.Context(), bytes.NewReader(content.Bytes()))
		check.Must(t, err)
		lead(t, into, nil).wantRestored(isLost, plan.Warnings)
	}
}

func TestRestore_WarnsOfUnknownGroups(t *testing.T) {
	dir := newFixedMaster(t)
	lead(t, dir, nil).add(1)
	source, err := OpenSource(t.Context(), dir, SourceOptions{})
	check.Must(t, err)
	archive, err := source.Stream(t.Context(), io.Discard, "backup")
	check.Must(t, err)
	check.Must(t, os.WriteFile(filepath.Join(dir, layout.GlobalDB), []byte("no database"), 0o640))

	for keys, wantsWarning := range map[string]bool{"": false, "001 web any " + marker(1) + "\n": true} {
		check.Must(t, os.WriteFile(filepath.Join(dir, layout.Keys), []byte(keys), 0o640))
		plan, err := NewPlan(t.Context(), archive, Options{Dir: dir})
		check.Must(t, err)
		if slices.Contains(plan.Warnings, groupsUnknown) != wantsWarning {
			t.Errorf("with the keys %q, the warnings are %q", keys, plan.Warnings)
		}
	}
}

// newVoter runs the only voter of a cluster, until the test ends.
func newVoter(t *testing.T, mayFound bool) *replica.Replica {
	host := memnet.New().Host("m")
	listener, err := host.Listen("tcp", ":1516")
	check.Must(t, err)
	dial := func(ctx context.Context, address string) (net.Conn, error) {
		return host.DialContext(ctx, "tcp", address)
	}
	port, err := masterport.New(masterport.Config{Listener: listener, Key: masterport.Key{1}, Cluster: "c", Name: "m", Dial: dial})
	check.Must(t, err)
	voter, err := replica.Open(replica.Config{
		Dir: t.TempDir(), Cluster: "c", Name: "m", Address: "m:1516", Seeds: []string{"m:1516"},
		MayFound: mayFound, Net: port, NoSync: true, Declared: statetables.All(),
	})
	check.Must(t, err)
	var tasks sync.WaitGroup
	tasks.Go(func() { _ = port.Serve(t.Context()) })
	tasks.Go(func() { _ = voter.Run(t.Context()) })
	t.Cleanup(func() {
		tasks.Wait()
		check.Must(t, voter.Close())
	})
	return voter
}

// elect returns the voter's next master, which has the given home.
func elect(t *testing.T, voter *replica.Replica, dir string) *master {
	lease, err := voter.WaitLease(t.Context())
	check.Must(t, err)
	lease.Ready()
	return lead(t, dir, lease)
}

func restore(t *testing.T, voter *replica.Replica, backup io.Reader) error {
	_, err := voter.Restore(t.Context(), backup, ledger.AccessOfBoth)
	return err
}

func TestAccident_FailoverAndRestoreOfTheLedger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		voter := newVoter(t, true)
		first := elect(t, voter, t.TempDir())
		first.add(1)
		var backup bytes.Buffer
		check.Must(t, voter.Backup(t.Context(), &backup))
		first.add(2)

		first.Lease().Resign(errors.New("a test"))
		second := elect(t, voter, t.TempDir())
		for _, d := range second.declared() {
			if got := found(second.records(d)); got != "12" {
				t.Errorf("after a failover, %s has the records %q", d.Name, got)
			}
		}

		check.Must(t, restore(t, voter, bytes.NewReader(backup.Bytes())))
		elect(t, voter, t.TempDir()).wantRestored(false, statetables.All().Warnings(true))

		onNewDisk := newVoter(t, false)
		check.Must(t, restore(t, onNewDisk, &backup))
		elect(t, onNewDisk, t.TempDir()).wantRestored(true, statetables.All().Warnings(false))
	})
}

func TestAccident_Promotion(t *testing.T) {
	dir := t.TempDir()
	check.Must(t, lead(t, dir, nil).NotePromotion(t.Context()))
	m := lead(t, dir, nil)
	for _, d := range withFile {
		if want := hasPast(d) && !d.OnWorkers; m.hasGap(d, ledger.Promoted) != want {
			t.Errorf("%s must have a gap: %t", d.Name, want)
		}
	}
}

func TestAccident_UnreadableFile(t *testing.T) {
	for _, d := range withFile {
		for accident, text := range map[string]string{"damaged": `{"version":1,"rec`, "newer": `{"version":2}`} {
			t.Run(string(d.Name)+"/"+accident+"/fixed", func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) { tryUnreadable(t, d, text, accident == "damaged") })
			})
			if d.IsReplicated() {
				t.Run(string(d.Name)+"/"+accident+"/elected", func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) { tryUnreadableCopy(t, d, text) })
				})
			}
		}
	}
}

func tryUnreadable(t *testing.T, d *ledger.Declaration, text string, isDamaged bool) {
	m := lead(t, t.TempDir(), nil)
	check.Must(t, m.root.WriteFile(d.Path(), []byte(text), 0o600))
	err := m.Open(t.Context())
	if refuses := d.IfUnreadable == ledger.RefuseToStart; refuses != (err != nil) {
		t.Errorf("the reaction is %q, but the start ends with %v", d.IfUnreadable, err)
	}

	_, _ = m.Store(d).Load(t.Context())
	err = m.Store(d).Commit(t.Context(), sample(d, 1))
	if goesOn := isDamaged && d.IfUnreadable == ledger.SetAside; goesOn != (err == nil) {
		t.Errorf("the reaction is %q, but a commit ends with %v", d.IfUnreadable, err)
	}
	if want := isDamaged && hasPast(d); m.hasGap(d, ledger.Damage) != want {
		t.Errorf("it must have a gap: %t", want)
	}
	m.wantReported(d, text)
}

func tryUnreadableCopy(t *testing.T, d *ledger.Declaration, text string) {
	var l ledgertest.Ledger
	dir := t.TempDir()
	lead(t, dir, l.Elect()).add(1)
	m := lead(t, dir, l.Elect())
	check.Must(t, m.root.WriteFile(d.Path(), []byte(text), 0o600))
	m.wantReported(d, text)
	if got := found(lead(t, dir, nil).records(d)); got != "1" {
		t.Errorf("the new copy has the records %q", got)
	}
}

// wantReported checks that one condition names a file of the table, and that a file still has the text.
func (m *master) wantReported(d *ledger.Declaration, text string) {
	m.t.Helper()
	go m.Run(m.t.Context())
	time.Sleep(time.Minute)
	if all := m.health.All(); len(all) != 1 || !strings.Contains(all[0].Detail, d.Path()) {
		m.t.Errorf("the conditions are %+v", all)
	}
	files, _ := fs.Glob(m.root.FS(), d.Path()+"*")
	hasText := func(name string) bool {
		content, _ := m.root.ReadFile(name)
		return string(content) == text
	}
	if !slices.ContainsFunc(files, hasText) {
		m.t.Errorf("none of %q has the file's content", files)
	}
}
