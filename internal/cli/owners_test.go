package cli

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/osthread"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
	"testudo/internal/testkit/shortdir"
)

const (
	ordinaryID = 4243
	accountID  = 4244
)

// ownersHomes are the homes of testdata/owners.list.
var ownersHomes = []string{"m", "r", "b", "c", "w"}

// TestOwners_UsersHome checks that root leaves only the user's files in a user's home.
func TestOwners_UsersHome(t *testing.T) {
	for name, hasAccount := range map[string]bool{"with the account": true, "without it": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t, hasAccount)
			for _, name := range ownersHomes {
				dir := filepath.Join(m.dir, name)
				check.Must(t, os.Mkdir(dir, 0o750), os.Chown(dir, ordinaryID, ordinaryID))
			}
			for _, line := range ownersScript(t) {
				m.run(line)
				m.expect(line, func(_ string, owner fileowner.Owner) bool {
					return owner == fileowner.Owner{UID: ordinaryID, GID: ordinaryID}
				})
			}
			m.expect("the script, whose files of state each need a row in package layout", func(name string, _ fileowner.Owner) bool {
				_, hasRow := layout.Find(name)
				return hasRow || !strings.HasPrefix(name, layout.DatabaseDir+"/")
			})
		})
	}
}

// rootKeeps matches what belongs to root in a home that it shares with the account.
var rootKeeps = regexp.MustCompile(`^(\.|bin|queue|var|ruleset.*|api|api/configuration(/api.yaml|/ssl.*)?|` +
	`etc/(ossec.conf|authd.pass|testudo.yaml|testudo-version.json|.*internal_options.conf)|backup/(db/before-restore-.*|own.tgz))$`)

// TestOwners_PackagedHome checks that the account gets its files, and none of root's.
func TestOwners_PackagedHome(t *testing.T) {
	m := newMachine(t, true)
	for _, line := range []string{
		"testudo init --unattended $M",
		"testudo groups add web && testudo agents add web && testudo ruleset import sigma",
		"testudo node --daemon && testudo stop",
		"rm m/ruleset/rules/046* && testudo ruleset install",
		"testudo backup m/backup/own.tgz",
		"testudo restore m/backup/own.tgz --yes",
		"testudo restore m/backup/own.tgz --yes --home r",
	} {
		m.run(line)
		m.expect(line, func(name string, owner fileowner.Owner) bool { return owner.IsRoot() == rootKeeps.MatchString(name) })
	}
}

// TestOwners_ScriptHasEveryCommand makes the author of a new command decide whether it writes in a home.
func TestOwners_ScriptHasEveryCommand(t *testing.T) {
	exempt := regexp.MustCompile(`^(` +
		`status|files|replay|alerts (top|count|show|follow|verify)|agents (show|setup|data|key)|` + // they only read
		`report|fleet .*|vulnerabilities (summary|show|cves|agents|list|uncovered|accepted)|` +
		`groups list|users (list|show)|ruleset (check|test|coverage)|` +
		`(ctl|config|api) .*|agents restart|firewall (list|remove)|simulate (enrol|fleet)|` + // they ask a running service
		`execd|firewall serve|` + // they only create a socket, with home.AsOwner
		`silences .*|alerts (inbox|history|take|release|close|reopen|note)|` + // the running master writes their files
		`destinations (test|add (teams|discord|pagerduty|webhook|syslog))|` + // the first writes nothing; the others write as "add slack" does
		`witness|` + // "node" runs it in the script
		`enrol|demo|bench.*|help|completion|version)$`) // they have no home, or their own
	script := strings.Join(ownersScript(t), "\n")
	for _, verb := range verbsBelow(model()) {
		if name := verb.Path(); verb.Leaf() && !exempt.MatchString(name) && !strings.Contains(script, "testudo "+name) {
			t.Errorf("testdata/owners.list doesn't run %q; add it there, or exempt it here", name)
		}
	}
}

func ownersScript(t *testing.T) []string {
	text, err := os.ReadFile("testdata/owners.list")
	check.Must(t, err)
	return slices.DeleteFunc(strings.Split(string(text), "\n"), func(line string) bool { return line == "" || line[0] == '#' })
}

// machine runs commands as root, with accounts of its own. Only the goroutine that created it may use it.
type machine struct {
	t   *testing.T
	dir string
	env []string
}

