package doctor

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/api/call/localsock"
	"testudo/internal/installation/home"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(testlog.Compacting(m))
}

const key = "0123456789abcdef0123456789ABCDEF"

// testHome is a temporary node directory for the doctor to examine.
type testHome struct {
	t   *testing.T
	dir string
}

// newHome creates a valid home directory for a master that isn't running. If change
// isn't nil, it can modify the settings first.
func newHome(t *testing.T, change func(*home.Spec)) *testHome {
	t.Helper()
	dir := shortdir.New(t)
	// Make the directory accessible to all users. As root, the doctor checks access as the
	// account "wazuh", if that exists.
	if err := os.Chmod(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	spec := home.Spec{Role: "master", Name: "m", Key: key, Bind: "127.0.0.1", Port: freeport.New(t), Metrics: "off", EnrolPort: -1, AgentPort: -1}
	spec.Ruleset = long.SampleRuleset
	if change != nil {
		change(&spec)
	}
	b := &testHome{t, filepath.Join(dir, "h")}
	if _, err := home.Init(b.dir, spec, false); err != nil {
		t.Fatal(err)
	}
	return b
}

func (b *testHome) path(name string) string { return filepath.Join(b.dir, name) }

func (b *testHome) edit(name, old, with string) {
	b.t.Helper()
	text, err := os.ReadFile(b.path(name))
	if err != nil {
		b.t.Fatal(err)
	}
	if !strings.Contains(string(text), old) {
		b.t.Fatalf("%s has no %q", name, old)
	}
	b.write(name, strings.ReplaceAll(string(text), old, with))
}

func (b *testHome) write(name, text string) {
	b.t.Helper()
	if err := os.MkdirAll(filepath.Dir(b.path(name)), 0o750); err != nil {
		b.t.Fatal(err)
	}
	if err := os.WriteFile(b.path(name), []byte(text), 0o640); err != nil {
		b.t.Fatal(err)
	}
	if _, gid, ok := home.Identity(); ok && os.Geteuid() == 0 {
		if err := os.Chown(b.path(name), -1, gid); err != nil {
			b.t.Fatal(err)
		}
	}
}

func (b *testHome) chmod(name string, mode os.FileMode) {
	b.t.Helper()
	if err := os.Chmod(b.path(name), mode); err != nil {
		b.t.Fatal(err)
	}
}

// serve serves the commands c on the node's local socket until the test ends.
func (b *testHome) serve(c localsock.Commands) {
	b.t.Helper()
	server := localsock.NewServer(localsock.Options{
		Path: b.path("queue/cluster/c-internal.sock"), Mode: 0o660, Log: slog.New(slog.DiscardHandler),
	}, c)
	ln, err := server.Listen()
	if err != nil {
		b.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { _ = server.Serve(ctx, ln) })
	b.t.Cleanup(func() { cancel(); done.Wait() })
}

// listen accepts connections at an address and closes them at once, until the test
// ends.
func (b *testHome) listen(network, address string) {
	b.t.Helper()
	l, err := net.Listen(network, address)
	if err != nil {
		b.t.Fatal(err)
	}
	var done sync.WaitGroup
	done.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			_ = conn.Close()
		}
	})
	b.t.Cleanup(func() { _ = l.Close(); done.Wait() })
}

// wantFinding fails the test unless r has a matching finding. text and remedy are substrings.
func wantFinding(t *testing.T, r Report, check string, s Severity, text, remedy string) {
	t.Helper()
	for _, f := range r.Findings {
		if f.Check == check && f.Severity == s && strings.Contains(f.Text, text) && strings.Contains(f.Remedy, remedy) {
			return
		}
	}
	t.Errorf("no finding %s %s %q %q in\n%s", check, s, text, remedy, formatFindings(r))
}

func formatFindings(r Report) string {
	var b strings.Builder
	for _, f := range r.Findings {
		fmt.Fprintf(&b, "%s %s: %s (%s)\n", f.Severity, f.Check, f.Text, f.Remedy)
	}
	return b.String()
}

func TestExamine_StoppedNode(t *testing.T) {
	b := newHome(t, nil)
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "configuration", Fine, "master m of cluster wazuh", "")
	wantFinding(t, r, "key", Fine, "", "")
	wantFinding(t, r, "process", Warning, "No node is running", "testudo node")
	wantFinding(t, r, "ports", Fine, "is free", "")
	wantFinding(t, r, "files", Fine, "", "")
	wantFinding(t, r, "clock", Fine, "", "")
	wantFinding(t, r, "versions", Fine, "presents version 4.14.7", "")
	if r.Worst != Warning || r.Running || r.Node != "m" || r.Role != "master" {
		t.Errorf("%+v", r)
	}
	if strings.Contains(formatFindings(r), key) {
		t.Error("the report contains the cluster key")
	}
	for _, f := range r.Findings {
		if !isCheck(f.Check) || (f.Severity == Fine) != (f.Remedy == "") {
			t.Errorf("%+v", f)
		}
	}
}

