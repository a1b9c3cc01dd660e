package cli

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cluster/exchange/why"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/node/failover"
	"testudo/internal/ops/backup"
	"testudo/internal/platform/garbage"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

// witnessCmd implements "testudo witness" (docs/failover.md).
type witnessCmd struct {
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

// defaultClusterPort is the port used if an address doesn't specify one.
const defaultClusterPort = 1516

const defaultElectionTimeout = 500 * time.Millisecond

// Help returns the extra paragraph shown by --help and in the man page.
func (*witnessCmd) Help() string {
	return "A witness gives a site with two nodes its third vote. It needs no home and serves no agents. " +
		"Its directory holds a copy of the replicated state, including the agents' keys. It logs to standard error. " +
		"A directory that the command join has made needs only --dir. Any other needs --name, --address and --join too, the same at every start."
}

// settings validates the flags and returns them as the witness's settings.
func (c *witnessCmd) settings() (cfg failover.WitnessConfig, err error) {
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
	if cfg.Address, err = config.MasterAddress(c.Address, defaultClusterPort); err != nil {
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
		if cfg.Join[i], err = config.MasterAddress(text, defaultClusterPort); err != nil {
			return cfg, fmt.Errorf("--join: %w", err)
		}
	}
	return cfg, nil
}

// Run runs the witness until a signal ends it.
func (c *witnessCmd) Run(e *env) error {
	if err := backup.CheckFinished(c.Dir); err != nil {
		return err
	}
	return c.run(e, logging.Options{Stderr: true})
}

// runWitness implements "testudo node" in the directory of a witness that has joined.
func (c *nodeCmd) runWitness(e *env, dir string) error {
	w := witnessCmd{Dir: dir, ElectionTimeout: defaultElectionTimeout, Debug: c.Debug}
	if err := w.useIdentity(); err != nil {
		return err
	}
	if _, err := w.settings(); err != nil {
		return fmt.Errorf("the witness in %s: %w; start it with the command witness", dir, err)
	}
	switch {
	case c.Test && c.JSON:
		return writeJSON(e.out, checkReport{OK: true, Home: dir, Problems: []checkProblem{}})
	case c.Test:
		return e.print(fmt.Sprintf("Witness %s in %s can start.\n", w.Name, dir))
	case c.Daemon && e.daemon == nil:
		return e.becomeDaemon()
	}
	if uid, gid, ok := home.NodeIdentity(dir); ok && os.Geteuid() == 0 && !c.Root {
		if err := switchUser(uid, gid); err != nil {
			return err
		}
	}
	if err := os.MkdirAll(filepath.Join(dir, layout.ClusterLogDir), 0o750); err != nil {
		return err
	}
	return w.run(e, logging.Options{
		Path: filepath.Join(dir, layout.ClusterLog), Archive: filepath.Join(dir, layout.ClusterLogDir), UID: -1, GID: -1, Stderr: !c.Quiet && e.daemon == nil,
	})
}

// restartSignal makes a witness start again in its process. Earlier releases ignore it.
const restartSignal = syscall.SIGUSR1

func (c *witnessCmd) run(e *env, logs logging.Options) error {
	for {
		once := *e
		var stop func()
		once.ctx, stop = signal.NotifyContext(e.ctx, restartSignal)
		err := c.runOnce(&once, logs)
		again := err == nil && once.ctx.Err() != nil && e.ctx.Err() == nil
		stop()
		if !again {
			return err
		}
	}
}

func (c *witnessCmd) runOnce(e *env, logs logging.Options) (err error) {
	if err := c.useIdentity(); err != nil {
		return err
	}
	cfg, err := c.settings()
	if err != nil {
		return usageError{text: err.Error()}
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
	tasks, ctx := errgroup.WithContext(e.ctx)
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
		if e.daemon != nil {
			e.daemon.up()
		}
	}
	tasks.Go(func() error { return log.Run(ctx) })
	tasks.Go(func() error { return failover.RunWitness(ctx, cfg) })
	return tasks.Wait()
}
