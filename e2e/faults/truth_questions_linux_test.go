package faults

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/testkit/check"
)

// truthQuestions are asked at a node after each step. Each returns what is wrong with the
// answer, or "".
var truthQuestions = []func(*truth, *machine) string{
	(*truth).askReadiness,
	(*truth).askHosts,
	(*truth).askStatus,
	(*truth).askAgents,
	(*truth).askAlerts,
	(*truth).askShipped,
	(*truth).askCollector,
	(*truth).askOutages,
	(*truth).askKeptSilence,
	(*truth).askOldDays,
	(*truth).askQuotes,
	(*truth).askVisits,
	(*truth).askSilences,
	(*truth).askBursts,
	(*truth).askFleet,
	(*truth).askPackages,
	(*truth).askFindingAlerts,
	(*truth).askAsScript,
}

// settle waits until all answers are right. The nodes take turns at answering; in the end all are asked.
func (w *truth) settle() {
	w.record(func() {
		for _, h := range w.hosts {
			h.writeLine()
		}
	})
	asked := w.selectMachines((*machine).isPresent)
	if !w.isHealed && len(asked) > 0 {
		asked = asked[len(w.story)%len(asked):][:1]
	}
	asked = append(asked, w.selectMachines(func(m *machine) bool { return m.isCutOff })...)
	deadline := time.Now().Add(settleTime)
	for _, m := range asked {
		var wrong []string
		isDecided := func() bool {
			wrong = w.askAll(m)
			return len(wrong) == 0 || w.hasLied
		}
		if !check.PollSparingly(time.Until(deadline), 500*time.Millisecond, isDecided) {
			wrong = w.askAll(m) // on a busy machine, the last round's first answers are long outdated
		}
		if len(wrong) > 0 {
			w.t.Fatalf("%s, asked at %s (lie: %t):\n%s", time.Now().Format(time.TimeOnly), m.Name, w.hasLied, strings.Join(wrong, "\n"))
		}
	}
}

// quieten lets the hosts' logs stand still for the rest of the step, and settles.
func (w *truth) quieten() {
	w.isInStep.Store(false)
	w.settle()
}

// askAll returns the wrong answers of one node.
func (w *truth) askAll(m *machine) (wrong []string) {
	for _, ask := range truthQuestions {
		if text := ask(w, m); text != "" {
			wrong = append(wrong, text)
		}
	}
	return wrong
}

// judgeError accepts an error as the answer of a node that has no master.
func (w *truth) judgeError(m *machine, question string, err error) string {
	if w.reachesMaster(m) {
		return fmt.Sprintf("%s: %v", question, err)
	}
	return ""
}

// judgeHosts returns the first fault that judge finds. It holds truth.mu meanwhile.
func (w *truth) judgeHosts(judge func(*truthHost) string) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, h := range w.hosts {
		if wrong := judge(h); wrong != "" {
			return "agent " + h.id + " " + wrong
		}
	}
	return ""
}

// judgeUsers asks as the administrator, and as the user of one group.
func (w *truth) judgeUsers(m *machine, ask func(api *client.Client, maySee func(*truthHost) bool) string) string {
	if wrong := ask(m.admin, func(*truthHost) bool { return true }); wrong != "" {
		return wrong
	}
	if wrong := ask(m.clerk, func(h *truthHost) bool { return h.isInShop }); wrong != "" {
		return "for " + shopUser + ", " + wrong
	}
	return ""
}

// lie marks a wrong answer that gets no time to settle, because the cluster has known better.
func (w *truth) lie(wrong string) string {
	w.hasLied = len(w.story) > 0
	return wrong
}

// judgeHidden judges an answer for a user who may not see the agent.
func (w *truth) judgeHidden(isShown bool) string {
	if isShown {
		return w.lie("is shown")
	}
	return ""
}

func (w *truth) askReadiness(*machine) string {
	for _, m := range w.machines {
		text, err := m.Get(w.t.Context(), "/readyz")
		if (err == nil) != m.takesAgents() || !m.isDown && len(text) == 0 {
			return fmt.Sprintf("/readyz of %s says %q (%v)", m.Name, text, err)
		}
	}
	return ""
}

func (w *truth) askHosts(*machine) string {
	return w.judgeHosts(func(h *truthHost) string {
		switch {
		case h.isSetUp && h.dropped > 0:
			return fmt.Sprintf("has dropped %d lines, although it was set up as told", h.dropped)
		case !h.silentSince.IsZero():
		case h.stay.isOver || len(h.unsent) > 0:
			return "finds no node"
		case !h.stay.at.takesAgents():
			return "is still at " + h.stay.at.Name
		}
		return ""
	})
}

