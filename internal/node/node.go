// Package node builds one cluster node from its configuration and runs it. It only
// wires the other packages together; the logic lives in them.
//
// A node is the master or a worker, and can change between the two while it runs. The
// files about that are:
//   - role.go, which builds, runs and closes a role;
//   - master.go and worker.go, with masterapi.go and workerapi.go, for the parts of each;
//   - roleswitch.go and rolecalls.go, through which the other parts reach the current role.
//
// The files check*.go tell whether a node could start. Each other file adds one service.
package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"sync/atomic"

	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/agents/monitor"
	"testudo/internal/agents/upgrade"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/access/password"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/upkeep"
	"testudo/internal/node/failover"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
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

// Node is one node of a cluster. New builds it and Run runs it. Its parts live as long as
// the node, except for its role.
type Node struct {
	cfg      *config.Config
	options  Options
	log      *slog.Logger
	tag      logging.TagVar // of log; follows the role
	metrics  *status.Registry
	board    *status.Board
	budget   *descriptors.Budget
	home     confine.Dir
	tree     *filetree.Tree
	states   *filestate.Store
	key      *wire.Key // the cluster's key
	releases releases
	agents   agents
	enrol    enroller
	api      api
	http     httpParts
	tokens   *auth.Service
	execd    execdParts
	analysis analysis
	monitor  *monitor.Monitor // nil if the agent database or the analysis is external
	listen   listenerParts
	notify   notifications
	upgrader *upgrade.Upgrader // nil if the node upgrades no agents

	provided []string // daemons whose work a config.Service of this node does; see provide
	standIns []string // uninstalled daemons whose pid files the API needs; see missingDaemons
	pidFiles []string // daemons whose pid files this node has written

	failover *failover.Controller
	roles    roleSwitch
	isMaster atomic.Bool // the role that the node has, or is building
	hadFiles atomic.Bool // an earlier role had the cluster's files; see also isStranded
	// runRoles is the task that runs the role that New has built, and any later ones. It
	// may be replaced before Run.
	runRoles func(ctx context.Context, first *role) error

	group *lifecycle.Group

	onClosing func(part string) // lets a test see the order of closing; may be nil
}

// New builds a node. The caller must have locked and prepared the node's home directory
// (see package home), and must call Close on the node.
func New(ctx context.Context, o Options) (n *Node, err error) {
	cfg := o.Config
	n = &Node{cfg: cfg, options: o, board: status.NewBoard(), metrics: o.Metrics}
	n.enrol.confirmations = registrar.NewConfirmations()
	if n.metrics == nil {
		n.metrics = NewRegistry(cfg.Cluster.NodeName, string(cfg.Cluster.Role))
	}
	n.setMaster(cfg.Cluster.Role != config.Worker)
	n.log = o.Log.With(n.tag.Attr())
	n.group, n.runRoles = lifecycle.New(n.log), n.runChosenRoles
	n.budget = descriptors.New(descriptors.Limit(), n.board, n.log)
	defer func() {
		if err != nil {
			n.Close()
		}
	}()
	if err = n.chooseReleases(); err != nil {
		return n, err
	}
	n.leaveToOthers(ctx)
	n.stepAside(o.SteppedAside)
	if err = n.addExecd(o); err != nil {
		return n, err
	}
	n.standIns = n.missingDaemons()
	if err = n.openFiles(ctx, o); err != nil {
		return n, err
	}
	if n.key, err = wire.NewKey(cfg.Cluster.Key.Reveal()); err != nil {
		return n, fmt.Errorf("cluster key: %w", err)
	}
	first, err := n.addFailover(ctx)
	if err != nil {
		return n, err
	}
	n.addAudit(o)
	n.addTokens()
	if err = n.addAgents(ctx, o); err != nil {
		return n, err
	}
	n.addFunctions()
	n.addSightings()
	if err = n.addRole(ctx, first); err != nil {
		return n, err
	}
	return n, n.addServices(ctx, o)
}

// addServices adds the parts that use the role, and so must stop before it.
func (n *Node) addServices(ctx context.Context, o Options) error {
	if err := n.addAPI(o); err != nil {
		return err
	}
	if err := n.addEnrolment(ctx, o); err != nil {
		return err
	}
	if err := n.addAnalysis(ctx, o); err != nil {
		return err
	}
	n.addLocalLogs(o)
	if err := n.addNotifications(o); err != nil {
		return err
	}
	n.addMonitor()
	n.addDaily(o)
	n.addAgentless(o)
	if err := n.addListener(o); err != nil {
		return err
	}
	n.addUpgrades(o)
	if err := n.addSyslog(); err != nil {
		return err
	}
	n.addHTTP(ctx, o)
	n.addOps(ctx)
	if err := n.addUpkeep(o); err != nil {
		return err
	}
	return n.addDaemonWatch(ctx)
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
	n.closing("role", n.roles.latest() != nil)
	if r := n.roles.latest(); r != nil {
		n.closeRole(r) // still open if it never ran
	}
	n.closing("election", n.failover != nil)
	if n.failover != nil {
		n.failover.Close()
	}
	n.closing("HTTP API", n.http.audit != nil)
	if err := n.http.close(); err != nil {
		n.log.Error("Closing the logs of the API failed", "error", err)
	}
	n.closing("listener", n.listen.listener != nil || n.listen.syslog != nil)
	if err := n.listen.close(); err != nil {
		n.log.Error("Closing the sockets of the listener failed", "error", err)
	}
	n.closing("other services", n.notify.listeners != nil)
	n.notify.close()
	n.closing("analysis", true)
	if err := n.analysis.close(); err != nil {
		n.log.Error("Closing the analysis failed", "error", err)
	}
	n.closing("execd", n.execd.socket != nil)
	if err := n.execd.close(); err != nil {
		n.log.Error("Closing the socket for active responses failed", "error", err)
	}
	n.closing("local socket", n.api.listener != nil)
	if err := n.api.close(); err != nil {
		n.log.Error("Closing the local socket failed", "error", err)
	}
	n.closing("enrolment", n.enrol.socket != nil)
	if err := n.enrol.close(); err != nil {
		n.log.Error("Closing enrolment failed", "error", err)
	}
	n.closing("agent database", true)
	if err := n.agents.close(); err != nil {
		n.log.Error("Closing the agent database failed", "error", err)
	}
	n.closing("files", n.home != nil)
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
	n.closing("pid files", n.pidFiles != nil)
	// Remove the pid files last, because a script may be waiting for them to disappear
	// before it starts a new node.
	if err := home.RemovePIDs(n.cfg.Home, os.Getpid(), n.pidFiles...); err != nil {
		n.log.Error("Removing the pid files failed", "error", err)
	}
}

func (n *Node) closing(part string, isOpen bool) {
	if isOpen && n.onClosing != nil {
		n.onClosing(part)
	}
}
