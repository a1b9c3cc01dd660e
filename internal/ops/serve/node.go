package serve

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/feature/dailybackup"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/node"
	"testudo/internal/node/preflight"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/doctor"
	"testudo/internal/ops/recovery"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Node holds the options of a node that runs in this process.
type Node struct {
	Config      *config.Config
	Problems    []config.Problem // problems of Config, for the log
	Failure     error            // why the node can't start with its files, if Config holds its last good settings
	Debug       int              // 1 logs more, 2 even more
	LogToStderr bool
	StayRoot    bool
	AsClusterd  bool // it replaces wazuh-clusterd, and logs in Wazuh's format
	IsDaemon    bool // the parent process exits after Console.Started
	Mounted     mounted.Dirs
	Standing    []*identity.Standing
	Console     Console

	EphemeralWorkers bool // see node.Options
}

// Console is the command that has started a node.
type Console interface {
	// Notice shows a line while the node starts.
	Notice(line string)
	// Started is called each time that the node has started.
	Started()
	// StopReason returns the log line about the signal that ends the node, or "".
	StopReason() string
	// LogRewriter returns the function that completes the commands which log lines suggest.
	LogRewriter(inJSON bool) func(string) string
}

// LoggedError is an error that has ended a node, and that is in its log.
type LoggedError struct{ error }

// Run runs the node until ctx ends or the node fails. Once the log is open, a failure is a
// [LoggedError].
func (n *Node) Run(ctx context.Context) error { return (&runner{Node: *n}).run(ctx) }

// runner is the state of a running Node. A restart replaces its Config and Problems.
type runner struct {
	Node

	log     *logging.Log
	level   slog.LevelVar
	metrics *status.Registry

	losses  *eventloss.Record // nil until the home is locked
	sockets handover.Store
	deliver func(parcel *os.File) error // gives the sockets to the next process; nil if none follows

	detached  bool // detach has run, which a rebuilt node doesn't repeat
	restarted bool // the node has been asked to restart
	isProven  bool // Config holds the settings that were last wholly in force
}

// LogProblems only writes the configuration's errors and warnings to the log, as the node's user.
func (n *Node) LogProblems() error {
	r := &runner{Node: *n}
	_ = r.inherit() // only to close the ports, which no node will serve
	defer r.sockets.Close()
	if err := r.becomeOwner(); err != nil {
		return err
	}
	if err := r.openLog(); err != nil {
		return err
	}
	r.logProblems()
	r.passOn()
	return r.log.Close()
}

func (r *runner) run(ctx context.Context) (err error) {
	inheritErr := r.inherit() // first, so that any failure closes the ports
	defer r.sockets.Close()
	gctune.Tune()
	memoryNote := gctune.Limit()

	as := ""
	if r.AsClusterd {
		as = home.Daemon
	}
	lock, err := home.LockAs(r.Config.Home, as)
	if inUse, ok := errors.AsType[*home.InUseError](err); ok {
		return inUseError(inUse)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	stale, err := r.prepareHome()
	if err != nil {
		return err
	}
	if err := r.becomeOwner(); err != nil {
		return err
	}

	if err := r.openLog(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.log.Close()) }()
	r.logProblems()
	r.openLosses(inheritErr)
	defer r.losses.Flush()
	defer r.passOn()
	if memoryNote != "" {
		r.log.Logger().Info(memoryNote)
	}
	for _, pid := range stale {
		r.log.Logger().Info("Removed the pid file of a node that did not shut down cleanly.", slog.Int("pid", pid))
	}

	if err := r.serve(ctx, lock); err != nil {
		r.log.Logger().Error(err.Error())
		return LoggedError{err}
	}
	return nil
}

// prepareHome removes the remains of earlier runs, and creates missing directories. It returns the
// processes whose pid files it has removed.
func (r *runner) prepareHome() (stale []int, err error) {
	dir := r.Config.Home
	stale, err = home.ClearPIDs(dir)
	if inUse, ok := errors.AsType[*home.InUseError](err); ok {
		return nil, fmt.Errorf("a Wazuh cluster daemon is running in %s (process %d); stop it first", inUse.Home, inUse.PID)
	}
	if err != nil {
		return nil, err
	}
	if err := home.CleanQueue(dir); err != nil {
		return nil, err
	}
	home.MakeWorkDirectories(dir)
	if r.Config.ServesAPI() {
		home.MakeAPIDirectories(dir)
	}
	return stale, nil
}

