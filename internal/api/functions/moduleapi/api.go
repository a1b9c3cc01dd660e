// Package moduleapi implements the API functions for agents' scan results: file integrity,
// inventory, security policies, rootcheck, CIS-CAT and vulnerabilities
// (docs/internals/functions.md#agents-data).
//
// The data is in the per-agent databases, queue/db/NNN.db. The functions reach them
// with requests in the protocol of wazuh-db, so they work alike with an embedded and an
// external database. A [view] describes each list, and [listing] reads all of them.
package moduleapi

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"strings"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
)

// Agents applies a user's permissions to the agents of a request. agentapi.Changes
// implements it.
type Agents interface {
	Select(ctx context.Context, c *dapi.Call, action string, named []string) (*agentapi.Selection, error)
}

// Config describes the node that the functions run on.
type Config struct {
	Home      confine.Dir
	Database  wdb.Querier
	Agents    Agents
	Scans     Scans
	DataMoves DataMoves             // nil if the node doesn't track the moves of agents
	Release   *wazuhversion.Current // decides the wording of answers; may be nil
	Now       func() time.Time      // defaults to time.Now

	// AnswerBytes limits the size of the items in one answer. The default is 64 MiB.
	AnswerBytes int
}

// API implements the API functions for the data that agents' modules collect.
type API struct{ cfg Config }

// New returns an API for the node that cfg describes.
func New(cfg Config) *API {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.AnswerBytes <= 0 {
		cfg.AnswerBytes = 64 << 20
	}
	return &API{cfg}
}

// Functions returns the functions to register with the distributed API.
func (a *API) Functions() []dapi.Function {
	return append(a.vulnerabilityFunctions(),
		reader(a, "syscheck", "files", agenttable.Baselines, a.files),
		reader(a, "syscheck", "last_scan", agenttable.Files, a.lastFileScan),
		function(a, "syscheck", "clear", "clear", a.clearFiles),
		reader(a, "rootcheck", "get_rootcheck_agent", agenttable.Findings, a.findings),
		reader(a, "rootcheck", "get_last_scan", agenttable.Findings, a.lastRootcheck),
		function(a, "rootcheck", "clear", "clear", a.clearFindings),
		reader(a, "sca", "get_sca_list", agenttable.Policies, a.policies),
		reader(a, "sca", "get_sca_checks", agenttable.Policies, a.checks),
		reader(a, "syscollector", "get_item_agent", agenttable.Inventory, a.inventory),
		reader(a, "ciscat", "get_ciscat_results", agenttable.Benchmarks, a.ciscat),
	)
}

// arguments are the arguments of any function.
type arguments interface {
	named() []string
	// narrow returns those of the function's parts that the request reads.
	narrow(agenttable.Parts) agenttable.Parts
}

// agentArgs holds the agent_list argument, which every function takes.
type agentArgs struct {
	Agents []string `json:"agent_list"`
}

func (a agentArgs) named() []string { return a.Agents }

func (agentArgs) narrow(parts agenttable.Parts) agenttable.Parts { return parts }

// listArgs holds the arguments of a function that returns a list.
type listArgs struct {
	agentArgs
	query.Args
	Filters query.Filters `json:"filters"`
}

// function returns an API function that needs the permission "module:verb" on agents.
// It calls run with the permitted agents, and reports the denied ones.
func function[A arguments](a *API, module, name, verb string, run runner[A]) dapi.Function {
	action := module + ":" + verb
	f := dapi.Function{
		Module: "wazuh." + module, Name: name, Type: dapi.DistributedMaster,
		Needs: []dapi.Permission{{Action: action, Resource: "agent:id"}},
	}
	return dapi.Typed(f, func(ctx context.Context, c *dapi.Call, args A) (result.Result, error) {
		s, err := a.cfg.Agents.Select(ctx, c, action, args.named())
		if err != nil {
			return nil, err
		}
		if c.Unreachable {
			return unreachable(s), nil
		}
		r, err := run(ctx, s, args)
		if err != nil {
			return nil, err
		}
		// In a request for all agents, hide the failures of agents whose version is unknown
		// or too new to be cleared.
		s.Finish(r, errcode.AgentVersion, errcode.NoAgentVersion)
		return r, nil
	})
}

// first returns the agent of a function that is about a single agent. It fails with
// error 1701 if the selection is empty or its first ID is malformed.
func first(s *agentapi.Selection) (agent.ID, error) {
	if len(s.IDs) > 0 {
		if id, err := agent.ParseID(s.IDs[0]); err == nil && id.String() == s.IDs[0] {
			return id, nil
		}
	}
	return 0, errcode.New(errcode.UnknownAgent, nil)
}

// errNoDatabase is the cause of the error that [API.open] returns for an agent without
// a database.
var errNoDatabase = errors.New("the agent has no database")

// open returns an agent's database. It checks that the file exists, because a request
// would create it.
func (a *API) open(id agent.ID) (wdb.Actor, error) {
	_, err := a.cfg.Home.Stat(layout.DatabaseDir + "/" + id.String() + ".db")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return wdb.Actor{}, &errcode.Error{
			Code: errcode.DatabaseRead, Class: errcode.ClassBadRequest, Err: errNoDatabase,
			Extra: "There is no database for agent " + id.String() + ". Please check if the agent has connected to the manager",
		}
	case err != nil:
		return wdb.Actor{}, errcode.Wrap(errcode.DatabaseRead, "can't access the database of agent "+id.String(), err)
	}
	return wdb.Actor{Querier: a.cfg.Database, Name: "agent " + id.String()}, nil
}

// agentInfo holds what an agent has reported about itself. Both fields are empty if it
// has never connected.
type agentInfo struct {
	Version string `json:"version"`
	System  string `json:"os_name"`
}

func (i agentInfo) isWindows() bool { return strings.Contains(i.System, "Windows") }

// info reads an agent's row in this node's agent database. It fails with error 1701 if
// there is none.
func (a *API) info(ctx context.Context, id agent.ID) (agentInfo, error) {
	global := wdb.Actor{Querier: a.cfg.Database, Name: "global"}
	text, err := global.SQL(ctx, "SELECT id, version, os_name FROM agent WHERE id = "+id.String())
	if err != nil {
		return agentInfo{}, err
	}
	var rows []agentInfo
	if err := json.Unmarshal(text, &rows); err != nil {
		return agentInfo{}, errcode.Wrap(errcode.DatabaseRead, "the reply is not a list of agents", err)
	}
	if len(rows) == 0 {
		return agentInfo{}, errcode.New(errcode.UnknownAgent, nil)
	}
	return rows[0], nil
}

// openKnown is like open, but first checks that the agent is in the agent database.
func (a *API) openKnown(ctx context.Context, id agent.ID) (wdb.Actor, error) {
	if _, err := a.info(ctx, id); err != nil {
		return wdb.Actor{}, err
	}
	return a.open(id)
}
