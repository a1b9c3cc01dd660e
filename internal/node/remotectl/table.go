// Package remotectl runs the commands that are given --url, for users of the HTTP API
// (docs/reference/remote.md). A fixed table says which requests a user may send, and with which
// permissions, and how the audit log names them. Most requests are those of the local socket, and go to the same handlers.
package remotectl

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/exchange/noderestart"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/alertprune"
	"testudo/internal/feature/confighistory"
	"testudo/internal/feature/feedsync"
	"testudo/internal/feature/ingesttoken"
	"testudo/internal/feature/sourcewatch"
	"testudo/internal/node/drain"
	"testudo/internal/node/failover"
	"testudo/internal/node/statusview"
)

// slow is the timeout of the commands that read or change much.
const slow = 3 * time.Minute

// The commands that the local socket lacks, because a local program does their work itself.
var (
	// Doctor returns the report of "testudo doctor".
	Doctor = operator.Command[DoctorQuery, json.RawMessage]{
		Name:     "t_doctor",
		Timeout:  slow,
		OnWorker: operator.Answered,
	}
	// Files returns the state of the synchronised files.
	Files = operator.Command[FileQuery, FileStates]{Name: "t_files", Timeout: slow, OnWorker: operator.Relayed}
	// Setup returns the commands that install an agent.
	Setup = operator.Command[agentsetup.Options, agentsetup.Setup]{
		Name:     "t_setup",
		Timeout:  slow,
		OnWorker: operator.Answered,
	}
	// Add registers an agent, and returns it without its key.
	Add = operator.Command[NewAgent, NewAgent]{Name: "t_add", Timeout: slow, OnWorker: operator.Relayed}
	// Import registers agents with their keys, and returns a result for each.
	Import = operator.Command[Keys, []Imported]{Name: "t_import", Timeout: slow, OnWorker: operator.Relayed}
	// Export returns the keys of all agents.
	Export = operator.Command[operator.None, Keys]{Name: "t_export", Timeout: slow, OnWorker: operator.Relayed}
	// Logtest passes a message to the logtest socket, and returns its reply.
	Logtest = operator.Command[Test, Test]{Name: "t_logtest", Timeout: slow, OnWorker: operator.Relayed}
)

// Masters is failover.Command as a user of the API sends it.
var Masters = operator.Command[MastersRequest, failover.Report](failover.Command)

// need is an action that a user must be allowed. The id "*" stands for every resource of the
// kind, and "" for any.
type need struct{ action, kind, id string }

func (n need) isMet(p rbac.Permissions) bool {
	p = p.ForAction(n.action)
	switch n.id {
	case "*":
		return p.AllowsAll(n.action, n.kind)
	case "":
		return p.AllowsAny(n.action) && !p.DeniesAll(n.action, n.kind)
	}
	return p.Allows(n.action, n.kind+":"+n.id)
}

// Reports aren't filtered, so a reader needs the permission on all resources that they can name.
var (
	nodes     = []need{{"cluster:read", "node:id", "*"}}
	allAgents = need{"agent:read", "agent:id", "*"}
	agents    = slices.Concat(nodes, []need{allAgents})
	ruleset   = []need{{"rules:read", "rule:file", "*"}, {"decoders:read", "decoder:file", "*"}, {"lists:read", "list:file", "*"}}
	allFiles  = slices.Concat(nodes, ruleset, []need{{"group:read", "group:id", "*"}})
	// Of the default roles, only administrator has both permissions to change.
	admin = slices.Concat(allFiles, []need{{"cluster:update_config", "node:id", "*"}, {"security:update_config", "*:*", "*"}})
)

// Route says how a request travels.
type Route struct {
	Changes bool   // it is sent by POST, and audited
	Local   bool   // the node that receives it answers, and not the master
	Secret  string // the member of the request that goes into the body, which no log shows
}

// rule holds the permissions that a request needs. An empty list refuses every user.
type rule struct {
	Route
	needs  []need
	record audit.Change // names a change in the audit log
}

// The kinds of change, which decide the level of their alerts.
var (
	routine   = audit.Routine.Titled
	access    = audit.Access.Titled
	sensitive = audit.Sensitive.Titled
)

func read(needs []need) rule  { return rule{needs: needs} }
func local(needs []need) rule { return rule{Local: true, needs: needs} }

func change(record audit.Change, needs []need) rule { return rule{Route{Changes: true}, needs, record} }

