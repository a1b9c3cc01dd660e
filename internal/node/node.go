// Package node builds one cluster node from its configuration and runs it. It only
// wires the other packages together; the logic lives in them.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"testudo/internal/agents/groups"
	"testudo/internal/agents/monitor"
	"testudo/internal/api/auth"
	"testudo/internal/api/password"
	"testudo/internal/cluster/filestate"
	"testudo/internal/cluster/integrity"
	"testudo/internal/cluster/member"
	"testudo/internal/cluster/session"
	"testudo/internal/cluster/why"
	"testudo/internal/cluster/wire"
	"testudo/internal/files/bundle"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/upkeep"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
)

// Paths of Testudo's own files, which Wazuh doesn't have, relative to the node's home
// directory.
const (
	stateFile  = "queue/db/cluster.db"
	digestFile = "queue/db/testudo-digests"
	spoolDir   = "queue/cluster/.spool"
)

// Options holds the arguments of New.
type Options struct {
	Config  *config.Config
	Log     *slog.Logger
	Metrics *status.Registry // from NewRegistry, not shared with other nodes; may be nil
	UID     int              // the owner of new files; -1 keeps the process's user
	GID     int
	Host    string     // the machine's name in the rows of connected agents; empty for os.Hostname
	Lock    *home.Hold // the caller's lock file, which the node restores if deleted; may be nil
	// SteppedAside lists the services that the node must treat as external, because
	// another process has taken over their socket since this process started.
	SteppedAside []*upkeep.TakenError
	// Restart is called when the API asks for a restart, with the new configuration and
	// its warnings. It must end the context of Run, and build a new node afterwards. If
	// it is nil, the node logs such a request as an error.
	Restart func(*config.Config, []config.Problem)
	// PasswordCost lets tests use password.Cheap. No setting or flag may lead here.
	PasswordCost password.Cost

	// Downloads fetches packages for agents; nil means http.DefaultTransport.
	Downloads http.RoundTripper
}

// Node is one node of a cluster. New builds it and Run runs it.
type Node struct {
	cfg     *config.Config
	log     *slog.Logger
	metrics *status.Registry
	board   *status.Board
	home    confine.Dir
	tree    *filetree.Tree
	states  *filestate.Store
	spool   *bundle.Spool     // master only
	files   *integrity.Master // master only
	master  *member.Master    // master only
	worker  *member.Worker    // worker only
	agents  agents
	enrol   enroller
	api     api
	http    httpParts

	security security
	tokens   *auth.Service
	execd    execdParts
	analysis analysis
	monitor  *monitor.Monitor // nil if the agent database or the analysis is external
	listen   listenerParts
	notify   notifications
	upgrades upgradeParts

	provided []string // daemons whose work a config.Service of this node does; see provide
	standIns []string // uninstalled daemons whose pid files the API needs; see missingDaemons
	pidFiles []string // daemons whose pid files this node has written

	cluster net.Listener // listener of the port that workers connect to; master only
	group   *lifecycle.Group
	ready   func() bool
}

// New builds a node. The caller must have locked and prepared the node's home directory
// (see package home), and must call Close on the node.
func New(ctx context.Context, o Options) (n *Node, err error) {
	cfg := o.Config
	n = &Node{cfg: cfg, board: status.NewBoard(), metrics: o.Metrics}
	if n.metrics == nil {
		n.metrics = NewRegistry(cfg.Cluster.NodeName, string(cfg.Cluster.Role))
	}
	tag := "Master"
	if cfg.Cluster.Role == config.Worker {
		tag = "Worker " + cfg.Cluster.NodeName
	}
	n.log = o.Log.With(logging.Tag(tag))
	n.group = lifecycle.New(n.log)
	defer func() {
		if err != nil {
			n.Close()
		}
	}()
	n.leaveToOthers(ctx)
	n.stepAside(o.SteppedAside)
	if err = n.addExecd(o); err != nil {
		return n, err
	}
	n.standIns = n.missingDaemons()
	if err = n.openFiles(ctx, o); err != nil {
		return n, err
	}
	key, err := wire.NewKey(cfg.Cluster.Key.Reveal())
	if err != nil {
		return n, fmt.Errorf("cluster key: %w", err)
	}
	n.addAudit(o)
	n.addSecurity(o)
	n.addTokens()
	db, err := n.addAgents(ctx, o)
	if err != nil {
		return n, err
	}
	if cfg.Cluster.Role == config.Worker {
		n.forgetOtherNodes(ctx)
		err = n.addWorker(key, db)
	} else if err = n.addKeys(o); err == nil {
		err = n.addMaster(ctx, key, db)
	}
	if err != nil {
		return n, err
	}
	if err = n.addAPI(o); err != nil {
		return n, err
	}
	if err = n.addEnrolment(ctx, o); err != nil {
		return n, err
	}
	if err = n.addAnalysis(ctx, o); err != nil {
		return n, err
	}
	if err = n.addNotifications(o); err != nil {
		return n, err
	}
	n.addMonitor()
	n.addDaily(o)
	n.addAgentless(o)
	if err = n.addListener(o); err != nil {
		return n, err
	}
	n.addUpgrades(o)
	if err = n.addSyslog(); err != nil {
		return n, err
	}
	n.addHTTP(ctx, o)
	n.addOps(ctx)
	return n, n.addUpkeep(o)
}