func TestExamine_NoHome(t *testing.T) {
	r := Examine(t.Context(), filepath.Join(t.TempDir(), "none"))
	wantFinding(t, r, "home", Error, "There is no home", "testudo init")
	wantFinding(t, r, "home", Error, "There is no home", "testudo restore BACKUP")
	if r.Worst != Error {
		t.Error(r.Worst)
	}
}

// broken lists ways to break an installation, each with the expected finding.
var broken = []struct {
	name   string
	spec   func(*home.Spec)
	harm   func(b *testHome)
	check  string
	worst  Severity
	text   string
	remedy string
}{
	{"no configuration", nil, func(b *testHome) { _ = os.Remove(b.path("etc/ossec.conf")) }, "configuration", Error, "No such file", "testudo init"},
	{"configuration cut off", nil, func(b *testHome) { b.write("etc/ossec.conf", "<ossec_config><cluster>") }, "configuration", Error, "", "Correct"},
	{"wrong type of node", nil, func(b *testHome) { b.edit("etc/ossec.conf", "<node_type>master", "<node_type>boss") }, "configuration", Error, "Error 3004", "Correct"},
	{"cluster disabled", nil, func(b *testHome) { b.edit("etc/ossec.conf", "<disabled>no", "<disabled>yes") }, "configuration", Error, "disabled", "<disabled>"},
	{"problem that only node -t finds", nil, func(b *testHome) { b.write("queue/sockets/logtest", "") }, "sockets", Error, "logtest", "node -t"},
	{"problem that only node -t finds, beside another one", nil, func(b *testHome) {
		b.write("queue/db/wdb", "")
		b.write("queue/sockets/logtest", "")
	}, "sockets", Error, "logtest", "node -t"},
	{"warning that only node -t finds, beside another one", nil, func(b *testHome) {
		b.edit("etc/ossec.conf", "</ossec_config>", "<syslog_output/></ossec_config>")
		b.write("etc/testudo.yaml", "executor:\n  program: /missing/program\n")
	}, "configuration", Warning, "can't run /missing/program", "node -t"},
	{"strange setting", nil, func(b *testHome) { b.write("etc/testudo.yaml", "nonsense: 1\n") }, "configuration", Error, "nonsense", "Correct"},
	{"short key", nil, func(b *testHome) { b.edit("etc/ossec.conf", key, "short") }, "key", Error, "5 characters, not 32", "openssl rand -hex 16"},
	{"key of other characters", nil, func(b *testHome) { b.edit("etc/ossec.conf", key, strings.Repeat("-", 32)) }, "key", Error, "other than letters and digits", "openssl"},
	{"simple key", nil, func(b *testHome) { b.edit("etc/ossec.conf", key, strings.Repeat("ab", 16)) }, "key", Warning, "only 2 different characters", "ctl rotate key"},
	{"a process that does not answer", nil, func(b *testHome) {
		b.write(fmt.Sprintf("var/run/wazuh-clusterd-%d.pid", os.Getpid()), strconv.Itoa(os.Getpid()))
	}, "process", Error, "no process answers", "logs/cluster.log"},
	{"no socket where one is to be", nil, func(b *testHome) { b.write("queue/db/wdb", "") }, "sockets", Error, "wdb is not a socket", "Move it away"},
	{"agent database served beside the node", nil, func(b *testHome) { b.listen("unix", b.path("queue/db/wdb")) }, "sockets", Error, "Another program answers at queue/db/wdb", "services"},
	{"agent database of another program", nil, func(b *testHome) { b.write("etc/testudo.yaml", "services:\n  agentdb: external\n") }, "sockets", Error, "no process answers at queue/db/wdb", "embedded"},
	{"port taken", nil, func(b *testHome) { b.listen("tcp", portOf(b)) }, "ports", Error, "in use by another program", "<port>"},
	{"address of another machine", func(s *home.Spec) { s.Bind = "192.0.2.1" }, func(*testHome) {}, "ports", Error, "not an address of this machine", "0.0.0.0"},
	{"no master", func(s *home.Spec) { s.Role, s.Name, s.Master = "worker", "w1", "127.0.0.1" }, func(*testHome) {}, "ports", Error, "master cannot be reached at 127.0.0.1", "<nodes>"},
	{"keys in UTF-16", nil, func(b *testHome) { b.write("etc/client.keys", "\xff\xfe0\x00") }, "content", Error, "UTF-16", "Repair"},
	{"broken agent.conf", nil, func(b *testHome) { b.write("etc/shared/default/agent.conf", "\n<a>") }, "content", Error, "agent.conf is broken: line 2", "Repair"},
	{"everybody writes the rules", nil, func(b *testHome) { b.chmod("etc/rules", 0o777) }, "files", Error, "directory etc/rules", "chmod o-w"},
	{"a file where a directory is", nil, func(b *testHome) {
		_ = os.RemoveAll(b.path("queue/rids"))
		b.write("queue/rids", "")
	}, "files", Error, "queue/rids is not a directory", "Move it away"},
	{"everybody reads the key", nil, func(b *testHome) { b.chmod("etc/ossec.conf", 0o644) }, "files", Warning, "the cluster's key", "chmod o-r"},
	{"everybody writes the keys", nil, func(b *testHome) { b.chmod("etc/client.keys", 0o642) }, "files", Error, "write the file etc/client.keys", "chmod o-w"},
	{"a directory where a file is", nil, func(b *testHome) {
		_ = os.Remove(b.path("etc/client.keys"))
		_ = os.Mkdir(b.path("etc/client.keys"), 0o750)
	}, "files", Error, "etc/client.keys is not a regular file", "put the file back"},
	{"a list of rootcheck is missing", nil, func(b *testHome) { _ = os.Remove(b.path("etc/shared/default/rootkit_trojans.txt")) }, "rootcheck", Warning, "lacks rootkit_trojans.txt, so", "init --force"},
	{"not a database", nil, func(b *testHome) { b.write("queue/db/global.db", strings.Repeat("no database ", 1000)) }, "databases", Error, "global.db", "testudo restore"},
	{"database damaged", nil, func(b *testHome) { b.damage("queue/db/cluster.db") }, "databases", Warning, "cluster.db", "rebuilds it"},
	{"another version is installed", func(s *home.Spec) { s.Version = "4.7.5" }, func(b *testHome) { b.write("bin/wazuh-control", "#!/bin/sh\nVERSION=\"v4.7.4\"\nREVISION=1\n") }, "versions", Warning, "installed Wazuh 4.7.4", "etc/testudo.yaml"},
	{"a dot in a worker's name", func(s *home.Spec) { s.Role, s.Name, s.Master, s.Version = "worker", "w.x", "127.0.0.1", "4.14.7" }, func(*testHome) {}, "versions", Warning, "a dot in its name", "such as w-x"},
	{"an unsupported version", func(s *home.Spec) { s.Version = "5.0.0" }, func(*testHome) {}, "versions", Warning, "supports only 4.4.0 and later", "to auto"},
	{"files of the future", nil, func(b *testHome) {
		later := time.Now().Add(48 * time.Hour)
		_ = os.Chtimes(b.path("etc/ossec.conf"), later, later)
	}, "clock", Warning, "in the future", "touch"},
	{"too many connections", nil, func(b *testHome) { b.write("etc/testudo.yaml", "limits:\n  connections: 1000000\n") }, "limits", Warning, "files open", "LimitNOFILE"},
}

