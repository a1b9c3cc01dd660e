package cli_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"testudo/internal/api/access/password"
	"testudo/internal/cli"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/tcpport"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
	"testudo/internal/testkit/testlog"
)

// TestMain lets the scripts run this test binary as testudo and under the Wazuh program
// names.
func TestMain(m *testing.M) {
	program := func() { os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr})) }
	programs := map[string]func(){"testudo": program, "wazuh-clusterd": program, "wazuh-db": program, "cluster_control": program}
	if programs[filepath.Base(os.Args[0])] == nil { // a program keeps the zone of its script
		long.AvoidMidnight()
	}
	if os.Getenv("REAL_PASSWORD_COST") == "" { // a script can set it
		password.Default = password.Cheap
	}
	long.Parallel(6)
	testscript.Main(testlog.Compacting(m), programs)
}

// longScripts gives the reason for each script that runs only with TESTUDO_LONG=1. A command
// takes about a tenth of a CPU second, and a node a whole one.
var longScripts = map[string]string{
	"agent":              "a variant of agentsnoun, with the command's earlier name",
	"apipasswordelected": "a variant of apipassword",
	"backupelected":      "runs 60 commands and starts nine nodes",
	"backupworkers":      "runs 30 commands and starts six nodes",
	"config":             "runs 55 commands and restarts a cluster",
	"ctl":                "runs 50 commands and starts four nodes",
	"demo":               "a variant of TestDemo_Once",
	"examples":           "compiles or tests the whole ruleset 27 times",
	"migrate":            "a variant of TestMigrate",
	"operating":          "runs 30 commands and starts eight nodes",
	"released04drops":    "waits 80 s until the node asks its agent",
}

// TestCommandLine runs the scripts in testdata. They can use the commands from
// scriptCommands, and the conditions [since:TIME] and [account]. The latter is true if the test
// runs as root and the wazuh account exists.
func TestCommandLine(t *testing.T) {
	long.UseMemory()                      // in TestMain, this would make testscript copy the test binary into memory
	t.Setenv("TMPDIR", shortdir.Parent()) // socket paths have a length limit, so use a short directory
	testdata, err := filepath.Abs("testdata")
	if err != nil {
		t.Fatal(err)
	}
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Cmds:                scriptCommands(),
		Condition: func(name string) (bool, error) {
			if moment, ok := strings.CutPrefix(name, "since:"); ok {
				return hasPassed(moment)
			}
			needed, isKnown := map[string]*need.Need{"account": need.Account, "userns": need.UserNamespace}[name]
			if !isKnown {
				return false, fmt.Errorf("unknown condition %s", name)
			}
			_, err := needed.Find()
			return err == nil, nil
		},
		Setup: func(e *testscript.Env) error {
			script := e.T().(testing.TB)
			if reason, isLong := longScripts[filepath.Base(script.Name())]; isLong {
				long.Only(script, reason)
			}
			// $PUBLIC is a directory that every user can access.
			public, err := os.MkdirTemp("", "testudo-public-")
			if err != nil {
				return err
			}
			e.Defer(func() { _ = os.RemoveAll(public) })
			e.Values[testingKey{}] = e.T()
			e.Setenv("PUBLIC", public)
			e.Setenv("TESTDATA", testdata)
			e.Setenv("TMPDIR", e.WorkDir)
			e.Setenv("GOGC", os.Getenv("GOGC"))          // see long.UseMemory
			e.Setenv("TZ", long.DaytimeZone(time.Now())) // at midnight, nodes rotate the logs that scripts read
			e.Setenv("TESTUDO_LOCAL_LOGS", "false")      // the machine's own logs would raise alerts
			e.Setenv("KEY", strings.Repeat("k", 32))
			// When run as root, "node -t" checks permissions for the wazuh account, so
			// that account needs access to the test directories.
			return errors.Join(os.Chmod(public, 0o755), os.Chmod(filepath.Dir(e.WorkDir), 0o755))
		},
	})
}

// testingKey is the key under which script commands find their testing.TB.
type testingKey struct{}

func testOf(ts *testscript.TestScript) testing.TB { return ts.Value(testingKey{}).(testing.TB) }

