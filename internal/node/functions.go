package node

import (
	"context"
	"fmt"
	"slices"

	analyser "testudo/internal/analysis/service"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/functions"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/editapi"
	"testudo/internal/api/functions/executor"
	"testudo/internal/api/functions/managerapi"
	"testudo/internal/api/functions/mitreapi"
	"testudo/internal/api/functions/moduleapi"
	"testudo/internal/api/functions/rulesetapi"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/api/webui/clusterview"
	"testudo/internal/feature/alertcoverage"
	"testudo/internal/feature/filecheck"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/node/remotectl"
)

// apiFunctions holds the functions of the distributed API that are the same in both roles.
type apiFunctions struct {
	service
	parts     []functions.Part
	manager   *managerapi.API
	agents    *agentapi.API
	edits     editapi.Config // without the fields that depend on the role
	analyser  func() *analyser.Service
	alerts    *alertsearch.Store       // this node's alerts, which users can search from any node
	indexed   *alertsearch.Indexer     // the alerts that no node has, from OpenSearch
	bucket    *alertsearch.Bucket      // likewise, from the bucket
	catalogue *alertcoverage.Catalogue // describes this node's files of alerts to the master
	executor  dapi.Fallback            // runs the functions that the node lacks; nil unless one is configured

	// view samples this node's state for the web UI. A node without the HTTP API
	// needs it too, because other nodes query it. viewOf adapts it to a role.
	view       *clusterview.Service
	viewConfig clusterview.Config
}

// nodeState gives the API functions access to the state of services that are built after
// them.
type nodeState interface {
	isStarting(daemon string) bool
	isCatchingUp() bool
	lacksSharedFiles(ctx context.Context, id agent.ID) bool
	receivedEvents() uint64
	analyser() *analyser.Service
	vitals() clusterview.Vitals
	alertSearch() *searchapi.Service
	restarter() func()
	storeConf(ctx context.Context, text []byte, write func() error) error
}

func newFunctions(
	b *base, files *files, db *database, tokens *auth.Service,
	state nodeState, calls dapi.Caller, answer remotectl.Answer,
) *apiFunctions {
	s, cfg := &apiFunctions{manager: managerFunctions(b, state, calls)}, b.cfg
	analyses := b.plan.Embeds(config.AnalysisService)
	agents, changes := agentFunctions(b, db, state, b.forgetGroup)
	s.agents = agents
	s.analyser = state.analyser
	ruleset := rulesetapi.New(rulesetapi.Config{Home: b.home, ExternalAnalysis: !analyses, Loads: uploadCheck(cfg)})
	s.edits = editConfig(b, state, ruleset, changes, agents)
	modules := moduleapi.Config{
		Home:     b.home,
		Database: db.queries,
		Agents:   changes,
		Scans:    db.scans(b),
		Release:  b.releases.presented,
	}
	if db.moves != nil {
		modules.DataMoves = db.moves.keeper
	}
	s.parts = []functions.Part{
		agents, changes, s.manager, ruleset, tokens,
		moduleapi.New(modules),
		mitreapi.New(mitreapi.Config{Home: cfg.Home, Release: b.releases.presented}),
	}
	commands := remotectl.New(b.current, answer, b.options.Doctor)
	s.parts = append(s.parts, commands)
	s.run("remote commands", commands.Run)
	s.addAlertStore(b, db, agents, state.analyser)
	if set := cfg.Testudo.Executor; set.Program != "" { // docs/internals/executor.md
		pool := executor.New(executor.Config{
			Program: set.Program, Home: cfg.Home, Processes: set.Processes, IdleTime: set.IdleTime,
			AnswerBytes: int64(set.AnswerBytes), MemoryBytes: int64(set.MemoryBytes), Log: b.log,
		})
		s.executor = pool
		s.run("external executor", pool.Serve)
	}
	s.viewConfig = clusterview.Config{Node: cfg.Cluster.NodeName, Home: b.home, States: files.states, Own: state.vitals}
	if analyses {
		s.viewConfig.Events = state.receivedEvents
	}
	s.view = clusterview.New(s.viewConfig)
	return s
}

