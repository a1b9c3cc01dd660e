package nodecmd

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

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/upkeep"
	"testudo/internal/node"
	"testudo/internal/node/mounted"
	"testudo/internal/node/preflight"
	"testudo/internal/node/remotectl"
	"testudo/internal/node/restart"
	"testudo/internal/ops/doctor"
	"testudo/internal/platform/garbage"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/screen"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
)

// runner runs one node in this process.
type runner struct {
	*command.Env
	cfg      *config.Config
	problems []config.Problem
	debug    int  // number of -d flags
	stderr   bool // copy the log to standard error
	stayRoot bool
	original bool // invoked as wazuh-clusterd: use Wazuh's exit codes and log format

	mounted  mounted.Dirs
	standing []*identity.Standing

	log     *logging.Log
	level   slog.LevelVar
	metrics *status.Registry

	detached  bool  // detach has run, which a rebuilt node doesn't repeat
	restarted bool  // the node has been asked to restart
	failure   error // why the node couldn't start with its files, if cfg holds its last good settings
}

// refuse reports the configuration problems and sets exit code 1.
func (r *runner) refuse() error {
	if err := r.reportProblems(); err != nil {
		return err
	}
	return command.CodeError(command.ExitFailed)
}

// reportProblems writes the configuration's errors and warnings to the log and to
// standard error.
func (r *runner) reportProblems() error {
	if !r.stderr {
		for _, p := range r.problems {
			fmt.Fprintln(r.Err, p)
		}
	}
	if err := r.becomeOwner(); err != nil {
		return err
	}
	if err := r.openLog(); err != nil {
		return err
	}
	r.logProblems()
	return r.log.Close()
}

// run runs the node until a signal ends it or it fails.
func (r *runner) run() (err error) {
	garbage.Tune()
	sized := garbage.Limit()
	as := ""
	if r.original {
		as = clusterdName
	}
	lock, err := home.LockAs(r.cfg.Home, as)
	if inUse, ok := errors.AsType[*home.InUseError](err); ok {
		return r.inUse(inUse)
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	stale, err := home.ClearPIDs(r.cfg.Home)
	if inUse, ok := errors.AsType[*home.InUseError](err); ok {
		return fmt.Errorf("a Wazuh cluster daemon is running in %s (process %d); stop it first", inUse.Home, inUse.PID)
	} else if err != nil {
		return err
	}
	if err := home.CleanQueue(r.cfg.Home); err != nil {
		return err
	}
	home.MakeWorkDirectories(r.cfg.Home)
	if r.cfg.ServesAPI() {
		home.MakeAPIDirectories(r.cfg.Home)
	}
	if err := r.becomeOwner(); err != nil {
		return err
	}
	if err := r.openLog(); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.log.Close()) }()
	r.logProblems()
	if sized != "" {
		r.log.Logger().Info(sized)
	}
	for _, pid := range stale {
		r.log.Logger().Info("Removed the pid file of a node that did not shut down cleanly.", slog.Int("pid", pid))
	}
	if err := r.serve(lock); err != nil {
		return r.failed(err)
	}
	return nil
}

// failed reports the error that ended the node. If the program was started as
// wazuh-clusterd, the exit code is nevertheless 0, as in Wazuh.
func (r *runner) failed(err error) error {
	r.log.Logger().Error(err.Error())
	if !r.stderr {
		// After a daemon has started, r.err is a closed pipe, so this write has no
		// effect.
		fmt.Fprintf(r.Err, "%s: %s\n", filepath.Base(r.Args[0]), screen.OneLine(err.Error()))
	}
	if r.original {
		return command.CodeError(command.ExitDone)
	}
	return command.CodeError(command.ExitFailed)
}