// openFiles opens the home, its synchronised files and the database of their states.
func (n *Node) openFiles(ctx context.Context, o Options) (err error) {
	cfg := n.cfg
	if n.home, err = confine.Open(cfg.Home); err != nil {
		return fmt.Errorf("open home: %w", err)
	}
	n.tree, err = filetree.Open(cfg.Home, filetree.Options{
		Items: cfg.Items, CacheFile: digestFile, Workers: cfg.Intervals.Master.ProcessPoolSize,
		UID: o.UID, GID: o.GID, Log: n.log,
	})
	if err != nil {
		return fmt.Errorf("open file tree: %w", err)
	}
	if _, err = n.tree.CleanTemporary(ctx); err != nil {
		return fmt.Errorf("clean file tree: %w", err)
	}
	if err := groups.CleanRemoved(n.home); err != nil { // not fatal: leftover files only waste space
		n.log.Warn("Can't delete the files of removed groups; remove etc/.testudo-removed-* by hand.", slog.Any("error", err))
	}
	n.states, err = filestate.Open(ctx, filepath.Join(cfg.Home, stateFile), n.log, filestate.WithHealth(n.board))
	if err != nil {
		return fmt.Errorf("open file states: %w", err)
	}
	return nil
}

// Run runs the node until ctx ends or one of its tasks fails.
func (n *Node) Run(ctx context.Context) error {
	if err := sdnotify.Ready(); err != nil {
		n.log.Debug("Can't notify systemd of readiness", "error", err)
	}
	err := n.group.Run(ctx)
	if _, goesOn := errors.AsType[*upkeep.TakenError](err); !goesOn && !n.execd.restarting {
		_ = sdnotify.Stopping() // ignore the error: the node is stopping anyway
	}
	return err
}

// Close releases the resources that New opened. It must not be called while Run is
// running.
func (n *Node) Close() {
	if n.cluster != nil {
		_ = n.cluster.Close() // still open if New failed and the master never ran
	}
	if err := n.http.close(); err != nil {
		n.log.Error("Closing the logs of the API failed", "error", err)
	}
	if err := n.listen.close(); err != nil {
		n.log.Error("Closing the sockets of the listener failed", "error", err)
	}
	n.notify.close()
	if err := n.analysis.close(); err != nil {
		n.log.Error("Closing the analysis failed", "error", err)
	}
	if err := n.execd.close(); err != nil {
		n.log.Error("Closing the socket for active responses failed", "error", err)
	}
	if err := n.api.close(); err != nil {
		n.log.Error("Closing the local socket failed", "error", err)
	}
	n.security.close()
	if err := n.enrol.close(); err != nil {
		n.log.Error("Closing enrolment failed", "error", err)
	}
	if err := n.agents.close(); err != nil {
		n.log.Error("Closing the agent database failed", "error", err)
	}
	if n.spool != nil {
		_ = n.spool.Close()
	}
	if n.states != nil {
		n.states.Close()
	}
	if n.tree != nil {
		if err := n.tree.Close(); err != nil {
			n.log.Warn("Can't save the digest cache; the next start will hash every file", "error", err)
		}
	}
	if n.home != nil {
		_ = n.home.Close()
	}
	// Remove the pid files last, because a script may be waiting for them to disappear
	// before it starts a new node.
	if err := home.RemovePIDs(n.cfg.Home, os.Getpid(), n.pidFiles...); err != nil {
		n.log.Error("Removing the pid files failed", "error", err)
	}
}

func (n *Node) addMaster(ctx context.Context, key *wire.Key, db database) (err error) {
	cfg := n.cfg
	own, com, set := cfg.Intervals.Master, cfg.Intervals.Communication, cfg.Testudo
	if n.spool, err = bundle.OpenSpool(n.home, spoolDir, int64(set.Integrity.CacheBytes), com.CompressLevel); err != nil {
		return fmt.Errorf("open spool of compressed files: %w", err)
	}
	files := integrityMaster(n)
	exchanges := append(n.masterAgentExchanges(db), files)
	var master *member.Master
	apiExchanges, err := n.masterAPI(files, func() []member.Member { return master.Members() })
	if err != nil {
		return err
	}
	apiExchanges = append(apiExchanges, n.masterWhy(files, func() *member.Master { return master }))
	master = member.NewMaster(member.MasterConfig{
		NodeName: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name, Version: set.Version,
		Session: n.sessionConfig(key, int64(n.metadataLimit())),
		Limits: member.AdmissionLimits{
			Connections: set.Limits.Connections, PerAddress: set.Limits.ConnectionsPerAddress,
			StrangersPerAddress: set.Limits.StrangersPerAddress,
		},
		CheckEvery: own.CheckWorkerLastKeepAlive, MaxSilence: own.MaxAllowedTimeWithoutKeepAlive,
		ProbeTimeout: set.Limits.ProbeTimeout, Log: n.log, Metrics: n.metrics,
	}, slices.Concat(exchanges, apiExchanges, n.masterSightings())...)
	n.trackLostNodes(ctx, master)
	listener, err := member.Listen(ctx, net.JoinHostPort(cfg.Cluster.BindAddr, strconv.Itoa(cfg.Cluster.Port)))
	if err != nil {
		return fmt.Errorf("Could not start master: %w", err) //nolint:staticcheck // a line that people search (docs/logs.md)
	}
	n.master, n.cluster = master, listener
	n.ready = func() bool { return files.Ready() && n.partsReady() } // files first: partsReady depends on the groups in etc/shared
	n.group.Add("integrity", files.Run)
	n.group.Add("cluster", func(ctx context.Context) error { return master.Serve(ctx, listener) })
	return nil
}

