// Package node builds one cluster node from its configuration and runs it. It only
// wires the other packages together; the logic lives in them.
//
// A node is a list of services (service.go). Each has one builder in one file, and
// New calls the builders from top to bottom. apply.go passes changed settings to them.
//
// A node is the master or a worker, and can change between the two while it runs. The
// files about that are:
//   - role.go, which builds, runs and closes a role;
//   - master.go and worker.go, which list the parts of each (rolepart.go);
//   - roleswitch.go and rolecalls.go, through which the services reach the current role.
package node

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"
	"sync/atomic"

	"testudo/internal/agents/link/syslogport"
	"testudo/internal/analysis/input/httpinput"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/spool"
	"testudo/internal/api/access/auth"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/feature/blocking"
	"testudo/internal/feature/dailybackup"
	"testudo/internal/feature/departure"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/node/remotectl"
	"testudo/internal/platform/handover"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sdnotify"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Options holds the arguments of New.
type Options struct {
	Config  *config.Config
	Log     *slog.Logger
	Metrics *status.Registry // from NewRegistry, not shared with other nodes; may be nil
	Host    string           // the machine's name in the rows of connected agents; empty for os.Hostname
	Lock    *home.DirLock    // the caller's lock file, which the node restores if deleted; may be nil
	// SteppedAside lists the services that the node must treat as external, because
	// another process has taken over their socket since this process started.
	SteppedAside []*selfrepair.TakenError
	// Restart is called when the API or an operator asks for a restart, with the new configuration and
	// its warnings. It must end the context of Run, and build a new node afterwards. If
	// it is nil, the node logs such a request as an error.
	Restart func(*config.Config, []config.Problem)
	// Sockets keeps the ports for agents, enrolment and syslog open during a restart. It may be nil.
	Sockets *handover.Store
	// Losses is the home's record of lost events. If it is nil, the node opens that record itself.
	Losses *eventloss.Record
	// SetLogLevel is called with the configuration at the start and in each reload. If it is nil,
	// a new log level needs a restart.
	SetLogLevel func(*config.Config)
	// StartFailure is why the node couldn't start with its files, if Config comes from
	// package lastgood.
	StartFailure error
	// Guard finds the addresses against which no active response is sent. It may be nil.
	Guard func(context.Context) firewall.Guard
	// Doctor returns the report of "testudo doctor" on this node, for users of the API. It may be nil.
	Doctor func(context.Context, remotectl.DoctorQuery) any
	// BackUp makes a daily backup of this node. If it is nil, the node makes none.
	BackUp func(context.Context, dailybackup.Job) (dailybackup.Saved, error)
	// Mounted names the directories whose files a master takes over, and Standing the invitations
	// that it accepts besides those in its register.
	Mounted  mounted.Dirs
	Standing []*identity.Standing
	// EphemeralWorkers makes the plain workers of the Standing invitations ephemeral.
	EphemeralWorkers bool

	// Downloads fetches lists and agents' packages; nil means http.DefaultTransport.
	Downloads http.RoundTripper
}

// Node is one node of a cluster. New builds it and Run runs it. Its services live as long as
// the node; only its role changes, and the parts that a reload replaces.
//
// It is an interface so that importers don't compile the generic types of all services again.
type Node interface {
	// Run runs the node until ctx ends or one of its tasks fails.
	Run(ctx context.Context) error
	// Close releases the resources that New opened. It must not be called while Run is running.
	Close()
	// Config returns the effective configuration. It equals the configuration from Options,
	// except for reloaded settings, and that services left to other processes are marked as external.
	Config() *config.Config
	// HasStarted reports whether the node has run well with its settings, so that a later failure
	// isn't theirs.
	HasStarted() bool
	// AnalysisTried returns a channel that is closed once the running node accepts events, or has
	// logged why it can't. It is closed from the start if the analysis is external.
	AnalysisTried() <-chan struct{}
	// ReloadUnlessHeld applies changed settings, unless the master holds them back.
	ReloadUnlessHeld(ctx context.Context) error
	// LeaveBalancers moves agents to other nodes before a restart.
	LeaveBalancers(ctx context.Context, hasOthers func() bool)
	// Leave says that no restart follows the coming stop, so an ephemeral worker leaves its cluster.
	Leave()
}

