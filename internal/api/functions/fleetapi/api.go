package fleetapi

import (
	"context"
	"io"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/platform/admit"
)

// feature tells workers that their master answers the questions (docs/internals/extensions.md).
const feature = "fleet"

// maxRunning limits the questions that a node works on at once. One user can't take all turns.
const maxRunning = 4

// Agents is the node's list of agents. agentapi.API implements it.
type Agents interface {
	Records(ctx context.Context, of agentapi.Range) ([]agentapi.Record, error)
	HasGroup(name string) (bool, error)
}

// Config holds the dependencies of an API.
type Config struct {
	Agents   Agents
	Hosts    Hosts
	Scanning *finding.Current
	IsOld    func(*feed.Info) bool
	Accepted *accepted.File
	Audit    *audit.Log // records the changes of local programs; may be nil
}

// API implements the functions of Module. It is safe for concurrent use.
type API struct {
	cfg   Config
	turns *admit.Slots[string]
}

// New returns an API. It reads nothing before the first question.
func New(cfg Config) *API {
	turns := admit.NewSlots[string](admit.SlotsConfig{Total: maxRunning, PerClient: maxRunning - 1})
	return &API{cfg, turns}
}

// subject describes the facts that a question needs.
type subject struct {
	topic   hostfacts.Topics
	action  string // the permission to read them
	filters string // the arguments that fit, besides commonArguments
	// whyEmpty, if not nil, returns a reason if a host lacks this part of the topic.
	whyEmpty func(*hostfacts.Host) string
}

var (
	ofFindings  = subject{hostfacts.Software, readFindings, "status cve update severity exploited package version origin", nil}
	ofUncovered = subject{hostfacts.Software, readFindings, "package version origin", nil}
	ofPackages  = subject{hostfacts.Software, readInventory, "package version", whyNoPackages}
	ofSystems   = subject{hostfacts.Software, readInventory, "", whyNoSystem}
	ofPorts     = subject{hostfacts.Ports, readInventory, "port protocol process", nil}
	ofChecks    = subject{hostfacts.Checks, readChecks, "policy check", nil}
)

var questions = []question{
	define(Updates, ofFindings, listUpdates),
	define(CVEs, ofFindings, listCVEs),
	define(Exposed, ofFindings, listExposure),
	define(Findings, ofFindings, listFindings),
	define(UncoveredPackages, ofUncovered, listUncovered),
	define(UncoveredAgents, ofUncovered, listUncoveredAgents),
	define(Packages, ofPackages, listPackages),
	define(PackageAgents, ofPackages, listPackageAgents),
	define(Ports, ofPorts, listPorts),
	define(PortAgents, ofPorts, listPortAgents),
	define(Systems, ofSystems, listSystems),
	define(SystemAgents, ofSystems, listSystemAgents),
	define(Checks, ofChecks, listChecks),
	define(CheckAgents, ofChecks, listCheckAgents),
}

// question is a Question with its implementation, and without its type of rows.
type question struct {
	name string
	subject
	answer   func(context.Context, *inquiry) (result.Result, error)
	writeCSV func(ctx context.Context, call Caller, query Query, w io.Writer, maxRows int) (Coverage, error)
}

func define[R Row](q Question[R], s subject, list func(context.Context, *inquiry) (*Answer[R], error)) question {
	answer := func(ctx context.Context, in *inquiry) (result.Result, error) {
		a, err := list(ctx, in)
		if err != nil {
			return nil, err
		}
		a.Coverage = in.finish()
		return result.Data(a)
	}
	writeCSV := func(ctx context.Context, call Caller, query Query, w io.Writer, maxRows int) (Coverage, error) {
		return writeRows(ctx, call, q, query, w, maxRows)
	}
	return question{string(q), s, answer, writeCSV}
}

// Functions implements functions.Part.
func (a *API) Functions() []dapi.Function {
	list := a.acceptanceFunctions()
	for _, q := range questions {
		f := dapi.Typed(describe(q.name, q.action), func(ctx context.Context, c *dapi.Call, query Query) (result.Result, error) {
			return a.ask(ctx, c, q, query)
		})
		f.Params = slices.DeleteFunc(f.Params, func(p dapi.Param) bool { return !q.takes(p.Name) })
		list = append(list, f)
	}
	return list
}

func describe(name string, actions ...string) dapi.Function {
	f := dapi.Function{Module: Module, Name: name, Type: dapi.LocalMaster, Feature: feature}
	for _, action := range actions {
		f.Needs = append(f.Needs, dapi.Permission{Action: action, Resource: agentResource})
	}
	return f
}

// commonArguments fit every question.
const commonArguments = "agent_list group system match offset limit after unranked name_all"

func (s subject) takes(argument string) bool {
	return slices.Contains(strings.Fields(commonArguments+" "+s.filters), argument)
}

func (a *API) ask(ctx context.Context, c *dapi.Call, q question, query Query) (answer result.Result, err error) {
	err = a.inquire(ctx, c, q.subject, query, func(in *inquiry) error {
		answer, err = q.answer(ctx, in)
		return err
	})
	return answer, err
}

// inquire checks a query and the user's permissions, waits for a turn, and runs work.
func (a *API) inquire(ctx context.Context, c *dapi.Call, s subject, query Query, work func(*inquiry) error) error {
	may, err := rightTo(c.Permissions, s.action)
	if err != nil {
		return err
	}
	f, err := parseQuery(query, s)
	if err != nil {
		return err
	}
	release, err := a.turns.Acquire(ctx, c.User, "")
	if err != nil {
		return err
	}
	defer release()
	in := &inquiry{cfg: &a.cfg, call: c, subject: s, filter: f, may: may, now: time.Now()}
	if err := in.checkNames(ctx); err != nil {
		return err
	}
	if s.action == readFindings {
		if in.scan, err = newScan(in); err != nil {
			return err
		}
	}
	return work(in)
}