func portOf(b *testHome) string {
	text, err := os.ReadFile(b.path("etc/ossec.conf"))
	if err != nil {
		b.t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), "<port>")
	port, _, _ := strings.Cut(rest, "</port>")
	return "127.0.0.1:" + port
}

// damage creates a database and flips the bits in the middle of its file.
func (b *testHome) damage(name string) {
	b.t.Helper()
	db, err := sqlitedb.Open(b.t.Context(), sqlitedb.Options{Path: b.path(name), Setup: func(*sqlitedb.Conn) error { return nil }})
	if err != nil {
		b.t.Fatal(err)
	}
	err = db.Write(b.t.Context(), func(c *sqlitedb.Conn) error {
		if err := sqlitedb.Exec(c, "CREATE TABLE t (x)"); err != nil {
			return err
		}
		return sqlitedb.Exec(c, "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i+1 FROM n WHERE i < 5000) INSERT INTO t SELECT hex(randomblob(20)) FROM n")
	})
	if err != nil {
		b.t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		b.t.Fatal(err)
	}
	text, err := os.ReadFile(b.path(name))
	if err != nil {
		b.t.Fatal(err)
	}
	for i := len(text) / 2; i < len(text)/2+9000; i++ {
		text[i] ^= 0xff
	}
	b.write(name, string(text))
}