// instance implements Node.
type instance struct {
	*base
	services []*service // in the order of building
	group    *lifecycle.Group
	roles    roleSwitch

	// A service needs a field here only if a later step or state.go uses it.
	execd       *execdService
	files       *files
	election    *election
	audit       *auditLog
	tokens      *auth.Service
	db          *database
	functions   *apiFunctions
	correlation *correlationQueue
	logins      *loginQueue
	runner      *roleRunner
	local       *localSocket
	enrol       *enrolmentService
	analysis    *analysis
	notify      *notifications
	monitor     *agentMonitor
	listen      *agentListener
	gate        *startGate
	drain       *drainKeeper
	syslog      *syslogPorts
	input       *httpInput
	http        *httpAPI
	departure   *departure.Steps

	isLeaving  atomic.Bool                     // see LeaveBalancers
	stopWanted atomic.Pointer[<-chan struct{}] // closed when the context of Run ends; nil before Run
	onClosing  func(stage)                     // lets a test see the order of closing; may be nil
}

// New builds a node. The caller must have locked and prepared the node's home directory
// (see package home), and must call Close on the node. After an error the node is
// already closed, and only its methods Config and HasStarted are of use.
func New(ctx context.Context, o Options) (Node, error) { return newInstance(ctx, o) }

func newInstance(ctx context.Context, o Options) (*instance, error) {
	n := &instance{base: newBase(o)}
	n.group = lifecycle.New(n.log)
	for _, step := range []func(context.Context) error{n.buildFoundation, n.buildCluster, n.buildEvents, n.buildOperations} {
		if err := step(ctx); err != nil {
			n.Close()
			return n, err
		}
	}
	publishStatus(n.metrics, n.services)
	return n, nil
}

// The four steps below call the builders.
//
//   - Tasks start in this order and stop in reverse, so a service outlives all services below it.
//   - A service that needs a later one gets a function, which it must not call before Run. Each
//     such case is marked "Late".
//   - A builder that fails returns what it has opened so far. So its result is added before its
//     error is checked, and Close releases it.

// buildFoundation decides which services the node runs, and opens the home.
func (n *instance) buildFoundation(ctx context.Context) (err error) {
	b := n.base
	if err = b.chooseReleases(); err != nil {
		return err
	}
	b.adopt(b.plan.LeaveServed(ctx).StepAside(b.options.SteppedAside))
	n.execd, err = newExecd(b, n.ready, n.heldSettings) // first, because it changes the plan if it can't open its socket
	n.add(n.execd)
	if err != nil {
		return err
	}
	n.files, err = newFiles(ctx, b) // sets b.home
	n.add(n.files)
	if err != nil {
		return err
	}
	n.add(newLosses(b))
	n.add(newClock(b))
	n.add(newDiskWatch(b, n.othersTakeAgents, n.followDisks)) // Late: these use the role and the inputs
	b.accepted = newAccepted(b, &n.roles)
	n.add(newOwnTables(b))
	n.add(newRemovedAgents(ctx, b))
	n.add(newTrusted(b))
	return nil
}