func (w *truth) askAgents(m *machine) string {
	return w.judgeUsers(m, func(api *client.Client, maySee func(*truthHost) bool) string {
		answer, err := api.ListAgents(w.t.Context(), nil)
		if err != nil {
			return w.judgeError(m, "the list of agents", err)
		}
		rows := map[string]client.Agent{}
		for _, row := range answer.Data.AffectedItems {
			rows[row.ID] = row
		}
		return w.judgeHosts(func(h *truthHost) string {
			row, isListed := rows[h.id]
			if !maySee(h) {
				return w.judgeHidden(isListed)
			}
			if row.Status == "never_connected" {
				return w.lie("is listed as never connected")
			}
			if !w.isRightRow(h, row) {
				return fmt.Sprintf("was last at %s (silent: %t), but is listed as %+v", h.stay.at.Name, !h.silentSince.IsZero(), row)
			}
			return ""
		})
	})
}

func (w *truth) isRightRow(h *truthHost, row client.Agent) bool {
	isKnown := row.Version == "Wazuh "+truthAgentVersion && row.Os.Platform == "debian" && row.IP == "127.0.0.1"
	isAtNode := row.NodeName == h.stay.at.Name
	h.stay.isListed = h.stay.isListed || isAtNode
	switch {
	case !isKnown, h.stay.isListed && !isAtNode && w.isElected: // a restored fixed master has gone back
		return false
	case h.isOverdue():
		return row.Status == "disconnected"
	case h.silentSince.IsZero() && w.reachesMaster(h.stay.at):
		return row.Status == "active" && isAtNode
	}
	return true
}

// searchAnswer is the sum of all pages of a search.
type searchAnswer struct {
	alerts     []client.Alert
	isComplete bool
	remarks    string // its gaps and notes
}

func (w *truth) search(api *client.Client, query string) (searchAnswer, error) {
	answer := searchAnswer{isComplete: true}
	params := client.ListAlertsParams{Query: query, Since: w.since, Limit: 500}
	for {
		page, err := api.ListAlerts(w.t.Context(), &params)
		if err != nil {
			return answer, err
		}
		answer.alerts = append(answer.alerts, page.Data.Items...)
		answer.isComplete = answer.isComplete && page.Data.Complete
		answer.remarks += fmt.Sprint(page.Data.Gaps, page.Data.Notes)
		params.Cursor = page.Data.Cursor
		if params.Cursor == "" {
			return answer, nil
		}
	}
}

// lineOf returns the text of the logLine that has raised an alert.
func lineOf(alert client.Alert) string {
	var fields struct {
		Log  string `json:"full_log"`
		Data struct {
			SCA struct {
				Scan string `json:"scan_id"`
			}
		}
	}
	if json.Unmarshal(alert.Alert, &fields) == nil && fields.Data.SCA.Scan != "" {
		return "scan " + alert.AgentID + "-" + fields.Data.SCA.Scan
	}
	return fields.Log
}

func (w *truth) askAlerts(m *machine) string {
	return w.judgeUsers(m, func(api *client.Client, maySee func(*truthHost) bool) string {
		answer, err := w.search(api, "(rule:100530 or data.sca.type:check) not agent:000")
		if err != nil {
			return w.judgeError(m, "a search", err)
		}
		found := map[string][]client.Alert{}
		for _, alert := range answer.alerts {
			found[lineOf(alert)] = append(found[lineOf(alert)], alert)
		}
		wrong := w.judgeHosts(func(h *truthHost) string {
			if !maySee(h) {
				return w.judgeHidden(slices.ContainsFunc(answer.alerts, func(a client.Alert) bool { return a.AgentID == h.id }))
			}
			for _, line := range h.lines {
				if wrong := w.judgeLine(m, line, found[line.text], answer); wrong != "" {
					return fmt.Sprintf("has sent %q to %s: %s", line.text, line.stay.at.Name, wrong)
				}
				delete(found, line.text)
			}
			return ""
		})
		switch {
		case wrong != "":
			return wrong
		case len(found) > 0:
			return fmt.Sprintf("nothing has caused the alerts %q", slices.Sorted(maps.Keys(found)))
		case w.isHealed && !answer.isComplete:
			return "a search is still incomplete: " + answer.remarks
		}
		return ""
	})
}