// Checks that depend on the configuration are skipped if it has errors.
func TestExamine_BrokenConfigurationSkipsChecks(t *testing.T) {
	for _, harm := range []func(b *testHome){
		func(b *testHome) { _ = os.Remove(b.path("etc/ossec.conf")) },
		func(b *testHome) { b.edit("etc/ossec.conf", "<node_type>master", "<node_type>boss") },
	} {
		b := newHome(t, nil)
		b.listen("tcp", portOf(b)) // the "ports" check would report this if it ran
		harm(b)
		r := Examine(t.Context(), b.dir)
		wantFinding(t, r, "configuration", Error, "", "has skipped these checks: sockets, ports, enrolment, certificates, api, agents, rootcheck, analysis, alerts, indexer, sso, limits, versions.")
		for _, f := range r.Findings {
			if f.Check == "ports" || f.Severity == Error && f.Check != "configuration" || strings.Contains(f.Text, "disabled") {
				t.Errorf("%+v", f)
			}
		}
	}
}

func TestExamine_BrokenHomes(t *testing.T) {
	for _, c := range broken {
		t.Run(c.name, func(t *testing.T) {
			b := newHome(t, c.spec)
			c.harm(b)
			r := Examine(t.Context(), b.dir)
			wantFinding(t, r, c.check, c.worst, c.text, c.remedy)
			if c.remedy != "node -t" && strings.Contains(formatFindings(r), "Correct it; 'testudo node -t'") {
				t.Errorf("a problem is reported twice:\n%s", formatFindings(r))
			}
			if r.Worst < c.worst {
				t.Errorf("worst is %s", r.Worst)
			}
			if strings.Contains(formatFindings(r), key) {
				t.Error("the report contains the cluster key")
			}
		})
	}
}

// A file or directory that the current user can't access is reported.
func TestExamine_UnreadableFile(t *testing.T) {
	need.NotRoot.Require(t)
	b := newHome(t, nil)
	b.chmod("etc/client.keys", 0)
	b.chmod("etc/rules", 0o550)
	t.Cleanup(func() { b.chmod("etc/rules", 0o770) })
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "files", Error, "etc/client.keys cannot be read", "chown")
	wantFinding(t, r, "files", Error, "etc/rules cannot be written", "chown")
}

// Run as root, doctor checks permissions for the account that will run the node.
func TestExamine_DirectoryOfRoot(t *testing.T) {
	need.Account.Require(t)
	b := newHome(t, nil)
	if err := os.Chown(b.path("queue/db"), 0, 0); err != nil {
		t.Fatal(err)
	}
	wantFinding(t, Examine(t.Context(), b.dir), "files", Error, "queue/db does not belong to the account", "chown")
}

// A stale socket keeps the node from starting if root owns it, but not if the node's
// account does.
func TestExamine_SocketOfRoot(t *testing.T) {
	need.Account.Require(t)
	uid, gid, _ := home.Identity()
	b := newHome(t, nil)
	names := []string{"queue/cluster/c-internal.sock", "queue/db/wdb"}
	for _, name := range names {
		dead, err := net.ListenUnix("unix", &net.UnixAddr{Name: b.path(name)})
		if err != nil {
			t.Fatal(err)
		}
		dead.SetUnlinkOnClose(false)
		dead.Close()
		b.chmod(name, 0o660)
	}
	r := Examine(t.Context(), b.dir)
	for _, name := range names {
		wantFinding(t, r, "sockets", Error, "The socket "+name+" was left behind by another account", "rm "+b.path(name))
		if err := os.Chown(b.path(name), uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	if r := Examine(t.Context(), b.dir); r.Worst != Warning { // the only warning is that no node is running
		t.Errorf("%s", formatFindings(r))
	}
}

// A user without access to the node's directory gets one finding that says so, instead
// of an error from every check.
func TestExamine_UserWithoutAccess(t *testing.T) {
	need.NotRoot.Require(t)
	b := newHome(t, nil)
	b.chmod("etc", 0)
	t.Cleanup(func() { b.chmod("etc", 0o770) })
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "home", Error, "This user has no access to", "as root")
	if len(r.Findings) != 1 {
		t.Errorf("%s", formatFindings(r))
	}
}

func TestExamine_ContextEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if r := Examine(ctx, newHome(t, nil).dir); len(r.Findings) > 0 {
		t.Errorf("%s", formatFindings(r))
	}
}

func TestConfiguration_OpenMetricsAreNoProblem(t *testing.T) {
	x := &exam{}
	x.cfg, x.problems = home.ReadConfig(newHome(t, func(s *home.Spec) { s.Metrics = "0.0.0.0:9616" }).dir, "")
	x.configuration(t.Context())
	r := x.done()
	wantFinding(t, r, "", Fine, "0.0.0.0:9616 have no password", "")
	if r.Worst != Fine {
		t.Error(formatFindings(r))
	}
}

func isCheck(name string) bool {
	for _, c := range checks {
		if c.name == name {
			return true
		}
	}
	return name == nodeCheck
}
