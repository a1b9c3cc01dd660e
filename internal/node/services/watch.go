package services

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/status"
)

const (
	// ProbeTime is the timeout for connecting to the sockets of external services.
	ProbeTime = time.Second
	// watchInterval is the time between two looks at the pid files of Wazuh's daemons.
	watchInterval = time.Second
)

// doneTwice means that the node does the work of a daemon that is running
// (docs/reference/wazuh.md#services-that-follow-the-installation).
var doneTwice = status.Declaration{
	Name:     "twice-",
	Subject:  "DAEMON",
	Severity: status.Warning,
	Title:    "A daemon's work may be done twice",
}

// workUndone means that a service or module is left to a daemon that isn't running
// (docs/reference/wazuh.md#services-that-follow-the-installation).
var workUndone = status.Declaration{
	Name:     "work-undone",
	Severity: status.Warning,
	Title:    "Work is left to daemons that aren't running",
}

// Unattended returns a problem for each task that the plan leaves to a daemon that isn't
// running.
func (p Plan) Unattended(ctx context.Context, processes config.Processes) []config.Problem {
	return p.unattended(ctx, processes, nil)
}

// unattended is like Unattended, but assumes that the daemons of some services are running.
func (p Plan) unattended(ctx context.Context, processes config.Processes, assumed []config.Service) []config.Problem {
	ctx, cancel := context.WithTimeout(ctx, ProbeTime)
	defer cancel()
	return p.cfg.Unattended(func(daemon string) bool {
		s, ok := config.ServiceOf(daemon) // also probe the service's socket, because a program may serve it without a pid file
		return processes.IsRunning(daemon) || ok && (slices.Contains(assumed, s) || IsServed(ctx, p.cfg.Home, s))
	})
}

// Watch monitors Wazuh's daemons while a node runs. It warns about work that is done twice
// or not at all. It stops the node if a daemon starts whose service the node must give up
// (see Plan.givesWay).
type Watch struct {
	mu       sync.Mutex // held by Look and Use
	plan     Plan
	provided []config.Service
	log      *slog.Logger
	health   *status.Board
	files    *filewatch.Watch // nil unless UseNotifier was called

	twice   map[string]bool  // running daemons that duplicate one of the node's services
	undone  []config.Problem // the problems that Plan.unattended last returned
	checked bool             // unattended has been called
}

// NewWatch returns the Watch of a node that does the work of the provided services.
func NewWatch(plan Plan, provided []config.Service, log *slog.Logger, health *status.Board) *Watch {
	return &Watch{plan: plan, provided: provided, log: log, health: health, twice: map[string]bool{}}
}

// UseNotifier lets Run skip its checks while no daemon starts and no warning depends on one.
// Call it before Run.
func (w *Watch) UseNotifier(n *filewatch.Notifier) {
	home := w.plan.cfg.Home
	pidFiles := filepath.Join(home, layout.RunDir, "*.pid")
	programs := filepath.Join(home, filepath.Dir(layout.ControlScript), "*")
	w.files = n.Watch(pidFiles, programs)
}

// Use switches to the plan and the provided services after a change of settings.
func (w *Watch) Use(plan Plan, provided []config.Service) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, s := range w.provided {
		if !slices.Contains(provided, s) {
			delete(w.twice, s.Daemon())
			w.health.Clear(doneTwice.For(s.Daemon()))
		}
	}
	w.plan, w.provided = plan, provided
	w.files.KeepPolling()
}

// Run calls Look every second, until that fails or ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	defer w.files.Close()
	for w.files.Next(ctx, watchInterval) {
		if err := w.Look(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Look checks the daemons once. Its only error is a *selfrepair.TakenError.
func (w *Watch) Look(ctx context.Context) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	processes := config.FindProcesses(w.plan.cfg.Home)
	for _, s := range w.provided {
		daemon := s.Daemon()
		running := processes.IsRunning(daemon)
		switch {
		case running && w.plan.givesWay(s):
			return &selfrepair.TakenError{Daemon: daemon, Service: s.Setting()}
		case running && !w.twice[daemon]:
			detail := fmt.Sprintf("This node does the work of %s, but that daemon is running, so the work may be done twice.", daemon)
			remedy := fmt.Sprintf("Stop the daemon, or set %s to external in %s and restart the node.", s.Setting(), layout.Settings)
			w.health.Raise(doneTwice.For(daemon).Unless("socket-taken-"+daemon), detail, remedy)
			w.log.Warn(detail + " " + remedy)
		case !running:
			w.health.Clear(doneTwice.For(daemon))
		}
		w.twice[daemon] = running
	}
	if !processes.Unsettled {
		w.warnOfUndone(ctx, processes)
	}
	if processes.Unsettled || w.dependsOnDaemons() {
		w.files.KeepPolling() // a daemon that is killed changes no file
	}
	return nil
}

// dependsOnDaemons reports whether the end of a daemon could change a warning.
func (w *Watch) dependsOnDaemons() bool {
	for _, isRunning := range w.twice {
		if isRunning {
			return true
		}
	}
	return len(w.plan.cfg.Unattended(func(string) bool { return false })) > 0
}

// warnOfUndone warns about services that neither the node nor a running daemon provides. It
// checks the main services only in its first call, because afterwards the node's clients of
// those services report an outage.
func (w *Watch) warnOfUndone(ctx context.Context, processes config.Processes) {
	if !w.checked {
		w.undone, w.checked = config.LogNew(w.log, nil, w.plan.Unattended(ctx, processes)), true
	}
	problems := w.plan.unattended(ctx, processes, config.MainServices())
	if ctx.Err() != nil {
		return // discard the result: the probes failed only because the node is stopping
	}
	w.undone = config.LogNew(w.log, w.undone, problems)
	var settings []string
	for _, p := range problems {
		if p.Severity == config.SeverityWarning && !slices.Contains(settings, p.Path) {
			settings = append(settings, p.Path)
		}
	}
	if settings == nil {
		w.health.Clear(workUndone)
	} else {
		w.health.Raise(workUndone, "Work is left to daemons of Wazuh that aren't running: "+strings.Join(settings, ", ")+".",
			"'testudo node -t' names the daemons and says what to do.")
	}
}