func newMachine(t *testing.T, hasAccount bool) *machine {
	need.Root.Require(t)
	need.Mount.Require(t)
	m := &machine{t: t, dir: shortdir.New(t)}
	files := map[string]string{
		"passwd":         "root:x:0:0::/:/bin/sh\n",
		"group":          "root:x:0:\n",
		"sigma/rule.yml": "title: A\nlevel: high\nstatus: stable\nlogsource: {product: linux}\ndetection: {keywords: [unusual], condition: keywords}\n",
		"kev.json":       `{"dateReleased": "2024-01-01T12:00:00Z", "count": 1, "vulnerabilities": [{"cveID": "CVE-2024-1001"}]}`,
		"attack.json": `{"type": "bundle", "objects": [{"type": "attack-pattern", "id": "attack-pattern--1", "name": "A",
			"kill_chain_phases": [{"kill_chain_name": "mitre-attack", "phase_name": "b"}],
			"external_references": [{"source_name": "mitre-attack", "external_id": "T9000", "url": "https://example.org"}]},
			{"type": "x-mitre-tactic", "id": "x-mitre-tactic--1", "name": "B", "x_mitre_shortname": "b",
			"external_references": [{"source_name": "mitre-attack", "external_id": "TA9001", "url": "https://example.org"}]}]}`,
	}
	if hasAccount {
		files["passwd"] += fmt.Sprintf("%s:x:%d:%[2]d::/:/bin/false\n", home.Account, accountID)
		files["group"] += fmt.Sprintf("%s:x:%d:\n", home.Account, accountID)
	}

	osthread.Claim()
	check.Must(t, unix.Unshare(unix.CLONE_NEWNS))
	check.Must(t, unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	check.Must(t, os.Chmod(m.dir, 0o755), os.Mkdir(filepath.Join(m.dir, "sigma"), 0o755))
	for name, text := range files {
		check.Must(t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o644))
	}
	for _, name := range []string{"passwd", "group"} {
		check.Must(t, unix.Mount(filepath.Join(m.dir, name), "/etc/"+name, "", unix.MS_BIND, ""))
	}

	const flags = "%s=--name %s --listen 127.0.0.1 --port %d"
	const ports = " --metrics off --enrol-port %d --agent-port %d --api-port %d"
	port := func() int { return freeport.New(t) }
	m.env = []string{
		"PATH=" + os.Getenv("PATH"), "GOGC=" + os.Getenv("GOGC"), "TESTUDO_HOME=m", "TESTUDO_LOCAL_LOGS=false",
		fmt.Sprintf(flags+ports, "M", "m", port(), port(), port(), port()),
		fmt.Sprintf(flags+ports, "B", "b", port(), port(), port(), port()),
		fmt.Sprintf(flags+ports, "C", "c", port(), port(), port(), port()),
		fmt.Sprintf(flags, "W", "w", port()),
	}
	t.Cleanup(func() {
		for _, name := range ownersHomes {
			if pid, _ := home.LockOwner(filepath.Join(m.dir, name)); pid > 0 {
				m.run("testudo stop --home " + name)
			}
		}
	})
	return m
}

func (m *machine) run(line string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, "sh", "-c", line)
	cmd.Dir = m.dir
	cmd.Env = m.env
	cmd.WaitDelay = 10 * time.Second
	if output, err := cmd.CombinedOutput(); err != nil {
		m.t.Fatalf("%s: %v\n%s", line, err, output)
	}
}

// expect checks every entry of every home. It waits, because a node that stays root sets the
// owner of a file just after creating it.
func (m *machine) expect(after string, isRight func(name string, owner fileowner.Owner) bool) {
	m.t.Helper()
	check.Within(m.t, 10*time.Second, func() string {
		var wrong []string
		for _, dir := range ownersHomes {
			tree := os.DirFS(filepath.Join(m.dir, dir))
			_ = fs.WalkDir(tree, ".", func(name string, _ fs.DirEntry, _ error) error { // files come and go
				if info, err := fs.Lstat(tree, name); err == nil && !isRight(name, fileowner.Of(info)) {
					wrong = append(wrong, fmt.Sprintf("%s/%s, of %v", dir, name, fileowner.Of(info)))
				}
				return nil
			})
		}
		if wrong == nil {
			return ""
		}
		return fmt.Sprintf("wrong after %s:\n%s", after, strings.Join(wrong, "\n"))
	})
}
