package faults

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"testudo/api/client"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/api/functions/fleetapi"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/feedtest"
)

// findingChange is the subject of an alert about a vulnerability.
type findingChange struct{ name, status string }

// tableOf returns one table of an inventory.
func tableOf(tables []*agentmodel.Table, name string) *agentmodel.Table {
	return tables[slices.IndexFunc(tables, func(t *agentmodel.Table) bool { return t.Component() == "syscollector_"+name })]
}

// importFeed gives one CVE to every package that a host may install. So a host's findings equal its packages.
func (w *truth) importFeed() {
	packages := tableOf(agentmodel.Inventory(0, 100), "packages")
	advisories := make([]feedtest.Advisory, packages.Len())
	for i := range advisories {
		source := strings.TrimPrefix(packageIn(packages.State(i).Text), "lib")
		advisories[i] = feedtest.Advisory{Package: source, CVE: fmt.Sprint("CVE-2026-", 1000+i), Fixed: "2.0", Severity: feed.High}
	}
	w.operate("vulnerabilities", "import", feedtest.OSV(w.t, advisories...), feedtest.KEV(w.t))
}

// askFleet asks who has which package, and for all findings.
func (w *truth) askFleet(m *machine) string {
	return w.judgeUsers(m, func(api *client.Client, maySee func(*truthHost) bool) string {
		for _, target := range []string{"/fleet/packages/agents?package=lib*&limit=500", "/vulnerabilities/findings?limit=500"} {
			body, err := api.Do(w.t.Context(), http.MethodGet, target, "", nil)
			if err != nil {
				return w.judgeError(m, target, err)
			}
			var reply struct {
				Data fleetapi.Answer[fleetapi.AgentPackage]
			}
			check.Must(w.t, json.Unmarshal(body, &reply))
			if wrong := w.judgeHosts(func(h *truthHost) string { return w.judgeFleet(m, h, maySee(h), &reply.Data) }); wrong != "" {
				return "in " + target + ", " + wrong
			}
		}
		return ""
	})
}

func (w *truth) judgeFleet(asked *machine, h *truthHost, maySee bool, answer *fleetapi.Answer[fleetapi.AgentPackage]) string {
	var names, reasons []string
	for _, row := range answer.Items {
		if row.ID == h.id {
			names = append(names, row.Package)
		}
	}
	slices.Sort(names)
	for _, lack := range answer.Lacks {
		if slices.ContainsFunc(lack.Agents, func(a fleetapi.Agent) bool { return a.ID == h.id }) {
			reasons = append(reasons, lack.Reason)
		}
	}
	if !maySee {
		return w.judgeHidden(len(names)+len(reasons) > 0)
	}
	// The hosts have no package of a kernel, which is no excuse for other findings.
	isNamed := slices.ContainsFunc(reasons, func(reason string) bool { return !strings.Contains(reason, "kernel") })
	if isNamed && !w.reachesMaster(asked) {
		return ""
	}
	return w.judgeInventory(h, names, isNamed, fmt.Sprintf("the lacks %q", reasons))
}

// askFindingAlerts checks that only the step "install" raises alerts about vulnerabilities, and each once.
func (w *truth) askFindingAlerts(m *machine) string {
	answer, err := w.search(m.admin, "location:vulnerability-detector")
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	return w.judgeHosts(func(h *truthHost) string {
		raisedAt := map[findingChange]string{}
		for _, alert := range answer.alerts {
			if alert.AgentID != h.id && alert.AgentID != "000" { // the manager has the summaries of new feeds
				continue
			}
			change := w.changeOf(alert)
			stay, isCaused := h.installs[change]
			if !isCaused {
				return w.lie(fmt.Sprintf("hasn't caused the alert %q at %s", alert.Description, alert.Node))
			}
			mayRepeat := stay.isKilled && raisedAt[change] == alert.Node
			if raisedAt[change] != "" && !mayRepeat {
				return w.lie(fmt.Sprintf("has the alert %q at %s and at %s", alert.Description, raisedAt[change], alert.Node))
			}
			raisedAt[change] = alert.Node
		}
		return ""
	})
}

func (w *truth) changeOf(alert client.Alert) findingChange {
	var fields struct {
		Data struct {
			Vulnerability struct {
				Status  string
				Package struct{ Name string }
			}
		}
	}
	check.Must(w.t, json.Unmarshal(alert.Alert, &fields))
	return findingChange{fields.Data.Vulnerability.Package.Name, fields.Data.Vulnerability.Status}
}
