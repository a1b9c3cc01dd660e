package node

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/feature/blocking"
	"testudo/internal/feature/dailybackup"
	"testudo/internal/feature/departure"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/heartbeat"
	"testudo/internal/feature/ingesttoken"
	"testudo/internal/feature/outage"
	"testudo/internal/feature/refusalwatch"
	"testudo/internal/feature/sigmarefresh"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/node/failover"
	"testudo/internal/node/statusview"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// roleSpec says which role to build.
type roleSpec struct {
	master bool
	// lease is an elected master's access to the ledger. It is nil for a worker, and for a
	// master that is configured rather than elected.
	lease ledger.Lease
	epoch uint64 // the ledger's epoch; see replica.Lease.Epoch
	// workers accepts the connections of a master's workers; the role closes it. If it is
	// nil, the master opens the cluster's port.
	workers net.Listener
}

// role holds the components that are specific to being the master or a worker. A role runs
// only once; to switch roles, a node builds a new one.
type role struct {
	name   config.Role
	master *masterRole // nil on a worker
	worker *workerRole // nil on the master

	tables *ledger.Tables // the small tables; Lease returns an elected master's lease
	group  *lifecycle.Group
	health *status.Board // the node's health board, scoped so that closeRole can clear this role's conditions

	// Each role has its own implementation of these parts.
	hasFiles    func() bool  // reports whether the home has the cluster's files
	registrar   keyRegistrar // nil if enrolment is external
	requests    requests
	commands    localsock.Commands
	nodeNames   func(context.Context) ([]string, error) // returns the names of the master and the connected workers
	view        *clusterview.Service
	section     func() *config.Cluster
	reportDrops func(context.Context, agentdrops.Report) error

	openEnrolment func() status.Conditions // nil if enrolment is external

	life    context.Context // ends when the role stops taking calls
	end     context.CancelFunc
	calls   sync.WaitGroup // calls under way; see roleSwitch
	closing sync.Once
	closers []func() // of the parts; called in reverse order
}

// requests is the part of the distributed API that [dapi.Master] and [dapi.Worker] have
// in common.
type requests interface {
	dapi.Caller
	Status() dapi.Status
	Close()
}

// keyRegistrar has the methods that [registrar.Master] and [registrar.Worker] have in common.
type keyRegistrar interface {
	Register(ctx context.Context, r enrolment.Request, from string) (*registrar.Registration, error)
	Answer(ctx context.Context, message []byte) []byte
}

// Call implements dapi.Caller, for the parts that are built before r.requests.
func (r *role) Call(ctx context.Context, q *dapi.Request) dapi.Answer { return r.requests.Call(ctx, q) }

// awaitCalls waits until the role's running calls and API functions have finished. The role
// must already be withdrawn (see roleSwitch.withdraw).
func (r *role) awaitCalls() {
	r.calls.Wait()
	if r.requests != nil {
		r.requests.Close()
	}
}

// clusterSection returns the <cluster> section of ossec.conf as JSON. The section shows r
// as the node's role.
func (r *role) clusterSection() ([]byte, error) {
	section := r.section()
	section.Role = r.name
	return section.JSON()
}

// clusterHealth returns the master's answer to get_health for all nodes.
func (r *role) clusterHealth(ctx context.Context) (nodeinfo.Health, error) {
	text, err := r.commands.Health(ctx, []byte("null"))
	if err != nil {
		return nodeinfo.Health{}, err
	}
	return nodeinfo.ParseHealth(text)
}

// roleRunner builds the node's roles and runs them, one after the other.
type roleRunner struct {
	service
	*base
	roleServices
	roles         *roleSwitch
	confirmations *registrar.Confirmations // tracks which new keys are confirmed; outlives each role
	lostMaster    atomic.Bool              // see healthalert.Takeover.SawLoss
	leaving       departure.Worker         // outlives each role
	// runRoles is the task that runs the first role and any later ones. A test may replace it
	// before the node runs.
	runRoles func(ctx context.Context, first *role) error
}

// roleServices holds the services that the roles use.
type roleServices struct {
	files       *files
	election    *election
	tokens      *auth.Service
	audit       *auditLog
	db          *database
	functions   *apiFunctions
	correlation *correlationQueue
	logins      *loginQueue
	senders     ingesttoken.Node
	feeds       *feedsync.Store
	refusals    *refusalwatch.Node
	blocks      *blocking.Node
	backups     *dailybackup.Keeper // may be nil
	uptime      *outage.Uptime      // may be nil
	heartbeat   *heartbeat.Sender
	deliveries  func() *forward.Pool

	isReady        func() bool                                                  // see instance.takesAgents
	welcomesAgents func() bool                                                  // see instance.welcomesAgents
	whyTurnsAway   func() string                                                // see listener.Listener.WhyTurnsAway
	agentPort      balance.Node                                                 // drains this node and counts its agents
	sampleAgents   agentdrops.Sampler                                           // asks this node's agents for their settings
	askListener    func(ctx context.Context, request []byte) []byte             // runs a command of this node's listener
	relays         func(context.Context, response.Command) ([]int, bool, error) // see workerguard.Config
	submit         func(ctx context.Context, event []byte) error                // passes an event to the analysis
	setRevoked     func(bool)                                                   // see readiness.Gate.SetRevoked
	showCommands   func(*role)                                                  // gives the local socket the commands of a new role
}

