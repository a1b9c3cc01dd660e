package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/agents/link/control"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/functions"
	"testudo/internal/cluster/exchange/agentgroups"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/keysync"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/sendsync"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// workerParts lists the parts of a worker's role, in the order of building and starting.
var workerParts = []partBuilder{
	// The copies of the master's stores.
	(*roleRunner).workerFiles,
	(*roleRunner).workerSettings,
	(*roleRunner).workerUsers,
	(*roleRunner).workerAuthority,
	(*roleRunner).workerSharedKey,
	(*roleRunner).workerTokens,
	(*roleRunner).workerAPITokens,
	(*roleRunner).workerHistory,
	(*roleRunner).workerChanges,
	(*roleRunner).workerDestinations,
	(*roleRunner).workerFeeds,

	// Agents.
	(*roleRunner).workerEnrolment,
	(*roleRunner).workerUsedIDs,
	(*roleRunner).workerAgentStates,
	(*roleRunner).workerRemovedAgents,
	(*roleRunner).workerEphemeral,
	(*roleRunner).workerDataMoves,
	(*roleRunner).workerHosts,
	(*roleRunner).workerDrops,
	(*roleRunner).workerRefusals,
	(*roleRunner).workerBalance,

	// Alerts.
	(*roleRunner).workerCorrelation,
	(*roleRunner).workerLogins,
	(*roleRunner).workerOutages,
	(*roleRunner).workerSearch,
	(*roleRunner).workerInbox,
	(*roleRunner).workerPruning,
	(*roleRunner).workerSources,
	(*roleRunner).workerCoverage,
	(*roleRunner).workerBlocks,

	// The cluster.
	(*roleRunner).workerHealth,
	(*roleRunner).workerRestarts,
	(*roleRunner).workerDepartures,
	(*roleRunner).dailyBackup,
}

// workerRole holds what a worker's parts share with each other, or with the node's services.
type workerRole struct {
	daemons  *sendsync.Worker // sends requests to the master's daemons
	nodes    *nodeinfo.Worker
	requests *dapi.Worker // set after all parts, like member
	member   *member.Worker

	files       *filesync.Worker
	keySync     *keysync.Worker // nil if cluster.json leaves out client.keys
	reload      chan struct{}   // asks for a reload of the ruleset
	settings    *settings.Worker
	identities  *authority.Worker
	keys        *keystore.Local // nil if enrolment is external
	enrolments  *sendsync.Watch // sends enrolment requests to the master
	groups      *control.WorkerGroups
	memberships *agentgroups.Worker
	coverage    *alertcoverage.Worker
	diagnosis   *health.Worker
}

// sendSyncMargin is added to the master's own timeout to get the time that a worker
// waits for a reply from a daemon on the master.
const sendSyncMargin = time.Minute

// buildWorker sets up r as a worker's role.
func (s *roleRunner) buildWorker(ctx context.Context, r *role) error {
	w := &workerRole{
		daemons: sendsync.NewWorker(sendsync.WorkerConfig{Timeout: s.cfg.Testudo.SendSync.AnswerTime + sendSyncMargin, Log: s.log}),
		nodes:   nodeinfo.NewWorker(nodeinfo.WorkerConfig{Tree: s.files.tree, Items: s.cfg.Items}),
	}
	r.worker = w
	s.stepDown(ctx)
	parts, err := s.buildParts(ctx, r, workerParts)
	if err != nil {
		return err
	}
	registry, err := s.functions.registry(s.base, r, functions.Deps{Nodes: w.nodes, Parts: parts.functions})
	if err != nil {
		return err
	}
	w.requests = dapi.NewWorker(s.functions.requestsConfig(s.base), registry)
	r.requests = w.requests
	r.nodeNames = w.nodes.Names
	relay := new(fanout.Relay)
	r.commands = s.localCommands(w, workerHandlers(parts.commands, relay, s.nameMaster(w)))

	own := []member.Exchange{w.daemons, w.nodes, w.requests, relay, s.election.controller.Follower()}
	w.member = s.connectToMaster(slices.Concat(parts.exchanges, own))
	r.addTasks(parts.tasks...)
	r.addTasks(task{"cluster", w.member.Run})
	r.addTasks(parts.lateTasks...)
	return nil
}

