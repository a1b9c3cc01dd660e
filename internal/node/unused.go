package node

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/analysis/unused"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/upkeep"
	"testudo/internal/platform/status"
)

// unusedWith returns the settings that have no effect with a ruleset. A node takes its
// destinations from the configuration that it started with, and the rest from the latest.
func unusedWith(rules *ruleset.Ruleset, started, latest *config.Config) []config.Problem {
	return slices.Concat(unused.Files(latest, service.RulesetSettings(&latest.Analysis), rules.Rules),
		unused.Responses(latest, rules.Rules), responseTargets(latest), absentScripts(started), unused.Destinations(started, rules.Rules))
}

// responseTargets warns about active responses whose agent or local program doesn't exist.
func responseTargets(cfg *config.Config) (problems []config.Problem) {
	for i := range cfg.Analysis.Responses {
		r := &cfg.Analysis.Responses[i]
		warn := func(format string, args ...any) {
			text := fmt.Sprintf("the response %.64q can't run, because ", r.Command) + fmt.Sprintf(format, args...)
			problems = append(problems, config.Problem{Severity: config.SeverityWarning, File: cfg.ConfFile, Line: r.Line, Path: "active-response", Text: text})
		}
		switch r.Locations[0] {
		case "server":
			command, _ := cfg.Analysis.Command(r.Command)
			program := filepath.Join(layout.ResponseProgramsDir, command.Executable)
			if _, err := os.Stat(filepath.Join(cfg.Home, program)); os.IsNotExist(err) {
				warn("there is no program %.200q; install it", program)
			}
		case "defined-agent":
			found := false
			if _, err := keyadmin.Each(cfg.Home, func(k agent.Key) { found = found || int(k.ID) == r.Agent() }); err == nil && !found {
				warn("there is no agent %03d; correct <agent_id>", r.Agent())
			}
		}
	}
	return problems
}

// absentScripts warns about <agentless> sections whose script doesn't exist.
func absentScripts(cfg *config.Config) (problems []config.Problem) {
	for i := range cfg.Agentless.Checks {
		script := filepath.Join("agentless", cfg.Agentless.Checks[i].Script)
		if _, err := os.Stat(filepath.Join(cfg.Home, script)); os.IsNotExist(err) {
			file, line := cfg.Source(fmt.Sprint("agentless.", i+1))
			text := fmt.Sprintf("this <agentless> can't run, because there is no script %.200q; install it", script)
			problems = append(problems, config.Problem{Severity: config.SeverityWarning, File: file, Line: line, Path: "agentless", Text: text})
		}
	}
	return problems
}

// warnOfUnused returns the function that the analysis calls with each new ruleset.
func (n *Node) warnOfUnused() func(*ruleset.Ruleset) {
	var logged []config.Problem
	return func(rules *ruleset.Ruleset) {
		logged = n.logNew(logged, unusedWith(rules, n.cfg, cmp.Or(n.analysis.reloaded.Load(), n.cfg)))
	}
}

// logNew logs the problems that aren't among the earlier ones, and returns problems.
func (n *Node) logNew(earlier, problems []config.Problem) []config.Problem {
	for _, p := range problems {
		level := slog.LevelWarn
		if p.Severity == config.SeverityInfo {
			level = slog.LevelInfo
		}
		if !slices.Contains(earlier, p) {
			n.log.Log(context.Background(), level, p.Text, "setting", p.Path, "file", p.File, "line", p.Line)
		}
	}
	return problems
}

// daemonSockets has the socket of each service that a program without a pid file may provide.
var daemonSockets = map[string]struct{ network, path string }{
	home.DatabaseDaemon: {"unix", layout.DatabaseSocket}, home.EnrolmentDaemon: {"unix", layout.EnrolSocket},
	home.ListenerDaemon: {"unix", layout.ListenerSocket}, home.AnalysisDaemon: {"unixgram", layout.EventSocket},
	home.ExecDaemon: {"unixgram", layout.ExecSocket},
}