// step is for a request that travels like a change, but only prepares one or asks for its outcome.
func step(needs []need) rule { return change(audit.Change{}, needs) }

func restarts(node string) []need {
	return slices.Concat(nodes, []need{{"cluster:restart", "node:id", node}})
}

// row describes one command.
type row struct {
	secret string
	// parse returns the rule for a request, and the request as it is run. With an error, the rule is
	// that of the members that it could read.
	parse func(request []byte) (rule, any, error)
}

// fixed returns a row whose rule doesn't depend on the request.
func fixed(r rule) row {
	return row{parse: func(request []byte) (rule, any, error) { return r, request, nil }}
}

// typed returns a row whose rule depends on the request. Only the decoded request is run, so the
// node can't read anything in it that decide hasn't seen.
func typed[R, A any](_ operator.Command[R, A], secret string, decide func(R) rule) row {
	return row{secret, func(request []byte) (rule, any, error) {
		var r R
		decoder := json.NewDecoder(bytes.NewReader(request))
		decoder.DisallowUnknownFields()
		if decoder.Decode(&r) != nil { // the decoder's error could quote a key
			return decide(r), nil, errors.New("the node can't read the request; it may run an older Testudo than this program")
		}
		return decide(r), r, nil
	}}
}

// table lists all commands that a user of the API can send. No request may name a file for the
// node to open.
var table = map[string]row{
	localsock.GetNodes:        fixed(read(nodes)),
	localsock.GetHealth:       fixed(read(nodes)),
	localsock.GetStatus:       fixed(local(nodes)),
	health.Command.Name:       fixed(local(nodes)),
	health.ForgetCommand.Name: fixed(change(access("Remove node"), admin)),
	Export.Name:               fixed(change(sensitive("Export agents' keys"), slices.Concat(admin, []need{{rbac.ReadKey, "agent:id", "*"}}))),

	// The doctor's report names weak passwords and unprotected files.
	Doctor.Name:             typed(Doctor, "", func(DoctorQuery) rule { return local(admin) }),
	Setup.Name:              typed(Setup, "", func(agentsetup.Options) rule { return local(nodes) }),
	agentdrops.Command.Name: typed(agentdrops.Command, "", func(agentdrops.Request) rule { return read(agents) }),
	Import.Name:             typed(Import, "keys", func(Keys) rule { return change(routine("Import agents"), admin) }),
	sharedkey.Command.Name:  typed(sharedkey.Command, "key", func(sharedkey.Request) rule { return change(access("Rotate shared key"), admin) }),
	Logtest.Name: typed(Logtest, "message", func(Test) rule { // an explanation quotes the ruleset
		return step(slices.Concat([]need{{"logtest:run", "*:*", "*"}}, ruleset))
	}),
	Add.Name: typed(Add, "key", func(a NewAgent) rule {
		needs := []need{{"agent:create", "*:*", "*"}}
		for _, group := range a.Groups {
			needs = append(needs, need{"group:modify_assignments", "group:id", group})
		}
		if a.Replace {
			needs = append(needs, need{"agent:delete", "agent:id", "*"})
		}
		return change(routine("Add agent"), needs)
	}),
	Files.Name: typed(Files, "", func(q FileQuery) rule {
		switch {
		case q.AcceptShrink:
			return change(routine("Accept loss of files"), admin)
		case q.Summary:
			return read(nodes)
		}
		return read(allFiles)
	}),
	noderestart.Command.Name: typed(noderestart.Command, "", func(r noderestart.Request) rule {
		switch {
		case r == noderestart.Request{}:
			return read(nodes)
		case r.Restart == "":
			return step(restarts(""))
		}
		return change(routine("Restart nodes"), restarts(r.Restart))
	}),
	balance.Command.Name: typed(balance.Command, "", func(r balance.Request) rule {
		scope := r.Node
		if r.Rebalance || r.Stop {
			scope = "*"
		}
		switch {
		case r == balance.Request{}:
			return read(nodes)
		case r.Node == "":
			return change(routine("Rebalance agents"), restarts("*"))
		case r.Drained:
			return change(routine("Drain node"), restarts(scope))
		}
		return change(routine("Undrain node"), restarts(scope))
	}),
	authority.Command.Name: typed(authority.Command, "", func(r authority.Request) rule {
		return map[string]rule{
			authority.OpList:            read(nodes),
			authority.OpInvite:          change(access("Invite nodes"), admin),
			authority.OpInviteEphemeral: change(access("Invite nodes"), admin),
			authority.OpRevoke:          change(access("Revoke invitation"), admin),
			authority.OpRotate:          change(access("Rotate certificate authority"), admin),
			authority.OpMigrate:         change(access("Migrate nodes to identities"), admin),
		}[r.Op]
	}),
	feedsync.Command.Name: typed(feedsync.Command, "data", func(r feedsync.Request) rule {
		switch r.Op {
		case feedsync.OpList:
			return read(nodes)
		case feedsync.OpBegin, feedsync.OpRead, feedsync.OpWrite, feedsync.OpCancel, feedsync.OpBusy:
			return step(admin)
		case feedsync.OpInstall:
			return change(routine("Import feeds"), admin)
		case feedsync.OpRemove:
			return change(routine("Remove feeds"), admin)
		default:
			return change(routine("Update feeds"), admin)
		}
	}),
	alertcoverage.Command.Name: typed(alertcoverage.Command, "", func(r alertcoverage.Request) rule {
		if r == (alertcoverage.Request{}) {
			return read(nodes)
		}
		return change(routine("Accept gaps in alerts"), admin)
	}),
	ingesttoken.Command.Name: typed(ingesttoken.Command, "", func(r ingesttoken.Request) rule {
		return map[string]rule{
			ingesttoken.OpList:      read(agents),
			ingesttoken.OpAdd:       change(access("Add sender"), admin),
			ingesttoken.OpRenew:     change(access("Add token of sender"), admin),
			ingesttoken.OpRemove:    change(access("Remove sender"), admin),
			ingesttoken.OpRemoveOld: change(access("Remove old tokens of sender"), admin),
		}[r.Op]
	}),
	alertprune.Command.Name: typed(alertprune.Command, "", func(r alertprune.Request) rule {
		if r.Consent == nil {
			return read(agents)
		}
		return change(sensitive("Delete old alerts"), slices.Concat(admin, agents))
	}),
	confighistory.Command.Name: typed(confighistory.Command, "", func(r confighistory.Request) rule {
		return map[string]rule{
			confighistory.OpList:     read(allFiles),
			confighistory.OpDiff:     read(allFiles),
			confighistory.OpPlan:     read(admin),
			confighistory.OpRollback: change(routine("Roll back files"), admin),
		}[r.Op]
	}),
	Masters.Name: typed(Masters, "", func(r MastersRequest) rule {
		found := map[string]rule{
			failover.OpStatus:   read(nodes),
			failover.OpAdd:      change(access("Add member of election"), admin),
			failover.OpRemove:   change(access("Remove member of election"), admin),
			failover.OpTransfer: change(routine("Transfer master role"), admin),
		}[r.Op]
		if r.Again && found.Changes {
			return step(found.needs)
		}
		return found
	}),
}

