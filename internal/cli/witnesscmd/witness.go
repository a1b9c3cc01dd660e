// Package witnesscmd has the command that runs a witness.
package witnesscmd

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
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

const DefaultElectionTimeout = 500 * time.Millisecond

// Help returns the extra paragraph shown by --help and in the man page.
func (*Witness) Help() string {
	return "A witness gives a site with two nodes its third vote. It needs no home and serves no agents. " +
		"Its directory holds a copy of the replicated state, including the agents' keys. It logs to standard error. " +
		"A directory that the command join has made needs only --dir. Any other needs --name, --address and --join too, the same at every start."
}

// Settings validates the flags and returns them as the witness's settings.
func (c *Witness) Settings() (cfg failover.WitnessConfig, err error) {
	cfg = failover.WitnessConfig{
		Dir: c.Dir, Cluster: cmp.Or(c.Cluster, "wazuh"), Name: c.Name, Timeout: c.ElectionTimeout,
		KeyFile: cmp.Or(c.KeyFile, filepath.Join(c.Dir, filepath.Base(home.MastersKeyPath))),
	}
	if c.Dir == "" || c.Name == "" || c.Address == "" || len(c.Join) == 0 {
		return cfg, errors.New("--dir, --name, --address and --join are required, unless 'testudo join' has made the directory")
	}
	if err := config.CheckWorkerName(c.Name); err != nil {
		return cfg, fmt.Errorf("--name: %w", err)
	}
	if cfg.Address, err = config.MasterAddress(c.Address, localnode.DefaultClusterPort); err != nil {
		return cfg, fmt.Errorf("--address: %w", err)
	}
	_, port, _ := net.SplitHostPort(cfg.Address) // MasterAddress has validated it
	cfg.Listen = cmp.Or(c.Listen, net.JoinHostPort("0.0.0.0", port))
	if _, _, err := net.SplitHostPort(cfg.Listen); err != nil {
		return cfg, fmt.Errorf("--listen must be HOST:PORT: %w", err)
	}
	if c.ElectionTimeout < 400*time.Millisecond || c.ElectionTimeout > 10*time.Second {
		return cfg, errors.New("--election-timeout must be between 400ms and 10s")
	}
	if _, _, err := net.SplitHostPort(c.Metrics); err != nil && c.Metrics != "" {
		return cfg, fmt.Errorf("--metrics must be HOST:PORT: %w", err)
	}
	cfg.Join = make([]string, len(c.Join))
	for i, text := range c.Join {
		if cfg.Join[i], err = config.MasterAddress(text, localnode.DefaultClusterPort); err != nil {
			return cfg, fmt.Errorf("--join: %w", err)
		}
	}
	return cfg, nil
}

// Run runs the witness until a signal ends it.
func (c *Witness) Run(e *command.Env) error {
	if err := backup.CheckFinished(c.Dir); err != nil {
		return err
	}
	return c.Serve(e, logging.Options{Stderr: true})
}

// RestartSignal makes a witness start again in its process. Earlier releases ignore it.
const RestartSignal = syscall.SIGUSR1

func (c *Witness) Serve(e *command.Env, logs logging.Options) error {
	for {
		once := *e
		var stop func()
		once.Ctx, stop = signal.NotifyContext(e.Ctx, RestartSignal)
		err := c.runOnce(&once, logs)
		again := err == nil && once.Ctx.Err() != nil && e.Ctx.Err() == nil
		stop()
		if !again {
			return err
		}
	}
}

func (c *Witness) runOnce(e *command.Env, logs logging.Options) (err error) {
	if err := c.UseIdentity(); err != nil {
		return err
	}
	cfg, err := c.Settings()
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

// UseIdentity fills in the flags that weren't given from the directory of a witness that has joined.
func (c *Witness) UseIdentity() error {
	holder, err := identity.Open(c.Dir)
	if err != nil || !holder.Has() {
		return err
	}
	own, _ := holder.Identity()
	self, _ := holder.Self()
	if self.Role != identity.Witness {
		return fmt.Errorf("%s is the home of node %s, not a witness's directory; start it with 'testudo node'", c.Dir, self.Name)
	}
	c.Name, c.Cluster, c.Address = cmp.Or(c.Name, self.Name), cmp.Or(c.Cluster, own.Cluster), cmp.Or(c.Address, own.Address)
	if len(c.Join) == 0 {
		c.Join = own.Masters
	}
	c.Listen, c.Metrics = cmp.Or(c.Listen, own.Listen), cmp.Or(c.Metrics, own.Metrics)
	return nil
}
