package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/analysis/respond/execd"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
	"testudo/internal/platform/wakeup"
)

// restartDelay gives the API's answer time to reach its client before the node stops.
const restartDelay = time.Second

// execdParts holds the service that runs active responses on this machine.
type execdParts struct {
	service    *execd.Service      // nil when external
	socket     *unixsock.Datagrams // nil when external
	restarting bool                // the node is stopping in order to start again; read it after the tasks have ended
}

func execdConfig(cfg *config.Config, log *slog.Logger) execd.Config {
	return execd.Config{
		Home: cfg.Home, Disabled: cfg.Execd.Disabled, RepeatedOffenders: cfg.Execd.RepeatedOffenders,
		TimeLimit: cfg.Testudo.Execd.TimeLimit, AsRoot: os.Geteuid() == 0, Log: log.With(logging.Tag("Execd")),
	}
}

// addExecd does the work of wazuh-execd. It runs before anything asks which daemons the
// node replaces, because the node goes without the service if its socket can't be opened.
func (n *Node) addExecd(o Options) (err error) {
	if !n.cfg.Runs(config.ExecService) {
		return nil
	}
	socket, err := unixsock.ListenDatagrams(filepath.Join(n.cfg.Home, layout.ExecSocket), 0o660, o.UID, o.GID)
	if err != nil {
		n.cfg.Testudo.Services.Choice[config.ExecService] = config.External
		n.log.Warn("This node doesn't run active responses on its machine, because it can't serve "+layout.ExecSocket+
			". If another process does, set services.execd to external in "+layout.Settings+".", "err", err)
		return nil
	}
	n.execd.socket = socket
	c := execdConfig(n.cfg, n.log)
	if o.Restart != nil {
		requests := make(chan struct{}, 1)
		c.Restart = func() { wakeup.Notify(requests) }
		n.group.Add("restart", func(ctx context.Context) error { return n.awaitRestart(ctx, requests, o.Restart) })
	}
	if n.execd.service, err = execd.New(c); err != nil {
		return err
	}
	n.provide(config.ExecService, func(ctx context.Context) error { return n.execd.service.Run(ctx, socket) })
	n.warnOfFailures("responses-failed", "Active responses have failed on this machine", func() uint64 { return n.execd.service.Stats().Failed })
	return nil
}

// awaitRestart calls restart with the new configuration after each request, until ctx
// ends. It ignores a request if the node couldn't start with that configuration.
func (n *Node) awaitRestart(ctx context.Context, requests <-chan struct{}, restart func(*config.Config, []config.Problem)) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-requests:
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(restartDelay):
		}
		cfg, problems := config.Load(loadOptions(n.cfg))
		err := config.Error(problems)
		if err == nil {
			err = config.Error(Check(ctx, cfg, true))
		}
		if err == nil {
			n.log.Info("Restarting, as the API has asked.")
			n.execd.restarting = true
			restart(cfg, problems)
			continue
		}
		n.board.Raise("restart-refused", status.Warning, "The node didn't restart, because it couldn't start with its new configuration.",
			"Run 'testudo node -t', correct the errors and restart the node.")
		n.log.Error("The node doesn't restart, because it couldn't start with its new configuration.", "err", err)
	}
}

func (e *execdParts) close() error {
	if e.socket == nil {
		return nil
	}
	return e.socket.Close()
}

// execdStatus is the status of the responses on this machine, as /status shows it.
type execdStatus struct{ execd.Stats }

// Measure implements status.Measurer.
func (s execdStatus) Measure(m status.Samples) {
	m.Counters("execd_commands_total", "Active responses on this machine, by result (done, repeated, undone, failed).", "result",
		map[string]uint64{"done": s.Done, "repeated": s.Repeated, "undone": s.Undone, "failed": s.Failed})
	m.Gauge("execd_responses_in_force", "Active responses on this machine that are waiting to be undone.", float64(s.InForce))
}

// RunExecd runs only the active responses of a node's machine, until ctx ends. It keeps
// the caller's privileges.
func RunExecd(ctx context.Context, cfg *config.Config, log *slog.Logger) error {
	c := execdConfig(cfg, log)
	service, err := execd.New(c)
	if err != nil {
		return err
	}
	var socket *unixsock.Datagrams
	listen := func() {
		socket, err = unixsock.ListenDatagrams(filepath.Join(cfg.Home, layout.ExecSocket), 0o660, -1, -1)
	}
	// The node's account can put links into the socket's directory, so root must not
	// change owners or modes there.
	if uid, gid, ok := home.Identity(); !ok || !c.AsRoot {
		listen()
	} else if failure := runAs(uid, gid, listen); failure != nil {
		return fmt.Errorf("become user %s: %w", home.Account, failure)
	}
	if errors.Is(err, unixsock.ErrInUse) {
		return fmt.Errorf("another process serves %s; stop it, or set services.execd to external in %s and restart the node", layout.ExecSocket, layout.Settings)
	} else if err != nil {
		return fmt.Errorf("serve %s: %w", layout.ExecSocket, err)
	}
	c.Log.Info(fmt.Sprintf("Started (pid: %d).", os.Getpid()))
	return service.Run(ctx, socket)
}
