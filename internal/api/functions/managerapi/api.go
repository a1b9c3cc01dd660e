package managerapi

import (
	"cmp"
	"context"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const (
	moduleManager = "wazuh.manager"
	moduleStats   = "wazuh.stats"
	moduleAgent   = "wazuh.agent"

	nodeID     = "node:id"
	agentID    = "agent:id"
	noResource = "*:*" // RBAC resource of actions that apply to no particular object
)

// Config describes the node that the functions run on.
type Config struct {
	Dir      string                // the installation directory
	Home     confine.Dir           // Dir, opened for confined access
	Release  *wazuhversion.Current // the version that the node presents
	Stored   *wazuhversion.Current // the release of Wazuh's daemons in the installation
	Alone    bool                  // the cluster is disabled; replies say "manager" instead of a node name
	Embedded []string              // daemons that this process replaces

	// Starting reports whether a daemon listed in Embedded is still starting. If
	// Starting is nil, all of them count as running.
	Starting func(daemon string) bool
	StandIns []string                   // daemons that aren't installed, but for which this process writes pid files
	Changed  func(daemon string) string // see Daemons.Changed

	// ExecServed reports whether a process serves the socket for active responses. It may be nil.
	ExecServed func() bool
	// Restart asks this process to restart the node, and doesn't wait. It may be nil.
	Restart func()

	Calls dapi.Caller // lets a worker ask the master; may be nil

	Key     config.Secret // the cluster key that the running node uses
	HideKey bool          // replace the cluster key and the passwords for HAProxy with *** in replies

	// Check returns the problems that the node would have if it restarted with the
	// given ossec.conf. If Check is nil, the text is validated on its own, without
	// looking at the installation.
	Check func(ctx context.Context, conf []byte) []config.Problem

	// Store calls write, which stores an uploaded ossec.conf, unless the cluster refuses that
	// text. Store may be nil.
	Store func(ctx context.Context, conf []byte, write func() error) error

	// Section returns a section of a component's active configuration, or nil for an
	// unknown section. It answers only for components that this process replaces without
	// serving their socket; for others, "replaced" is false. Section may be nil.
	Section func(component, name string) (section any, replaced bool)

	// Spool returns the store for POST /events. It is nil if the analysis is external.
	Spool func() Spool

	VirusTotalURL string // URL for checking the VirusTotal keys in an upload; defaults to the real service

	// SocketTimeout limits one exchange with a daemon. The default is 30 s.
	SocketTimeout time.Duration
	Now           func() time.Time // defaults to time.Now

	Log     *slog.Logger     // may be nil
	Metrics *status.Registry // may be nil
}

// API implements the functions for one node.
type API struct {
	cfg     Config
	daemons Daemons

	ownsComSocket bool // this process serves wazuh-execd's socket; see ListenAsExecutor

	idLock    sync.Mutex // held while the installation's UUID is read or created
	electedID string     // the UUID in the ledger; empty without an election
	idTrouble logging.Recurring

	// writing is a lock, held while ossec.conf is replaced and validated.
	writing chan struct{}
	dropped *droppedinput.Log
}

// New returns an API for the node that cfg describes.
func New(cfg Config) *API {
	cfg.SocketTimeout = cmp.Or(cfg.SocketTimeout, 30*time.Second)
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &API{
		cfg: cfg, daemons: Daemons{Dir: cfg.Dir, Embedded: cfg.Embedded, Starting: cfg.Starting, StandIns: cfg.StandIns, ExecServed: cfg.ExecServed, Changed: cfg.Changed},
		writing: make(chan struct{}, 1), dropped: droppedinput.New(cfg.Log, cfg.Metrics),
	}
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	return slices.Concat(a.managerFunctions(), a.statsFunctions(), a.analysisFunctions(), a.updateFunctions())
}

func (a *API) managerFunctions() []dapi.Function {
	f := func(name, act string) dapi.Function {
		return dapi.Function{Module: moduleManager, Name: name, Type: dapi.DistributedMaster, Needs: needs(act)}
	}
	return []dapi.Function{
		dapi.Typed(f("get_status", "read"), a.status),
		dapi.Typed(f("get_basic_info", "read"), a.info),
		dapi.Typed(f("ossec_log", "read"), a.logs),
		dapi.Typed(f("ossec_log_summary", "read"), a.logSummary),
		dapi.Typed(f("read_ossec_conf", "read"), a.readConf),
		dapi.Typed(f("update_ossec_conf", "update_config"), a.updateConf),
		dapi.Typed(f("get_config", "read"), a.activeConf),
		dapi.Typed(f("get_api_config", "read_api_config"), a.apiConf),
		dapi.Typed(f("validation", "read"), a.validation),
		dapi.Typed(f("restart", "restart"), a.restart),
	}
}

// updateFunctions returns the functions that reload the ruleset and report new releases.
// Wazuh added them after 4.7.5.
func (a *API) updateFunctions() []dapi.Function {
	return []dapi.Function{
		dapi.Typed(dapi.Function{Module: "wazuh.analysis", Name: "reload_ruleset", Type: dapi.DistributedMaster, Async: true, Needs: needs("restart")}, a.reload),
		dapi.Typed(dapi.Function{Module: moduleManager, Name: "get_update_information", Type: dapi.LocalMaster}, a.updateInformation),
	}
}

func (a *API) statsFunctions() []dapi.Function {
	f := func(name string) dapi.Function {
		return dapi.Function{Module: moduleStats, Name: name, Type: dapi.DistributedMaster, Needs: needs("read")}
	}
	agents := func(module, name string) dapi.Function {
		return dapi.Function{
			Module: module, Name: name, Type: dapi.DistributedMaster,
			Needs: []dapi.Permission{{Action: agentRead, Resource: agentID}},
		}
	}
	return []dapi.Function{
		dapi.Typed(f("totals"), a.totals),
		dapi.Typed(f("hourly"), a.hourly),
		dapi.Typed(f("weekly"), a.weekly),
		dapi.Typed(f("get_daemons_stats"), a.daemonStats),
		dapi.Typed(f("deprecated_get_daemons_stats"), a.daemonState),
		dapi.Typed(agents(moduleStats, "get_daemons_stats_agents"), a.daemonStatsOfAgents),
		dapi.Typed(agents(moduleStats, "get_agents_component_stats_json"), a.componentStats),
		dapi.Typed(agents(moduleAgent, "get_agent_config"), a.agentConfig),
	}
}

// needs returns the two RBAC permissions for an action: the first applies if the
// cluster is enabled, the second if it is disabled. A restart needs "read" as well.
func needs(act string) []dapi.Permission {
	list := []dapi.Permission{{Action: "cluster:" + act, Resource: nodeID}, {Action: "manager:" + act, Resource: noResource}}
	if act == "restart" {
		return append(needs("read"), list...)
	}
	return list
}

type noArgs struct{}

// runIfPermitted checks that the user may perform the action on this node, then calls
// run and returns r. If the user may not, it returns a permission error, or r with no
// items if the request was broadcast to all nodes.
func (a *API) runIfPermitted(c *dapi.Call, act string, r *result.Affected, run func() error) (result.Result, error) {
	prefix, resource, denied := "cluster:", nodeID+":"+c.Node, rbac.Denied(nodeID, c.Node)
	if a.cfg.Alone {
		prefix, resource, denied = "manager:", "*:*:*", rbac.Denied(noResource)
	}
	switch {
	case c.Permissions.Allows(prefix+act, resource) && (act != "restart" || c.Permissions.Allows(prefix+"read", resource)):
		if err := run(); err != nil {
			return nil, err
		}
	case !c.Broadcasting:
		return nil, denied
	}
	return r, nil
}

// nodeName returns the name of this node as it appears in replies.
func (a *API) nodeName(c *dapi.Call) string {
	if a.cfg.Alone {
		return "manager"
	}
	return c.Node
}

// newNodeResult returns an empty result with the messages that Wazuh uses for a request
// to a single node.
func (a *API) newNodeResult(done, some, failed string) *result.Affected {
	where := " in specified node"
	if a.cfg.Alone {
		where = ""
	}
	return &result.Affected{AllMsg: done + where, SomeMsg: some + " in some nodes", NoneMsg: failed + where}
}

// failNode handles an error of an API function. If the request caused it, failNode adds
// this node to r's failed items and returns nil. It returns any other error unchanged.
func (a *API) failNode(c *dapi.Call, r *result.Affected, err error) error {
	if f := errcode.From(err); f != nil && f.HasIDs() {
		r.Fail(f, errcode.TextID(a.nodeName(c)))
		return nil
	}
	return err
}

// path returns the full path of a file in the installation directory.
func (a *API) path(name string) string { return filepath.Join(a.cfg.Dir, filepath.FromSlash(name)) }

// cancelCause returns the reason why ctx is done, or nil if it is not.
func cancelCause(ctx context.Context) error {
	if ctx.Err() == nil {
		return nil
	}
	return context.Cause(ctx)
}
