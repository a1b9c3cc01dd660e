package agentapi

import (
	"cmp"
	"context"
	"encoding/json"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/unixsock"
)

// Number of agents per request to the upgrade module, when starting upgrades and when
// fetching their results. It is halved if the module fails with moduleTooMany.
const (
	upgradeChunk = 500
	resultChunk  = 97
)

// Error codes of the upgrade module.
const (
	moduleTooMany  = errcode.Upgrade + 4 // forwarding to the task manager failed; retry with fewer agents
	moduleNoTask   = errcode.Upgrade + 3 // the agent has no upgrade task
	moduleNoData   = errcode.Upgrade + 6 // the agent was just removed, or hasn't described its system
	moduleInactive = errcode.Upgrade + 8 // the agent has left since we found it active
)

// perAgentErrors are the upgrade errors that fail one agent instead of the whole
// request.
var perAgentErrors = []errcode.Code{errcode.Upgrade + 9, errcode.Upgrade + 10, errcode.Upgrade + 11, errcode.Upgrade + 12}

type upgradeArgs struct {
	Agents    nameList      `json:"agent_list"`
	Repo      *string       `json:"wpk_repo"`
	Version   *string       `json:"version"`
	HTTP      bool          `json:"use_http"`
	Force     bool          `json:"force"`
	Package   string        `json:"package_type"` // "rpm" or "deb"
	File      *string       `json:"file_path"`    // path of a custom WPK package
	Installer *string       `json:"installer"`
	Filters   query.Filters `json:"filters"`
	Q         string        `json:"q"`
}

type upgradeParameters struct {
	Agents    []agent.ID `json:"agents"`
	Version   string     `json:"version,omitempty"`
	Force     *bool      `json:"force_upgrade,omitempty"`
	HTTP      *bool      `json:"use_http,omitempty"`
	Repo      *string    `json:"wpk_repo,omitempty"`
	Package   string     `json:"package_type,omitempty"`
	File      *string    `json:"file_path,omitempty"`
	Installer *string    `json:"installer,omitempty"`
}

// upgrade implements upgrade_agents: it asks this node's upgrade module to upgrade
// agents that report to this node.
func (x *Changes) upgrade(ctx context.Context, c *dapi.Call, a upgradeArgs) (result.Result, error) {
	if err := query.CheckForChange(a.Q); err != nil {
		return nil, err
	}
	r := &result.Affected{
		SortFields: []string{"agent"},
		AllMsg:     "All upgrade tasks were created",
		SomeMsg:    "Some upgrade tasks were not created",
		NoneMsg:    "No upgrade task was created",
	}
	command, p := "upgrade", upgradeParameters{Repo: a.Repo, Package: a.Package, Force: &a.Force, HTTP: &a.HTTP}
	if a.Version != nil && *a.Version != "" {
		p.Version = "v" + strings.TrimPrefix(*a.Version, "v")
	}
	if a.File != nil && *a.File != "" || a.Installer != nil && *a.Installer != "" {
		command, p = "upgrade_custom", upgradeParameters{File: a.File, Installer: a.Installer, Force: &a.Force, HTTP: &a.HTTP}
	}
	return x.runUpgradeCommand(ctx, c, r, a, command, upgradeChunk, p, perAgentErrors...)
}

type upgradeResultArgs struct {
	Agents  nameList      `json:"agent_list"`
	Filters query.Filters `json:"filters"`
	Q       string        `json:"q"`
}

// upgradeResult implements get_upgrade_result: it returns the status of upgrade tasks.
func (x *Changes) upgradeResult(ctx context.Context, c *dapi.Call, a upgradeResultArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg:  "All upgrade tasks were returned",
		SomeMsg: "Some upgrade tasks were not returned",
		NoneMsg: "No upgrade task was returned",
	}
	args := upgradeArgs{Agents: a.Agents, Filters: a.Filters, Q: a.Q}
	return x.runUpgradeCommand(ctx, c, r, args, "upgrade_result", resultChunk, upgradeParameters{}, moduleNoTask)
}

