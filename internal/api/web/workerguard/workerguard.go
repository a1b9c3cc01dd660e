// Package workerguard decides which API requests a master runs for a joined worker, and with whose
// permissions (docs/internals/dapi.md#requests-of-joined-workers).
//
// With a user's token, the worker may send what the master's own HTTP API and web UI would send
// for that user. Without one, it may pass on logins and the configured active responses.
// Every other request is refused, so a new function is closed until an operation calls it or
// this package lists it.
package workerguard

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/respond/response"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/web/operation"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/installation/errcode"
)

// Config configures a Guard.
type Config struct {
	Node     string // the master's name
	Tokens   *auth.Service
	Audit    *audit.Log
	Calls    dapi.Caller        // looks up the names for audit records
	Nodes    func() []string    // returns the master and the connected workers
	Commands operation.Commands // names the changes that commands make
	// Relays is response.Command.Permitted, for the master's own settings.
	Relays func(context.Context, response.Command) (agents []int, isDefined bool, _ error)
}

// Guard checks the requests of restricted workers. It is safe for concurrent use.
type Guard struct {
	cfg Config

	mu sync.Mutex
	// owed has the tokens that have just changed the security settings. That can end a token,
	// but its request must still revoke all the others.
	owed map[string]owedRevocation
}

type owedRevocation struct {
	who   auth.Identity
	until time.Time
}

// New returns a Guard.
func New(cfg Config) *Guard { return &Guard{cfg: cfg, owed: map[string]owedRevocation{}} }

// Functions with rules of their own.
const (
	newToken       = "testudo.auth.new_token" //nolint:gosec // a function's name
	runCommand     = "wazuh.active_response.run_command"
	changeSecurity = "wazuh.security.update_security_config"
	revokeAll      = "wazuh.core.security.revoke_tokens"
)

// logins lists the functions that need no token. They apply their own limits.
var logins = []string{
	"testudo.auth.check_password", "testudo.auth.check_token", "testudo.auth.get_page_secret", newToken,
	"testudo.auth.get_sign_on", "testudo.auth.sign_on", "testudo.auth.renew_sign_on", "testudo.auth.end_session",
}

// uiCall describes a function that the web UI calls with a token, and that no operation of the API
// calls. It must only read, because it gets no audit record.
type uiCall struct {
	kind dapi.RequestType
	args []string
	// permissions returns the permissions for the call, or an error if the user may not make it.
	permissions func(user rbac.Permissions, r *dapi.Request) (rbac.Permissions, error)
}

var uiCalls = map[string]uiCall{
	"testudo.files.await":      {dapi.LocalMaster, []string{"paths"}, asUser},
	"testudo.alerts.get_nodes": {dapi.LocalMaster, nil, asUser},
	"testudo.alerts.find":      {dapi.DistributedMaster, []string{"node_id", "request"}, asSearcher},
	"testudo.alerts.follow":    {dapi.DistributedMaster, []string{"node_id", "request"}, asSearcher},
	"testudo.alerts.search":    {dapi.DistributedMaster, []string{"node_id", "request"}, asSearcher},
	"testudo.alerts.get_alert": {dapi.DistributedMaster, []string{"node_id", "position"}, asSearcher},
	"testudo.survey.cluster":   {dapi.LocalMaster, nil, asClusterViewer},
	"testudo.survey.files":     {dapi.LocalMaster, []string{"prefixes", "behind"}, asClusterViewer},
	"testudo.survey.log":       {dapi.DistributedMaster, []string{"node_id", "about"}, asLogReader},

	"testudo.inbox.get_status":    {dapi.LocalMaster, nil, asSearcher},
	"testudo.inbox.get_standings": {dapi.LocalMaster, []string{"groups"}, asSearcher},
}

func asUser(user rbac.Permissions, _ *dapi.Request) (rbac.Permissions, error) { return user, nil }

func asSearcher(user rbac.Permissions, _ *dapi.Request) (rbac.Permissions, error) {
	return alertsearch.Narrow(user)
}

