package settings

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/pairtest"
	"testudo/internal/testkit/testlog"
)

const confText = `<ossec_config>
  <cluster>
    <node_name>%s</node_name>
    <node_type>master</node_type>
    <key>%s</key>
    <nodes><node>192.0.2.1</node></nodes>
  </cluster>
  <auth>
    <port>%d</port>
    <use_password>no</use_password>
  </auth>
  <alerts>
    <log_alert_level>3</log_alert_level>
  </alerts>
</ossec_config>
`

func TestMain(m *testing.M) {
	long.UseMemory()
	testlog.Compacting(m).Run()
}

// testNode is a home with a Keeper, whose reloads record the level of alerts.
type testNode struct {
	t         *testing.T
	name, dir string
	log       *check.Log
	health    *status.Board
	keeper    *Keeper
	level     atomic.Int64
	accept    atomic.Bool // the operator has run "files --accept"
	role      identity.Role

	roleHealth *status.Board
	master     *Master
	worker     *Worker
	stop       func()
}

func newNode(t *testing.T, name, follow string) *testNode {
	n := &testNode{t: t, name: name, dir: t.TempDir(), log: check.NewLog(), stop: func() {}}
	n.write(config.ConfPath, fmt.Sprintf(confText, name, strings.Repeat(name, 32), 2000+int(name[0])))
	n.write(layout.Settings, "settings:\n  follow: "+follow+"\n")
	for i := range 4 {
		n.write(fmt.Sprintf("ruleset/rules/%d.xml", i), "<group/>")
	}
	check.Must(t, os.MkdirAll(n.path(layout.DatabaseDir), 0o750), os.MkdirAll(n.path(layout.RunDir), 0o750))
	n.start()
	t.Cleanup(func() { n.stop() })
	return n
}

// start does what a new process does, and returns the notes of Recover.
func (n *testNode) start() string {
	n.stop()
	notes, err := Recover(config.LoadOptions{Home: n.dir})
	cfg, problems := config.Load(config.LoadOptions{Home: n.dir})
	root, openErr := confine.Open(n.dir)
	check.Must(n.t, err, config.Error(problems), openErr)
	n.t.Cleanup(func() { _ = root.Close() })
	n.health = status.NewBoard()
	n.keeper = NewKeeper(Config{Node: cfg, Home: root, Health: n.health, Log: n.log.Logger(), Reload: func(context.Context) error {
		cfg, problems := config.Load(cfg.ReloadOptions())
		n.level.Store(int64(cfg.Analysis.LogAlertLevel))
		return config.Error(problems)
	}})
	return strings.Join(notes, "\n")
}

func (n *testNode) run(task func(context.Context) error, disconnect func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { _ = task(ctx) })
	n.stop = sync.OnceFunc(func() { disconnect(); cancel(); done.Wait() })
}

func (n *testNode) lead(lease ledger.Lease) {
	n.stop()
	n.roleHealth.ClearOwn()
	n.roleHealth = n.health.Scope()
	n.master = NewMaster(n.t.Context(), n.keeper, MasterConfig{
		Lease: lease, Health: n.roleHealth, TakeDecision: func(context.Context) (bool, error) { return n.accept.Swap(false), nil },
		SetHeld: func(context.Context, string) error { return nil },
		CheckRuleset: func(_ *config.Config, shipped map[string][]byte) error {
			if string(shipped["ruleset/rules/0.xml"]) == "broken" {
				return os.ErrInvalid
			}
			return nil
		},
	})
	n.run(n.master.Run, func() {})
}

func (n *testNode) follow(master *testNode) {
	n.stop()
	n.roleHealth.ClearOwn()
	n.roleHealth = n.health.Scope()
	n.worker = NewWorker(n.keeper, n.roleHealth)
	_, _, disconnect := pairtest.Connect(n.t, n.name, false, func(e *pairtest.End) {
		if n.role != "" {
			e.SetIdentity(&identity.Peer{Name: n.name, Role: n.role})
		}
		pairtest.Of(master.master.Offer)(e)
	}, pairtest.Of(n.worker.Offer))
	n.run(n.worker.Run, disconnect)
	aSecond()
}

// pair returns a fixed master a and its follower b.
func pair(t *testing.T) (a, b *testNode) {
	a, b = newNode(t, "a", "auto"), newNode(t, "b", "true")
	a.lead(nil)
	b.follow(a)
	return a, b
}

func aSecond() { pairtest.Quiet(time.Second) }

// aWhile is long enough for a follower to look at its files, and for a retry.
func aWhile() { pairtest.Quiet(retryTime + 2*idlePoll) }

func (n *testNode) path(file string) string { return filepath.Join(n.dir, file) }

func (n *testNode) write(file, text string) {
	check.Must(n.t, os.MkdirAll(filepath.Dir(n.path(file)), 0o750), os.WriteFile(n.path(file)+"~", []byte(text), 0o640), os.Rename(n.path(file)+"~", n.path(file)))
}

func (n *testNode) read(file string) string {
	text, _ := os.ReadFile(n.path(file))
	return string(text)
}

func (n *testNode) edited(old, text string) string {
	n.t.Helper()
	n.wantFile(config.ConfPath, old)
	return strings.Replace(n.read(config.ConfPath), old, text, 1)
}

func (n *testNode) edit(old, text string) {
	n.t.Helper()
	n.write(config.ConfPath, n.edited(old, text))
}

func (n *testNode) add(sections string) { n.edit("</ossec_config>", sections+"\n</ossec_config>") }

func (n *testNode) wantFile(file string, parts ...string) {
	n.t.Helper()
	for _, part := range parts {
		if !strings.Contains(n.read(file), part) {
			n.t.Fatalf("%s of %s lacks %q:\n%s\n%s", file, n.name, part, n.read(file), n.log)
		}
	}
}

func (n *testNode) wantNoFile(files ...string) {
	n.t.Helper()
	for _, file := range files {
		if _, err := os.Lstat(n.path(file)); err == nil {
			n.t.Fatalf("%s has %s", n.name, file)
		}
	}
}

func (n *testNode) wantLevel(level int64) {
	n.t.Helper()
	if n.level.Load() != level {
		n.t.Fatalf("%s runs with level %d, want %d\n%s", n.name, n.level.Load(), level, n.log)
	}
}

// wantCondition checks that a condition has the text, or isn't raised if the text is empty.
func (n *testNode) wantCondition(name, text string) {
	n.t.Helper()
	all := n.health.All()
	at := slices.IndexFunc(all, func(c status.Condition) bool { return c.Name == name })
	if (at >= 0) != (text != "") || at >= 0 && !strings.Contains(all[at].Detail, text) {
		n.t.Fatalf("%s has the conditions %v; want %s with %q\n%s", n.name, all, name, text, n.log)
	}
}

// saved returns all saved edits of a file.
func (n *testNode) saved(file string) (all string) {
	names, _ := filepath.Glob(n.path(undonePrefix + "*/" + file))
	for _, name := range names {
		all += n.read(strings.TrimPrefix(name, n.dir))
	}
	return all
}
