// Package witnesscmd has the command that runs a witness.
package witnesscmd

import (
	"errors"
	"log/slog"
	"os/signal"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/node"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/garbage"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

// Witness implements "testudo witness" (docs/failover.md).
type Witness struct {
	Dir             string        `required:"" placeholder:"DIR" help:"Directory for the witness's state. It is created if necessary."`
	Name            string        `placeholder:"NAME" help:"Name of the witness, unique in its cluster."`
	Address         string        `placeholder:"ADDR" help:"HOST or HOST:PORT at which the master-eligible nodes reach the witness. The default port is 1516."`
	Join            []string      `placeholder:"ADDR" help:"Addresses of master-eligible nodes, separated by commas."`
	Listen          string        `placeholder:"HOST:PORT" help:"Where to listen. Default: all addresses, and the port of --address."`
	Cluster         string        `help:"Name of the cluster, as in the nodes' ossec.conf. Default: wazuh."`
	KeyFile         string        `placeholder:"FILE" help:"A copy of the nodes' etc/masters.key. Default: masters.key in --dir."`
	ElectionTimeout time.Duration `default:"500ms" help:"As limits.election_timeout of the nodes."`
	Metrics         string        `placeholder:"HOST:PORT" help:"Listen address for metrics and health checks. Default: none."`
	Debug           int           `short:"d" type:"counter" help:"Log more; -dd even more."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*Witness) Help() string {
	return "A witness gives a site with two nodes its third vote. It needs no home and serves no agents. " +
		"Its directory holds a copy of the replicated state, including the agents' keys. It logs to standard error. " +
		"A directory that the command join has made needs only --dir. Any other needs --name, --address and --join too, the same at every start."
}

// Run runs the witness until a signal ends it.
func (c *Witness) Run(e *command.Env) error {
	if err := backup.CheckFinished(c.Dir); err != nil {
		return err
	}
	return c.Serve(e, logging.Options{Stderr: true})
}

func (c *Witness) Serve(e *command.Env, logs logging.Options) error {
	for {
		once := *e
		var stop func()
		once.Ctx, stop = signal.NotifyContext(e.Ctx, localnode.RestartSignal)
		err := c.runOnce(&once, logs)
		again := err == nil && once.Ctx.Err() != nil && e.Ctx.Err() == nil
		stop()
		if !again {
			return err
		}
	}
}

func (c *Witness) runOnce(e *command.Env, logs logging.Options) (err error) {
	w := (*localnode.Witness)(c)
	if err := w.UseIdentity(); err != nil {
		return err
	}
	cfg, err := w.Settings()
	if err != nil {
		return command.UsageError{Text: err.Error()}
	}
	if identity.Exists(c.Dir) { // the lock lets "status", "stop" and "join --again" find this process
		lock, err := home.Lock(c.Dir)
		if err != nil {
			return err
		}
		defer func() { _ = lock.Release() }() // closing a lock file loses nothing
	}
	logs.Level = new(slog.LevelVar)
	logs.Level.Set(logging.Level(c.Debug))
	log, err := logging.Open(logs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	if sized := garbage.Limit(); sized != "" {
		log.Logger().Info(sized)
	}
	cfg.Log, cfg.Metrics, cfg.Health = log.Logger(), node.NewRegistry(c.Name, "witness"), status.NewBoard()
	status.Publish(cfg.Metrics, "conditions", cfg.Health.All)
	tasks, ctx := errgroup.WithContext(e.Ctx)
	if c.Metrics != "" {
		server := &export.Server{Registry: cfg.Metrics, Health: cfg.Health, Log: cfg.Log}
		// The witness is ready once it has joined, that is, once it knows the members. Like
		// a node, it stays ready while there is no master.
		server.Ready = func() bool {
			election := why.FindElection(cfg.Metrics)
			return election != nil && len(election.Eligible) > 0
		}
		server.Election = func() any { return why.FindElection(cfg.Metrics) }
		listener, err := server.Listen(ctx, c.Metrics)
		if err != nil {
			return err
		}
		tasks.Go(func() error { return server.Serve(ctx, listener) })
	}
	cfg.Listening = func() {
		if err := sdnotify.Ready(); err != nil {
			cfg.Log.Warn("Can't tell systemd that the witness has started.", slog.Any("err", err))
		}
		if e.Daemon != nil {
			e.Daemon.Up()
		}
	}
	tasks.Go(func() error { return log.Run(ctx) })
	tasks.Go(func() error { return failover.RunWitness(ctx, cfg) })
	return tasks.Wait()
}