// asClusterViewer lets the web UI of any worker have the state of nodes and files, which it filters itself.
func asClusterViewer(rbac.Permissions, *dapi.Request) (rbac.Permissions, error) {
	return clusterview.Reader()
}

func asLogReader(user rbac.Permissions, r *dapi.Request) (rbac.Permissions, error) {
	var node string
	if json.Unmarshal(r.Args.Get("node_id"), &node) != nil || node == "" || !user.Allows("cluster:read", "node:id:"+node) {
		return rbac.Permissions{}, rbac.Denied("node:id", node)
	}
	return clusterview.Reader()
}

// Check implements dapi.Guard.
func (g *Guard) Check(ctx context.Context, via dapi.Via, r *dapi.Request) (done func(result.Outcome), err error) {
	function := r.Function.Key()
	switch {
	case slices.Contains(logins, function):
		r.Type = dapi.LocalMaster
		if function != newToken || r.Token == "" {
			return nil, nil
		}
		who, err := g.identify(ctx, via, r) // a renewal
		r.User = who.User
		return nil, err
	case r.Token == "" && function == runCommand:
		return nil, g.checkResponse(ctx, r)
	case r.Token == "":
		return nil, errcode.RunOnMasterOrLogIn(g.cfg.Node)
	}
	who, err := g.identify(ctx, via, r)
	if err != nil {
		return nil, err
	}
	call, isUICall := uiCalls[function]
	if !isUICall {
		return g.checkOperation(ctx, via, who, r)
	}
	if slices.ContainsFunc(r.Args, func(m result.Member) bool { return !slices.Contains(call.args, m.Name) }) {
		return nil, errcode.RunOnMaster(g.cfg.Node)
	}
	r.Type, r.User = call.kind, who.User
	r.Permissions, err = call.permissions(who.Permissions, r)
	return nil, err
}

// identify returns the user of a request's token.
func (g *Guard) identify(ctx context.Context, via dapi.Via, r *dapi.Request) (auth.Identity, error) {
	if r.Function.Key() == revokeAll {
		g.mu.Lock()
		owed, ok := g.owed[r.Token]
		delete(g.owed, r.Token)
		g.mu.Unlock()
		if ok && time.Now().Before(owed.until) {
			return owed.who, nil
		}
	}
	who, err := g.cfg.Tokens.CheckToken(ctx, r.Token, via.Address)
	if errors.Is(err, auth.ErrToken) && !errcode.Has(err, errcode.APITokenRefused) {
		err = errcode.New(errcode.TokenRefused, nil)
	}
	return who, err
}

// checkOperation admits a request that an operation of the API makes, and audits a change.
func (g *Guard) checkOperation(ctx context.Context, via dapi.Via, who auth.Identity, r *dapi.Request) (done func(result.Outcome), err error) {
	entry := audit.Entry{User: who.User, Address: r.Client, Via: via.Node}
	rebuilt, ok := operation.Rebuild(r, who, g.cfg.Nodes)
	if !ok {
		return nil, errcode.RunOnMaster(g.cfg.Node)
	}
	done = rebuilt.Record(ctx, g.cfg.Audit, g.cfg.Calls, g.cfg.Commands, entry)
	changesSecurity := who.Permissions.Allows("security:update_config", "*:*:*")
	switch function := r.Function.Key(); {
	case function == changeSecurity && changesSecurity:
		g.owe(who)
	case function != revokeAll:
	case changesSecurity || who.Permissions.Allows("security:revoke", "*:*:*"): // the function itself checks nothing
		r.Permissions, err = operation.ReachAllNodes()
	default:
		err = rbac.Denied("*:*")
	}
	return done, err
}

// owe lets a user's token revoke all tokens once within the next minute.
func (g *Guard) owe(who auth.Identity) {
	now := time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	maps.DeleteFunc(g.owed, func(_ string, o owedRevocation) bool { return now.After(o.until) })
	g.owed[who.Token] = owedRevocation{who, now.Add(time.Minute)}
}