func (n *Node) addWorker(key *wire.Key, db database) error {
	cfg := n.cfg
	own, set := cfg.Intervals.Worker, cfg.Testudo
	files := integrityWorker(n)
	exchanges := append(n.workerAgentExchanges(db), files)
	var worker *member.Worker
	apiExchanges, err := n.workerAPI(func() bool { return !worker.Connected().IsZero() })
	if err != nil {
		return err
	}
	apiExchanges = append(apiExchanges, n.workerWhy(files, func() why.Link { return worker }))
	worker = member.NewWorker(member.WorkerConfig{
		Hello: session.Hello{
			Name: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name, Type: string(config.Worker), Version: set.Version,
		},
		Master: cfg.Cluster.MasterAddress(), Port: cfg.Cluster.Port,
		Session:   n.sessionConfig(key, int64(set.Limits.BundleBytes)),
		KeepAlive: own.KeepAlive, MaxFailed: own.MaxFailedKeepAlives, Retry: own.ConnectionRetry,
		Log: n.log, Metrics: n.metrics,
	}, slices.Concat(exchanges, apiExchanges, n.workerSightings())...)
	n.ready = func() bool { return files.Ready() && n.partsReady() } // files first: partsReady depends on the groups in etc/shared
	n.worker, n.agents.filesArrived = worker, files.Ready
	n.group.Add("integrity", files.Run)
	n.group.Add("cluster", worker.Run)
	n.addForwarding()
	return nil
}

// partsReady reports whether the agent database matches client.keys and etc/shared,
// agents can connect, and their events are analysed. A node without a working ruleset
// isn't ready, so that a load balancer sends the agents to other nodes.
func (n *Node) partsReady() bool {
	return n.agents.ready() && n.listen.ready() && (n.analysis.ready() || !n.agentsConnect())
}

// ready reports whether the embedded listener is serving agents. It is also true if the
// node has no embedded listener.
func (l *listenerParts) ready() bool { return l.listener == nil || l.listener.Serving() }

// ready reports whether the embedded analysis is running, or the analysis is external.
func (a *analysis) ready() bool { return a.service == nil || a.service.Running() }

// agentsConnect reports whether this machine receives events, through the embedded or
// an external listener.
func (n *Node) agentsConnect() bool {
	return n.cfg.ListenerEmbedded() || n.cfg.Testudo.Services.Listener == config.External
}

func (n *Node) sessionConfig(key *wire.Key, uploadBytes int64) session.Config {
	l := n.cfg.Testudo.Limits
	return session.Config{
		Key: key, Home: n.home, Metrics: n.metrics, Log: n.log,
		RequestTimeout: n.cfg.Intervals.Communication.TimeoutRequest,
		Limits: session.Limits{
			HelloTimeout: l.HelloTimeout, HelloBytes: int(l.HelloBytes), FrameTimeout: l.FrameTimeout,
			DividedMessages: l.DividedMessages, DividedBytes: int64(l.DividedBytes), DividedAge: l.DividedAge,
			Uploads: l.Uploads, UploadBytes: min(uploadBytes, int64(l.UploadBytes)), UploadAge: l.UploadAge,
			Strings: l.Strings, StringBytes: int64(l.StringBytes), StringAge: l.StringAge,
			QueueBytes: int64(l.QueueBytes), TokenAge: l.TokenAge,
		},
	}
}

// bytesPerFile is a generous estimate of the size of one entry in the file list that a
// worker sends, assuming a path of typical length.
const bytesPerFile = 1 << 10

func (n *Node) metadataLimit() config.ByteSize {
	return config.ByteSize(n.cfg.Testudo.Limits.ManifestFiles) * bytesPerFile
}

func (n *Node) manifestLimits() manifest.Limits {
	return manifest.Limits{Entries: n.cfg.Testudo.Limits.ManifestFiles, Bytes: int64(n.metadataLimit())}
}
