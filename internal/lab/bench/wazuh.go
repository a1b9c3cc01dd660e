package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/tcpport"
	"testudo/internal/platform/unixsock"
)

// daemon is one of Wazuh's programs, and the socket that it serves once it is ready.
type daemon struct{ program, socket string }

var (
	wazuhDB   = daemon{"bin/wazuh-db", layout.DatabaseSocket}
	analysisd = daemon{"bin/wazuh-analysisd", layout.AnalysisSocket}
	remoted   = daemon{"bin/wazuh-remoted", layout.ListenerSocket}
	execd     = daemon{"bin/wazuh-execd", layout.SocketDir + "/com"}
	monitord  = daemon{"bin/wazuh-monitord", layout.SocketDir + "/monitor"}
)

// wazuhCopy is Wazuh as a manager. It runs copies of an installation's daemons in a new home, which
// they find by the path of their own program.
type wazuhCopy struct {
	home string
	zone zone

	address  string // where agents connect
	freePort func()
	pids     []int
	group    int       // the daemons' process group
	lifeline io.Closer // closing it kills the group
	running  sync.WaitGroup
}

func (w *wazuhCopy) path(name string) string { return filepath.Join(w.home, name) }
func (w *wazuhCopy) processes() []int        { return w.pids }
func (w *wazuhCopy) isIndexed() bool         { return true }
func (w *wazuhCopy) String() string          { return fmt.Sprint("processes ", w.pids) }

// replaceDatabases needs no restart, because wazuh-db knows nothing about a file until it opens it.
func (w *wazuhCopy) replaceDatabases(_ context.Context, replace func() error) error { return replace() }

// start copies the installation in from, and starts the daemons that the load needs. The caller
// must call close, also after an error.
func (w *wazuhCopy) start(ctx context.Context, from string, l load, keys []agent.Key) error {
	ports, release, err := tcpport.Reserve(1)
	if err != nil {
		return err
	}
	w.address = fmt.Sprintf("127.0.0.1:%d", ports[0])
	w.freePort = release
	if err := w.makeHome(from, ports[0], keys); err != nil {
		return err
	}
	if err := w.startGroup(); err != nil {
		return err
	}
	if err := w.add(ctx, wazuhDB); err != nil {
		return err
	}
	if err := w.register(ctx, keys); err != nil {
		return fmt.Errorf("add the agents to Wazuh's database: %w", err)
	}
	switch {
	case l.isFlood():
		return w.add(ctx, analysisd)
	case l.isIdle():
		return w.add(ctx, analysisd, remoted, execd, monitord)
	default:
		return w.add(ctx, analysisd, remoted)
	}
}

// startGroup starts a process group whose leader kills it when this program ends, in whatever way.
// The kernel's signal at a parent's death wouldn't reach daemons that fork or change their account.
func (w *wazuhCopy) startGroup() error {
	leader := exec.Command("/bin/sh", "-c", "read line; kill -s KILL 0")
	leader.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := leader.StdinPipe()
	if err != nil {
		return err
	}
	if err := leader.Start(); err != nil {
		return err
	}
	w.group = leader.Process.Pid
	w.lifeline = input
	w.running.Go(func() { _ = leader.Wait() }) // it kills itself too
	return nil
}

func (w *wazuhCopy) close() (err error) {
	if w.lifeline != nil {
		err = w.lifeline.Close()
	}
	w.running.Wait()
	if w.freePort != nil {
		w.freePort()
	}
	return err
}

// add starts daemons that work by day.
func (w *wazuhCopy) add(ctx context.Context, daemons ...daemon) error {
	for _, d := range daemons {
		pid, err := w.launch(ctx, d, w.zone)
		if err != nil {
			return err
		}
		w.pids = append(w.pids, pid)
	}
	return nil
}

