package node

import (
	"context"
	"net"
	"sync"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/page/survey"
	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/status"
)

// roleSpec says which role to build.
type roleSpec struct {
	master bool
	// lease is an elected master's access to the ledger. It is nil for a worker, and for
	// a master by configuration.
	lease ledger.Lease
	epoch uint64 // of the ledger
	// workers accepts the connections of a master's workers; the role closes it. If it is
	// nil, the master opens the cluster's port.
	workers net.Listener
}

// role is everything that a node has only as the master, or only as a worker. A role runs
// once; to change its role, a node builds another.
type role struct {
	name   config.Role
	master *masterRole // nil on a worker
	worker *workerRole // nil on the master

	group *lifecycle.Group
	board *status.Board // a scope of the node's board

	// Both roles have these parts, each in its own way.
	hasFiles  func() bool  // reports whether the home has the cluster's files
	registrar keyRegistrar // nil if enrolment is external
	requests  requests
	commands  localsock.Commands
	nodeNames func(context.Context) ([]string, error) // of the master and the connected workers
	survey    *survey.Service
	section   []byte // the <cluster> section as JSON

	life    context.Context // ends when the role stops taking calls
	end     context.CancelFunc
	calls   sync.WaitGroup // calls under way; see roleSwitch
	closing sync.Once
}

// requests is the part of the distributed API that [dapi.Master] and [dapi.Worker] have
// in common.
type requests interface {
	dapi.Caller
	Status() dapi.Status
	Close()
}

// keyRegistrar is what [registrar.Master] and [registrar.Worker] have in common.
type keyRegistrar interface {
	Register(ctx context.Context, r enrolment.Request, from string) (*registrar.Registration, error)
	Answer(ctx context.Context, message []byte) []byte
}

// addRole builds the node's first role, so that its errors come at the start, and adds the
// task that runs roles.
func (n *Node) addRole(ctx context.Context, spec roleSpec) error {
	first, err := n.buildRole(ctx, spec)
	if err != nil {
		return err
	}
	n.roles.publish(first)
	n.group.Add("role", func(ctx context.Context) error { return n.runRoles(ctx, first) })
	return nil
}

// buildRole builds a role, and changes the node's other parts over to it. The previous
// role must be closed. The caller must pass the result to runRole or closeRole. After an
// error it must build another role or stop the node. ctx limits only the building.
func (n *Node) buildRole(ctx context.Context, spec roleSpec) (_ *role, err error) {
	n.setMaster(spec.master)
	r := &role{name: n.roleName(), group: lifecycle.New(n.log), board: n.board.Scope()}
	r.life, r.end = context.WithCancel(context.Background())
	if spec.master {
		err = n.buildMaster(ctx, r, spec)
	} else {
		err = n.buildWorker(ctx, r)
	}
	if err == nil {
		r.section, err = n.clusterSection().JSON()
	}
	if err != nil {
		n.closeRole(r)
		return nil, err
	}
	return r, nil
}

// runRole makes r the node's role until ctx ends or one of its tasks fails, and then
// closes it.
func (n *Node) runRole(ctx context.Context, r *role) error {
	defer n.closeRole(r)
	r.group.Add("switch", func(ctx context.Context) error { // the last task stops first
		n.publishAs(r)
		<-ctx.Done()
		n.roles.withdraw(r)
		return nil
	})
	return r.group.Run(ctx)
}

// publishAs passes new calls to r, and shows it as the node's role.
func (n *Node) publishAs(r *role) {
	n.api.server.SetCommands(n.localCommands(r))
	n.metrics.Delete(nodeInfo, n.cfg.Cluster.NodeName)
	n.metrics.Set(nodeInfo, 1, n.cfg.Cluster.NodeName, string(r.name))
	n.roles.publish(r)
}

// closeRole releases a role that isn't running, and removes its health conditions. It may
// be called more than once.
func (n *Node) closeRole(r *role) {
	r.closing.Do(func() {
		n.roles.withdraw(r)
		r.awaitCalls()
		if n.roles.latest() == r && r.hasFiles() {
			n.hadFiles.Store(true)
		}
		if r.master != nil {
			n.closeMaster(r.master)
		}
		r.board.ClearOwn()
	})
}

// awaitCalls waits for the calls and API functions that are under way in a withdrawn role.
func (r *role) awaitCalls() {
	r.calls.Wait()
	if r.requests != nil {
		r.requests.Close()
	}
}

// setMaster tells the parts that outlive roles how to behave, and tags the log.
func (n *Node) setMaster(master bool) {
	n.isMaster.Store(master)
	if master {
		n.tag.Set("Master")
	} else {
		n.tag.Set("Worker " + n.cfg.Cluster.NodeName)
	}
}

func (n *Node) isWorker() bool { return !n.isMaster.Load() }

// roleName returns the role that the node has or is building. It may differ from the one
// in ossec.conf.
func (n *Node) roleName() config.Role {
	if n.isWorker() {
		return config.Worker
	}
	return config.Master
}

// clusterSection returns the <cluster> section of ossec.conf as JSON, with this role.
func (r *role) clusterSection() ([]byte, error) { return r.section, nil }

// clusterHealth returns the master's answer to get_health for all nodes.
func (r *role) clusterHealth(ctx context.Context) (nodeinfo.Health, error) {
	text, err := r.commands.Health(ctx, []byte("null"))
	if err != nil {
		return nodeinfo.Health{}, err
	}
	return nodeinfo.ParseHealth(text)
}