func scriptCommands() map[string]func(ts *testscript.TestScript, neg bool, args []string) {
	return map[string]func(ts *testscript.TestScript, neg bool, args []string){
		"code":       exitCode,
		"ports":      ports,
		"fixedports": fixedPorts,
		"unpack04":   release04.unpack,
		"hasstate04": release04.hasState,
		"unpack05":   release05.unpack,
		"hasstate05": release05.hasState,
		"bucket":     serveBucket,
		"dropping":   connectDroppingAgent,
		"bearer":     bearer,
		"ready":      ready,
		"signal":     sendSignal,
		"gone":       gone,
		"arrives":    arrives,
		"logged":     logged,
		"prints":     prints,
		"filestates": createFileStates,
		"takes":      takeSocket,
		"owned":      owned,
		"agents":     createAgents,
		"reported":   createAgentData,
		"indexer":    startIndexer,
		"webhook":    startWebhook,
		"watched":    watched,
	}
}

// startIndexer implements "indexer VARIABLE", which starts a mock of OpenSearch and puts its
// URL into the variable.
func startIndexer(ts *testscript.TestScript, _ bool, args []string) {
	ts.Setenv(args[0], indexertest.NewMock(testOf(ts)).URL)
}

// startWebhook implements "webhook VARIABLE", which sets the variable to the URL of a server that accepts everything.
func startWebhook(ts *testscript.TestScript, _ bool, args []string) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	ts.Defer(server.Close)
	ts.Setenv(args[0], server.URL)
}

// waitTimeout bounds every wait in a script. It must exceed 30 s, because a worker
// keeps a newly enrolled key for that long, even if the master removes the agent right
// away.
const waitTimeout = 2 * time.Minute

// waitUntil polls until holds() returns true. It fails the script after waitTimeout.
func waitUntil(ts *testscript.TestScript, what string, holds func() bool) {
	if !check.PollSparingly(waitTimeout, 20*time.Millisecond, holds) {
		ts.Fatalf("timed out waiting until %s", what)
	}
}

// exitCode implements "code N COMMAND ARG...", which runs a command and expects exit
// code N.
func exitCode(ts *testscript.TestScript, _ bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		ended, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			ts.Fatalf("%v", err)
		}
		got = ended.ExitCode()
	}
	if got != want {
		ts.Fatalf("exit code %d, want %d", got, want)
	}
}

// ports implements "ports NAME...", which sets each variable to a free port.
func ports(ts *testscript.TestScript, _ bool, args []string) {
	free, release, err := tcpport.Reserve(len(args))
	ts.Check(err)
	ts.Defer(release)
	for i, name := range args {
		ts.Setenv(name, strconv.Itoa(free[i]))
	}
}

// ready implements "ready HOME", which waits until the node's /readyz returns 200, and
// prints that answer. In place of HOME it also takes HOST:PORT.
func ready(ts *testscript.TestScript, _ bool, args []string) {
	address := args[0]
	if !strings.Contains(address, ":") {
		cfg, _ := config.Load(config.LoadOptions{Home: ts.MkAbs(args[0])})
		address = cfg.Testudo.Metrics.Address
	}
	var body []byte
	waitUntil(ts, args[0]+" is ready", func() bool {
		answer, err := http.Get("http://" + address + "/readyz")
		if err != nil {
			return false
		}
		defer answer.Body.Close()
		body, err = io.ReadAll(answer.Body)
		return err == nil && answer.StatusCode == http.StatusOK
	})
	_, err := ts.Stdout().Write(body)
	ts.Check(err)
}

// lockHolder returns the process ID in the lock file of the node in dir.
func lockHolder(ts *testscript.TestScript, dir string) int {
	number, _, _ := strings.Cut(strings.TrimSpace(ts.ReadFile(filepath.Join(dir, layout.Lock))), " ")
	pid, err := strconv.Atoi(number)
	ts.Check(err)
	return pid
}

// sendSignal implements "signal NAME HOME", which sends a signal to the node in HOME.
func sendSignal(ts *testscript.TestScript, _ bool, args []string) {
	signals := map[string]syscall.Signal{"TERM": syscall.SIGTERM, "INT": syscall.SIGINT, "HUP": syscall.SIGHUP, "KILL": syscall.SIGKILL, "STOP": syscall.SIGSTOP}
	number, ok := signals[args[0]]
	if !ok {
		ts.Fatalf("no signal %s", args[0])
	}
	ts.Check(syscall.Kill(lockHolder(ts, args[1]), number))
}

// gone implements "gone HOME", which waits until no process holds the lock file in
// HOME.
func gone(ts *testscript.TestScript, _ bool, args []string) {
	dir := ts.MkAbs(args[0])
	waitUntil(ts, args[0]+" is unlocked", func() bool {
		lock, err := home.LockAs(dir, home.StartedAs(dir))
		if err != nil {
			return false
		}
		return lock.Release() == nil
	})
}

