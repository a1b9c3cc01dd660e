package upgrade

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

// Config configures an Upgrader. All fields except Downloads are required.
type Config struct {
	Home     confine.Dir
	Node     string
	Release  *wazuhversion.Current // the node's release, to which agents are upgraded by default
	Settings config.Upgrades
	Agents   interface {
		AgentInfo(ctx context.Context, id agent.ID) (agentdb.Page, error)
	}
	// AskAgent sends a request such as "com lock_restart -1" to an agent.
	AskAgent func(ctx context.Context, id agent.ID, request []byte) ([]byte, error)
	// AskTasks sends a message to the master's task manager.
	AskTasks func(ctx context.Context, message []byte) ([]byte, error)
	// Downloads is the HTTP transport for requests to package repositories; nil means
	// http.DefaultTransport.
	Downloads http.RoundTripper
	Log       *slog.Logger
}

// Upgrader upgrades the agents that report to one node.
type Upgrader struct {
	c        Config
	wake     chan struct{}
	failures logging.Recurring

	creating    sync.Mutex // held while tasks are created or cancelled, and while layout.UpgradesDir is removed
	abandoned   bool       // some of the node's pending tasks may have no job; guarded by creating
	downloading sync.Mutex // held during a download, so that jobs for the same package share it

	mu     sync.Mutex
	queue  []*job
	taken  map[agent.ID]bool // agents with a queued or running job; an agent gets only one at a time
	counts Status
}

// job is the upgrade of one agent.
type job struct {
	parameters
	agent target
}

// New returns an Upgrader. Its jobs wait until Run is called.
func New(c Config) *Upgrader {
	_, err := c.Home.Stat(layout.UpgradesDir)
	return &Upgrader{c: c, wake: make(chan struct{}, 1), taken: map[agent.ID]bool{}, abandoned: err == nil}
}

// Answer returns the reply to a message received on the upgrade socket.
func (u *Upgrader) Answer(ctx context.Context, message []byte) []byte {
	var r request
	if err := json.Unmarshal(message, &r); err != nil {
		if _, isType := errors.AsType[*json.UnmarshalTypeError](err); isType {
			return errParameter.reply()
		}
		return errNotJSON.reply()
	}
	if len(r.Parameters.Agents) == 0 {
		return errMissing.reply()
	}
	var entries []entry
	var err error
	switch r.Command {
	case commandUpgrade, commandCustom:
		if refused := u.complete(&r); refused != nil {
			return refused.reply()
		}
		entries, err = u.start(ctx, &r)
	case commandResult:
		entries, err = u.askTasks(ctx, commandResult, parameters{Agents: r.Parameters.Agents})
	case commandUpdate:
		entries, err = u.report(ctx, r.Parameters)
	default:
		return errParameter.reply()
	}
	if err != nil {
		u.failures.Fail(u.c.Log, slog.LevelWarn, "Can't record upgrades of agents on the master.", slog.Any("err", err))
		return errTaskManager.reply()
	}
	return replyWith(entries)
}

// complete validates the parameters of an upgrade request and fills in the default version.
func (u *Upgrader) complete(r *request) *failure {
	p := &r.Parameters
	if r.Command == commandCustom {
		if p.File == "" {
			return errMissing
		}
		p.Version = ""
		return nil
	}
	p.File, p.Installer = "", ""
	if !slices.Contains([]string{"", deb, rpm}, p.PackageType) {
		return errParameter
	}
	if p.Version = "v" + strings.TrimPrefix(cmp.Or(p.Version, u.c.Release.Get().String()), "v"); !plainWord.MatchString(p.Version) {
		return errParameter
	}
	return nil
}

// start creates a task and queues a job for each agent that can be upgraded.
func (u *Upgrader) start(ctx context.Context, r *request) ([]entry, error) {
	u.creating.Lock()
	defer u.creating.Unlock()
	defer wakeup.Notify(u.wake)
	jobs, entries := u.plan(ctx, r)
	if len(jobs) == 0 {
		return entries, nil
	}
	states, err := u.askTasks(ctx, commandStatus, parameters{Agents: agentsOf(jobs)})
	if err != nil {
		return nil, err
	}
	for _, e := range states {
		switch {
		case e.Status == taskdb.Pending: // abandoned: the task is pending on this node but has no job
			u.abandoned = true
		case e.Status == taskdb.InProgress && e.Agent != nil:
			entries = append(entries, errUpgrading.about(*e.Agent))
			delete(jobs, *e.Agent)
		}
	}
	if len(jobs) == 0 {
		return entries, nil
	}
	if err := u.c.Home.MkdirAll(layout.UpgradesDir, 0o750); err != nil {
		return nil, err
	}
	created, err := u.askTasks(ctx, r.Command, parameters{Agents: agentsOf(jobs)})
	if err != nil {
		u.abandoned = true // the master may have created some tasks, which tidy must cancel
		return nil, err
	}
	u.enqueue(jobs, created)
	return append(entries, created...), nil
}

// plan returns a job for each agent that can be upgraded, and an error entry for each of
// the others.
func (u *Upgrader) plan(ctx context.Context, r *request) (jobs map[agent.ID]*job, refusals []entry) {
	jobs = map[agent.ID]*job{}
	p := r.Parameters
	p.Agents = nil
	for _, id := range r.Parameters.Agents {
		t, refused := u.lookUp(ctx, id)
		if refused == nil {
			refused = t.check(u.c.Release.Get())
		}
		if refused == nil && r.Command == commandUpgrade && !p.Force {
			refused = t.checkVersion(p.Version, u.c.Release.Get().String())
		}
		if refused == nil && (jobs[id] != nil || u.isTaken(id)) {
			refused = errUpgrading
		}
		if refused != nil {
			refusals = append(refusals, refused.about(id))
			continue
		}
		jobs[id] = &job{p, t}
	}
	return jobs, refusals
}

func agentsOf(jobs map[agent.ID]*job) []agent.ID { return slices.Sorted(maps.Keys(jobs)) }

// report records the result that an upgraded agent has sent, and tells the agent to stop
// repeating it.
func (u *Upgrader) report(ctx context.Context, p parameters) ([]entry, error) {
	update := parameters{Agents: p.Agents, Status: taskdb.Done}
	if p.ExitCode != 0 || p.Status != taskdb.Done {
		update.Status, update.ErrorText = taskdb.Failed, &errInstaller.text
	}
	if p.ExitCode == exitDependency {
		update.ErrorText = &errDependency.text
	}
	entries, err := u.askTasks(ctx, commandUpdate, update)
	if err != nil {
		return nil, err
	}
	for _, id := range p.Agents {
		u.c.Log.Info("An agent has reported the result of its upgrade.", "agent", id, "status", update.Status)
		t := transfer{ask: u.c.AskAgent, agent: id}
		if _, err := t.command(ctx, "clear_upgrade_result", "", map[string]any{}); err != nil {
			u.c.Log.Debug("The agent will repeat its report.", "agent", id, "err", err)
		}
	}
	return entries, nil
}

// askTasks sends a command to the master's task manager, and returns the entries of its
// reply.
func (u *Upgrader) askTasks(ctx context.Context, command string, p parameters) ([]entry, error) {
	r := request{Command: command, Parameters: p}
	r.Origin.Name, r.Origin.Module = u.c.Node, "upgrade_module"
	text, err := u.c.AskTasks(ctx, encode(r))
	if err != nil {
		return nil, err
	}
	var answer reply
	if err := json.Unmarshal(text, &answer); err != nil || answer.Error != 0 {
		return nil, fmt.Errorf("the task manager answered %.200q", text)
	}
	return answer.Data, nil
}