// forgetGroup keeps a new group from inheriting anything of an earlier one with its name.
func (b *base) forgetGroup(ctx context.Context, name string) {
	b.removed.ForgetGroup(ctx, name)
	if master := b.coverage.Load(); master != nil {
		master.ForgetGroup(ctx, name)
	}
}

// agentFunctions returns the API functions for agents and groups: first those that
// read, then those that make changes.
func agentFunctions(b *base, db *database, state nodeState, groupCreated func(context.Context, string)) (*agentapi.API, *agentapi.Changes) {
	read, change := db.read, db.change
	read.Home, read.Release = b.home, b.releases.presented
	read.IsCatchingUp = state.isCatchingUp
	change.Home, change.Dir, change.Log, change.Reader = b.home, b.cfg.Home, b.log, agentapi.New(read)
	change.Keys = b.keys
	change.Guard = b.guard
	change.LacksSharedFiles = state.lacksSharedFiles
	change.GroupCreated = groupCreated
	return change.Reader, agentapi.NewChanges(change)
}

// uploadCheck returns the function that keeps broken rules and decoders from being
// uploaded, or nil if broken files are allowed.
func uploadCheck(cfg *config.Config) func(name string, isDecoder bool, content []byte) error {
	if !cfg.Testudo.Integrity.HoldBroken {
		return nil
	}
	return func(name string, isDecoder bool, content []byte) error {
		return filecheck.Upload(cfg, name, isDecoder, content)
	}
}

// registry returns the table of API functions that a role can run. deps holds the role's
// own dependencies and functions.
func (s *apiFunctions) registry(b *base, r *role, deps functions.Deps) (*dapi.Registry, error) {
	deps.Cluster, deps.Role, deps.Enabled = b.cfg.Cluster.Name, string(r.name), !b.isAlone()
	deps.Config = r.clusterSection
	deps.Parts = slices.Concat(deps.Parts, s.parts, []functions.Part{s.editor(r)})
	registry, err := dapi.NewRegistry(functions.Table(deps)...)
	if err != nil {
		return nil, fmt.Errorf("functions of the distributed API: %w", err)
	}
	return registry, nil
}

// requestsConfig returns the configuration of the distributed API for either role.
func (s *apiFunctions) requestsConfig(b *base) dapi.Config {
	cfg, set := b.cfg, b.cfg.Testudo.Requests
	return dapi.Config{
		Node: cfg.Cluster.NodeName, Single: !cfg.DistributedAPI, Alone: b.isAlone(), Ready: neededDaemons(b),
		Fallback: s.executor, Timeout: cfg.Intervals.Communication.TimeoutDAPIRequest, RequestBytes: int(cfg.Testudo.Local.MessageBytes),
		Queue: dapi.QueueConfig{Running: set.Running, Open: set.Open}, Owed: set.Owed, AnswerBytes: answerBytes(b.cfg),
		Log: b.log, Metrics: b.metrics,
	}
}

// neededDaemons returns the daemons whose state the distributed API checks before it runs a
// function.
func neededDaemons(b *base) dapi.Readiness {
	daemons := managerapi.Daemons{Dir: b.cfg.Home, Embedded: b.plan.Daemons(), StandIns: b.plan.StandIns(), ExecServed: b.plan.IsExecServed}
	embedded := b.plan.Daemons()
	if b.cfg.Runs(config.UpgradeService) { // Wazuh's API needs wazuh-modulesd only for upgrades, so treat that daemon as embedded
		embedded = append(embedded, home.ModulesDaemon)
	}
	return dapi.Readiness{Daemons: daemons, Installed: daemons.Installed, Embedded: embedded, Release: b.releases.presented}
}

// viewOf returns the view of the cluster, configured for role r. Exactly one of master and
// worker must be set.
func (s *apiFunctions) viewOf(r *role, master *clusterview.MasterConfig, worker *clusterview.WorkerConfig) *clusterview.Service {
	cfg := s.viewConfig
	cfg.Master, cfg.Worker, cfg.Health = master, worker, r.clusterHealth
	cfg.Reports = r.reports
	cfg.Calls = func() dapi.Caller { return r.requests }
	return s.view.With(cfg)
}
