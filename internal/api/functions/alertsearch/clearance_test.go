package alertsearch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

// payrollRemoved knows that "payroll" was in the groups "finance" and "deleted". It has forgotten agent 009.
type payrollRemoved struct{}

func (payrollRemoved) LastGroups(_ agent.ID, name agent.NameHash) ([]string, bool) {
	if name != agent.HashName("payroll") {
		return nil, false
	}
	return []string{"finance", "deleted"}, true
}

func (payrollRemoved) Names(agent.ID) []agent.NameHash {
	return []agent.NameHash{agent.HashName("payroll")}
}
func (payrollRemoved) IsForgotten(id agent.ID) bool { return id == 9 }

// removePayroll returns the alerts of passOnID, and an older one of agent 009.
func removePayroll(w *world) string {
	for _, n := range w.nodes {
		n.cfg.Removed = payrollRemoved{}
		n.cfg.GroupNames = func() ([]string, error) { return []string{"even", "finance", "odd"}, nil }
	}
	return testAlert{name: "forgotten", agent: 9, age: time.Hour}.line() + passOnID(w)
}

func wantPayrollInItsGroup(t *testing.T, w *world) {
	policy := func(entries string) User { return user(t, `{"rbac_mode":"white","agent:read":{`+entries+`}}`) }
	finance := policy(`"agent:group:finance":"allow"`)
	wantNames(t, w.find(finance, "", 10, ""), "former")
	wantNames(t, w.find(admin, "group:finance", 10, ""), "former")
	wantNames(t, w.find(admin, "not group:finance", 10, ""), "present forgotten")
	wantNames(t, w.find(admin, "group:deleted", 10, ""), "")
	wantNames(t, w.find(policy(`"agent:group:even":"allow"`), "", 10, ""), "")
	wantNames(t, w.find(policy(`"agent:group:*":"allow","agent:group:finance":"deny"`), "", 10, ""), "")
	wantNames(t, w.find(policy(`"agent:group:finance":"allow","agent:id:001":"deny"`), "", 10, ""), "")
	wantNames(t, w.find(user(t, onlyAgent1), "", 10, ""), "present")

	found := w.find(finance, "", 10, "")
	if row := found.Rows[0]; !row.IsRemoved || row.Groups[0] != "finance" || !slices.Contains(found.Notes, forgottenNote) {
		t.Errorf("got %+v with the notes %q", row, found.Notes)
	}
	wantFormersNote(t, w.find(user(t, onlyAgent1), "", 10, ""), false)
	for _, r := range []*Result{w.find(admin, "", 10, ""), w.ask(finance, Query{Since: "30m", Rows: 10})} {
		if slices.Contains(r.Notes, forgottenNote) {
			t.Errorf("the notes are %q", r.Notes)
		}
	}
}

func TestRemovedAgent(t *testing.T) {
	w := newWorld(t, "master")
	w.nodes[0].write(daysAgo(0), removePayroll(w))
	wantPayrollInItsGroup(t, w)
	feed, err := w.Follow(t.Context(), admin, Query{Text: "group:finance", Since: "2h"}, "")
	check.Must(t, err)
	if len(feed.Rows) != 1 || !strings.Contains(strings.Join(feed.Notes, ""), forgottenNote) {
		t.Errorf("got %+v", feed)
	}
}

func TestOpenSearch_RemovedAgent(t *testing.T) {
	w := newIndexedWorld(t, "master", "dead")
	w.send("prod", "dead", removePayroll(w.world))
	w.nodes[1].Connected = false
	wantPayrollInItsGroup(t, w.world)
}
