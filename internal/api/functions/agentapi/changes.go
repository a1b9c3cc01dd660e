package agentapi

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/api/call/dapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/keytable"
	"testudo/internal/platform/confine"
)

// moduleResponse is the Python module that prefixes the name of the API function
// run_command in requests.
const moduleResponse = "wazuh.active_response"

// RBAC resources and actions of the functions in Changes.
const (
	nodeID     = "node:id"
	noResource = "*:*"

	modifyGroup  = "agent:modify_group"
	modifyMember = "group:modify_assignments"
)

// Memberships accesses the groups in a node's agent database. It is implemented by
// agentdb.Store, and by wdb.External if another process owns the database.
type Memberships interface {
	GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error)
	GroupNames(ctx context.Context) ([]string, error)
	SetGroups(ctx context.Context, change agentdb.GroupChange) error
	InsertGroup(ctx context.Context, name string) error
	DeleteGroup(ctx context.Context, name string) error
}

// States looks up the connection status and version of agents. wdb.External and
// agentdb.Store implement it.
type States interface {
	// EachState calls f for each agent in ids that exists.
	EachState(ctx context.Context, ids []agent.ID, f func(id agent.ID, status agent.Status, version string)) error
}

// ChangeConfig describes the node that Changes operates on.
type ChangeConfig struct {
	Home          confine.Dir
	Keys          *keytable.Table // the node's keys; if nil, client.keys is read when needed
	Dir           string          // path of the Home directory, needed to connect to sockets
	Reader        *API            // the read-only functions; must use the same Home
	Groups        Memberships     // if nil, functions that need it fail with error 2005
	States        States          // if nil, Reader's database is queried
	SendTimeout   time.Duration   // time limit for sending a request's messages to agents; default 5 s
	SocketTimeout time.Duration   // time limit for one exchange with a daemon; default 30 s
	Log           *slog.Logger    // if nil, nothing is logged

	// Guard knows the addresses that commands must not block. It may be nil.
	Guard *guard.Guard
	// LacksSharedFiles reports whether an agent of this node hasn't got its groups' present files. It may be nil.
	LacksSharedFiles func(ctx context.Context, id agent.ID) bool
	// GroupCreated is called with the name of each new group, even if the database is external. It may be nil.
	GroupCreated func(ctx context.Context, name string)
}

// Changes implements the API functions that modify groups and agents or send commands
// to agents (docs/internals/functions.md#agents-and-groups).
type Changes struct {
	cfg       ChangeConfig
	keys      func() *keytable.Table
	groupLock chan struct{} // serialises changes to groups; see lockGroups
}

// NewChanges returns a Changes for the node that cfg describes.
func NewChanges(cfg ChangeConfig) *Changes {
	if cfg.SendTimeout <= 0 {
		cfg.SendTimeout = 5 * time.Second
	}
	if cfg.SocketTimeout <= 0 {
		cfg.SocketTimeout = 30 * time.Second
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	keys := sync.OnceValue(func() *keytable.Table {
		if cfg.Keys != nil {
			return cfg.Keys
		}
		return keytable.Open(keytable.File{Home: cfg.Home})
	})
	return &Changes{cfg: cfg, keys: keys, groupLock: make(chan struct{}, 1)}
}

// Functions returns the functions to register with the distributed API.
func (x *Changes) Functions() []dapi.Function {
	return slices.Concat(x.groupFunctions(), x.ephemeralFunctions(), x.agentFunctions(), x.scanFunctions())
}

func (x *Changes) groupFunctions() []dapi.Function {
	f := func(name string, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: moduleAgent, Name: name, Type: dapi.LocalMaster, Needs: needs}
	}
	member, modify := dapi.Permission{Action: modifyMember, Resource: groupID}, dapi.Permission{Action: modifyGroup, Resource: agentID}
	return []dapi.Function{
		dapi.Typed(f("create_group", dapi.Permission{Action: "group:create", Resource: noResource}), x.createGroup),
		dapi.Typed(f("delete_groups", dapi.Permission{Action: "group:delete", Resource: groupID}), x.deleteGroups),
		dapi.Typed(f("upload_group_file", dapi.Permission{Action: "group:update_config", Resource: groupID}), x.uploadGroupFile),
		dapi.Typed(f("assign_agents_to_group", member, modify), x.assignAgents),
		dapi.Typed(f("remove_agent_from_group", member, modify), x.removeFromGroup),
		dapi.Typed(f("remove_agent_from_groups", modify, member), x.removeFromGroups),
		dapi.Typed(f("remove_agents_from_group", member, modify), x.removeAgents),
	}
}

func (x *Changes) agentFunctions() []dapi.Function {
	f := func(module, name string, kind dapi.RequestType, needs ...dapi.Permission) dapi.Function {
		return dapi.Function{Module: module, Name: name, Type: kind, Needs: needs}
	}
	read := dapi.Permission{Action: agentRead, Resource: agentID}
	restart := dapi.Permission{Action: "agent:restart", Resource: agentID}
	upgrade := dapi.Permission{Action: "agent:upgrade", Resource: agentID}
	own := dapi.Permission{Action: "cluster:read", Resource: nodeID}
	command := f(moduleResponse, "run_command", dapi.DistributedMaster, dapi.Permission{Action: "active-response:command", Resource: agentID})
	command.Withholds = x.withholdCommand
	return []dapi.Function{
		dapi.Typed(f(moduleAgent, "restart_agents", dapi.DistributedMaster, restart), x.restart),
		dapi.Typed(f(moduleAgent, "restart_agents_by_group", dapi.DistributedMaster, read, restart), x.restartByGroup),
		dapi.Typed(f(moduleAgent, "restart_agents_by_node", dapi.DistributedMaster, own, restart), x.restartByNode),
		dapi.Typed(f(moduleAgent, "reconnect_agents", dapi.DistributedMaster,
			dapi.Permission{Action: "agent:reconnect", Resource: agentID}), x.reconnect),
		dapi.Typed(command, x.runCommand),
		dapi.Typed(f(moduleAgent, "add_agent", dapi.LocalMaster,
			dapi.Permission{Action: "agent:create", Resource: noResource}), x.addAgent),
		dapi.Typed(f(moduleAgent, "delete_agents", dapi.LocalMaster,
			dapi.Permission{Action: "agent:delete", Resource: agentID}), x.deleteAgents),
		dapi.Typed(f(moduleAgent, "upgrade_agents", dapi.DistributedMaster, upgrade), x.upgrade),
		dapi.Typed(f(moduleAgent, "get_upgrade_result", dapi.LocalMaster, upgrade), x.upgradeResult),
	}
}

// memberships returns cfg.Groups, or error 2005 if it is nil.
func (x *Changes) memberships() (Memberships, error) {
	if x.cfg.Groups == nil {
		return nil, errcode.New(errcode.DatabaseUnreachable, nil)
	}
	return x.cfg.Groups, nil
}

// lockGroups acquires the lock on groups, or fails when ctx is done. Group changes read
// before they write, so they must not interleave.
func (x *Changes) lockGroups(ctx context.Context) (done func(), err error) {
	select {
	case x.groupLock <- struct{}{}:
		return func() { <-x.groupLock }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// requireMaster fails on a worker. A worker's groups and keys are copies of the
// master's, so the next synchronisation would undo any change.
func requireMaster(c *dapi.Call) error {
	if !c.Master {
		return errcode.New(errcode.Unspecified, "groups and agents can only be changed on the master, and "+c.Node+" is a worker")
	}
	return nil
}