// unattended returns the work that cfg leaves to daemons which aren't running. Without
// withMain it skips the database, enrolment, the listener and the analysis.
func unattended(ctx context.Context, cfg *config.Config, processes config.Processes, withMain bool) []config.Problem {
	ctx, cancel := context.WithTimeout(ctx, externalTime)
	defer cancel()
	return cfg.Unattended(func(daemon string) bool {
		socket, ok := daemonSockets[daemon]
		_, isService := config.ServiceOf(daemon)
		return processes.IsRunning(daemon) || ok && (!withMain && !isService || serves(ctx, socket.network, filepath.Join(cfg.Home, socket.path)))
	})
}

// givesWay reports whether the node leaves a service to its daemon when that one starts. The
// API needn't, because only one process can have its port.
func (n *Node) givesWay(s config.Service) bool {
	return n.cfg.Testudo.Services.Choice[s] == config.Auto && n.cfg.Runs(s) && s != config.APIService
}

// daemonInterval is the time between two looks at the pid files of Wazuh's daemons.
const daemonInterval = time.Second

// daemonWatch makes sure that the work of Wazuh's daemons is done once, or says that it isn't.
type daemonWatch struct {
	*Node
	twice   map[string]bool  // the daemons that run although the node does their work
	undone  []config.Problem // the last result of unattended
	checked bool             // unattended has been called
}

// addDaemonWatch looks at Wazuh's daemons now, and adds the task that keeps doing so. Call it
// after the pid files are written: from then on, wazuh-control starts none of those daemons.
// Its only error is an *upkeep.TakenError.
func (n *Node) addDaemonWatch(ctx context.Context) error {
	w := &daemonWatch{Node: n, twice: map[string]bool{}}
	n.group.Add("Wazuh's daemons", func(ctx context.Context) error {
		ticker := time.NewTicker(daemonInterval)
		defer ticker.Stop()
		for {
			select {
			case <-ctx.Done():
				return nil
			case <-ticker.C:
				if err := w.look(ctx); err != nil {
					return err
				}
			}
		}
	})
	return w.look(ctx)
}

func (w *daemonWatch) look(ctx context.Context) error {
	processes := config.FindProcesses(w.cfg.Home)
	for _, daemon := range w.provided {
		s, _ := config.ServiceOf(daemon)
		switch running := processes.IsRunning(daemon); {
		case running && w.givesWay(s):
			return &upkeep.TakenError{Daemon: daemon, Service: s.Setting()}
		case running && !w.twice[daemon]:
			detail := fmt.Sprintf("This node does the work of %s, but that daemon is running, so the work may be done twice.", daemon)
			remedy := fmt.Sprintf("Stop the daemon, or set %s to external in %s and restart the node.", s.Setting(), layout.Settings)
			w.board.Raise("twice-"+daemon, status.Warning, detail, remedy)
			w.log.Warn(detail + " " + remedy)
		case !running:
			w.board.Clear("twice-" + daemon)
		}
		w.twice[daemon] = processes.IsRunning(daemon)
	}
	if processes.Unsettled {
		return nil
	}
	if !w.checked { // later, the clients of the four main services report their absence
		w.undone, w.checked = w.logNew(nil, unattended(ctx, w.cfg, processes, true)), true
	}
	problems := unattended(ctx, w.cfg, processes, false)
	if ctx.Err() != nil {
		return nil //nolint:nilerr // the node is stopping, so no socket has answered
	}
	w.undone = w.logNew(w.undone, problems)
	var settings []string
	for _, p := range problems {
		if p.Severity == config.SeverityWarning && !slices.Contains(settings, p.Path) {
			settings = append(settings, p.Path)
		}
	}
	if settings == nil {
		w.board.Clear("work-undone")
	} else {
		w.board.Raise("work-undone", status.Warning, "Work is left to daemons of Wazuh that aren't running: "+strings.Join(settings, ", ")+".",
			"'testudo node -t' names the daemons and says what to do.")
	}
	return nil
}