func inUseError(e *home.InUseError) error {
	if home.WasReserved(e.Home) {
		return fmt.Errorf("another command, such as an import of agents, is changing %s; start the node when it has finished", e.Home)
	}
	if e.PID == 0 {
		return fmt.Errorf("another node is running in %s; each node needs its own home", e.Home)
	}
	return fmt.Errorf("another node is running in %s (process %d); each node needs its own home", e.Home, e.PID)
}

// serve runs the node. If another process, such as a Wazuh daemon, takes over the
// socket of one of the node's services, serve rebuilds the node without that service
// and runs it again. It also rebuilds the node when the API asks for a restart.
func (r *runner) serve(process context.Context, lock *home.DirLock) error {
	hangup := make(chan os.Signal, 1) // registered early, because an unhandled SIGHUP ends the process
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	o := r.nodeOptions(lock)
	r.mergeSetAside(process)
	if r.Failure != nil {
		r.delayRetention()
	}
	for {
		ctx, stop := context.WithCancel(process)
		o.Config = r.Config
		o.Metrics = r.metrics
		o.StartFailure = r.Failure
		o.Guard = newProtected(r.Config, o.Log).guard
		o.Restart = func(cfg *config.Config, warnings []config.Problem) {
			r.Config = cfg
			r.Problems = warnings
			r.Failure = nil
			r.restarted = true
			r.isProven = false
			stop()
		}
		built, err := r.build(ctx, o)
		if err == nil {
			err = r.runNode(process, ctx, built, hangup)
		}
		stop()

		switch taken, ok := errors.AsType[*selfrepair.TakenError](err); {
		case ok:
			o.SteppedAside = append(o.SteppedAside, taken)
			if r.Config == o.Config { // unless an API restart has loaded a new configuration
				r.Config = built.Config() // reuse the old node's, so that external services stay external
			}
		case r.Config != o.Config && process.Err() == nil:
			if err != nil {
				r.log.Logger().Error(err.Error())
			}
			r.logProblems()
		case err != nil && process.Err() == nil && !built.HasStarted() && r.fallBack(err):
		case err != nil && !built.HasStarted() && r.Failure != nil && r.Failure.Error() != err.Error():
			return fmt.Errorf("%w. The last good settings fail too: %w", r.Failure, err)
		default:
			return err
		}
		r.resetMetrics()
		if r.Config.Testudo.Log.Format != o.Config.Testudo.Log.Format {
			old := r.log
			if err := r.openLog(); err != nil {
				r.log = old
				return err
			}
			o.Log = r.log.Logger()
			_ = old.Close() // the new log is in use
		}
	}
}

// nodeOptions returns the options that don't depend on the node's settings.
func (r *runner) nodeOptions(lock *home.DirLock) node.Options {
	o := node.Options{
		Log:         r.log.Logger(),
		Lock:        lock,
		Sockets:     &r.sockets,
		Losses:      r.losses,
		SetLogLevel: r.setLogLevel,
		Mounted:     r.Mounted,
		Standing:    r.Standing,

		EphemeralWorkers: r.EphemeralWorkers,
	}
	dir := r.Config.Home
	o.Doctor = func(ctx context.Context, q remotectl.DoctorQuery) any {
		if q.Glance {
			return doctor.Glance(ctx, dir)
		}
		return doctor.Examine(ctx, dir)
	}
	o.BackUp = func(ctx context.Context, job dailybackup.Job) (dailybackup.Saved, error) {
		return recovery.SaveDaily(ctx, dir, job)
	}
	return o
}

// delayRetention makes the retention wait if the last good settings replace broken files.
func (r *runner) delayRetention() {
	broken, _ := config.Load(config.LoadOptions{Home: r.Config.Home}) // r.Failure has the problems
	if err := retentiondelay.AddRevived(r.Config, broken); err != nil {
		r.log.Logger().Warn("Can't delay the retention of the last good settings, "+
			"so the node deletes no alerts until the files are mended.", "error", err)
		r.Config.Testudo.Retention = config.RetentionSettings{}
	}
}