// buildCluster builds the node's role, the services that a role uses, and the local socket.
// Late: n.roles has no role until newRoleRunner has built the first one.
func (n *instance) buildCluster(ctx context.Context) (err error) {
	b, roles := n.base, &n.roles
	n.election, err = newElection(ctx, b, roles, n.whyUnwell) // Late: n.whyUnwell uses n.ready
	n.add(n.election)
	if err != nil {
		return err
	}
	feeds := newFeeds(b)
	n.add(feeds)
	n.audit, err = newAuditLog(b, roles)
	n.add(n.audit)
	if err != nil {
		return err
	}
	n.tokens = newTokens(b, n.audit, roles)
	n.db, err = newDatabase(ctx, b, roles, func(ids []agent.ID) { n.monitor.disconnected(ids) }) // Late: n.monitor is built later
	n.add(n.db)
	if err != nil {
		return err
	}
	n.db.observe(n.election.controller.Feed())
	b.guard = newGuard(b, n.db, n.linkOf) // Late: n.listen is built later

	// Late: n reports on the listener, analysis and HTTP API, which are built later.
	n.functions = newFunctions(b, n.files, n.db, n.tokens, n, roles, n.answerRemote)
	n.add(n.functions)
	n.correlation = newCorrelationQueue(b, n.analyser) // Late: n.analysis is built later
	n.logins = newLoginQueue(b, n.analyser)
	counts := func() map[string]httpinput.Counts { return n.input.input.Counts() } // Late: n.input is built later
	senders := newSenders(b, counts)
	backups := newBackups(b)
	n.add(backups)
	uptime := newUptime(b, n.isUp, n.isStopWanted) // Late: this and the next use n.analysis
	n.add(uptime)
	heartbeats := newHeartbeats(b, n.whyNoAlerts)
	n.add(heartbeats)

	n.runner, err = newRoleRunner(ctx, b, roles, roleServices{
		files:       n.files,
		election:    n.election,
		tokens:      n.tokens,
		audit:       n.audit,
		db:          n.db,
		functions:   n.functions,
		correlation: n.correlation,
		logins:      n.logins,
		senders:     senders,
		feeds:       feeds.store,
		backups:     backups.keeper,
		uptime:      uptime.record,
		heartbeat:   heartbeats.sender,
		refusals:    newRefusalWatch(b),
		blocks:      blocking.NewNode(b.guard),

		// Late: these use n.listen, n.drain, n.analysis, n.notify, n.gate and n.local, which are built later.
		whyTurnsAway:   func() string { return n.listen.whyTurnsAway() },
		agentPort:      func(o balance.Order) balance.State { return n.drain.apply(o) },
		sampleAgents:   n.sampleAgents,
		isReady:        n.takesAgents,
		welcomesAgents: n.welcomesAgents,
		askListener:    func(ctx context.Context, m []byte) []byte { return n.listen.server.Command(ctx, m) },
		relays:         n.permittedAgents,
		submit:         func(ctx context.Context, m []byte) error { return n.analysis.events.Submit(ctx, m) },
		deliveries:     func() *forward.Pool { return &n.notify.pool },
		setRevoked:     func(is bool) { n.gate.SetRevoked(is) },
		showCommands:   func(r *role) { n.local.follow(r) },
	})
	n.add(n.runner)
	if err != nil {
		return err
	}

	n.local, err = newLocalSocket(b, n.functions, roles, n.handlers)
	n.add(n.local)
	return err
}

// buildEvents builds the services for agents, their events and the alerts.
func (n *instance) buildEvents(ctx context.Context) (err error) {
	b, roles := n.base, &n.roles
	n.enrol, err = newEnrolment(ctx, b, n.runner.refusals.Table, roles)
	n.add(n.enrol)
	if err != nil {
		return err
	}

	n.departure = n.newDeparture()
	n.add(atStop("leaving", n.departure.Leave))

	if b.plan.Embeds(config.AnalysisService) {
		spool.CompleteOutputs(b.cfg.Home) // before the destinations check their positions
	}
	// Before the analysis, so that a new destination gets the first alert of a new level.
	n.notify, err = newNotifications(b, n.db, n.functions.bucket, n.analysisBacklog)
	n.add(n.notify)
	if err != nil {
		return err
	}
	n.add(newBucket(b, n.functions.bucket, n.election, &n.notify.pool))
	n.add(newInventoryIndex(b, n.db, roles))
	n.add(atStop("last deliveries", n.departure.Deliver))

	stalled := func(is bool) { n.listen.setStalled(is) } // Late: n.listen is built later
	n.analysis, err = newAnalysis(b, n.files, n.db, n.correlation, n.logins, roles, stalled)
	n.add(n.analysis)
	if err != nil {
		return err
	}
	n.add(atStop("last events", n.departure.Analyse))
	events := n.analysis.events
	n.add(newLocalLogs(b, n.analysis))
	n.add(newRecords(b, n.audit, n.analysis))
	n.add(newScanner(b, n.db, n.analysis))
	n.add(newLastStates(roles))
	n.monitor = newMonitor(b, n.db, events, n.audit, roles)
	n.add(n.monitor)
	n.add(newDaily(b, &n.notify.pool))
	n.add(newAgentless(b, events))

	syslog := func() []*syslogport.Port { return n.syslog.ports.servers() } // Late: n.syslog is built later
	n.listen, err = newListener(b, n.db, events, n.runner.refusals, n.runner.blocks, roles, syslog)
	n.add(n.listen)
	if err != nil {
		return err
	}
	n.gate = newStartGate(ctx, b, n.files, n.election, n.db, roles, n.analysis, n.listen)
	n.add(n.gate)
	n.input = newHTTPInput(b, n.runner.senders.Table, n.analysis, n.gate)
	n.add(n.input)
	n.drain = newDrain(b, n.listen, n.whyTakesNoAgents, n.analysisBacklog, &n.notify.pool)
	n.add(n.drain)
	n.add(newUpgrades(b, n.db, roles))
	n.syslog, err = newSyslog(b, events)
	n.add(n.syslog)
	n.add(atStop("reserve of the spool", n.analysis.openReserve)) // last, so that it runs before the inputs stop
	return err
}