func (r *runner) inUse(e *home.InUseError) error {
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
func (r *runner) serve(lock *home.DirLock) error {
	hangup := make(chan os.Signal, 1) // registered early, because an unhandled SIGHUP ends the process
	signal.Notify(hangup, syscall.SIGHUP)
	defer signal.Stop(hangup)
	o := node.Options{Log: r.log.Logger(), Lock: lock, SetLogLevel: r.setLogLevel, Mounted: r.mounted, Standing: r.standing}
	dir := r.cfg.Home
	o.Doctor = func(ctx context.Context, q remotectl.DoctorQuery) any {
		if q.Glance {
			return doctor.Glance(ctx, dir)
		}
		return doctor.Examine(ctx, dir)
	}
	for {
		ctx, stop := context.WithCancel(r.Ctx)
		o.Config, o.Metrics, o.StartFailure = r.cfg, r.metrics, r.failure
		o.Restart = func(cfg *config.Config, warnings []config.Problem) {
			r.cfg, r.problems, r.restarted, r.failure = cfg, warnings, true, nil
			stop()
		}
		built, err := node.New(ctx, o)
		if err == nil {
			err = r.runNode(ctx, built, hangup)
		}
		stop()
		switch taken, ok := errors.AsType[*upkeep.TakenError](err); {
		case ok:
			o.SteppedAside = append(o.SteppedAside, taken)
			if r.cfg == o.Config { // unless an API restart has loaded a new configuration
				r.cfg = built.Config() // reuse the old node's, so that external services stay external
			}
		case r.cfg != o.Config && r.Ctx.Err() == nil:
			if err != nil {
				r.log.Logger().Error(err.Error())
			}
			r.logProblems()
		case err != nil && r.Ctx.Err() == nil && !built.HasStarted() && r.fallBack(err):
		case err != nil && !built.HasStarted() && r.failure != nil && r.failure.Error() != err.Error():
			return fmt.Errorf("%w. The last good settings fail too: %w", r.failure, err)
		default:
			return err
		}
		r.resetMetrics()
		if r.cfg.Testudo.Log.Format != o.Config.Testudo.Log.Format {
			old := r.log
			if err := r.openLog(); err != nil {
				r.log = old
				return err
			}
			o.Log, _ = r.log.Logger(), old.Close()
		}
	}
}

// fallBack makes the node's next start use its last good settings, and reports whether there
// are any to try. At the start of the process, only a node that follows the cluster's settings
// falls back, because no operator may be there to see it fail.
func (r *runner) fallBack(cause error) bool {
	if r.failure != nil {
		return false
	}
	cfg := restart.LastGood(r.cfg, r.log.Logger())
	if cfg == nil || !r.restarted && !cfg.Follows() {
		return false
	}
	r.cfg, r.failure = cfg, cause
	return true
}

// runNode runs a node together with the tasks that maintain the log, and closes it.
func (r *runner) runNode(ctx context.Context, built *node.Node, hangup <-chan os.Signal) error {
	defer built.Close()
	if err := r.detach(); err != nil {
		return err
	}
	tasks := lifecycle.New(r.log.Logger())
	tasks.Add("log", r.log.Run)
	tasks.Add("node", built.Run)
	tasks.Add("reload", r.reload(built, hangup))
	tasks.Add("signal", r.logSignal)
	tasks.Add("start", r.reportStart(built), lifecycle.OptionalEnd)
	return tasks.Run(ctx)
}

// detach prepares a daemon for the exit of its parent process.
func (r *runner) detach() error {
	if r.Daemon == nil || r.detached {
		return nil
	}
	r.detached = true
	if err := os.Chdir("/"); err != nil { // so that the old working directory can be unmounted
		return fmt.Errorf("become a daemon: %w", err)
	}
	if !r.original { // warn on the terminal about unreadable logs, or a new user waits in vain for alerts
		for _, p := range preflight.LocalLogs(r.cfg, true) {
			fmt.Fprintln(r.Err, p)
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
func (r *runner) reportStart(built *node.Node) func(ctx context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-built.AnalysisTried():
		case <-time.After(maxStartWait):
			fmt.Fprintln(r.Err, "The node is running, but hasn't loaded its rules yet; see its log.")
		case <-ctx.Done():
			return nil
		}
		if err := sdnotify.Ready(); err != nil {
			r.log.Logger().Debug("Can't notify systemd of readiness", "error", err)
		}
		if r.Daemon != nil {
			r.Daemon.Up()
		}
		return nil
	}
}

// reload returns a task that reopens the log and applies the settings on each SIGHUP.
func (r *runner) reload(built *node.Node, hangup <-chan os.Signal) func(ctx context.Context) error {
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

// logSignal waits for shutdown and logs the signal that caused it, if any.
func (r *runner) logSignal(ctx context.Context) error {
	select {
	case <-r.Ctx.Done():
	case <-ctx.Done():
	}
	if s := r.Signal(); s != 0 {
		r.log.Logger().Info(command.SignalText(s))
	}
	<-ctx.Done()
	return nil
}

func (r *runner) resetMetrics() {
	r.metrics = node.NewRegistry(r.cfg.Cluster.NodeName, string(r.cfg.Cluster.Role))
}

func (r *runner) setLogLevel(cfg *config.Config) { r.level.Set(logging.Level(cfg.DebugLevel(r.debug))) }

func (r *runner) openLog() (err error) {
	r.setLogLevel(r.cfg)
	r.resetMetrics()
	r.log, err = logging.Open(logging.Options{
		Path: filepath.Join(r.cfg.Home, layout.ClusterLog), Archive: filepath.Join(r.cfg.Home, layout.ClusterLogDir),
		Stderr: r.stderr, JSON: r.cfg.Testudo.Log.Format == "json", Level: &r.level,
		Count: func(level string) { r.metrics.Inc(node.LogLines, level) }, Rewrite: r.Hints.Completer(r.cfg.Testudo.Log.Format == "json"),
	})
	return err
}

func (r *runner) logProblems() {
	levels := map[config.Severity]slog.Level{
		config.SeverityError: slog.LevelError, config.SeverityWarning: slog.LevelWarn, config.SeverityInfo: slog.LevelInfo,
	}
	for _, p := range r.problems {
		var where []slog.Attr
		if !r.original {
			if p.Path != "" {
				where = append(where, slog.String("setting", p.Path))
			}
			where = append(where, slog.String("file", p.File), slog.Int("line", p.Line))
		}
		r.log.Logger().LogAttrs(r.Ctx, levels[p.Severity], p.Text, where...)
	}
}

// becomeOwner gives up root for the home's owner, unless stayRoot is set.
func (r *runner) becomeOwner() error {
	if r.stayRoot {
		return nil
	}
	if err := home.HandOver(r.cfg); err != nil {
		return err
	}
	return home.Become(home.Owner(r.cfg.Home))
}