// stepDown removes the state that the node has kept as the master, in this run or an earlier one.
func (s *roleRunner) stepDown(ctx context.Context) {
	s.db.follow()
	s.files.roster.ForgetOthers(ctx)
	if err := filesync.ForgetReleased(s.home); err != nil {
		s.log.Warn("Can't delete the copies of files that this node kept as a master; delete them by hand.", "error", err)
	}
	if err := errors.Join(s.files.states.SetHeld(ctx, nil), s.files.states.SetSettingsHeld(ctx, "")); err != nil && ctx.Err() == nil {
		s.log.Warn("'testudo files' may still show a change that this node held back as a master.", "error", err)
	}
}

// localCommands returns a worker's answers to local programs.
func (s *roleRunner) localCommands(w *workerRole, handlers operator.Handlers) localsock.Commands {
	return localsock.Commands{
		Nodes:    w.nodes.GetNodes,
		Health:   w.nodes.GetHealth,
		Hash:     w.nodes.GetHash,
		Operator: handlers,
		DAPI:     w.requests.Handle,
		StandsIn: w.requests.StandsIn,
		Relayed:  true,
		Reload:   func() error { return s.askReload(w) },
		Connected: func() error {
			if w.isConnected() {
				return nil
			}
			return errcode.New(errcode.NotConnected, nil)
		},
	}
}

// nameMaster returns the handler of a command that only the master answers.
func (s *roleRunner) nameMaster(w *workerRole) operator.Handler {
	return func(ctx context.Context, _ []byte) ([]byte, error) {
		master, _ := s.election.standbyOf()
		master = cmp.Or(master, w.identities.MasterName())
		if master == "" { // a worker with the shared key has to ask
			if found, _, _ := w.nodes.Nodes(ctx, nodeinfo.NodeFilter{Type: "master"}); len(found) > 0 {
				master = logging.Quote(found[0].Name)
			}
		}
		return nil, fmt.Errorf("this node isn't the master; run the command on the master, %s", cmp.Or(master, w.member.MasterAddress()))
	}
}

// connectToMaster builds the member.Worker, which connects to the master and runs the exchanges.
func (s *roleRunner) connectToMaster(exchanges []member.Exchange) *member.Worker {
	cfg := s.cfg
	own, set := cfg.Intervals.Worker, cfg.Testudo
	host, port := cfg.Cluster.MasterHostPort()
	return member.NewWorker(member.WorkerConfig{
		Hello:     session.Hello{Name: cfg.Cluster.NodeName, Cluster: cfg.Cluster.Name, Type: string(config.Worker)},
		Chooser:   s.releases.chooser,
		Master:    host,
		Port:      port,
		Finder:    s.election.controller.Follower(),
		Session:   s.sessionConfig(int64(set.Limits.BundleBytes)),
		Identity:  s.identity,
		Key:       s.key.Key,
		KeepAlive: own.KeepAlive,
		MaxFailed: own.MaxFailedKeepAlives,
		Retry:     own.ConnectionRetry,
		Greeted:   s.noteGreeting,
		Log:       s.log,
	}, exchanges...)
}

// noteGreeting learns from the master's answer to a hello whether this node is revoked.
func (s *roleRunner) noteGreeting(err error) {
	if err == nil {
		s.setRevoked(false)
	} else if self, ok := s.identity.Self(); ok && authority.IsRevocation(err, self.Name) {
		s.setRevoked(true)
	}
}

// isConnected reports whether the worker has a session with a master.
func (w *workerRole) isConnected() bool { return !w.member.Connected().IsZero() }

// link returns the state of the connection to the master.
func (w *workerRole) link() health.Link { return w.member }
