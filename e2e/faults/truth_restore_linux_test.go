package faults

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"testudo/api/client"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// visitRule raises the alerts of the probe that is silenced, of the shipper, and of agents that exist only for one step.
const visitRule = `<group name="shop,">
<rule id="100546" level="3"><match>^worked</match><description>Work.</description></rule>
<rule id="100547" level="3"><match>^scanned</match><description>Scan.</description></rule>
<rule id="100548" level="3"><match>^shipped</match><description>Shipment.</description></rule>
<rule id="100549" level="3"><match>^visited</match><description>Visit.</description></rule>
</group>`

// truthVisitor is an agent that has raised one alert.
type truthVisitor struct {
	id, name string
	isInShop bool
	at       *machine
}

func (w *truth) restoreSteps(m *machine) []truthStep {
	return []truthStep{
		{"restore-over", w.isCalm(), func() { w.restoreOver(m) }},
		{"reuse-id", w.isCalm() && !w.isElected && m != w.machines[0], func() { w.reuseID(m) }},
	}
}

// restoreOver lets a node lose its alerts and raise new ones, and then restores it twice.
func (w *truth) restoreOver(m *machine) {
	w.quieten() // an alert that still waits for the collector would be lost with its file
	w.stop(m)
	w.isInStep.Store(true)
	w.backUp(m)
	check.Must(w.t, os.RemoveAll(filepath.Join(m.Home, layout.AlertsDir)))
	w.excused = append(w.excused, "alerts-lost:integration splunk") // it can't know what the deleted file had
	w.start(m)
	check.Within(w.t, settleTime, func() string {
		if _, err := m.Get(w.t.Context(), "/readyz"); err != nil {
			return err.Error()
		}
		return ""
	})
	e2e.SendEvent(w.t, m.Node, "1:probe:sold nothing")
	w.stop(m)
	e2e.MustRun(w.t, m.Node, "restore", m.backup.path, "--yes")
	w.restore(m)
}

// reuseID restores the master on a new disk, to before an agent that has visited m. The next agent
// must get another id. A third one, in the shop, is given the old id on purpose.
func (w *truth) reuseID(m *machine) {
	master := w.machines[0]
	session := w.newClient(master, shopUser)
	revoked, err := session.Token(w.t.Context())
	check.Must(w.t, err)
	w.backUp(master)
	lost := w.addVisitor(m, "payroll", false)
	_, err = master.clerk.Do(w.t.Context(), http.MethodDelete, "/security/user/authenticate", "", nil)
	check.Must(w.t, err)
	w.loseDisk(master)
	w.restore(master)
	w.awaitText(master, layout.KeysMark, `"highest":`+strings.TrimLeft(lost, "0"))
	w.quieten()
	_, err = session.ListAgents(w.t.Context(), nil) // logs in again if the token is refused
	check.Must(w.t, err)
	if token, _ := session.Token(w.t.Context()); token == revoked {
		w.t.Error("a revoked token works again")
	}
	if next := w.addVisitor(m, "next", false); next <= lost {
		w.t.Errorf("the id %s is given after %s", next, lost)
	}
	w.addVisitor(m, "heir", true, "--id", lost, "--group", shopGroup)
	w.outdateMasterBackup()
}

// addVisitor adds an agent that raises one alert at m, and returns its id.
func (w *truth) addVisitor(m *machine, kind string, isInShop bool, flags ...string) string {
	name := fmt.Sprint(kind, "-", len(w.story), "-host")
	w.operate(append([]string{"agents", "add", name}, flags...)...)
	id := regexp.MustCompile(`(\d+) ` + name).FindStringSubmatch(e2e.ReadFile(w.master().Node, layout.Keys))[1]
	w.awaitText(m, layout.Keys, id+" "+name)
	e2e.SendEvent(w.t, m.Node, fmt.Sprintf("1:[%s] (%s) any->door:visited", id, name))
	check.Within(w.t, settleTime, func() string { // alerts.json may be rotated at any time
		if output, _ := m.command("alerts", "list", "--json", name, "agent:"+id); !strings.Contains(output, "visited") {
			return "no alert of " + name + ":\n" + output
		}
		return ""
	})
	w.visitors = append(w.visitors, truthVisitor{id, name, isInShop, m})
	return id
}

func (w *truth) awaitText(m *machine, file, text string) {
	check.Within(w.t, settleTime, func() string {
		if !strings.Contains(e2e.ReadFile(m.Node, file), text) {
			return fmt.Sprintf("%s of %s lacks %s", file, m.Name, text)
		}
		return ""
	})
}

// askVisits checks that the shop's user sees the visitors of the shop, and no former holder of their ids.
func (w *truth) askVisits(m *machine) string {
	if len(w.visitors) == 0 {
		return ""
	}
	answer, err := w.search(m.clerk, "rule:100549")
	if err != nil {
		return w.judgeError(m, "a search", err)
	}
	for _, v := range w.visitors {
		isShown := slices.ContainsFunc(answer.alerts, func(a client.Alert) bool { return a.AgentID == v.id && a.AgentName == v.name })
		isExcused := !w.reachesMaster(m) || strings.Contains(answer.remarks, v.at.Name)
		if isShown && !v.isInShop {
			return w.lie(shopUser + " sees the alert of " + v.name)
		} else if !isShown && v.isInShop && !isExcused {
			return shopUser + " doesn't see the alert of " + v.name
		}
	}
	return ""
}