// arrives implements "arrives SRC DST", which waits until DST has the content of SRC.
func arrives(ts *testscript.TestScript, _ bool, args []string) {
	want := ts.ReadFile(args[0])
	waitUntil(ts, args[1]+" has arrived", func() bool {
		got, err := os.ReadFile(ts.MkAbs(args[1]))
		return err == nil && string(got) == want
	})
}

// logged implements "logged FILE TEXT", which waits until FILE contains TEXT.
func logged(ts *testscript.TestScript, _ bool, args []string) {
	waitUntil(ts, args[1]+" is logged", func() bool {
		text, err := os.ReadFile(ts.MkAbs(args[0]))
		return err == nil && strings.Contains(string(text), args[1])
	})
}

// takeSocket implements "takes PATH", which replaces a socket with one that closes
// every connection.
func takeSocket(ts *testscript.TestScript, _ bool, args []string) {
	path := ts.MkAbs(args[0])
	ln, err := net.Listen("unix", path+".new")
	ts.Check(err)
	ts.Defer(func() { ln.Close() })
	go func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			conn.Close()
		}
	}()
	ts.Check(os.Rename(path+".new", path))
}

// prints implements "prints TEXT COMMAND ARG...", which repeats a command until its
// output contains TEXT.
func prints(ts *testscript.TestScript, _ bool, args []string) {
	waitUntil(ts, args[0]+" is printed", func() bool {
		_ = ts.Exec(args[1], args[2:]...) // ignore the exit code: only the output matters
		return strings.Contains(ts.ReadFile("stdout"), args[0])
	})
}

// owned implements "owned FILE...", which checks that the wazuh account owns the files.
func owned(ts *testscript.TestScript, _ bool, args []string) {
	uid, _, _ := home.Identity()
	for _, name := range args {
		info, err := os.Stat(ts.MkAbs(name))
		ts.Check(err)
		if status, ok := info.Sys().(*syscall.Stat_t); !ok || int(status.Uid) != uid {
			ts.Fatalf("%s does not belong to the account", name)
		}
	}
}

// createFileStates implements "filestates HOME ROLE [held] [killed]", which creates the
// file state database of a node with that role. With "held", the database records a
// loss of files that awaits the operator's approval. With "killed", it looks as if the
// node hadn't shut down cleanly.
func createFileStates(ts *testscript.TestScript, _ bool, args []string) {
	ctx := context.Background()
	path := filepath.Join(ts.MkAbs(args[0]), "queue/db/cluster.db")
	store, err := filestate.Open(ctx, path, slog.New(slog.DiscardHandler))
	ts.Check(err)
	noon := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	digest := manifest.DigestOf([]byte("x"))
	row := func(file string, state filestate.State, reason string) filestate.Row {
		return filestate.Row{File: file, State: state, Reason: reason, Digest: digest, Since: noon}
	}
	rows := map[string][]filestate.Row{
		"w1": {
			row("etc/rules/a.xml", filestate.Synchronized, ""), row("etc/rules/b.xml", filestate.Pending, ""),
			row("etc/rules/big.xml", filestate.Failed, "too large to be synced"), row("etc/rules/old.xml", filestate.ToBeDeleted, ""),
		},
	}
	if args[1] == "master" {
		rows["m"] = []filestate.Row{row("etc/rules/a.xml", filestate.Synchronized, ""), row("etc/rules/b.xml", filestate.Synchronized, "")}
	}
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		n := filestate.NodeState{
			Node: name, Role: "master", Version: "4.7.5", Connected: true, ConnectedSince: noon, LastSync: noon,
			InStepSince: noon, Files: len(rows[name]), ManifestSum: digest,
		}
		if name == "w1" {
			n.Role, n.Address, n.InStepSince, n.Lag = "worker", "127.0.0.1", time.Time{}, 1500*time.Millisecond
		}
		store.SetNode(n)
		store.Set(name, nil, slices.Values(rows[name]))
	}
	if slices.Contains(args, "held") {
		ts.Check(store.SetHeld(ctx, &filestate.Held{Since: noon, Detail: "7 of 9 synchronised files are gone"}))
	}
	ts.Check(store.Flush(ctx))
	end := func() {}
	if slices.Contains(args, "killed") {
		end = saveFiles(ts, path, path+"-wal")
	}
	ts.Check(store.Close())
	end()
}

// saveFiles reads the named files and returns a function that restores their content.
func saveFiles(ts *testscript.TestScript, names ...string) (restore func()) {
	held := make(map[string][]byte)
	for _, name := range names {
		content, err := os.ReadFile(name)
		ts.Check(err)
		held[name] = content
	}
	return func() {
		for name, content := range held {
			ts.Check(os.WriteFile(name, content, 0o640))
		}
	}
}
