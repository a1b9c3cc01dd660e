package serve

import (
	"context"
	"errors"
	"log/slog"
	"os/signal"
	"path/filepath"

	"golang.org/x/sync/errgroup"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/node/failover"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

// Witness holds the options of a witness that runs in this process.
type Witness struct {
	localnode.Witness // as given, before UseIdentity
	LogToStderr       bool
	Started           func() // called each time that the witness has begun to listen
}

// Run runs the witness until ctx ends. It writes no log file.
func (w *Witness) Run(ctx context.Context) error {
	return w.run(ctx, logging.Options{Stderr: w.LogToStderr})
}

// RunAsNode is like Run, but gives up root unless stayRoot is set, and writes a node's log file.
func (w *Witness) RunAsNode(ctx context.Context, stayRoot bool) error {
	if !stayRoot {
		if err := home.Become(home.Owner(w.Dir)); err != nil {
			return err
		}
	}
	if err := fileowner.MkdirAll(filepath.Join(w.Dir, layout.ClusterLogDir), 0o750); err != nil {
		return err
	}
	return w.run(ctx, logging.Options{
		Path:    filepath.Join(w.Dir, layout.ClusterLog),
		Archive: filepath.Join(w.Dir, layout.ClusterLogDir),
		Stderr:  w.LogToStderr,
	})
}

// run starts the witness again after each localnode.RestartSignal.
func (w *Witness) run(ctx context.Context, logs logging.Options) error {
	for {
		once, stop := signal.NotifyContext(ctx, localnode.RestartSignal)
		err := w.runOnce(once, logs)
		again := err == nil && once.Err() != nil && ctx.Err() == nil
		stop()
		if !again {
			return err
		}
	}
}

func (w *Witness) runOnce(ctx context.Context, logs logging.Options) (err error) {
	options := w.Witness // a copy, so that each start reads the addresses that "testudo readdress" has saved
	if err := options.UseIdentity(); err != nil {
		return err
	}
	cfg, err := options.Settings()
	if err != nil {
		return err
	}
	if identity.Exists(w.Dir) { // the lock lets "status", "stop" and "join --again" find this process
		lock, err := home.Lock(w.Dir)
		if err != nil {
			return err
		}
		defer func() { _ = lock.Release() }() // closing a lock file loses nothing
	}

	logs.MayHang = true
	logs.Level = new(slog.LevelVar)
	logs.Level.Set(logging.Level(w.Debug))
	log, err := logging.Open(logs)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	if memoryNote := gctune.Limit(); memoryNote != "" {
		log.Logger().Info(memoryNote)
	}

	cfg.Log = log.Logger()
	cfg.Metrics = node.NewRegistry(options.Name, "witness")
	cfg.Health = status.NewBoard()
	status.Publish(cfg.Metrics, "conditions", cfg.Health.All)
	tasks, ctx := errgroup.WithContext(ctx)
	if options.Metrics != "" {
		server := witnessMetrics(&cfg)
		listener, err := server.Listen(ctx, options.Metrics)
		if err != nil {
			return err
		}
		tasks.Go(func() error { return server.Serve(ctx, listener) })
	}
	cfg.Listening = func() {
		if err := sdnotify.Ready(); err != nil {
			cfg.Log.Warn("Can't tell systemd that the witness has started.", slog.Any("err", err))
		}
		w.Started()
	}
	tasks.Go(func() error { return log.Run(ctx) })
	tasks.Go(func() error { return failover.RunWitness(ctx, cfg) })
	return tasks.Wait()
}

// witnessMetrics returns the server of a witness's metrics and health checks.
func witnessMetrics(cfg *failover.WitnessConfig) *export.Server {
	server := &export.Server{Registry: cfg.Metrics, Health: cfg.Health, Log: cfg.Log}
	// The witness is ready once it has joined, that is, once it knows the members. Like
	// a node, it stays ready while there is no master, but not while its disk hangs.
	server.Ready = func() bool {
		election := health.FindElection(cfg.Metrics)
		return election != nil && len(election.Eligible) > 0 && cfg.Health.Worst() != status.Critical
	}
	server.Election = func() any { return health.FindElection(cfg.Metrics) }
	return server
}