// buildOperations builds the services for operators. They are built last so that they stop
// first. Running API requests can then finish, and the self-repair doesn't restore the sockets
// of services that are stopping.
func (n *instance) buildOperations(ctx context.Context) error {
	b, roles := n.base, &n.roles
	n.http = newHTTPAPI(ctx, b, n.audit, n.tokens, roles, n.analysis, n.functions, n.input.input)
	n.add(n.http)
	n.add(newMetrics(ctx, b, n.files, n.election, n.functions, roles, n.takesAgents))
	keeper, err := newSelfRepair(ctx, b, n.provided, n.sockets)
	n.add(keeper)
	if err != nil {
		return err
	}
	n.add(newHealth(b, roles, n.analysis.events, n.whyNotReadyUnlessLeaving, n.isStopWanted))
	n.add(newReloads(b, n.services, n.ReloadUnlessHeld))
	return nil
}

// add registers a newly built service and its tasks with the node.
func (n *instance) add(built interface{ asService() *service }) {
	s := built.asService()
	n.services = append(n.services, s)
	for _, t := range s.tasks {
		n.group.Add(t.name, t.run)
	}
}

// withParts returns the services, each followed by its present parts.
func (n *instance) withParts() (all []*service) {
	for _, s := range n.services {
		all = append(append(all, s), s.parts.all()...)
	}
	return all
}

// provided returns the services whose daemons the node replaces; see service.provide.
func (n *instance) provided() (all []config.Service) {
	for _, s := range n.withParts() {
		all = append(all, s.provides...)
	}
	return all
}

// sockets returns the local sockets that the node serves now.
func (n *instance) sockets() (all []selfrepair.Socket) {
	for _, s := range n.withParts() {
		for _, list := range s.sockets {
			all = append(all, list()...)
		}
	}
	return n.plan.MarkYielding(all)
}

func (n *instance) Config() *config.Config { return n.withCurrentKey() }

func (n *instance) HasStarted() bool {
	if n.restarts == nil {
		return false
	}
	started, _ := n.restarts.Progress()
	return started
}

func (n *instance) AnalysisTried() <-chan struct{} {
	if n.analysis.analyser != nil {
		return n.analysis.analyser.Tried()
	}
	closed := make(chan struct{})
	close(closed)
	return closed
}

func (n *instance) Run(ctx context.Context) error {
	n.stopWanted.Store(new(ctx.Done()))
	err := n.group.Run(ctx)
	_, restarting := n.restarts.Progress()
	if _, goesOn := errors.AsType[*selfrepair.TakenError](err); !goesOn && !restarting {
		_ = sdnotify.Stopping() // ignore the error: the node is stopping anyway
	}
	return err
}

// isStopWanted reports whether the node stops at an operator's request, rather than because of an error.
func (n *instance) isStopWanted() bool {
	wanted := n.stopWanted.Load()
	return wanted != nil && wakeup.IsClosed(*wanted)
}

func (n *instance) Close() {
	for _, stage := range closingOrder {
		var errs []error
		for _, s := range slices.Backward(n.services) {
			if s.stage != stage.stage || s.closers == nil {
				continue
			}
			if n.onClosing != nil {
				n.onClosing(s.stage)
			}
			errs = append(errs, s.close())
		}
		if err := errors.Join(errs...); err != nil {
			n.log.Error(cmp.Or(stage.failure, "Closing a service failed"), "error", err)
		}
	}
}