func (w *truth) judgeLine(asked *machine, line *logLine, alerts []client.Alert, answer searchAnswer) string {
	switch {
	case line.stay == nil:
		return ""
	case len(alerts) > 1:
		return w.lie(fmt.Sprint("it has raised ", len(alerts), " alerts"))
	case len(alerts) == 1:
		if !line.isFound {
			line.isFound, line.foundIn = true, len(w.story)
		}
		var version int
		if _, err := fmt.Sscanf(alerts[0].Description, "Sale %d.", &version); err == nil && version < line.rule {
			return w.lie(fmt.Sprintf("it has met version %d of the rule, not %d", version, line.rule))
		}
		return ""
	case line.stay.isKilled && !line.isFound:
		return ""
	case (line.isMisdated || w.wrongClock != nil) && strings.Contains(answer.remarks, "clock"):
		return ""
	case line.isFound && answer.isComplete && !w.isHealed:
		return w.lie("a search no longer finds it, and calls itself complete: " + answer.remarks)
	case !w.reachesMaster(asked) && !answer.isComplete:
		return ""
	case line.stay.at.isPresent() && !line.isLost:
		return "a search doesn't find it: " + answer.remarks
	case answer.isComplete && !w.isHealed, !strings.Contains(answer.remarks, line.stay.at.Name):
		return "a search neither finds it nor says that it lacks this node's alerts: " + answer.remarks
	}
	return ""
}

// askSilences counts the alerts about disconnected agents.
func (w *truth) askSilences(m *machine) string {
	answer, err := w.search(m.admin, "rule:504")
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	return w.judgeHosts(func(h *truthHost) string {
		least, most := h.silences, h.silences+h.absences
		if h.isOverdue() {
			least++
		}
		if !h.silentSince.IsZero() || h.isAbsent() {
			most++
		}
		if !answer.isComplete || w.hasLost {
			least = 0
		}
		var raised []string
		for _, alert := range answer.alerts {
			if strings.Contains(alert.Description, h.name) {
				raised = append(raised, alert.Node+" "+alert.Time.Format(time.TimeOnly))
			}
		}
		if len(raised) < least || len(raised) > most {
			return fmt.Sprintf("must have %d to %d alerts about its silence, but has %q", least, most, raised)
		}
		return ""
	})
}

// askPackages asks for the packages of all agents, and of each.
func (w *truth) askPackages(m *machine) string {
	wrong := w.judgeUsers(m, func(api *client.Client, maySee func(*truthHost) bool) string {
		answer, err := api.ListAllPackages(w.t.Context(), nil)
		if err != nil {
			return w.judgeError(m, "the packages of all agents", err)
		}
		return w.judgeHosts(func(h *truthHost) string {
			if !maySee(h) {
				names, isNamed := packagesOf(h, answer)
				return w.judgeHidden(isNamed || len(names) > 0)
			}
			return w.judgePackages(h, answer)
		})
	})
	if wrong != "" {
		return "among all, " + wrong
	}
	for _, h := range w.hosts {
		answer, err := m.admin.ListPackages(w.t.Context(), h.id, nil)
		w.record(func() {
			if err == nil {
				wrong = w.judgePackages(h, answer)
			} else if !w.mayLackData(h) {
				wrong = w.judgeError(m, "has no packages", err)
			}
		})
		if wrong != "" {
			return "agent " + h.id + " " + wrong
		}
	}
	return ""
}

// packagesOf returns an agent's packages in an answer, and whether the answer says that it lacks some.
func packagesOf(h *truthHost, answer *client.PackagesAnswer) (names []string, isNamed bool) {
	for _, p := range answer.Data.AffectedItems {
		if p.AgentID == h.id {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return names, slices.ContainsFunc(answer.Data.FailedItems, func(f client.FailedItem) bool { return slices.Contains(f.ID, any(h.id)) })
}

// mayLackData reports whether the cluster may be unable to get an agent's data. The caller holds truth.mu.
func (w *truth) mayLackData(h *truthHost) bool {
	return !h.silentSince.IsZero() || !w.reachesMaster(h.stay.at)
}

func (w *truth) judgePackages(h *truthHost, answer *client.PackagesAnswer) string {
	names, isNamed := packagesOf(h, answer)
	return w.judgeInventory(h, names, isNamed, fmt.Sprint("the failed items ", answer.Data.FailedItems))
}

// judgeInventory judges the sorted packages in an answer. isNamed means that its remarks name the agent.
func (w *truth) judgeInventory(h *truthHost, names []string, isNamed bool, remarks string) string {
	latest := len(h.inventories) - 1
	wrong := fmt.Sprintf("has the packages %s, but the answer has %s, and %s", h.inventories[latest], names, remarks)
	switch version := slices.Index(h.inventories, fmt.Sprint(names)); {
	case isNamed && w.mayLackData(h):
		return ""
	case isNamed:
		return wrong
	case version < 0:
		return w.lie(wrong)
	case version < latest:
		return wrong
	}
	h.inventories = h.inventories[latest:]
	return ""
}

// askAsScript checks that a search at the command line succeeds in the end.
func (w *truth) askAsScript(m *machine) string {
	if !w.isHealed || m != w.machines[0] {
		return ""
	}
	if output, code := m.command("alerts", "list", "rule:504", "--since", w.since); code != 0 {
		return fmt.Sprintf("alerts list has exit code %d: %s", code, output)
	}
	return ""
}