// launch starts a daemon, and returns the process that serves its socket: wazuh-remoted leaves
// that to a child.
func (w *wazuhCopy) launch(ctx context.Context, d daemon, z zone, flags ...string) (pid int, err error) {
	output, err := os.Create(w.path(d.program + ".out"))
	if err != nil {
		return 0, err
	}
	defer output.Close()
	cmd := exec.Command(w.path(d.program), append(flags, "-f")...) //nolint:gosec // the user has named the installation
	cmd.Dir = w.home
	cmd.Env = []string{"TZ=" + z.posix()}
	cmd.Stdout, cmd.Stderr = output, output
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: w.group}
	if err := cmd.Start(); err != nil {
		return 0, err
	}

	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	w.running.Go(func() {
		if err := cmd.Wait(); err != nil {
			fail(err)
		}
	})
	ctx, cancel := context.WithTimeout(ctx, connectTime)
	defer cancel()
	err = poll.UntilTrue(ctx, countEvery, func() bool {
		peer, err := unixsock.PeerAt(ctx, w.path(d.socket))
		pid = int(peer.PID)
		return err == nil
	})
	if err != nil {
		text, _ := os.ReadFile(output.Name()) // it only explains the error
		return 0, fmt.Errorf("start %s: %w\n%s", d.program, context.Cause(ctx), text[max(len(text)-1000, 0):])
	}
	return pid, nil
}

// register adds the agents to the database, as wazuh-authd would.
func (w *wazuhCopy) register(ctx context.Context, keys []agent.Key) error {
	db, err := wdb.ConnectHome(ctx, w.home)
	if err != nil {
		return err
	}
	defer db.Close()
	commands := make([]string, 0, 1+2*len(keys))
	commands = append(commands, "insert-agent-group "+agent.DefaultGroup)
	const (
		insert   = `insert-agent {"id":%d,"name":%q,"register_ip":"any","date_add":%d}`
		setGroup = `set-agent-groups {"mode":"override","sync_status":"synced","data":[{"id":%d,"groups":[%q]}]}`
	)
	for _, key := range keys {
		commands = append(commands,
			fmt.Sprintf(insert, int(key.ID), key.Name, time.Now().Unix()),
			fmt.Sprintf(setGroup, int(key.ID), agent.DefaultGroup))
	}
	for _, command := range commands {
		if err := db.Do(ctx, "global "+command); err != nil {
			return err
		}
	}
	return nil
}

// version returns a text such as "4.14.7".
func (w *wazuhCopy) version(ctx context.Context) string {
	cmd := exec.CommandContext(ctx, w.path(analysisd.program), "-V") //nolint:gosec // as in launch
	text, _ := cmd.CombinedOutput()                                  // the exit code is always 1
	_, rest, found := strings.Cut(string(text), "Wazuh v")
	if !found {
		return "unknown"
	}
	version, _, _ := strings.Cut(rest, " ")
	return version
}

// monitordDelay covers the ten seconds that wazuh-monitord sleeps before it first reads the date.
const monitordDelay = 13 * time.Second

// shortenDay has nothing to do, because finishDay chooses its own midnight.
func (w *wazuhCopy) shortenDay(context.Context) (time.Time, error) { return time.Now(), nil }

// finishDay starts wazuh-monitord in a zone where the day has a few seconds left. Testudo does its
// own nightly work in the meantime.
func (w *wazuhCopy) finishDay(ctx context.Context) (expense, error) {
	z := w.zone.until(time.Now().Add(monitordDelay))
	pid, err := w.launch(ctx, monitord, z, "-w", "0")
	if err != nil {
		return expense{}, err
	}
	if time.Now().After(z.midnight) {
		return expense{}, errMidnight
	}
	before, beforeErr := localcluster.UsageOf(pid)
	if err := (dayFiles{w.home, z}).awaitFinished(ctx, pid); err != nil {
		return expense{}, err
	}
	after, afterErr := localcluster.UsageOf(pid)
	return expenseOf(after).minus(expenseOf(before)), errors.Join(beforeErr, afterErr)
}
