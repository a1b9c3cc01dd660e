package webui

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
)

const (
	upgradesPath = agentsPath + "/upgrades"
	agentUpgrade = "agent:upgrade"

	// maxUpgradeRows bounds the outdated agents, and the tasks, that the view reads.
	maxUpgradeRows = 10000
)

// upgradeRefusals words the API's reasons for not starting an upgrade.
var upgradeRefusals = map[errcode.Code]string{
	errcode.AgentInactive: "It isn’t connected",
	errcode.Upgrade + 6:   "It hasn’t reported its version and system yet",
	errcode.Upgrade + 9:   "There is no package for its system. Upgrade it on its machine",
	errcode.Upgrade + 10:  "Its last upgrade hasn’t ended",
	errcode.Upgrade + 11:  "It is too old for a remote upgrade. Upgrade it on its machine",
	errcode.Upgrade + 12:  "It has its node’s version already, or a newer one",
}

// upgradesPage is the data of upgrades.html.
type upgradesPage struct {
	pager
	Version string // the version that upgrades install
	Rows    []upgradeRow
	Counts  []upgradeCount
	Ready   int // the number of agents that the button upgrades

	Started  int
	Refusals []string

	IsCut     bool // there are more than maxUpgradeRows
	IsPartial bool // the tasks of disconnected agents are missing
}

// upgradeCount is the number of rows at one stage.
type upgradeCount struct {
	state
	Agents int
}

// upgrades lists the outdated agents and the latest upgrades. A POST first starts upgrades.
func (h *Handler) upgrades(r *request) (content, error) {
	if !r.who.Permissions.AllowsAny(agentUpgrade) {
		return content{}, forbidden("upgrade agents", agentUpgrade)
	}
	p := &upgradesPage{pager: newPager(r)}
	p.Started, _ = strconv.Atoi(r.URL.Query().Get("started")) // 0 shows no notice
	if r.Method == http.MethodPost {
		if err := h.startUpgrades(r, p); err != nil {
			return content{}, err
		}
		if p.Refusals == nil {
			return content{redirect: upgradesPath + "?started=" + strconv.Itoa(p.Started)}, nil
		}
	}

	rows, err := h.upgradeRows(r, p)
	if err != nil {
		return content{}, err
	}
	p.summarise(rows)
	p.Rows = rowsOfPage(&p.pager, rows)
	var about struct {
		Data struct {
			Version string `json:"api_version"`
		}
	}
	err = h.get(r, "/", &about)
	p.Version = about.Data.Version
	isUnderWay := slices.ContainsFunc(rows, upgradeRow.isUnderWay)
	return content{template: "upgrades", title: "Upgrades of agents", data: p, still: !isUnderWay, redirect: p.overrun()}, err
}

// outdatedAgents returns the agents whose version is older than the master's. q is a query of the API, or "".
func (h *Handler) outdatedAgents(r *request, q string, limit int) (found affected[agentItem], _ error) {
	query := url.Values{"select": {"id,name,version,status,group"}, "limit": {strconv.Itoa(limit)}}
	if q != "" {
		query.Set("q", q)
	}
	err := h.get(r, "/agents/outdated?"+query.Encode(), &found)
	return found, err
}

// isOutdated only decides whether an upgrade is offered, so a failure gives false.
func (h *Handler) isOutdated(r *request, a agentItem) bool {
	found, err := h.outdatedAgents(r, "id="+a.ID, 1)
	return err == nil && found.Data.Total > 0
}

// upgradeRows returns a row for each agent that is outdated or has a task, the most urgent first.
func (h *Handler) upgradeRows(r *request, p *upgradesPage) (rows []upgradeRow, _ error) {
	outdated, err := h.outdatedAgents(r, "", maxUpgradeRows)
	if err != nil {
		return nil, err
	}
	tasks, err := h.latestTasks(r, p)
	if err != nil {
		return nil, err
	}
	p.IsCut = p.IsCut || outdated.Data.Total > maxUpgradeRows
	for _, a := range outdated.Data.Items {
		rows = append(rows, upgradeRow{agentItem: a, Task: tasks[a.ID], isOutdated: true, isAllowed: a.allows(r.who.Permissions, agentUpgrade)})
		delete(tasks, a.ID)
	}
	if outdated.Data.Total <= maxUpgradeRows { // otherwise the other agents may be outdated too
		current, err := h.agentsByID(r, slices.Collect(maps.Keys(tasks)))
		if err != nil {
			return nil, err
		}
		for _, a := range current {
			rows = append(rows, upgradeRow{agentItem: a, Task: tasks[a.ID]})
		}
	}
	slices.SortFunc(rows, func(a, b upgradeRow) int {
		return cmp.Or(cmp.Compare(a.stage(), b.stage()), cmp.Compare(len(a.ID), len(b.ID)), cmp.Compare(a.ID, b.ID))
	})
	return rows, nil
}

func (p *upgradesPage) summarise(rows []upgradeRow) {
	p.Total = len(rows)
	for i, row := range rows {
		if i == 0 || row.stage() != rows[i-1].stage() {
			p.Counts = append(p.Counts, upgradeCount{state: row.Stage()})
		}
		p.Counts[len(p.Counts)-1].Agents++
		if row.IsReady() {
			p.Ready++
		}
	}
}

// startUpgrades upgrades the form's agent, or with "all" each one that is ready. It fills in p.Started and p.Refusals.
func (h *Handler) startUpgrades(r *request, p *upgradesPage) error {
	agents, err := h.agentsToUpgrade(r)
	if err != nil {
		return err
	}
	p.Started = 0
	for batch := range slices.Chunk(agents, agentsPerRequest) {
		ids := make([]string, len(batch))
		for i, a := range batch {
			ids[i] = a.ID
		}
		var answer affected[json.RawMessage]
		err := h.do(r, http.MethodPut, "/agents/upgrade?wait_for_complete=true&agents_list="+strings.Join(ids, ","), nil, &answer)
		if errcode.Has(err, errcode.PermissionDenied) {
			return err
		}
		if err != nil { // other nodes may have started theirs, which the list shows
			p.Refusals = append(p.Refusals, "Not all upgrades have started. "+h.explainUpgrade(err))
			return nil
		}
		p.Started += len(answer.Data.Items)
		for i, failed := range answer.Data.Failed {
			answer.Data.Failed[i].Error.Message = cmp.Or(upgradeRefusals[errcode.Code(failed.Error.Code)], failed.Error.Message)
		}
		p.Refusals = append(p.Refusals, answer.refusedAgents(batch)...)
	}
	if len(agents) == 0 {
		p.Refusals = []string{"Nothing was started, because no agent is ready for an upgrade."}
	}
	return nil
}

func (h *Handler) agentsToUpgrade(r *request) (agents []agentItem, _ error) {
	if !r.PostForm.Has("all") {
		return h.chosenAgents(r, r.PostForm["agent"])
	}
	rows, err := h.upgradeRows(r, &upgradesPage{})
	for _, row := range rows {
		if row.IsReady() {
			agents = append(agents, row.agentItem)
		}
	}
	return agents, err
}

func (h *Handler) explainUpgrade(err error) string {
	if errcode.Has(err, errcode.SocketMissing) {
		return "Upgrades are turned off on a node, or its settings for them have a mistake. The view Nodes and that node’s log say more."
	}
	return h.describeFailure(err)
}
