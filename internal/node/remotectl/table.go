// Package remotectl runs the commands of "testudo ... --url" for users of the HTTP API
// (docs/reference/remote.md). A fixed table says which requests a user may send, and with which
// permissions. Most requests are those of the local socket, and are passed on to it.
package remotectl

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"

	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/api/call/rbac"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/balance"
	"testudo/internal/cluster/exchange/rollout"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/cluster/exchange/why"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/fault"
	"testudo/internal/node/failover"
	"testudo/internal/node/history"
)

// The commands that the local socket lacks.
const (
	Doctor  = "t_doctor"  // takes a DoctorQuery, and returns the report of "testudo doctor"
	Files   = "t_files"   // takes a FileQuery, and returns FileStates
	Setup   = "t_setup"   // takes agentsetup.Options, and returns an agentsetup.Setup
	Add     = "t_add"     // takes a NewAgent, and returns it without its key
	Import  = "t_import"  // takes Keys, and returns an Imported for each
	Export  = "t_export"  // returns Keys
	Logtest = "t_logtest" // takes a Test, and returns the reply of the logtest socket as a Test
)

// need is an action that a user must be allowed. The id "*" stands for every resource of the
// kind, and "" for any.
type need struct{ action, kind, id string }

func (n need) isMet(p rbac.Permissions) bool {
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
	nodes    = []need{{"cluster:read", "node:id", "*"}}
	ruleset  = []need{{"rules:read", "rule:file", "*"}, {"decoders:read", "decoder:file", "*"}, {"lists:read", "list:file", "*"}}
	allFiles = slices.Concat(nodes, ruleset, []need{{"group:read", "group:id", "*"}})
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
	needs []need
}

func read(needs []need) rule   { return rule{needs: needs} }
func local(needs []need) rule  { return rule{Route{Local: true}, needs} }
func change(needs []need) rule { return rule{Route{Changes: true}, needs} }

func restarts(node string) rule {
	return change(slices.Concat(nodes, []need{{"cluster:restart", "node:id", node}}))
}

// row describes one command.
type row struct {
	secret string
	// parse returns the rule for a request, and the request as it is run.
	parse func(request []byte) (rule, any, error)
}

// fixed returns a row whose rule doesn't depend on the request.
func fixed(r rule) row {
	return row{parse: func(request []byte) (rule, any, error) { return r, request, nil }}
}

// typed returns a row for requests of type R. Only the decoded request is run, so the node can't
// read anything in it that decide hasn't seen.
func typed[R any](secret string, decide func(R) rule) row {
	return row{secret, func(request []byte) (rule, any, error) {
		var r R
		decoder := json.NewDecoder(bytes.NewReader(request))
		decoder.DisallowUnknownFields()
		if decoder.Decode(&r) != nil { // the decoder's error could quote a key
			return rule{}, nil, errors.New("the node can't read the request; it may run an older Testudo than this program")
		}
		return decide(r), r, nil
	}}
}

// table lists all commands that a user of the API can send. No request may name a file for the
// node to open.
var table = map[string]row{
	"get_nodes":       fixed(read(nodes)),
	"get_health":      fixed(read(nodes)),
	"t_status":        fixed(local(nodes)),
	why.Command:       fixed(local(nodes)),
	why.ForgetCommand: fixed(change(admin)),
	Export:            fixed(change(admin)),

	Doctor:            typed("", func(DoctorQuery) rule { return local(admin) }), // it names weak passwords and unprotected files
	Setup:             typed("", func(agentsetup.Options) rule { return local(nodes) }),
	Import:            typed("keys", func(Keys) rule { return change(admin) }),
	sharedkey.Command: typed("key", func(sharedkey.Request) rule { return change(admin) }),
	Logtest: typed("message", func(Test) rule { // an explanation quotes the ruleset
		return change(slices.Concat([]need{{"logtest:run", "*:*", "*"}}, ruleset))
	}),
	Add: typed("key", func(a NewAgent) rule {
		needs := []need{{"agent:create", "*:*", "*"}}
		for _, group := range a.Groups {
			needs = append(needs, need{"group:modify_assignments", "group:id", group})
		}
		if a.Replace {
			needs = append(needs, need{"agent:delete", "agent:id", "*"})
		}
		return change(needs)
	}),
	Files: typed("", func(q FileQuery) rule {
		switch {
		case q.AcceptShrink:
			return change(admin)
		case q.Summary:
			return read(nodes)
		}
		return read(allFiles)
	}),
	rollout.Command: typed("", func(r rollout.Request) rule {
		if r == (rollout.Request{}) {
			return read(nodes)
		}
		return restarts(r.Restart)
	}),
	balance.Command: typed("", func(r balance.Request) rule {
		switch {
		case r == balance.Request{}:
			return read(nodes)
		case r.Node == "" || r.Rebalance || r.Stop:
			return restarts("*")
		}
		return restarts(r.Node)
	}),
	authority.Command: typed("", func(r authority.Request) rule {
		changes := change(admin)
		return map[string]rule{
			authority.OpList: read(nodes), authority.OpInvite: changes, authority.OpRevoke: changes, authority.OpRotate: changes, authority.OpMigrate: changes,
		}[r.Op]
	}),
	history.Command: typed("", func(r history.Request) rule {
		return map[string]rule{
			history.OpList: read(allFiles), history.OpDiff: read(allFiles), history.OpPlan: read(admin), history.OpRollback: change(admin),
		}[r.Op]
	}),
	"t_masters": typed("", func(r MastersRequest) rule {
		return map[string]rule{
			failover.OpStatus: read(nodes), failover.OpAdd: change(admin), failover.OpRemove: change(admin), failover.OpTransfer: change(admin),
		}[r.Op]
	}),
}

// parse returns the rule for a request and the request as it is run. It fails for a request that
// no user may send.
func parse(command string, request []byte) (rule, any, error) {
	row, known := table[command]
	if !known {
		return rule{}, nil, Unknown(command)
	}
	r, parsed, err := row.parse(request)
	r.Secret = row.secret
	if err == nil && r.needs == nil {
		err = errors.New("this command works only on the node's machine, without --url")
	}
	return r, parsed, err
}

// Unknown returns the error of a node that lacks a command; see why.IsUnknownCommand.
func Unknown(command string) error {
	return fault.New(fault.RemoteText, session.UnknownCommand(command).Error())
}

// RouteOf tells a client how to send a request. It fails for a request that no user may send.
func RouteOf(command string, request []byte) (Route, error) {
	r, _, err := parse(command, request)
	return r.Route, err
}