// newRoleRunner builds the node's first role, so that an error in it keeps the node from
// starting.
func newRoleRunner(ctx context.Context, b *base, roles *roleSwitch, services roleServices) (*roleRunner, error) {
	s := &roleRunner{stage: stageRole, base: b, roleServices: services, roles: roles, confirmations: registrar.NewConfirmations()}
	first, err := s.buildRole(ctx, s.election.first)
	if err != nil {
		return s, err
	}
	roles.publish(first)
	s.runRoles = s.runChosenRoles
	s.run("role", func(ctx context.Context) error { return s.runRoles(ctx, first) })
	s.run("admission of voters", s.election.controller.AdmitCandidates)
	s.onClose(always(func() { s.closeRole(roles.latest()) })) // needed if the role never ran, because runRole normally closes it
	s.showRole()
	return s, nil
}

// runChosenRoles runs the role given as first, followed by each role that the election's
// controller chooses.
func (s *roleRunner) runChosenRoles(ctx context.Context, first *role) error {
	return s.election.controller.Run(ctx, func(ctx context.Context, chosen failover.Role) (err error) {
		r := first
		first = nil
		if r == nil {
			if r, err = s.buildRole(ctx, specOf(chosen)); err != nil {
				return err
			}
		}
		if chosen.Adopted != nil {
			chosen.Adopted()
		}
		return s.runRole(ctx, r)
	})
}

// buildRole builds a role and switches the node's services to it. The previous role must
// already be closed. The caller must pass the result to runRole or closeRole. After an
// error, the caller must build another role or stop the node. ctx applies only to this
// call, not to the role's lifetime.
func (s *roleRunner) buildRole(ctx context.Context, spec roleSpec) (_ *role, err error) {
	s.setMaster(spec.master)
	r := &role{name: s.roleName(), group: lifecycle.New(s.log), health: s.health.Scope(), section: s.clusterSection}
	r.life, r.end = context.WithCancel(context.Background())
	r.tables = s.roleTables(r, spec)
	r.addTasks(task{"tables", r.tables.Run})
	if spec.master {
		err = s.buildMaster(ctx, r, spec)
	} else {
		err = s.buildWorker(ctx, r)
	}
	if err != nil {
		s.closeRole(r)
		return nil, err
	}
	return r, nil
}

// runRole makes r the node's role until ctx ends or one of its tasks fails, and then
// closes it.
func (s *roleRunner) runRole(ctx context.Context, r *role) error {
	defer s.closeRole(r)
	r.group.Add("switch", func(ctx context.Context) error { // added last, so that new calls are refused before any other task stops
		s.publishAs(r)
		<-ctx.Done()
		s.roles.withdraw(r)
		return nil
	})
	return r.group.Run(ctx)
}

// publishAs routes new calls to r, and reports r as the node's current role.
func (s *roleRunner) publishAs(r *role) {
	if r.master != nil {
		s.setRevoked(false) // an operator may have made a revoked node the fixed master
	}
	s.showCommands(r)
	s.metrics.Delete(nodeInfo, s.cfg.Cluster.NodeName)
	s.metrics.Set(nodeInfo, 1, s.cfg.Cluster.NodeName, string(r.name))
	s.roles.publish(r)
}

// closeRole releases a role that isn't running, and removes its health conditions. It may
// be called more than once.
func (s *roleRunner) closeRole(r *role) {
	r.closing.Do(func() {
		s.roles.withdraw(r)
		r.awaitCalls()
		for _, release := range slices.Backward(r.closers) {
			release()
		}
		if r.worker != nil && r.worker.member != nil {
			s.noteParting(r.worker.member.MasterParting())
		}
		r.health.ClearOwn()
	})
}

// showRole adds the role to /status. While the role is changing, /status shows the previous
// role.
func (s *roleRunner) showRole() {
	latest := s.roles.latest
	s.show(snapshotOf("", func() statusview.Identity {
		return statusview.Identity{
			Node: s.cfg.Cluster.NodeName, Role: string(latest().name), Version: s.releases.presented.Get().String(),
			Ready: s.isReady(), Auth: health.AuthOf(s.identity.Has()), TurnsAway: s.whyTurnsAway(),
		}
	}))
	s.show(snapshotOf("", func() health.VersionSnapshot {
		if m := latest().master; m != nil {
			return health.Version(s.releases.chooser, m.member)
		}
		return health.Version(s.releases.chooser, nil)
	}))
	s.show(snapshotOf("", func() statusview.Master {
		if m := latest().master; m != nil {
			return statusview.MasterOf(m.files.Files(), m.workers(), m.haproxy)
		}
		return statusview.Master{}
	}))
	s.show(snapshotOf("", func() status.Measurer {
		if m := latest().master; m != nil {
			return health.LostNodes(m.member)
		}
		return nil
	}))
	s.show(snapshotOf("", func() statusview.StateGaps { return statusview.StateGaps{Tables: latest().tables.Gaps()} }))
	s.show(snapshotOf("sigma_release", func() *sigmarefresh.Status { return latest().sigmaStatus() }))
	s.show(snapshotOf("connected_to_master_since", func() *time.Time {
		if w := latest().worker; w != nil {
			return statusview.OptionalTime(w.member.Connected())
		}
		return nil
	}))
	s.show(snapshotOf("connection_problem", func() *string {
		if w := latest().worker; w != nil {
			if p := w.member.Problem(); p.Exists() {
				return &p.Text
			}
		}
		return nil
	}))
	s.show(snapshotOf("requests", func() dapi.Status { return latest().requests.Status() })) // docs/internals/dapi.md#the-queue
}