// fallBack makes the node's next start use its last good settings, and reports whether there
// are any to try. At the start of the process, wazuh-clusterd and a node with another ossec.conf
// fall back only if they follow the cluster's settings.
func (r *runner) fallBack(cause error) bool {
	if r.isProven {
		return false
	}
	cfg, err := lastgood.Proven(r.Config)
	if err != nil {
		r.log.Logger().Warn("Can't read the last good settings, so the node can't return to them.", "error", err)
	}
	ownsFiles := !r.AsClusterd && r.Config.ConfFile == filepath.Join(r.Config.Home, config.ConfPath)
	mayFallBack := cfg != nil && (ownsFiles || r.restarted || cfg.Follows())
	if !mayFallBack {
		return false
	}
	if err := retentiondelay.AddRevived(cfg, r.Config); err != nil {
		r.log.Logger().Warn("Can't delay the retention of the last good settings, so the node doesn't return to them.",
			"error", err)
		return false
	}
	r.Config = cfg
	r.Failure = errors.Join(r.Failure, cause)
	r.isProven = true
	return true
}

// runNode runs a node together with the tasks that maintain the log, and closes it.
func (r *runner) runNode(process, ctx context.Context, built node.Node, hangup <-chan os.Signal) error {
	defer built.Close()
	if err := r.detach(); err != nil {
		return err
	}
	tasks := lifecycle.New(r.log.Logger())
	tasks.Add("log", r.log.Run)
	tasks.Add("node", built.Run)
	tasks.Add("reload", r.reload(built, hangup))
	tasks.Add("signal", r.logSignal(ctx.Done()))
	tasks.Add("start", r.reportStart(built), lifecycle.OptionalEnd)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	tasks.Add("handover", func(task context.Context) error {
		if wakeup.Wait(task, ctx.Done()) {
			r.prepareStop(process, built)
			stop()
		}
		return nil
	}, lifecycle.OptionalEnd)
	return tasks.Run(running)
}

// detach prepares a daemon for the exit of its parent process.
func (r *runner) detach() error {
	if !r.IsDaemon || r.detached {
		return nil
	}
	r.detached = true
	if err := os.Chdir("/"); err != nil { // so that the old working directory can be unmounted
		return fmt.Errorf("become a daemon: %w", err)
	}
	if r.Failure != nil {
		r.Console.Notice("The node starts with its last good settings: " + r.Failure.Error())
	}
	if !r.AsClusterd { // warn on the terminal about unreadable logs, or a new user waits in vain for alerts
		for _, p := range preflight.LocalLogs(r.Config, true) {
			r.Console.Notice(p.String())
		}
	}
	return nil
}

// maxStartWait bounds the wait for the analysis, which doesn't load rules while a
// program keeps writing their files.
const maxStartWait = time.Minute

// reportStart returns a task that notifies systemd, or the daemon's parent process, once the node
// has tried to start its analysis. If the node ends before that, they keep waiting for the error
// or the rebuilt node.
func (r *runner) reportStart(built node.Node) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-built.AnalysisTried():
		case <-time.After(maxStartWait):
			r.Console.Notice("The node is running, but hasn't loaded its rules yet; see its log.")
		case <-ctx.Done():
			return nil
		}
		if err := sdnotify.Ready(); err != nil {
			r.log.Logger().Debug("Can't notify systemd of readiness", "error", err)
		}
		r.Console.Started()
		r.releaseStart(ctx)
		return nil
	}
}

// releaseStart returns the memory of the start, once the services have done their first work.
func (r *runner) releaseStart(ctx context.Context) {
	const settleTime = 5 * time.Second
	if !lifecycle.Sleep(ctx, settleTime) {
		return
	}
	if err := gctune.ReleaseStart(); err != nil {
		r.log.Logger().Debug("Can't unmap the program's pages; they stay in the resident set.", "error", err)
	}
}

// reload returns a task that reopens the log and applies the settings on each SIGHUP.
func (r *runner) reload(built node.Node, hangup <-chan os.Signal) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		for {
			select {
			case <-hangup:
			case <-ctx.Done():
				return nil
			}
			if err := r.log.Reopen(); err != nil {
				r.log.Logger().Error("Can't reopen the log; still writing to the old file.", slog.Any("err", err))
			} else {
				r.log.Logger().Info("Reopened the log.")
			}
			_ = built.ReloadUnlessHeld(ctx) // it logs its errors
		}
	}
}

func (r *runner) resetMetrics() {
	r.metrics = node.NewRegistry(r.Config.Cluster.NodeName, string(r.Config.Cluster.Role))
}

// becomeOwner gives up root for the home's owner, unless StayRoot is set.
func (r *runner) becomeOwner() error {
	if r.StayRoot {
		return nil
	}
	if err := home.ChownToNode(r.Config); err != nil {
		return err
	}
	return home.Become(home.Owner(r.Config.Home))
}