// socketOnly lists the commands of the local socket that are left out of table on purpose.
var socketOnly = []string{
	searchapi.Command.Name,         // it ignores permissions; users have the operations below /alerts
	sourcewatch.Command.Name,       // likewise; users have /sources
	drain.UploadCommand.Name,       // only a backup needs it
	statusview.ReceiptCommand.Name, // only local commands deliver alerts
}

// HasDecisionOn reports whether a command is listed as either open or closed to users of the API.
func HasDecisionOn(name string) bool {
	_, isOpen := table[name]
	return isOpen != slices.Contains(socketOnly, name)
}

// parse returns the rule for a request and the request as it is run. It fails for a request that
// no user may send.
func parse(name string, request []byte) (rule, any, error) {
	row, known := table[name]
	if !known {
		return rule{}, nil, operator.Unknown(name)
	}
	r, parsed, err := row.parse(request)
	r.Secret = row.secret
	if err == nil && r.needs == nil {
		err = errors.New("this command works only on the node's machine, without --url")
	}
	return r, parsed, err
}

// RouteOf tells a client how to send a request. It fails for a request that no user may send.
func RouteOf(name string, request []byte) (Route, error) {
	r, _, err := parse(name, request)
	return r.Route, err
}

// ChangeOf implements operation.Commands.
func ChangeOf(name, request string) (c audit.Change, isKnown bool) {
	r, _, _ := parse(name, []byte(request)) // a request that this node can't read may run on a newer master
	return r.record, r.Changes
}