// runUpgradeCommand sends a command to the upgrade module for the active agents that
// match the filters. The parameter chunk limits the number of agents per request. The
// errors in perAgent become failed items; any other error fails the request.
func (x *Changes) runUpgradeCommand(ctx context.Context, c *dapi.Call, r *result.Affected, a upgradeArgs, command string, chunk int, p upgradeParameters, perAgent ...errcode.Code) (result.Result, error) {
	s, err := x.resolveScope(ctx, c, "agent:upgrade", agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	found, err := x.localAgents(ctx, r, s)
	if err != nil {
		return nil, err
	}
	matched := make([]agent.ID, len(found))
	for i, f := range found {
		matched[i] = f.id
	}
	if matched, err = x.matching(ctx, r, matched, a.Filters, a.Q); err != nil {
		return nil, err
	}
	found = slices.DeleteFunc(found, func(f agentState) bool { // found and matched are both sorted by ID
		if len(matched) > 0 && matched[0] == f.id {
			matched = matched[1:]
			return false
		}
		return true
	})
	var ids []agent.ID
	for _, f := range keepActive(r, found) {
		ids = append(ids, f.id)
	}
	var tasks []upgradeTask
	for len(ids) > 0 {
		n := min(chunk, len(ids))
		p.Agents = ids[:n]
		part, err := x.askUpgradeModule(ctx, command, p)
		if errcode.Has(err, moduleTooMany) && n > 1 {
			chunk = n / 2
			continue
		}
		if err != nil {
			return nil, err
		}
		tasks, ids = append(tasks, part...), ids[n:]
	}
	if err := addTasks(r, tasks, perAgent, x.cfg.Reader.cfg.Now().Location()); err != nil {
		return nil, err
	}
	s.finish(r, append([]errcode.Code{errcode.UnknownAgent, errcode.ManagerAgent, errcode.AgentInactive, errcode.AgentFiltered}, perAgent...)...)
	return r, nil
}

// upgradeTask is the upgrade module's reply for one agent.
type upgradeTask struct {
	agent   agent.ID
	code    errcode.Code
	message string
	members result.Object
}

// askUpgradeModule sends one request to the upgrade module. If the module rejects the
// whole request, the error code is 1810 plus the module's error number.
func (x *Changes) askUpgradeModule(ctx context.Context, command string, p upgradeParameters) ([]upgradeTask, error) {
	ctx, cancel := context.WithTimeout(ctx, x.cfg.SocketTimeout)
	defer cancel()
	body, err := jsontext.Marshal(struct {
		Version    int               `json:"version"`
		Origin     map[string]string `json:"origin"`
		Command    string            `json:"command"`
		Parameters upgradeParameters `json:"parameters"`
	}{1, map[string]string{"module": "api"}, command, p})
	if err != nil {
		return nil, err
	}
	limits := unixsock.Limits{Message: 1 << 20, Reply: 1 << 20}
	reply, err := unixsock.Ask(ctx, filepath.Join(x.cfg.Dir, layout.UpgradeSocket), limits, body)
	if unixsock.IsDialError(err) {
		return nil, errcode.Wrap(errcode.SocketMissing, layout.UpgradeSocket, err)
	}
	if err != nil {
		return nil, errcode.Wrap(errcode.SocketIO, layout.UpgradeSocket, err)
	}
	return readTasks(reply)
}

// readTasks parses a reply of the upgrade module.
func readTasks(reply []byte) ([]upgradeTask, error) {
	var answer struct {
		Error   *int              `json:"error"`
		Message string            `json:"message"`
		Data    []json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(reply, &answer); err != nil || answer.Error == nil {
		return nil, errcode.Wrap(errcode.SocketIO, layout.UpgradeSocket+": malformed reply", err)
	}
	if n := *answer.Error; n != 0 {
		return nil, moduleError(n, answer.Message)
	}
	tasks := make([]upgradeTask, 0, len(answer.Data))
	for _, data := range answer.Data {
		var t struct {
			Error   int       `json:"error"`
			Message string    `json:"message"`
			Agent   *agent.ID `json:"agent"`
		}
		members, err := result.ReadObject(data, result.Limits{})
		if err == nil {
			err = json.Unmarshal(data, &t)
		}
		if err != nil || t.Agent == nil {
			return nil, errcode.Wrap(errcode.SocketIO, layout.UpgradeSocket+": malformed reply", err)
		}
		task := upgradeTask{agent: *t.Agent, message: t.Message, members: members}
		if t.Error != 0 {
			task.code = moduleError(t.Error, "").Code
		}
		tasks = append(tasks, task)
	}
	return tasks, nil
}

func moduleError(number int, text string) *errcode.Error {
	if number < 0 || number > 89 {
		return errcode.New(errcode.SocketIO, layout.UpgradeSocket+": "+text)
	}
	return errcode.New(errcode.Upgrade+errcode.Code(number), text)
}

// addTasks adds the tasks to r, sorted by agent. A task with one of the errors in perAgent
// becomes a failed item. So does one that fails for its agent's state, because the other
// agents' upgrades have started. Any other error is returned.
func addTasks(r *result.Affected, tasks []upgradeTask, perAgent []errcode.Code, zone *time.Location) error {
	slices.SortFunc(tasks, func(a, b upgradeTask) int { return cmp.Compare(a.agent, b.agent) })
	for _, t := range tasks {
		if t.code == moduleInactive {
			fail(r, errcode.AgentInactive, t.agent.String())
			continue
		}
		if t.code != 0 {
			err := errcode.New(t.code, t.message)
			if t.code != moduleNoData && !slices.Contains(perAgent, t.code) {
				return err
			}
			r.Fail(err, errcode.TextID(t.agent.String()))
			continue
		}
		var item result.Object
		for _, m := range t.members {
			if m.Name == "agent" {
				if err := item.Set("agent", t.agent.String()); err != nil {
					return err
				}
				continue
			}
			if m.Name == "error" || m.Name == "message" && !t.members.Has("status") {
				continue // keep "message" only in upgrade results, which have "status"
			}
			if m.Name == "create_time" || m.Name == "update_time" {
				m.Value = inUTC(m.Value, zone)
			}
			item = append(item, m)
		}
		if err := r.Add(item); err != nil {
			return err
		}
	}
	return nil
}

// inUTC converts a timestamp of the upgrade module from the given time zone to UTC. A
// value that is not a timestamp is returned unchanged.
func inUTC(value json.RawMessage, zone *time.Location) json.RawMessage {
	at, err := time.ParseInLocation(`"2006/01/02 15:04:05"`, string(value), zone)
	if err != nil {
		return value
	}
	return strconv.AppendQuote(nil, at.UTC().Format(time.RFC3339))
}
