package agentapi

import (
	"context"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sqlitedb"
)

// Python module names, RBAC resource types and RBAC actions.
const (
	moduleAgent = "wazuh.agent"
	moduleCore  = "wazuh.core.agent"

	agentID   = "agent:id"
	groupID   = "group:id"
	agentRead = "agent:read"
	groupRead = "group:read"
)

// Database is a node's agent database.
type Database interface {
	// EachNode calls f for each agent in ids that exists, with the name of the agent's
	// cluster node. If ids is nil, it visits all agents, including the manager.
	EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error
	// Rows runs a read-only statement and passes every row to the callback.
	Rows(ctx context.Context, s query.Statement, each func(Row) error) error
}

// Row is one row of a query result. It is valid only during the callback.
type Row interface {
	Null(column int) bool
	Int64(column int) int64
	AppendText(dst []byte, column int) []byte
}

// Embedded adapts this process's agent database to Database.
type Embedded struct{ Store *agentdb.Store }

// EachNode implements Database.
func (e Embedded) EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error {
	return e.Store.EachNode(ctx, ids, f)
}

// Rows implements Database.
func (e Embedded) Rows(ctx context.Context, s query.Statement, each func(Row) error) error {
	r := new(storedRow)
	return e.Store.Query(ctx, s.SQL, s.Args, func(s *sqlitedb.Stmt) error {
		r.s = s
		return each(r)
	})
}

type storedRow struct{ s *sqlitedb.Stmt }

func (r *storedRow) Null(column int) bool   { return r.s.ColumnType(column) == sqlitedb.TypeNull }
func (r *storedRow) Int64(column int) int64 { return r.s.ColumnInt64(column) }
func (r *storedRow) AppendText(dst []byte, column int) []byte {
	return sqlitedb.AppendColumn(dst, r.s, column)
}

// Config describes the node that the functions run on.
type Config struct {
	Home     confine.Dir
	Database Database
	Tasks    query.SQLQuerier // the task database; nil if there is none
	Now      func() time.Time // defaults to time.Now

	Release *wazuhversion.Current // the version that the node presents

	// IsCatchingUp, if not nil, reports whether the node may still lack agents or their groups.
	IsCatchingUp func() bool
}

// API implements the read-only functions for agents and groups.
type API struct {
	cfg Config
}

// New returns an API for the node that cfg describes.
func New(cfg Config) *API {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &API{cfg}
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	agents := []dapi.Permission{{Action: agentRead, Resource: agentID}}
	groups := []dapi.Permission{{Action: groupRead, Resource: groupID}}
	both := []dapi.Permission{groups[0], agents[0]}
	f := func(name string, needs []dapi.Permission) dapi.Function {
		return dapi.Function{Module: moduleAgent, Name: name, Type: dapi.LocalMaster, Needs: needs}
	}
	overview := f("Agent.get_agents_overview", nil)
	overview.Module = moduleCore
	summary := f("get_agents_summary", agents)
	summary.Async = true
	return []dapi.Function{
		dapi.Typed(f("get_group_files", groups), a.groupFiles),
		dapi.Typed(f("get_agent_conf", groups), a.agentConf),
		dapi.Typed(f("get_file_conf", groups), a.fileConf),
		dapi.Typed(f("get_agents", agents), a.agents),
		dapi.Typed(f("get_agents_in_group", both), a.inGroup),
		dapi.Typed(f("get_outdated_agents", agents), a.outdated),
		dapi.Typed(f("get_distinct_agents", agents), a.distinct),
		dapi.Typed(f("get_agents_summary_status", agents), a.summaryStatus),
		dapi.Typed(f("get_agents_summary_os", agents), a.summaryOS),
		dapi.Typed(summary, a.summary),
		dapi.Typed(f("check_uninstall_permission", []dapi.Permission{{Action: agentUninstall, Resource: noResource}}), checkUninstall),
		dapi.Typed(f("get_full_overview", both), a.fullOverview),
		dapi.Typed(f("get_agents_keys", agents), a.keys),
		dapi.Typed(f("get_agents_sync_group", agents), a.syncGroup),
		dapi.Typed(f("get_agent_groups", groups), a.groups),
		dapi.Typed(overview, a.overview),
		dapi.Typed(dapi.Function{
			Module: "wazuh.task", Name: "get_task_status", Type: dapi.LocalMaster,
			Needs: []dapi.Permission{{Action: taskStatus, Resource: noResource}},
		}, a.tasks),
	}
}
